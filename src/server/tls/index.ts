/** Public API of `server/tls/`: certificates, and TLS for all ports. */
export { describeNames, namesHost } from "./certificate-names.ts";
export { chainProblem } from "./check-chain.ts";
export { Credentials } from "./credentials.ts";
export { dialTls, explainDialError, type DialOptions } from "./dial-tls.ts";
export { chainExpiryMs } from "./tls-problems.ts";
export { probeMembers, type MemberProbe } from "./probe-members.ts";
export { revokes } from "./revocation-lists.ts";
export { certificateOf, serveHttps, type VerifiedCertificate } from "./serve-https.ts";
export { ServerTls } from "./server-tls.ts";
export { subjectName } from "./subject-name.ts";
export { TlsAcceptor, reportFailedHandshake, type TlsHandlers } from "./tls-acceptor.ts";
