/** The snapshot that a life cycle starts from. Its znodes resemble ClickHouse's table parts. */
import { createReadStream } from "node:fs";
import { writeFile } from "node:fs/promises";
import path from "node:path";
import { Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { constants, crc32, createZstdCompress } from "node:zlib";
import { SnapshotFileEncoder, readSnapshotFile } from "../../src/storage/index.ts";
import { DIGEST_VERSION, DataTree } from "../../src/tree/index.ts";
import { lendSnapshotBody, makeZxid, type SnapshotNode } from "../../src/wire/index.ts";

/** The parent of all generated znodes. No client changes them. */
export const TABLES = "/tables";
const PARTS_PER_TABLE = 1000;
/** What a part takes in a snapshot besides its value: path, lengths, ACL index and stat. */
export const OVERHEAD_BYTES = 130;
const CHUNK_BYTES = 1024 * 1024;
/** Longer than zstd's window, so that values do not repeat within it. */
const TEXT_BYTES = 16 * 1024 * 1024;
const FIRST_TIME_MS = Date.UTC(2024, 0);

export interface TreeSize {
  readonly nodes: number;
  /** Average bytes of a znode in the snapshot. */
  readonly nodeBytes: number;
}

export interface SourceTree extends TreeSize {
  readonly file: string;
}

let text: Buffer | undefined;

/** Returns metadata-like text: fixed keys with pseudo-random numbers and checksums. */
export function textAt(offset: number, length: number): Buffer {
  if (text === undefined) {
    text = Buffer.alloc(TEXT_BYTES);
    let state = 1;
    const next = (): number => (state = (state * 48_271) % 0x7fffffff);
    for (let at = 0; at < TEXT_BYTES;) {
      const checksum = Array.from({ length: 4 }, () => next().toString(16)).join("");
      const head = `format version: 4\nsource replica: replica-${next() % 3}\npart type: Compact\n`;
      const sizes = `rows: ${next() % 1e6}\nbytes on disk: ${next()}\n`;
      at += text.write(`${head}${sizes}checksum: ${checksum}\n`, at, "latin1");
    }
  }
  const from = offset % (TEXT_BYTES - length);
  return text.subarray(from, from + length);
}

function nodeOf(path: string, index: number, data: Buffer | null, cversion: number): SnapshotNode {
  const zxid = makeZxid(1, index + 1);
  const timeMs = FIRST_TIME_MS + index * 37;
  const stat = {
    czxid: zxid,
    mzxid: zxid,
    pzxid: zxid,
    ctimeMs: timeMs,
    mtimeMs: timeMs,
    version: 0,
    cversion,
    aversion: 0,
    ephemeralOwner: 0n,
  };
  return { path, data, aclIndex: -1, stat };
}

function* nodesOf(empty: DataTree, { nodes, nodeBytes }: TreeSize): Generator<SnapshotNode> {
  yield* empty.nodes();
  yield nodeOf(TABLES, 0, null, Math.ceil(nodes / PARTS_PER_TABLE));
  let table = "";
  for (let index = 0, offset = 0; index < nodes; index++) {
    const part = index % PARTS_PER_TABLE;
    if (part === 0) {
      table = `${TABLES}/analytics.events_local_${String(index / PARTS_PER_TABLE).padStart(5, "0")}`;
      yield nodeOf(table, index, null, PARTS_PER_TABLE);
      continue;
    }
    const length = Math.round((nodeBytes - OVERHEAD_BYTES) * (0.5 + ((index * 61) % 101) / 100));
    yield nodeOf(`${table}/20240101_${part}_${part}_0`, index, textAt(offset, length), 0);
    offset += length;
  }
}

/** Writes the snapshot into `folder`, without building a tree. */
export async function writeSourceTree(folder: string, size: TreeSize): Promise<SourceTree> {
  const zxid = makeZxid(1, size.nodes + 1);
  const file = path.join(folder, `snapshot.${zxid.toString(16)}`);
  const empty = new DataTree();
  const source = {
    sessions: () => [],
    acls: () => empty.acls(),
    nodes: () => nodesOf(empty, size),
  };
  function* chunks(): Generator<Buffer> {
    const encoder = new SnapshotFileEncoder();
    yield encoder.header();
    for (const chunk of lendSnapshotBody(source, () => CHUNK_BYTES)) yield encoder.body(chunk);
    yield encoder.trailer({ zxid: 0n, version: DIGEST_VERSION, digest: 0n }, zxid);
  }
  await writeFile(file, chunks(), { flush: true });
  return { ...size, file };
}

/** Counts the generated znodes of a snapshot, and sums checksums of path, value, ACL and stat. */
export async function fingerprintOf(file: string): Promise<{ count: number; sum: number }> {
  const prefix = Buffer.from(TABLES).readInt32BE();
  const found = { count: 0, sum: 0 };
  const ignore = (): void => undefined;
  await readSnapshotFile(file, {
    ...{ session: ignore, acl: ignore, node: ignore },
    takeEncoded: (nodes) => {
      while (nodes.read()) {
        const { view, at } = nodes;
        nodes.skip();
        if (view.getInt32(at + 4) !== prefix) continue;
        const bytes = new Uint8Array(view.buffer, view.byteOffset + at, nodes.at - at);
        found.count += 1;
        found.sum = (found.sum + crc32(bytes)) % 2 ** 52;
      }
    },
  });
  return found;
}

/** Compresses a file with the settings of a base backup, and discards the result. */
export async function compressAlone(file: string): Promise<{ cpuSeconds: number; ratio: number }> {
  const before = process.cpuUsage();
  const input = createReadStream(file, { highWaterMark: CHUNK_BYTES });
  const params = { [constants.ZSTD_c_checksumFlag]: 1 };
  let bytes = 0;
  const output = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      bytes += chunk.length;
      done();
    },
  });
  await pipeline(input, createZstdCompress({ chunkSize: CHUNK_BYTES, params }), output);
  const { user, system } = process.cpuUsage(before);
  return { cpuSeconds: (user + system) / 1e6, ratio: input.bytesRead / bytes };
}
