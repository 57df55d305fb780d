/**
 * Chooses among the keys of a store, as Java's key manager does: by usage, then by validity. Of
 * equally good keys, the first in the store wins.
 */
import type { KeyObject, X509Certificate } from "node:crypto";
import { isIssuedBy, isValidAt } from "./certificate-chains.ts";
import { namesHost } from "./certificate-names.ts";
import { KeyUsage, keyUsageOf } from "./signed-fields.ts";

/** A key with its certificate. */
export interface KeyPair {
  readonly key: KeyObject;
  readonly own: X509Certificate;
  /** `own` and its issuers, as far as the store has them. */
  readonly chain: readonly X509Certificate[];
}

/** The end of a connection that shows the key, by the name of its extended key usage. */
export type TlsRole = "serverAuth" | "clientAuth";

/** What the other end is likely to demand. */
export interface KeyRequirements {
  readonly nowMs: number;
  /** Java learns these in the handshake, where Node does not tell them. */
  readonly trusted?: readonly X509Certificate[];
  readonly hosts?: readonly string[];
}

const EXTENDED_USAGES = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" };
const RSA_BITS_MIN = 2048;

/** Returns the keys that fit best, in the order of the store. `keys` must not be empty. */
export function bestKeys(
  keys: readonly KeyPair[],
  end: TlsRole,
  { nowMs, trusted = [], hosts = [] }: KeyRequirements,
): readonly KeyPair[] {
  const preferences: ((pair: KeyPair) => boolean)[] = [
    ({ own }) => isMeantFor(own, end),
    ({ own }) => isValidAt(own, nowMs),
    ({ key }) => isStrong(key),
    (pair) => anchorsOf(pair, trusted).length > 0,
    ({ own }) => hosts.some((host) => namesHost(own, host)),
  ];
  return preferences.reduce((left, preference) => {
    const granted = left.length > 1 ? left.filter(preference) : left;
    return granted.length > 0 ? granted : left;
  }, keys);
}

/** Whether the key usage and the extended key usage of a certificate allow this end. */
export function isMeantFor(certificate: X509Certificate, end: TlsRole): boolean {
  // Despite its name and type, this is the extended usage, and undefined if there is none.
  const usages = certificate.keyUsage as readonly string[] | undefined;
  if (usages !== undefined && !usages.includes(EXTENDED_USAGES[end])) return false;
  const needed = KeyUsage.signs | (end === "serverAuth" ? KeyUsage.encryptsKeys : 0);
  return (keyUsageOf(certificate) & needed) !== 0;
}

/** Returns the trusted certificates at which the chain of a key may end. */
export function anchorsOf(
  { chain }: KeyPair,
  trusted: readonly X509Certificate[],
): X509Certificate[] {
  return trusted.filter((anchor) =>
    chain.some((link) => link.raw.equals(anchor.raw) || isIssuedBy(link, anchor)),
  );
}

/** Returns a key in the form of Node's options. */
export function pemOfKey({ key, chain }: KeyPair): { key: string; cert: string } {
  return { key: String(key.export({ format: "pem", type: "pkcs8" })), cert: chain.join("") };
}

/** TLS 1.3 has no DSA, and OpenSSL refuses short keys. */
function isStrong({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): boolean {
  const bits = asymmetricKeyDetails?.modulusLength ?? RSA_BITS_MIN;
  return asymmetricKeyType !== "dsa" && bits >= RSA_BITS_MIN;
}
