/**
 * Applies certificate revocation lists (RFC 5280, section 6.3). OpenSSL does not get them: it
 * would hash a whole list in each handshake, and stop the thread while it loads a long one.
 */
import { verify, type X509Certificate } from "node:crypto";
import { hasSerial, type SerialIndex } from "./serial-index.ts";
import { KeyUsage, extensionsOf, keyUsageOf, signedFields } from "./signed-fields.ts";

/** Plain data, so that a worker can get a copy. */
export interface RevocationList {
  /** SHA-256, in the form that Node gives to fingerprints of certificates. */
  readonly fingerprint: string;
  /** The encoded name of the CA. */
  readonly issuer: string;
  readonly startsAtMs: number;
  /** Infinity for a CRL without nextUpdate. */
  readonly endsAtMs: number;
  readonly serials: SerialIndex;
  /** The certificates for which the list is complete; null for none, as in a delta CRL. */
  readonly scope: {
    /** The encoded names of distribution points, of which a certificate must have one, if any. */
    readonly points: readonly string[];
    readonly hasUserCerts: boolean;
    readonly hasCaCerts: boolean;
  } | null;
  readonly signed: Uint8Array;
  readonly signature: {
    readonly digest: string | null;
    readonly padding?: number;
    readonly bytes: Uint8Array;
  };
}

export const REVOKED = "a certificate is revoked";
const DISTRIBUTION_POINTS = "2.5.29.31";

/** Caches for each CRL whether a CA has signed it, by CA fingerprint. */
const signers = new WeakMap<RevocationList, Map<string, boolean>>();

/** Whether the CA has signed the CRL. The result is cached. */
export function isListOf(list: RevocationList, ca: X509Certificate): boolean {
  if (list.issuer !== identify(ca)?.subject) return false;
  const known = signers.get(list) ?? new Map<string, boolean>();
  const isSigner = known.get(ca.fingerprint256) ?? isSignedBy(list, ca);
  signers.set(list, known.set(ca.fingerprint256, isSigner));
  return isSigner;
}

/** A certificate that cannot be compared with the list counts as revoked. */
export function revokes(list: RevocationList, certificate: X509Certificate): boolean {
  const known = identify(certificate);
  return known === null || (list.issuer === known.issuer && hasSerial(list.serials, known.serial));
}

/** Returns the reason why the lists of its issuer do not clear a certificate; null if they do. */
export function listProblem(
  certificate: X509Certificate,
  issuer: X509Certificate,
  lists: readonly RevocationList[],
  nowMs: number,
): string | null {
  if (lists.length === 0) return null;
  const own = lists.filter((list) => isListOf(list, issuer));
  if (own.some((list) => revokes(list, certificate))) return REVOKED;
  const current = own.filter((list) => list.startsAtMs <= nowMs && nowMs <= list.endsAtMs);
  const isCovered = current.some((list) => covers(list, certificate));
  return isCovered ? null : "an issuer has no current revocation list";
}

function covers({ scope }: RevocationList, certificate: X509Certificate): boolean {
  if (scope === null || !(certificate.ca ? scope.hasCaCerts : scope.hasUserCerts)) return false;
  if (scope.points.length === 0) return true;
  const extensions = extensionsOf(certificate.raw, "certificate");
  const points = extensions.find(({ id }) => id === DISTRIBUTION_POINTS)?.value;
  return scope.points.some((name) => points?.includes(name, 0, "latin1") === true);
}

function isSignedBy({ signed, signature }: RevocationList, ca: X509Certificate): boolean {
  const { digest, bytes, ...padding } = signature;
  if ((keyUsageOf(ca) & KeyUsage.signsLists) === 0) return false;
  try {
    return verify(digest, signed, { key: ca.publicKey, ...padding }, bytes);
  } catch {
    // The key is of another kind than the signature.
    return false;
  }
}

/** Returns null if a field that OpenSSL does not parse is corrupt. */
function identify({ raw }: X509Certificate) {
  try {
    const [serial, , issuer, , subject] = signedFields(raw).map(({ encoded }) => encoded);
    if (serial === undefined || issuer === undefined || subject === undefined) return null;
    return { serial, issuer: issuer.toString("latin1"), subject: subject.toString("latin1") };
  } catch {
    return null;
  }
}
