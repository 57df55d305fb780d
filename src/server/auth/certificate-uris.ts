/** Reads the URIs among the alternative names of a certificate, such as its SPIFFE ID. */
import type { X509Certificate } from "node:crypto";
import { isUriId } from "../../tree/index.ts";

/** Each identity travels to the leader with each write. */
const COUNT_MAX = 16;

const PREFIX = "URI:";

/** Returns the first URIs that an ACL can name. */
export function certificateUris({ subjectAltName }: X509Certificate): string[] {
  // Node writes an unusual name as a JSON string, and escapes its commas. So no name can contain
  // the separator.
  const uris = (subjectAltName ?? "")
    .split(", ")
    .filter((name) => name.startsWith(PREFIX))
    .map((name) => name.slice(PREFIX.length))
    .map((text) => (text.startsWith('"') ? String(JSON.parse(text)) : text));
  return [...new Set(uris.filter(isUriId))].slice(0, COUNT_MAX);
}
