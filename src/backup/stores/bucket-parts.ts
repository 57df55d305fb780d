/** Cuts an upload into parts, each of which stays in memory until the store has it. */
import type { Readable } from "node:stream";

/** S3 takes 10,000 parts, and Azure 50,000. GCS needs a multiple of 256 KiB. */
export const PART_BYTES = 8 * 1024 * 1024;

export interface Part {
  readonly bytes: Buffer;
  readonly offset: number;
  readonly isLast: boolean;
}

export type Parts = AsyncGenerator<Part>;

/** Only the last part can be short, and it is empty only if the source is. */
export async function* partsOf(source: Readable, onEnd: (size: number) => void): Parts {
  let chunks: Buffer[] = [];
  let offset = 0;
  let end = 0;
  // A destroyed source would have an error that hides that of the upload.
  for await (const chunk of source.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    end += chunk.length;
    while (end - offset > PART_BYTES) {
      yield { bytes: Buffer.concat(chunks, PART_BYTES), offset, isLast: false };
      offset += PART_BYTES;
      chunks = [chunk.subarray(offset - end)];
    }
  }
  onEnd(end);
  yield { bytes: Buffer.concat(chunks), offset, isLast: true };
}
