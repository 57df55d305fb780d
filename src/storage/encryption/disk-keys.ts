/**
 * The keys with which a server's files are read and written. A key is known by its id, which is
 * computed from the key and is no secret. So a wrong key can never pass for the right one, and make
 * good files look corrupt.
 */
import { createSecretKey, hkdfSync, type KeyObject } from "node:crypto";
import { StorageError } from "../storage-error.ts";

export const KEY_BYTES = 32;
export const KEY_ID_BYTES = 8;

/** A key of the user. */
export interface DiskKey {
  /** 16 hexadecimal digits. */
  readonly id: string;
  readonly secret: KeyObject;
}

/** All keys that a server or a command has. */
export interface DiskKeys {
  /** The file that they are from; null when none was given. */
  readonly keyFile: string | null;
  readonly all: readonly DiskKey[];
  /** The key for new files; null when they are plain. */
  readonly writing: DiskKey | null;
}

/** No encryption: new files are plain, and encrypted ones are refused. */
export const noKeys: DiskKeys = { keyFile: null, all: [], writing: null };

export function diskKeyOf(bytes: Buffer): DiskKey {
  const secret = createSecretKey(bytes);
  const id = hkdfSync("sha256", secret, "", "ensemble key id", KEY_ID_BYTES);
  return { id: Buffer.from(id).toString("hex"), secret };
}

export function findKey(keys: DiskKeys, id: string): DiskKey | undefined {
  return keys.all.find((key) => key.id === id);
}

/** Returns the error for a `file` that needs the key `id`, which `keys` lack. */
export function missingKey(file: string, id: string, { keyFile, all }: DiskKeys): StorageError {
  const reason =
    keyFile === null
      ? "no key file is given (ensemble.encryption.keyFile in zoo.cfg, or --key-file)"
      : `'${keyFile}' has only ${all.map((key) => key.id).join(", ")}`;
  const message = `Cannot read '${file}': it needs the key ${id}, but ${reason}`;
  return new StorageError("missing-key", message, { file });
}

export function isMissingKey(error: unknown): boolean {
  return error instanceof StorageError && error.code === "missing-key";
}
