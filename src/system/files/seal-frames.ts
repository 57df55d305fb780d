/**
 * Encrypts an object of an archive, or a snapshot, with AES-256-GCM in frames of equal size. The
 * nonce of a frame is its number, and whether it is the last one. So a frame that was changed,
 * moved or cut off fails.
 *
 * A key encrypts one object only, and no nonce is used twice with it.
 */
import type { ByteSource } from "./byte-source.ts";
import { NONCE_BYTES, TAG_BYTES, openBytes, sealBytes, type SealKey } from "./seal-bytes.ts";
import { SealError } from "./seal-error.ts";

const FRAME_BYTES = 1024 * 1024;

export async function* sealFrames(
  key: SealKey,
  content: ByteSource,
  frameBytes = FRAME_BYTES,
): AsyncGenerator<Buffer> {
  for await (const { frame, number, isLast } of cut(content, frameBytes)) {
    yield sealBytes(key, nonceOf(number, isLast), frame);
  }
}

/** Yields the content, frame by frame. @throws SealError with the number of the first bad frame. */
export async function* openFrames(
  key: SealKey,
  sealed: ByteSource,
  frameBytes = FRAME_BYTES,
): AsyncGenerator<Buffer> {
  for await (const { frame, number, isLast } of cut(sealed, frameBytes + TAG_BYTES)) {
    const { content, isAuthentic } = openBytes(key, nonceOf(number, isLast), frame);
    if (isAuthentic) {
      yield content;
      continue;
    }
    const isCut = isLast && openBytes(key, nonceOf(number, false), frame).isAuthentic;
    throw new SealError(
      isCut
        ? `it is truncated after frame ${number}`
        : `frame ${number} was modified, reordered or truncated, or is from another object`,
    );
  }
}

async function* cut(
  source: ByteSource,
  size: number,
): AsyncGenerator<{ readonly frame: Buffer; readonly number: number; readonly isLast: boolean }> {
  let frame = await source.take(size);
  for (let number = 1; ; number++) {
    const next = await source.take(size);
    yield { frame, number, isLast: next.length === 0 };
    if (next.length === 0) return;
    frame = next;
  }
}

function nonceOf(number: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  nonce.writeUInt32BE(number, 4);
  nonce.writeUInt8(isLast ? 1 : 0, NONCE_BYTES - 1);
  return nonce;
}
