/**
 * Public API of `auth/kerberos/`: both sides of the SASL mechanism GSSAPI, with keytabs and
 * tickets. Load it on demand: most programs do not need it.
 */
export { findKdcs } from "./find-kdcs.ts";
export { GssapiAcceptor } from "./gssapi-acceptor.ts";
export { GssapiInitiator } from "./gssapi-initiator.ts";
export { KerberosError } from "./kerberos-error.ts";
export { Keytab, type KeytabEntry } from "./keytab.ts";
export { Krb5Conf, type ServiceRules } from "./krb5-conf.ts";
export { verifyNegotiation, writeNegotiation } from "./negotiate.ts";
export { formatPrincipal, type Principal } from "./principal.ts";
export type { Ticket } from "./records.ts";
export { ReplayCache } from "./replay-cache.ts";
export { TicketSource } from "./ticket-source.ts";
export type { KerberosCredentials } from "./credentials.ts";
export type { Service } from "./verify-request.ts";
