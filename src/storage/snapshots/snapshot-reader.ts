/** Reads one snapshot file, which may be compressed, encrypted or both. */
import { pipeline } from "node:stream/promises";
import { ByteSource } from "../../system/files/index.ts";
import { WireError, type SnapshotSink } from "../../wire/index.ts";
import { noKeys, type DiskKeys } from "../encryption/disk-keys.ts";
import { encryptedKind } from "../encryption/encrypted-header.ts";
import { decryptSnapshot } from "../encryption/snapshot-cipher.ts";
import { compressionOf, readHead } from "../file-content.ts";
import type { FileOps, OpenedFile } from "../folders/file-ops.ts";
import { readFile } from "../folders/folder.ts";
import { nodeFiles } from "../folders/node-files.ts";
import { StorageError } from "../storage-error.ts";
import { asCorruptionError, decompressor } from "./snapshot-compression.ts";
import type { SnapshotCompression } from "./snapshot-compression.ts";
import { SnapshotFileDecoder, snapshotEnding, type SnapshotTrailer } from "./snapshot-format.ts";

const READ_BYTES = 256 * 1024;

/** Enough for the magic number of each compression. */
const MAGIC_BYTES = 8;

/**
 * Reads a snapshot file, compressed or not, into `sink` and checks its checksums. The sink can
 * delay the next chunk with `whenReady`.
 * @throws WireError when it is corrupt; StorageError when it cannot be read.
 */
export async function readSnapshotFile(
  file: string,
  sink: SnapshotSink & { readonly whenReady?: () => Promise<void> | undefined },
  keys = noKeys,
  files: FileOps = nodeFiles,
): Promise<SnapshotTrailer> {
  const decoder = new SnapshotFileDecoder(sink);
  await forEachChunk(files, file, keys, (chunk) => {
    decoder.push(chunk);
    return sink.whenReady?.();
  });
  return decoder.end();
}

/** Whether a snapshot can be read to its end and has the ending of a whole snapshot. */
export async function hasEnding(files: FileOps, file: string, keys: DiskKeys): Promise<boolean> {
  let ending: Buffer = Buffer.alloc(0);
  try {
    await forEachChunk(files, file, keys, (chunk) => {
      const tail = chunk.subarray(-snapshotEnding.length);
      ending = Buffer.concat([ending, tail]).subarray(-snapshotEnding.length);
    });
  } catch (error) {
    if (error instanceof WireError) return false;
    throw error;
  }
  return ending.equals(snapshotEnding);
}

/** Passes the decompressed bytes of a snapshot to `take`. A chunk is valid only during the call. */
async function forEachChunk(
  files: FileOps,
  file: string,
  keys: DiskKeys,
  take: (chunk: Buffer) => Promise<void> | void,
): Promise<void> {
  try {
    await readFile(files, file, async (opened) => {
      const plain = await readPlainBytes(file, opened, keys);
      await pipeline(
        plain.chunks,
        decompressor(plain.compression),
        async (chunks: AsyncIterable<Buffer>) => {
          for await (const chunk of chunks) await take(chunk);
        },
      );
    });
  } catch (error) {
    const cause = error instanceof StorageError ? error.cause : error;
    throw asCorruptionError(cause) ?? error;
  }
}

/** Returns a file's bytes without encryption. A chunk may be overwritten by the next one. */
export async function readPlainBytes(
  file: string,
  opened: OpenedFile,
  keys: DiskKeys,
): Promise<{ chunks: AsyncIterable<Buffer>; compression: SnapshotCompression | null }> {
  const head = await readHead(opened);
  if (encryptedKind(head) !== "snapshot") {
    const compression = compressionOf(head);
    return { chunks: readAll(opened, compression !== null), compression };
  }
  const source = new ByteSource(decryptSnapshot(file, readAll(opened, true), keys));
  const compression = compressionOf(await source.peek(MAGIC_BYTES));
  return { chunks: source.remaining(), compression };
}

/**
 * Yields a file's bytes, and reads the next chunk while the caller works on one. Without `isKept`,
 * a chunk is overwritten as soon as the next one is asked for.
 */
async function* readAll(opened: OpenedFile, isKept: boolean): AsyncGenerator<Buffer> {
  const read = (target: Buffer, position: number): Promise<number> => {
    const reading = opened.read(target, position);
    // It may fail before it is awaited.
    reading.catch(() => undefined);
    return reading;
  };
  let chunk = Buffer.allocUnsafeSlow(READ_BYTES);
  let spare: typeof chunk | undefined;
  let reading = read(chunk, 0);
  try {
    for (let position = 0; ;) {
      const bytesRead = await reading;
      if (bytesRead === 0) return;
      position += bytesRead;
      const next = spare ?? Buffer.allocUnsafeSlow(READ_BYTES);
      reading = read(next, position);
      yield chunk.subarray(0, bytesRead);
      if (!isKept) spare = chunk;
      chunk = next;
    }
  } finally {
    // The caller closes the file next.
    await Promise.allSettled([reading]);
  }
}
