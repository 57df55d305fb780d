/** The configuration keys for encrypted logs and snapshots. */
import type { ConfigKey } from "./config-key.ts";

export const ENCRYPTION_KEYS: readonly ConfigKey[] = [
  {
    name: "ensemble.encryption.keyFile",
    kind: "text",
    default: null,
    doc: "Key file for encrypting logs and snapshots at rest. The first key encrypts; all decrypt.",
  },
  {
    name: "ensemble.encryption.decryptOnly",
    kind: "boolean",
    default: "false",
    doc: "Writes new logs and snapshots unencrypted, using the key file only to decrypt.",
  },
];
