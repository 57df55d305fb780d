/** Public API of `server/auth/`: who a client is, and whether it is admitted. */
export { ClientAuthenticator } from "./client-authenticator.ts";
export { addressId, digestIds } from "./identities.ts";
export type { Identity } from "./client-authenticator.ts";
export type { KerberosLogins } from "./kerberos-logins.ts";
export { openKerberos } from "./open-kerberos.ts";
export { openPeerMechanism } from "./open-peer-mechanism.ts";
export type { PeerMechanism } from "./peer-mechanism.ts";
