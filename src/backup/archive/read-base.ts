/** Reads the parts of a base backup, and checks their checksums. */
import { createHash, type Hash } from "node:crypto";
import { pipeline } from "node:stream/promises";
import { createZstdDecompress } from "node:zlib";
import { SnapshotFileDecoder } from "../../storage/index.ts";
import type { SnapshotNode, SnapshotSink } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import { corruptObject, type ArchiveStore } from "../stores/store.ts";
import { UnusableObject } from "./archive-reader.ts";
import type { BadObject } from "./archive.ts";
import { misplaced, scanLog } from "./log-content.ts";
import { partsOf, type BasePart, type Manifest } from "./manifest-format.ts";
import { isUnavailable } from "./store-failures.ts";

/** @throws UnusableObject; `sink` may have got a part of the snapshot by then. */
export async function readSnapshot(
  store: ArchiveStore,
  base: Manifest,
  sink: SnapshotSink,
): Promise<void> {
  const decoder = new SnapshotFileDecoder(sink);
  await failAs(store, base, base.snapshot, async () => {
    const unpacked = createZstdDecompress({ chunkSize: 512 * 1024 });
    const sum = createHash("sha256");
    await pipeline(summed(store, base.snapshot, sum), unpacked, async () => {
      // On Node.js 22 the output ends before the input, and a destroyed stream would fail the rest.
      const chunks: AsyncIterable<Buffer> = unpacked.iterator({ destroyOnReturn: false });
      for await (const chunk of chunks) decoder.push(chunk);
    });
    verifyChecksum(store, base.snapshot, sum);
    decoder.end();
  });
}

/** Visits the nodes of a snapshot without building a tree. @throws UnusableObject */
export function visitNodes(
  store: ArchiveStore,
  base: Manifest,
  node: (node: SnapshotNode) => void,
): Promise<void> {
  const ignore = (): void => undefined;
  return readSnapshot(store, base, { session: ignore, acl: ignore, node });
}

/** Visits the transactions that make the snapshot exact. @throws UnusableObject */
export async function readBaseLog(
  store: ArchiveStore,
  base: Manifest,
  visit: (payload: Buffer) => void,
): Promise<void> {
  const { log } = base;
  if (log === null) return;
  await failAs(store, base, log, async () => {
    await checkPart(store, log);
    const { last } = await scanLog(store, log.name, visit);
    if (last.zxid !== base.exactFrom) throw misplaced(store, log.name);
  });
}

/** Checks the checksums of a base backup, and no more. Returns the parts that fail. */
export async function checkBase(store: ArchiveStore, base: Manifest): Promise<BadObject[]> {
  const damage: BadObject[] = [];
  for (const part of partsOf(base)) {
    await checkPart(store, part).catch((error: unknown) => {
      damage.push(badObjectOf(store, base, part, error));
    });
  }
  return damage;
}

async function checkPart(store: ArchiveStore, part: BasePart): Promise<void> {
  const sum = createHash("sha256");
  for await (const chunk of store.read(part.name)) sum.update(chunk);
  verifyChecksum(store, part, sum);
}

async function* summed(store: ArchiveStore, { name }: BasePart, sum: Hash): AsyncGenerator<Buffer> {
  for await (const chunk of store.read(name)) {
    sum.update(chunk);
    yield chunk;
  }
}

function verifyChecksum(store: ArchiveStore, { name, sha256 }: BasePart, sum: Hash): void {
  if (sha256 === null || sum.digest("hex") === sha256) return;
  throw corruptObject(store, name, "wrong checksum");
}

async function failAs<Result>(
  store: ArchiveStore,
  base: Manifest,
  part: BasePart,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work();
  } catch (cause) {
    throw new UnusableObject(badObjectOf(store, base, part, cause));
  }
}

function badObjectOf(
  store: ArchiveStore,
  base: Manifest,
  { name }: BasePart,
  cause: unknown,
): BadObject {
  const isClassified = cause instanceof BackupError || isUnavailable(cause);
  const error = isClassified ? cause : corruptObject(store, name, cause);
  return { name, zxid: base.exactFrom, error };
}
