/** The header of an encrypted object, which needs no key to be read. */
import { SealError, type ByteSource } from "../../system/files/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { LogEnd } from "./store.ts";
import type { WrappedKey } from "./wrap-key.ts";

export interface SealHeader extends WrappedKey {
  /** Where a log ends; null for a snapshot. */
  readonly end: LogEnd | null;
}

/** What an encrypted object begins with. No log or snapshot does. The header's length follows. */
const MAGIC = Buffer.from("ensemble sealed 1\n");
const LENGTH_BYTES = 4;
const HEADER_BYTES_MAX = 1024 * 1024;

export function formatSealHeader({ end, sender, keys }: SealHeader): Buffer {
  const shownEnd = end === null ? null : { zxid: formatHex(end.zxid), timeMs: end.timeMs };
  const text = Buffer.from(`${JSON.stringify({ end: shownEnd, sender, keys })}\n`);
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(text.length);
  return Buffer.concat([MAGIC, length, text]);
}

/**
 * Takes the header from the beginning of an object. Returns it, also as it is; null if the object
 * is not encrypted, and nothing was taken. @throws SealError
 */
export async function readSealHeader(
  source: ByteSource,
): Promise<{ readonly header: SealHeader; readonly bytes: Buffer } | null> {
  if (!(await source.peek(MAGIC.length)).equals(MAGIC)) return null;
  const begin = await source.take(MAGIC.length + LENGTH_BYTES);
  const length = begin.length < MAGIC.length + LENGTH_BYTES ? 0 : begin.readUInt32BE(MAGIC.length);
  const text = length > HEADER_BYTES_MAX ? Buffer.alloc(0) : await source.take(length);
  try {
    const { end, sender, keys } = JSON.parse(text.toString("utf8")) as {
      end: { zxid: string; timeMs: number } | null;
    } & WrappedKey;
    const parsedEnd = end === null ? null : { zxid: BigInt(end.zxid), timeMs: end.timeMs };
    const header = { end: parsedEnd, sender, keys: { ...keys } };
    return { header, bytes: Buffer.concat([begin, text]) };
  } catch {
    throw new SealError("its header is corrupt or truncated");
  }
}
