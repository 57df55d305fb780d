/**
 * Reads PEM files: any number of certificates, and of private keys, plain or encrypted. PEM files
 * pass through shells, editors and YAML files, which indent them, join their lines or write `\n` as
 * text. The text between the BEGIN and END lines can be read anyway.
 */
import { X509Certificate, createPrivateKey } from "node:crypto";
import { decodeLossy, toUtf8 } from "../../base/index.ts";
import { NoStoreError, type StoreContent } from "./store-content.ts";

/** A header before the base64 of a key that is encrypted in OpenSSL's older form. */
const header = /(?<![A-Za-z-])[A-Za-z-]+:\s*\S+/gu;

const section = /-----BEGIN ([A-Z0-9 ]+)-----((?:(?!-----BEGIN )[^])*?)-----END \1-----/gu;

/**
 * Every certificate counts as trusted, also beside a key, as in ZooKeeper.
 *
 * @throws NoStoreError when the file has no section, or an incomplete one.
 * @throws Error when a certificate cannot be read.
 */
export function readPemStore(bytes: Buffer, passphrase: string): StoreContent {
  // The text around the sections may have any encoding; the sections are ASCII.
  const text = decodeLossy(bytes);
  const sections = [...text.matchAll(section)].map(([, label = "", body = ""]) => {
    return { label, pem: `-----BEGIN ${label}-----\n${tidy(body)}\n-----END ${label}-----\n` };
  });
  // An incomplete section may be a certificate that is needed.
  if (sections.length === 0 || hasUnreadSections(bytes, sections.length)) {
    throw new NoStoreError(describe(text, bytes));
  }
  if (hasBinary(toUtf8(bytes))) throw new NoStoreError(`a text with ${BINARY_PART}`);
  if (sections.every(({ label }) => label === "PKCS7")) {
    throw new NoStoreError("in PKCS #7: convert it with 'openssl pkcs7 -print_certs'");
  }
  const certificates = sections
    .filter(({ label }) => label.endsWith("CERTIFICATE"))
    .map(({ pem }) => new X509Certificate(pem));
  const keys = sections
    .filter(({ label }) => label.endsWith("PRIVATE KEY"))
    .map(({ pem: key }) => {
      const open = () => createPrivateKey({ key, passphrase });
      return { open, own: certificates, issuers: certificates };
    });
  return { keys, trusted: certificates };
}

/**
 * Whether a file has more BEGIN or END lines than the sections that were read. A section may have
 * lost one of its lines, or was appended in another encoding.
 */
export function hasUnreadSections(bytes: Buffer, readCount: number): boolean {
  return ["--BEGIN ", "--END "].some(
    (mark) => countOf(bytes, mark) + countOf(bytes, inUtf16(mark)) > readCount,
  );
}

export const BINARY_PART = "a binary part, such as DER or zeros from a crash";

/** Detects binary content by NUL, or by the OID tag 6, which any DER with a name contains. */
export function hasBinary(bytes: Buffer): boolean {
  // C programs may write a terminating NUL.
  const text = bytes.subarray(0, -1);
  return text.includes(0) || text.includes(6);
}

/** Without the last zero, it is found in both byte orders. */
function inUtf16(mark: string): Buffer {
  return Buffer.from(mark, "utf16le").subarray(0, -1);
}

function countOf(bytes: Buffer, mark: Buffer | string): number {
  let count = 0;
  for (let at = bytes.indexOf(mark); at >= 0; at = bytes.indexOf(mark, at + 1)) count += 1;
  return count;
}

/** Describes a file without complete sections, for the error message. */
function describe(text: string, bytes: Buffer): string {
  if (bytes.includes("--BEGIN ") && bytes.includes(inUtf16("--BEGIN "))) {
    return "a text that is partly in UTF-16";
  }
  const plain = text.replaceAll(/\s/gu, "");
  if (plain === "") return "an empty file";
  if (/^[A-Za-z0-9+/]{100,}=*$/u.test(plain))
    return "in base64 without a BEGIN line: decode it first";
  return "a text that lacks a line '-----BEGIN …-----' or '-----END …-----'";
}

/** Restores the line breaks that the format requires in headers and base64. */
function tidy(body: string): string {
  const text = body.replaceAll(/(?:\\r)?\\n/gu, "\n");
  const headers = text.match(header) ?? [];
  const base64 = text.replaceAll(header, "").replaceAll(/\s/gu, "");
  const lines = base64.match(/.{1,64}/gu) ?? [];
  return (headers.length === 0 ? lines : [...headers, "", ...lines]).join("\n");
}
