/** The configuration keys for encrypted logs and snapshots. */
import type { ConfigKey } from "./config-key.ts";

export const ENCRYPTION_KEYS: readonly ConfigKey[] = [
  {
    name: "ensemble.encryption.keyFile",
    kind: "text",
    default: null,
    doc: "A file of keys for logs and snapshots. The first key encrypts, and all keys decrypt.",
  },
  {
    name: "ensemble.encryption.decryptOnly",
    kind: "boolean",
    default: "false",
    doc: "Whether new logs and snapshots are plain although there is a key file.",
  },
];
