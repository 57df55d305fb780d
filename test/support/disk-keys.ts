/** Keys for tests of encrypted files. Key number n is 32 bytes of the value n. */
import { writeFileSync } from "node:fs";
import { KEY_BYTES, diskKeyOf } from "../../src/storage/encryption/disk-keys.ts";
import type { DiskKeys } from "../../src/storage/index.ts";

const bytesOf = (number: number): Buffer => Buffer.alloc(KEY_BYTES, number);

export function idOf(number: number): string {
  return diskKeyOf(bytesOf(number)).id;
}

export function keysOf(...numbers: number[]): DiskKeys {
  const all = numbers.map((number) => diskKeyOf(bytesOf(number)));
  return { keyFile: "/keys", all, writing: all[0] ?? null };
}

/** Writes a key file, and returns its path. */
export function writeKeys(file: string, ...numbers: number[]): string {
  writeFileSync(file, numbers.map((number) => `${bytesOf(number).toString("base64")}\n`).join(""));
  return file;
}
