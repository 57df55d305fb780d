/** Takes certificates and revocation lists apart (RFC 5280). Node.js shows too little of them. */
import type { X509Certificate } from "node:crypto";
import { readDer, type DerField } from "../../base/index.ts";
import { WireError } from "../../wire/index.ts";

export const IS_CONSTRUCTED = 0x20;
const CLASS_BITS = 0xc0;
const EXTENSIONS_TAG = { certificate: 0xa3, list: 0xa0 } as const;
const KEY_USAGE = "2.5.29.15";
/** No identifier in use comes near this length. It bounds the work for one. */
const OID_BYTES_MAX = 1024;

/** Bits in the first byte of the key usage. */
export const KeyUsage = { signs: 0x80, encryptsKeys: 0x20, signsLists: 0x02 } as const;

/** Node's names of digests, by their identifiers. */
export const DIGESTS: ReadonlyMap<string, string> = new Map([
  ["1.2.840.113549.2.5", "md5"],
  ["1.3.14.3.2.26", "sha1"],
  ...["sha256", "sha384", "sha512", "sha224", "sha512-224", "sha512-256"].map(
    (name, at) => [`2.16.840.1.101.3.4.2.${1 + at}`, name] as const,
  ),
]);

/** Returns the signed fields of a list or a certificate, without the tagged, optional ones. */
export function signedFields(der: Buffer): DerField[] {
  const [signed] = childrenOf(readDer(der, malformed));
  return childrenOf(signed).filter(({ tag }) => (tag & CLASS_BITS) === 0);
}

/** Returns the values in a sequence or a set. @throws WireError */
export function childrenOf(field: DerField | undefined): DerField[] {
  if (field === undefined || (field.tag & IS_CONSTRUCTED) === 0) throw malformed("a list");
  const children: DerField[] = [];
  for (let rest = field.body; rest.length > 0;) {
    const child = readDer(rest, malformed);
    children.push(child);
    rest = rest.subarray(child.encoded.length);
  }
  return children;
}

/** @throws WireError */
export function extensionsOf(der: Buffer, kind: keyof typeof EXTENSIONS_TAG) {
  const [signed] = childrenOf(readDer(der, malformed));
  const field = childrenOf(signed).find(({ tag }) => tag === EXTENSIONS_TAG[kind]);
  return (field === undefined ? [] : childrenOf(childrenOf(field)[0])).map((extension) => {
    const [id, second, third] = childrenOf(extension);
    const isCritical = third !== undefined && second?.body[0] !== 0;
    return { id: oidOf(id), isCritical, value: (third ?? second)?.body };
  });
}

/** Returns the bits of `KeyUsage`: all if the certificate has no limits, none if it is corrupt. */
export function keyUsageOf({ raw }: X509Certificate): number {
  try {
    const value = extensionsOf(raw, "certificate").find(({ id }) => id === KEY_USAGE)?.value;
    return value === undefined ? 0xff : (readDer(value, malformed).body[1] ?? 0);
  } catch {
    return 0;
  }
}

/** Decodes an OID to dotted form. Arcs are base 128, and the first number encodes two. */
export function oidOf(field: DerField | undefined): string {
  if (field === undefined || field.body.length > OID_BYTES_MAX) throw malformed("an identifier");
  const numbers: bigint[] = [];
  let number = 0n;
  for (const byte of field.body) {
    number = (number << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0n;
  }
  const [first = 0n, ...rest] = numbers;
  const top = first < 80n ? first / 40n : 2n;
  return [top, first - top * 40n, ...rest].join(".");
}

export function malformed(expected: string): WireError {
  return new WireError("bad-value", `The certificate or list is malformed: expected ${expected}`);
}
