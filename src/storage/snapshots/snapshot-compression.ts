/**
 * Compresses and decompresses snapshots (ZooKeeper's `snapshot.compression.method`). The whole
 * file, including its checksums, goes through gzip or Snappy. gzip runs in a thread of Node's pool.
 * Snappy runs in the main thread, one block of 32 KiB per turn of the event loop. Framing of Snappy
 * files: `snappy-stream-format.ts`.
 */
import type { Transform } from "node:stream";
import { constants, createGunzip, createGzip } from "node:zlib";
import { compress, uncompress } from "snappyjs";
import { errnoOf } from "../../base/index.ts";
import { WireError } from "../../wire/index.ts";
import {
  SnappyStreamDecoder,
  encodeSnappyChunk,
  encodeSnappyHeader,
  SNAPPY_BLOCK_BYTES,
  SNAPPY_BLOCK_BYTES_MAX,
} from "./snappy-stream-format.ts";

/** The compression of a snapshot file; also the extension of its name. */
export type SnapshotCompression = "gz" | "snappy";

type ByteStream = AsyncIterable<Buffer>;

type Stage = Transform | ((source: ByteStream) => ByteStream);

/** Returns the stage of a stream pipeline that compresses. */
export function compressor(method: SnapshotCompression | null): Stage {
  switch (method) {
    case "gz":
      // A snapshot competes with requests for the CPU, so speed matters more than size.
      return createGzip({ level: constants.Z_BEST_SPEED });
    case "snappy":
      return compressBlocks;
    case null:
      return unchanged;
  }
}

/** Returns the stage of a stream pipeline that decompresses. */
export function decompressor(method: SnapshotCompression | null): Stage {
  switch (method) {
    case "gz":
      return createGunzip({ chunkSize: 256 * 1024 });
    case "snappy":
      return uncompressBlocks;
    case null:
      return unchanged;
  }
}

/** Returns the corruption that a decompressor's error shows, or null for other errors. */
export function asCorruptionError(error: unknown): WireError | null {
  const code = errnoOf(error);
  if (code === "Z_BUF_ERROR") return new WireError("truncated", "Cannot read gzip: truncated");
  if (code?.startsWith("Z_") !== true) return null;
  return new WireError("bad-value", `Cannot read gzip: ${(error as Error).message}`);
}

function unchanged(source: ByteStream): ByteStream {
  return source;
}

async function* compressBlocks(source: ByteStream): AsyncGenerator<Buffer> {
  yield encodeSnappyHeader();
  for await (const bytes of source) {
    for (let from = 0; from < bytes.length; from += SNAPPY_BLOCK_BYTES) {
      yield encodeSnappyChunk(compress(bytes.subarray(from, from + SNAPPY_BLOCK_BYTES)));
    }
  }
}

async function* uncompressBlocks(source: ByteStream): AsyncGenerator<Buffer> {
  const decoder = new SnappyStreamDecoder();
  for await (const bytes of source) {
    for (const block of decoder.push(bytes)) yield uncompressBlock(block);
  }
  decoder.end();
}

function uncompressBlock(block: Buffer): Buffer {
  try {
    return uncompress(block, SNAPPY_BLOCK_BYTES_MAX);
  } catch (error) {
    throw new WireError("bad-value", `Cannot read Snappy block: ${(error as Error).message}`);
  }
}
