/** The hashes by which both sides of DIGEST-MD5 prove that they know the password. */
import { createHash, timingSafeEqual } from "node:crypto";

/** The names that both sides must agree on. A login for one service is useless at another. */
export interface DigestService {
  readonly realm: string;
  readonly uri: string;
}

/** ZooKeeper's names for the logins of clients. */
export const CLIENT_SERVICE: DigestService = { realm: "zk-sasl-md5", uri: "zookeeper/zk-sasl-md5" };

/** The values of one login, under the names of RFC 2831. */
export interface DigestInputs {
  readonly user: string;
  readonly password: string;
  readonly realm: string;
  readonly nonce: string;
  readonly cnonce: string;
  readonly uri: string;
  readonly authzid?: string | undefined;
}

/** The values of the directives `response` (client) and `rspauth` (server). */
export interface DigestProofs {
  readonly client: string;
  readonly server: string;
}

/** Computes both proofs (RFC 2831 §2.1.2.1, §2.1.3). */
export function proofsOf(inputs: DigestInputs): DigestProofs {
  const { user, password, realm, nonce, cnonce, uri, authzid } = inputs;
  const secret = md5(legacyBytes(user), ":", realm, ":", legacyBytes(password)).digest();
  const a1 = md5(secret, `:${nonce}:${cnonce}`, authzid === undefined ? "" : `:${authzid}`);
  const key = a1.digest("hex");
  const proofOf = (a2: string): string =>
    md5(`${key}:${nonce}:00000001:${cnonce}:auth:${md5(a2).digest("hex")}`).digest("hex");
  return { client: proofOf(`AUTHENTICATE:${uri}`), server: proofOf(`:${uri}`) };
}

function md5(...parts: readonly (string | Buffer)[]): ReturnType<typeof createHash> {
  const hash = createHash("md5");
  for (const part of parts) hash.update(part);
  return hash;
}

/**
 * Encodes in ISO 8859-1 if the text allows it, else in UTF-8 (RFC 2831 §2.1.2.1,
 * "unq(username-value)").
 */
function legacyBytes(text: string): Buffer {
  const isLatin1 = /^[\0-\xff]*$/u.test(text);
  return Buffer.from(text, isLatin1 ? "latin1" : "utf8");
}

/** Compares two proofs in constant time. */
export function isEqual(left: string, right: string): boolean {
  const a = Buffer.from(left);
  const b = Buffer.from(right);
  return a.length === b.length && timingSafeEqual(a, b);
}
