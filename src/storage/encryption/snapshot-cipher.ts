/**
 * Encrypts a snapshot file as a whole, after its compression: a header, then the frames of
 * `system/files/seal-frames.ts`.
 */
import { ByteSource, SealError, openFrames, sealFrames } from "../../system/files/index.ts";
import { WireError } from "../../wire/index.ts";
import type { DiskKey, DiskKeys } from "./disk-keys.ts";
import { ENCRYPTED_HEADER_BYTES, beginEncrypted, fileKeyOf } from "./encrypted-header.ts";

/** Small, because requests wait while the nodes of one frame are encoded. */
const FRAME_BYTES = 64 * 1024;

/** Yields the encrypted file for the bytes of a plain one. */
export async function* encryptSnapshot(
  chunks: AsyncIterable<Buffer>,
  key: DiskKey,
): AsyncGenerator<Buffer> {
  const source = new ByteSource(chunks);
  const { header, fileKey } = beginEncrypted("snapshot", key);
  try {
    // A source that has not begun would not notice that a failed write closes it.
    await source.peek(1);
    yield header;
    yield* sealFrames(fileKey, source, FRAME_BYTES);
  } finally {
    await source.close();
  }
}

/**
 * Yields the plain file for the bytes of an encrypted one.
 * @throws WireError when it is corrupt; StorageError `missing-key` or `unknown-format`.
 */
export async function* decryptSnapshot(
  file: string,
  chunks: AsyncIterable<Buffer>,
  keys: DiskKeys,
): AsyncGenerator<Buffer> {
  const source = new ByteSource(chunks);
  const fileKey = fileKeyOf(file, await source.take(ENCRYPTED_HEADER_BYTES), keys);
  if (fileKey === null) throw damaged("its header does not match its checksum");
  try {
    yield* openFrames(fileKey, source, FRAME_BYTES);
  } catch (error) {
    throw error instanceof SealError ? damaged(error.message) : error;
  }
}

function damaged(reason: string): WireError {
  return new WireError("bad-value", `Cannot read encrypted snapshot: ${reason}`);
}
