/** The configuration keys for key files. */
import type { ConfigKey } from "./config-key.ts";

export const SESSION_KEY_FILE_KEY = "ensemble.session.keyFile";

export const SESSION_PASSWORDS_KEY = "ensemble.session.passwords";

export const SESSION_KEYS = [
  {
    name: SESSION_PASSWORDS_KEY,
    kind: "text",
    default: "keyed",
    choices: ["keyed", "zookeeper"],
    isCaseSensitive: true,
    live: "hasZooKeeperPasswords",
    doc: "With `zookeeper`, session passwords are ZooKeeper's guessable ones, for a rollback.",
  },
  {
    name: SESSION_KEY_FILE_KEY,
    kind: "text",
    default: null,
    doc: "Key file instead of the generated session key. The first key issues; all are accepted.",
  },
] as const satisfies readonly ConfigKey[];

export const ENCRYPTION_KEYS = [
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
] as const satisfies readonly ConfigKey[];
