/**
 * The identities that are proved by an address, a password or SASL (ZooKeeper 3.9
 * providers).
 */
import { createHash } from "node:crypto";
import type { Id } from "../../wire/index.ts";
import { OPERATOR_DIGEST_ALGORITHM, shortHash, type AuthSettings } from "../../config/index.ts";

/** The scheme of `passwordProof`. It is no identity: no ACL and no other server sees it. */
export const PASSWORD_SCHEME = "password";

export function isIdentity({ scheme }: Id): boolean {
  return scheme !== PASSWORD_SCHEME;
}

/** Returns the identity that every client has: the address it connects from. */
export function addressId(remoteAddress: string): Id {
  return { scheme: "ip", id: remoteAddress };
}

type OperatorDigests = Pick<AuthSettings, "operatorDigest"> &
  Partial<Pick<AuthSettings, "secondOperatorDigest">>;

/** Returns the digests that prove the operator now. */
export function operatorDigestsOf(settings: OperatorDigests): string[] {
  return [settings.operatorDigest ?? [], settings.secondOperatorDigest ?? []].flat();
}

/** Returns the operator's digest that `user:password` matches, if any. */
export function findOperatorDigest(
  credentials: string,
  settings: OperatorDigests,
): string | undefined {
  return operatorDigestsOf(settings).find(
    (operatorDigest) => digestOf(credentials, OPERATOR_DIGEST_ALGORITHM) === operatorDigest,
  );
}

/** Returns the identities that `user:password` proves; a user without a password is valid too. */
export function digestIds(
  credentials: string,
  settings: Pick<AuthSettings, "digestAlgorithm" | "superDigest"> & OperatorDigests,
): Id[] {
  const { digestAlgorithm, superDigest } = settings;
  const id = digestOf(credentials, digestAlgorithm);
  const isSuper = id === superDigest || findOperatorDigest(credentials, settings) !== undefined;
  const own: Id = { scheme: "digest", id };
  return isSuper ? [{ scheme: "super", id: "" }, own] : [own];
}

/** Returns the identities of a user who has logged in by SASL. */
export function saslIds(user: string, settings: Pick<AuthSettings, "saslSuperUsers">): Id[] {
  const own: Id = { scheme: "sasl", id: user };
  return settings.saslSuperUsers.has(user) ? [own, { scheme: "super", id: "" }] : [own];
}

/** Returns what `user:password` proves to the tenants' rules, whatever the `digestAlgorithm`. */
export function passwordProof(credentials: string): Id {
  return { scheme: PASSWORD_SCHEME, id: shortHash(credentials) };
}

function digestOf(credentials: string, algorithm: string): string {
  const [user = ""] = credentials.split(":", 1);
  return `${user}:${createHash(algorithm).update(credentials, "utf8").digest("base64")}`;
}
