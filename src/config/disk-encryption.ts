/** The settings for encrypted logs and snapshots. The storage reads the keys themselves. */
import type { ConfigValues } from "./config-values.ts";

export interface DiskEncryption {
  readonly keyFile: string;
  /** Whether new files are plain. @default false */
  readonly isDecryptOnly: boolean;
}

/** Returns null without a key file. @throws ConfigError */
export function readDiskEncryption(values: ConfigValues): DiskEncryption | null {
  // An empty value is refused: a template that lacks its variable must not turn encryption off.
  const keyFile = values.filledText("ensemble.encryption.keyFile", "the path of a key file");
  const isDecryptOnly = values.boolean("ensemble.encryption.decryptOnly");
  return keyFile === null ? null : { keyFile, isDecryptOnly };
}
