/**
 * Reads a key file. Each line has a key of 32 bytes, in base64 or hexadecimal, and `#` begins a
 * comment. The first key encrypts, and all keys decrypt. Messages never quote a line, because even
 * a wrong line may have most of a key.
 */
import { TextError } from "../../base/index.ts";
import { FileError, readUserText, syncUserFile } from "../../system/files/index.ts";
import { GENERATED_KEY, ZOOKEEPER_KEY } from "../../wire/index.ts";
import { StorageError } from "../storage-error.ts";
import { diskKeyOf, noKeys, type DiskKey, type DiskKeys } from "./disk-keys.ts";

const HEXADECIMAL = /^[0-9a-f]{64}$/iu;
const BASE64 = /^[\w+/-]{43}=?$/u;

const EXPECTED = "a key of 32 bytes in base64 or hexadecimal, as from 'openssl rand -base64 32'";

/** How a server uses a key file. */
export interface EncryptionSettings {
  readonly keyFile: string;
  /** Whether new files are plain. */
  readonly isDecryptOnly: boolean;
}

/** Returns the keys of a server; none without settings. @throws StorageError `bad-key-file` */
export function readServerKeys(settings: EncryptionSettings | null): DiskKeys {
  const keys = readKeyFile(settings?.keyFile);
  return settings?.isDecryptOnly === true ? { ...keys, writing: null } : keys;
}

/** Returns the keys in a file; none without a file. @throws StorageError `bad-key-file` */
export function readKeyFile(keyFile: string | undefined): DiskKeys {
  return keyFile === undefined ? noKeys : load(keyFile, parseKeys);
}

/** A file of session keys may also name ZooKeeper's scheme, and the generated key. */
export type SessionKey = DiskKey | { readonly id: string; readonly secret: null };

/** @throws StorageError `bad-key-file` */
export function readSessionKeys(keyFile: string): SessionKey[] {
  return load(keyFile, parseSessionKeys);
}

/** @throws StorageError `bad-key-file` */
export function parseSessionKeys(text: string, keyFile: string): SessionKey[] {
  const named = [ZOOKEEPER_KEY, GENERATED_KEY].map((id) => ({ id, secret: null }));
  return parseLines(text, keyFile, named);
}

function load<Keys>(keyFile: string, parse: (text: string, keyFile: string) => Keys): Keys {
  try {
    const keys = parse(readUserText(keyFile), keyFile);
    // Otherwise a power failure could lose a new key but keep the writes that need it.
    syncUserFile(keyFile);
    return keys;
  } catch (error) {
    if (!(error instanceof FileError || error instanceof TextError)) throw error;
    throw badKeyFile(keyFile, error.message, error);
  }
}

/** Returns the keys in the text of a key file. @throws StorageError `bad-key-file` */
export function parseKeys(text: string, keyFile: string): DiskKeys {
  const all = parseLines<never>(text, keyFile);
  return { keyFile, all, writing: all[0]! };
}

/** @param named entries that a line may name instead of a key. */
function parseLines<Named extends SessionKey>(
  text: string,
  keyFile: string,
  named: readonly Named[] = [],
): (DiskKey | Named)[] {
  const all: (DiskKey | Named)[] = [];
  const expected = [EXPECTED, ...named.map(({ id }) => `'${id}'`)].join(", or ");
  for (const [index, line] of text.split(/\r\n|\r|\n/u).entries()) {
    const word = line.replace(/#.*/u, "").trim();
    const entry = named.find(({ id }) => id === word.toLowerCase());
    if (entry !== undefined) all.push(entry);
    if (word === "" || entry !== undefined) continue;
    if (!HEXADECIMAL.test(word) && !BASE64.test(word)) {
      const found = `found an invalid value of ${word.length} characters`;
      throw badKeyFile(keyFile, `${keyFile}:${index + 1}: expected ${expected}, ${found}`);
    }
    all.push(diskKeyOf(Buffer.from(word, HEXADECIMAL.test(word) ? "hex" : "base64")));
  }
  if (all.length > 0) return all;
  throw badKeyFile(keyFile, `${keyFile}: expected ${expected}, found none`);
}

/** The cause has the reason alone, for callers with their own wording. */
function badKeyFile(file: string, reason: string, cause = new Error(reason)): StorageError {
  return new StorageError("bad-key-file", `Cannot use the key file: ${reason}`, { file, cause });
}
