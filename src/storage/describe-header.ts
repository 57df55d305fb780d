/** Describes, for error messages, a file that does not begin with the expected header. */

/** The first bytes of known formats, in Latin-1, and a description of each format. */
const kinds: readonly (readonly [string, string])[] = [
  ["ZKLG", "a transaction log"],
  ["ZKSN", "a snapshot"],
  ["ENLG", "an encrypted transaction log"],
  ["ENSN", "an encrypted snapshot"],
  ["\x1f\x8b", "a gzip file"],
  ["BZh", "a bzip2 file"],
  ["\xfd7zXZ", "an xz file"],
  ["\x28\xb5\x2f\xfd", "a zstd file"],
  ["PK\x03\x04", "a ZIP archive"],
];

/** @param header - the first bytes of the file, at least 8. */
export function describeHeader(header: Buffer): string {
  const magic = header.readUInt32BE(0).toString(16);
  const numbers = `magic 0x${magic}, version ${header.readInt32BE(4)}`;
  const start = header.toString("latin1", 0, 8);
  const kind = kinds.find(([bytes]) => start.startsWith(bytes))?.[1];
  return kind === undefined ? numbers : `${kind} (${numbers})`;
}
