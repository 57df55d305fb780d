/**
 * The identities that are proved by an address, a password or SASL (ZooKeeper 3.9
 * providers).
 */
import { createHash } from "node:crypto";
import type { Id } from "../../wire/index.ts";
import { OPERATOR_DIGEST_ALGORITHM, type AuthSettings } from "../../config/index.ts";

/** Returns the identity that every client has: the address it connects from. */
export function addressId(remoteAddress: string): Id {
  return { scheme: "ip", id: remoteAddress };
}

/** Returns the identities that `user:password` proves; a user without a password is valid too. */
export function digestIds(
  credentials: string,
  settings: Pick<AuthSettings, "digestAlgorithm" | "superDigest" | "operatorDigest">,
): Id[] {
  const { digestAlgorithm, superDigest, operatorDigest } = settings;
  const id = digestOf(credentials, digestAlgorithm);
  const isSuper =
    id === superDigest ||
    (operatorDigest !== null &&
      digestOf(credentials, OPERATOR_DIGEST_ALGORITHM) === operatorDigest);
  const own: Id = { scheme: "digest", id };
  return isSuper ? [{ scheme: "super", id: "" }, own] : [own];
}

/** Returns the identities of a user who has logged in by SASL. */
export function saslIds(user: string, settings: Pick<AuthSettings, "saslSuperUsers">): Id[] {
  const own: Id = { scheme: "sasl", id: user };
  return settings.saslSuperUsers.has(user) ? [own, { scheme: "super", id: "" }] : [own];
}

export function digestId(credentials: string, algorithm: string): Id {
  return { scheme: "digest", id: digestOf(credentials, algorithm) };
}

function digestOf(credentials: string, algorithm: string): string {
  const [user = ""] = credentials.split(":", 1);
  return `${user}:${createHash(algorithm).update(credentials, "utf8").digest("base64")}`;
}
