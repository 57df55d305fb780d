/** Reads JKS, Java's own store format, with `jks-js`. */
import { X509Certificate, createPrivateKey } from "node:crypto";
import { loadJks } from "./libraries.ts";
import { NoStoreError, type StoreContent } from "./store-content.ts";

/** @throws Error when the store is corrupt, or `password` does not open it. */
export function readJksStore(bytes: Buffer, password: string): StoreContent {
  const { decrypt, parseJks } = loadJks();
  const entries = parseJks(bytes, password);
  return {
    keys: entries.flatMap((entry) => {
      if (!("protectedPrivateKey" in entry)) return [];
      const chain = entry.chain.map(({ value }) => certificateOf(value));
      const open = () => createPrivateKey(decrypt(entry.protectedPrivateKey, password));
      return [{ open, own: chain, issuers: chain }];
    }),
    trusted: entries.flatMap((entry) => ("cert" in entry ? [certificateOf(entry.cert.value)] : [])),
  };
}

/** Certificates are not encrypted, so no password is to blame for one that cannot be read. */
function certificateOf(der: Buffer): X509Certificate {
  try {
    return new X509Certificate(der);
  } catch {
    throw new NoStoreError("a corrupt or truncated JKS store");
  }
}
