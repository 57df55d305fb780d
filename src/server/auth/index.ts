/** Public API of `server/auth/`: who a client is, and whether it is admitted. */
export { certificateUris } from "./certificate-uris.ts";
export { ClientAuthenticator, Identity } from "./client-authenticator.ts";
export type { AuthReply, Logins } from "./client-authenticator.ts";
export {
  addressId,
  digestIds,
  isIdentity,
  operatorDigestsOf,
  passwordProof,
  saslIds,
} from "./identities.ts";
export type { TenantLogins } from "./tenant-logins.ts";
export { openKerberos } from "./open-kerberos.ts";
export { openPeerMechanism } from "./open-peer-mechanism.ts";
export { checkTokenKeys, openTokens } from "./open-tokens.ts";
export type { PeerMechanism } from "./peer-mechanism.ts";
export { SessionKeys, newSessionSecret, type PasswordHolder } from "./session-keys.ts";
