/**
 * The subject of a certificate as the `x509` scheme writes it: RFC 2253, in the form of Java's
 * `X500Principal.getName`. Access lists and the super user's name are compared with it character by
 * character. Node's own text form does not distinguish all names.
 */
import type { X509Certificate } from "node:crypto";
import { SUBJECT_KEYWORDS, escapeSubjectValue, type DerField } from "../../base/index.ts";
import { childrenOf, malformed, oidOf, signedFields } from "./signed-fields.ts";

const BMP_STRING = 0x1e;

/** Types of values that are text: UTF8, Printable, T61, IA5, General and BMP strings. */
const textTypes: ReadonlySet<number> = new Set([0x0c, 0x13, 0x14, 0x16, 0x1b, BMP_STRING]);

/** Returns the name of the certificate's owner; its last part comes first. */
export function subjectName(certificate: X509Certificate): string {
  // The serial number, the signature, the issuer and the validity come first.
  const names = childrenOf(signedFields(certificate.raw)[4]);
  return names
    .map((name) => childrenOf(name).map(formatAttribute).join("+"))
    .reverse()
    .join(",");
}

function formatAttribute(attribute: DerField): string {
  const [oid, value] = childrenOf(attribute);
  if (oid === undefined || value === undefined) throw malformed("a type and a value");
  const type = oidOf(oid);
  const keyword = SUBJECT_KEYWORDS.get(type);
  if (keyword === undefined || !textTypes.has(value.tag)) {
    return `${keyword ?? type}=#${value.encoded.toString("hex")}`;
  }
  const isWide = value.tag === BMP_STRING;
  const text = isWide
    ? Buffer.from(value.body).swap16().toString("utf16le")
    : value.body.toString();
  return `${keyword}=${escapeSubjectValue(text)}`;
}
