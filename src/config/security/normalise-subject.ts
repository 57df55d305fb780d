/**
 * Brings a certificate's subject, as people and keytool write it, into the form that a server
 * derives from the certificate: RFC 2253 without spaces. The two are compared as text.
 */
import { isUtf8 } from "node:buffer";
import { SUBJECT_KEYWORDS, encodeDer, escapeSubjectValue } from "../../base/index.ts";

const EMAIL = "1.2.840.113549.1.9.1";
const SERIAL_NUMBER = "2.5.4.5";

const OIDS: ReadonlyMap<string, string> = new Map([
  ...[...SUBJECT_KEYWORDS].map(([oid, keyword]) => [keyword, oid] as const),
  ["S", "2.5.4.8"],
  ["E", EMAIL],
  ["EMAIL", EMAIL],
  ["EMAILADDRESS", EMAIL],
  ["SERIALNUMBER", SERIAL_NUMBER],
]);

/** A type without a keyword is written in DER, so its text suffices only if its tag is fixed. */
const FIXED_TAGS: ReadonlyMap<string, number> = new Map([
  [EMAIL, 0x16],
  [SERIAL_NUMBER, 0x13],
]);

/** The bounds are far above any real subject. */
const ATTRIBUTE = new RegExp(
  String.raw`(?<indent> {0,64})(?<type>[\w.]{1,128})(?<equals> {0,64}= {0,64})` +
    String.raw`(?:#(?<hex>(?:[\dA-Fa-f]{2}){1,4096}) {0,64}|` +
    String.raw`"(?<quoted>(?:[^"\\]|\\.){0,4096})" {0,64}|` +
    String.raw`(?![ #])(?<plain>(?:[^,;+"\\]|\\.){0,4096}))(?<end>[,;+](?!$)|$)`,
  "gsuy",
);

type Attribute = Partial<Record<string, string>>;

/** Returns the subject in the servers' form, or what is expected instead. */
export function normaliseSubject(text: string): string | { readonly expected: string } {
  const example = "such as x509:CN=shop,O=Example";
  const command = "'openssl x509 -noout -subject -nameopt RFC2253'";
  const attributes = Array.from(text.matchAll(ATTRIBUTE), ({ groups }): Attribute => groups ?? {});
  if (attributes.at(-1)?.["end"] !== "")
    return { expected: `a subject ${example}, as ${command} prints it` };
  if (mayBeReversed(attributes)) {
    const cause = "by default, OpenSSL prints its parts in the opposite order";
    return { expected: `a subject without spaces between its parts, from ${command}: ${cause}` };
  }
  let subject = "";
  for (const attribute of attributes) {
    const formatted = formatAttribute(attribute);
    if (formatted === null) {
      const types = [...SUBJECT_KEYWORDS.values(), "EMAILADDRESS", "SERIALNUMBER"].join(", ");
      return { expected: `a subject with UTF-8 text for ${types}, and OID=#DER for other types` };
    }
    subject += formatted + (attribute["end"] ?? "").replace(";", ",");
  }
  // A file of tenants cannot hold it.
  return subject === subject.trimEnd() ? subject : { expected: "a subject without a final space" };
}

/** OpenSSL prints `O = Example, CN = shop` or `O=Example, CN=shop` for `CN=shop,O=Example`. */
function mayBeReversed(attributes: readonly Attribute[]): boolean {
  if (attributes.every(({ indent }) => indent === "")) return false;
  const types = attributes.map(({ type = "" }) => type.toUpperCase());
  const nameAt = types.indexOf("CN");
  const before = nameAt < 0 ? types.slice(0, 1) : types.slice(0, nameAt);
  return (
    attributes.some(({ equals }) => equals !== "=") ||
    before.some((type) => ["C", "DC", "O", "OU"].includes(type))
  );
}

/** Returns null if the form in a certificate cannot be derived. */
function formatAttribute({ type = "", hex, quoted, plain = "" }: Attribute): string | null {
  const name = type.toUpperCase().replace(/^OID\./u, "");
  const oid = /^\d+\.[\d.]+$/u.test(name) ? name : OIDS.get(name);
  if (oid === undefined) return null;
  const keyword = SUBJECT_KEYWORDS.get(oid);
  if (hex !== undefined) return `${keyword ?? oid}=#${hex.toLowerCase()}`;
  const bytes = unescapeValue(quoted ?? withoutFinalSpaces(plain));
  if (!isUtf8(bytes)) return null;
  if (keyword !== undefined) return `${keyword}=${escapeSubjectValue(bytes.toString())}`;
  const tag = FIXED_TAGS.get(oid);
  return tag === undefined ? null : `${oid}=#${encodeDer(tag, bytes).toString("hex")}`;
}

function withoutFinalSpaces(value: string): string {
  const characters: string[] = value.match(/\\?./gsu) ?? [];
  return characters.slice(0, characters.findLastIndex((one) => one !== " ") + 1).join("");
}

/** A backslash comes before a character, or before a byte in hexadecimal. */
function unescapeValue(value: string): Buffer {
  const pieces = Array.from(value.matchAll(/\\([\dA-Fa-f]{2})|\\?(.)/gsu), ([, byte, text = ""]) =>
    byte === undefined ? Buffer.from(text) : Buffer.from(byte, "hex"),
  );
  return Buffer.concat(pieces);
}
