/** The settings for encrypted logs and snapshots. The storage reads the keys themselves. */
import { ConfigValues } from "../syntax/config-values.ts";
import { parseProperties } from "../syntax/properties.ts";
import { sortEntries } from "../syntax/sort-entries.ts";

export type DiskEncryption = NonNullable<ReturnType<typeof readDiskEncryption>>;

/** Reads only these settings from the text of a `zoo.cfg`. @throws ConfigError */
export function parseDiskEncryption(text: string, file: string): DiskEncryption | null {
  const values = new ConfigValues(file);
  const sorted = { values, serverLines: [], warnings: [] };
  sortEntries(parseProperties(text, file), { isOwnFile: true }, sorted);
  return readDiskEncryption(values);
}

/** Returns null without a key file. @throws ConfigError */
export function readDiskEncryption(values: ConfigValues) {
  // An empty value is refused: a template that lacks its variable must not turn encryption off.
  const keyFile = values.nonEmptyText("ensemble.encryption.keyFile", "the path of a key file");
  const isDecryptOnly = values.boolean("ensemble.encryption.decryptOnly");
  return keyFile === null ? null : ({ keyFile, isDecryptOnly } as const);
}
