/** The parts of RFC 2253 that certificates and configured subjects must be written with alike. */

/** Attribute types that have a keyword in RFC 2253, by OID. */
export const SUBJECT_KEYWORDS: ReadonlyMap<string, string> = new Map([
  ["2.5.4.3", "CN"],
  ["2.5.4.6", "C"],
  ["2.5.4.7", "L"],
  ["2.5.4.8", "ST"],
  ["2.5.4.9", "STREET"],
  ["2.5.4.10", "O"],
  ["2.5.4.11", "OU"],
  ["0.9.2342.19200300.100.1.1", "UID"],
  ["0.9.2342.19200300.100.1.25", "DC"],
]);

/** Escapes characters that have a meaning in names, and white space at both ends. */
export function escapeSubjectValue(text: string): string {
  const escaped = text.replaceAll(/[,=+<>#;"\\]/gu, "\\$&").replaceAll("\0", "\\00");
  return escaped.replaceAll(/^[ \r]+|(?<![ \r])[ \r]+$/gu, (spaces) =>
    spaces.replaceAll(/./gsu, "\\$&"),
  );
}
