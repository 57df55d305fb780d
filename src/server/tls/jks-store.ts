/** Reads JKS, Java's own store format, with `jks-js`. */
import { X509Certificate, createPrivateKey } from "node:crypto";
import { loadJks } from "./libraries.ts";
import type { StoreContent } from "./store-content.ts";

/** @throws Error when the store is damaged, or `password` does not open it and its first key. */
export function readJksStore(bytes: Buffer, password: string): StoreContent {
  const { decrypt, parseJks } = loadJks();
  const entries = parseJks(bytes, password);
  const keyEntry = entries.find((entry) => "protectedPrivateKey" in entry);
  return {
    key:
      keyEntry === undefined
        ? null
        : createPrivateKey(decrypt(keyEntry.protectedPrivateKey, password)),
    chain: (keyEntry?.chain ?? []).map(({ value }) => new X509Certificate(value)),
    trusted: entries.flatMap((entry) =>
      "cert" in entry ? [new X509Certificate(entry.cert.value)] : [],
    ),
  };
}
