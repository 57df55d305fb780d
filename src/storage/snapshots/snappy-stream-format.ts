/**
 * The framing of compressed snapshots with the extension `.snappy`. This is the format of
 * snappy-java's `SnappyOutputStream`, which differs from the framing format of the Snappy project.
 *
 * | offset | type | field |
 * |---|---|---|
 * | 0 | 8 bytes | 0x82 "SNAPPY" 0x00 |
 * | 8 | int | version, 1 |
 * | 12 | int | oldest version that can read it, 1 |
 * | 16 | | chunks up to the end of the file |
 *
 * A chunk is the length of a block as an int, followed by one raw Snappy block. Nothing marks the
 * last chunk. The caller compresses and decompresses the blocks: no I/O and no Snappy here.
 */
import { WireError } from "../../wire/index.ts";

/** Uncompressed bytes of a block, as in snappy-java. */
export const SNAPPY_BLOCK_BYTES = 32 * 1024;

/** Maximum block size, compressed or not. snappy-java's block size is configurable. */
export const SNAPPY_BLOCK_BYTES_MAX = 32 * 1024 * 1024;

const magic = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0]);
const HEADER_BYTES = magic.length + 8;
const VERSION = 1;

/** Returns the header of every stream. */
export function encodeSnappyHeader(): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  magic.copy(header);
  header.writeInt32BE(VERSION, 8);
  header.writeInt32BE(VERSION, 12);
  return header;
}

/** Returns the chunk for a compressed block. */
export function encodeSnappyChunk(block: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(block.length);
  return Buffer.concat([length, block]);
}

/** Decodes a stream: call `push()` for each piece of the file, then `end()`. */
export class SnappyStreamDecoder {
  /** The start of a chunk, and how many bytes it lacks at least. */
  #rest: Buffer[] = [];
  #missingBytes = 0;
  #isHeaderRead = false;

  /**
   * Returns the compressed blocks that `bytes` complete.
   * @throws WireError when the bytes are not such a stream.
   */
  push(bytes: Buffer): Buffer[] {
    this.#missingBytes -= bytes.length;
    if (this.#missingBytes > 0) {
      this.#rest.push(Buffer.from(bytes));
      return [];
    }
    const all = this.#rest.length === 0 ? bytes : Buffer.concat([...this.#rest, bytes]);
    let at = this.#isHeaderRead ? 0 : this.#readHeader(all);
    const blocks: Buffer[] = [];
    while (this.#isHeaderRead && all.length - at >= 4) {
      const length = all.readInt32BE(at);
      if (length < 0 || length > SNAPPY_BLOCK_BYTES_MAX) {
        throw new WireError("bad-length", `Cannot read Snappy stream: chunk of ${length} bytes`);
      }
      this.#missingBytes = at + 4 + length - all.length;
      if (this.#missingBytes > 0) break;
      blocks.push(all.subarray(at + 4, at + 4 + length));
      at += 4 + length;
    }
    this.#rest = at === all.length ? [] : [Buffer.from(all.subarray(at))];
    return blocks;
  }

  /** @throws WireError when the stream ended inside a chunk. */
  end(): void {
    if (this.#isHeaderRead && this.#rest.length === 0) return;
    throw new WireError("truncated", "Cannot read Snappy stream: it is truncated");
  }

  /** Returns the offset after the header, or 0 while the header is incomplete. */
  #readHeader(bytes: Buffer): number {
    if (bytes.length < HEADER_BYTES) return 0;
    const oldestReader = bytes.readInt32BE(12);
    if (!magic.equals(bytes.subarray(0, magic.length)) || oldestReader > VERSION) {
      throw new WireError("bad-value", "Cannot read Snappy stream: invalid header");
    }
    this.#isHeaderRead = true;
    return HEADER_BYTES;
  }
}
