/** Reads a PEM file with certificate revocation lists (RFC 5280, section 5.1). */
import { constants, hash } from "node:crypto";
import { messageOf, parseDerTime, readDer, toUtf8, type DerField } from "../../base/index.ts";
import { ConfigError, type FileSetting } from "../../config/index.ts";
import { readUserBytes } from "../../system/files/user-files.ts";
import { BINARY_PART, hasBinary, hasUnreadSections } from "./pem-store.ts";
import type { RevocationList } from "./revocation-lists.ts";
import { indexSerials } from "./serial-index.ts";
import {
  DIGESTS,
  childrenOf,
  extensionsOf,
  malformed,
  oidOf,
  signedFields,
} from "./signed-fields.ts";

export const CRL_FILE_BYTES_MAX = 64 * 1024 * 1024;

const SEQUENCE = 0x30;
const UTC_TIME = 0x17;
const GENERALIZED_TIME = 0x18;
const FIELD_0 = 0xa0;

const RSA_PSS = "1.2.840.113549.1.1.10";
const SCOPE = "2.5.29.28";
const Scope = { points: 0xa0, onlyUserCerts: 0x81, onlyCaCerts: 0x82 } as const;

/** The digests of the signatures with RSA, ECDSA and DSA. EdDSA and ML-DSA have their own. */
const SIGNATURES: ReadonlyMap<string, string | null> = new Map([
  ["1.2.840.113549.1.1.5", "sha1"],
  ["1.2.840.113549.1.1.11", "sha256"],
  ["1.2.840.113549.1.1.12", "sha384"],
  ["1.2.840.113549.1.1.13", "sha512"],
  ["1.2.840.113549.1.1.14", "sha224"],
  ["1.2.840.10045.4.1", "sha1"],
  ["1.2.840.10045.4.3.1", "sha224"],
  ["1.2.840.10045.4.3.2", "sha256"],
  ["1.2.840.10045.4.3.3", "sha384"],
  ["1.2.840.10045.4.3.4", "sha512"],
  ["2.16.840.1.101.3.4.3.2", "sha256"],
  ["1.3.101.112", null],
  ["1.3.101.113", null],
  ["2.16.840.1.101.3.4.3.17", null],
  ["2.16.840.1.101.3.4.3.18", null],
  ["2.16.840.1.101.3.4.3.19", null],
]);

const BEGIN = "-----BEGIN ";
const FIRST_LINE = "-----BEGIN X509 CRL-----";
const LAST_LINE = "-----END X509 CRL-----";
const INCOMPLETE = "it must consist of complete 'X509 CRL' sections, in one encoding";

/** @throws ConfigError when the file cannot be read, or holds anything but whole lists. */
export function readRevocationLists({ location, ...place }: FileSetting): RevocationList[] {
  try {
    const bytes = readUserBytes(location, CRL_FILE_BYTES_MAX);
    const text = toUtf8(bytes);
    const sections = sectionsOf(text);
    if (hasUnreadSections(bytes, sections.length)) throw new Error(INCOMPLETE);
    if (hasBinary(text)) throw new Error(`it has ${BINARY_PART}`);
    return sections.map(parseList);
  } catch (error) {
    const reason = messageOf(error);
    const expected = `a PEM file with revocation lists (${reason})`;
    throw new ConfigError({ ...place, expected, found: location }, { cause: error });
  }
}

/** Searches the bytes, because a copy as text and a regex take several times as long. */
function sectionsOf(pem: Buffer): Buffer[] {
  const sections: Buffer[] = [];
  for (let at = pem.indexOf(BEGIN); at >= 0 || sections.length === 0;) {
    const start = at + FIRST_LINE.length;
    const end = pem.indexOf("-", start);
    const isAt = (line: string, from: number): boolean =>
      from >= 0 && pem.toString("latin1", from, from + line.length) === line;
    if (!isAt(FIRST_LINE, at) || !isAt(LAST_LINE, end)) throw new Error(INCOMPLETE);
    sections.push(Buffer.from(pem.toString("latin1", start, end), "base64"));
    at = pem.indexOf(BEGIN, end + LAST_LINE.length);
  }
  return sections;
}

function parseList(der: Buffer): RevocationList {
  const [signed, algorithm, signature] = childrenOf(readDer(der, malformed));
  const fields = signedFields(der);
  const [, issuer, entries] = fields.filter(({ tag }) => tag === SEQUENCE);
  if (!signed || !signature || !issuer) throw malformed("an issuer and a signature");
  const [startsAtMs = 0, endsAtMs = Infinity] = fields.flatMap((field) => timeOf(field) ?? []);
  if (Number.isNaN(startsAtMs) || Number.isNaN(endsAtMs)) throw new Error("a date is invalid");
  const fingerprint = hash("sha256", der).toUpperCase();
  return {
    fingerprint: fingerprint.replaceAll(/..(?!$)/gu, "$&:"),
    issuer: issuer.encoded.toString("latin1"),
    startsAtMs,
    endsAtMs,
    serials: indexSerials(entries?.body ?? Buffer.alloc(0)),
    scope: scopeOf(der),
    signed: signed.encoded,
    signature: { ...schemeOf(algorithm), bytes: signature.body.subarray(1) },
  };
}

function schemeOf(algorithm: DerField | undefined): { digest: string | null; padding?: number } {
  const [id, parameters] = childrenOf(algorithm);
  const digest = SIGNATURES.get(oidOf(id));
  if (digest !== undefined) return { digest };
  if (oidOf(id) === RSA_PSS) {
    const field = childrenOf(parameters).find(({ tag }) => tag === FIELD_0);
    const named = field ? DIGESTS.get(oidOf(childrenOf(childrenOf(field)[0])[0])) : "sha1";
    if (named !== undefined) return { digest: named, padding: constants.RSA_PKCS1_PSS_PADDING };
  }
  throw new Error(`the signature algorithm ${oidOf(id)} is not supported`);
}

/** Reads the issuing distribution point. A delta CRL has another critical extension. */
function scopeOf(der: Buffer): RevocationList["scope"] {
  const extensions = extensionsOf(der, "list");
  if (extensions.some(({ id, isCritical }) => isCritical && id !== SCOPE)) return null;
  const value = extensions.find(({ id }) => id === SCOPE)?.value;
  const fields = value === undefined ? [] : childrenOf(readDer(value, malformed));
  const known: readonly number[] = Object.values(Scope);
  if (fields.some(({ tag }) => !known.includes(tag))) return null;
  const field = (wanted: number) => fields.find(({ tag }) => tag === wanted);
  const points = field(Scope.points);
  const names = points === undefined ? [] : childrenOf(childrenOf(points)[0]);
  return {
    points: names.map(({ encoded }) => encoded.toString("latin1")),
    hasUserCerts: field(Scope.onlyCaCerts) === undefined,
    hasCaCerts: field(Scope.onlyUserCerts) === undefined,
  };
}

/** Returns null for a field of another type, and NaN for an invalid time. */
function timeOf({ tag, body }: DerField): number | null {
  if (tag !== UTC_TIME && tag !== GENERALIZED_TIME) return null;
  const text = body.toString("latin1");
  // Years of two digits lie between 1950 and 2049.
  const century = tag === GENERALIZED_TIME ? "" : text < "50" ? "20" : "19";
  return parseDerTime(century + text);
}
