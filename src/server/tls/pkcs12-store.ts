/**
 * Reads PKCS #12 stores (RFC 7292) into the entries that Java sees in them. Node itself takes only
 * the first key, trusts all certificates beside it, and lacks the older ciphers.
 */
import { X509Certificate, createPrivateKey, type KeyObject } from "node:crypto";
import type { DerField } from "../../base/index.ts";
import { bytesOf, itemsOf, readBer } from "./ber-values.ts";
import { checkMac, decrypt } from "./pkcs12-ciphers.ts";
import { oidOf } from "./signed-fields.ts";
import type { StoreContent } from "./store-content.ts";

const Id = {
  plainPart: "1.2.840.113549.1.7.1",
  plainKey: "1.2.840.113549.1.12.10.1.1",
  encryptedKey: "1.2.840.113549.1.12.10.1.2",
  certificate: "1.2.840.113549.1.12.10.1.3",
  alias: "1.2.840.113549.1.9.20",
  keyId: "1.2.840.113549.1.9.21",
  /** Java's mark on a trusted entry. */
  trusted: "2.16.840.1.113894.746875.1.1",
} as const;

/** A key, a certificate, or something that TLS does not need, such as a secret. */
interface Bag {
  readonly type: string;
  readonly value: DerField | undefined;
  readonly alias: string | undefined;
  /** The same on a key and on its certificate. */
  readonly keyId: string | undefined;
  readonly isTrusted: boolean;
}

/** @throws Error when the store is corrupt, or `password` does not open it. */
export function readPkcs12Store(bytes: Buffer, password: string): StoreContent {
  const [, whole, mac] = itemsOf(readBer(bytes));
  const content = bytesOf(itemsOf(whole)[1]);
  if (mac !== undefined) checkMac(mac, content, password);
  const parts = itemsOf(readBer(content)).map((part) => openPart(part, password));
  const bags = parts.flatMap((part) => itemsOf(readBer(part))).map(readBag);
  const keys = bags.filter(({ type }) => type === Id.plainKey || type === Id.encryptedKey);
  const certificates = bags
    .filter(({ type }) => type === Id.certificate)
    .map((bag) => ({ ...bag, x509: new X509Certificate(bytesOf(itemsOf(bag.value)[1])) }));
  const all = certificates.map(({ x509 }) => x509);
  const marked = certificates.filter(({ isTrusted }) => isTrusted);
  // Of the entries with one alias, Java keeps the last.
  const entries = new Map(marked.map(({ alias, x509 }, at) => [alias ?? at, x509]));
  return {
    keys: keys.map((bag) => {
      const named = certificates.filter(({ keyId }) => keyId !== undefined && keyId === bag.keyId);
      const own = named.length > 0 ? named.map(({ x509 }) => x509) : all;
      return { open: () => openKey(bag, password), own, issuers: all };
    }),
    // `openssl pkcs12 -nokeys` sets no marks, and its certificates can have no other purpose.
    trusted: marked.length === 0 && keys.length === 0 ? all : [...entries.values()],
  };
}

function openPart(part: DerField, password: string): Buffer {
  const [type, content] = itemsOf(part);
  if (oidOf(type) === Id.plainPart) return bytesOf(content);
  const [, info] = itemsOf(itemsOf(content)[0]);
  const [, algorithm, ciphertext] = itemsOf(info);
  return decrypt(algorithm, bytesOf(ciphertext), password);
}

function readBag(bag: DerField): Bag {
  const [type, value, list] = itemsOf(bag);
  const pairs = (list === undefined ? [] : itemsOf(list)).map(itemsOf);
  const attributes = new Map(pairs.map(([id, values]) => [oidOf(id), values]));
  const textOf = (id: string): string | undefined =>
    attributes.has(id) ? bytesOf(attributes.get(id)).toString("latin1") : undefined;
  return {
    type: oidOf(type),
    value: itemsOf(value)[0],
    alias: textOf(Id.alias)?.replaceAll(/(?<=\0)[A-Z]/gu, (letter) => letter.toLowerCase()),
    keyId: textOf(Id.keyId),
    isTrusted: attributes.has(Id.trusted),
  };
}

function openKey({ type, value }: Bag, password: string): KeyObject {
  const [algorithm, ciphertext] = itemsOf(value);
  const key =
    type === Id.plainKey ? value?.encoded : decrypt(algorithm, bytesOf(ciphertext), password);
  return createPrivateKey({ key: key ?? "", format: "der", type: "pkcs8" });
}
