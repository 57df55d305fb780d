/** Public API of `sasl/`: the two sides of a login, and the mechanism DIGEST-MD5. */
export { DigestMd5Acceptor } from "./digest-md5-acceptor.ts";
export { DigestMd5Initiator } from "./digest-md5-initiator.ts";
export type { DigestService } from "./digest-md5-proofs.ts";
export { SaslError } from "./mechanism.ts";
export type { SaslAcceptor, SaslInitiator, SaslStep } from "./mechanism.ts";
