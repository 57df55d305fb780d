/**
 * Rebuilds the tree of a moment from an archive. After each transaction the tree must have the
 * digest that the leader computed, so nothing damaged or missing goes unnoticed.
 */
import { createHash, randomBytes } from "node:crypto";
import type { Hash } from "node:crypto";
import { createZstdDecompress } from "node:zlib";
import { pipeline } from "node:stream/promises";
import { SnapshotFileDecoder, isNextZxid } from "../storage/index.ts";
import { TreeRecovery, setHashSecret } from "../tree/index.ts";
import type { DataTree } from "../tree/index.ts";
import { JuteReader, formatHex, readTxnHeader, zxidCounter } from "../wire/index.ts";
import { BackupError } from "./backup-error.ts";
import { damagedObject, readLog } from "./log-content.ts";
import type { BasePart, Manifest } from "./manifest-format.ts";
import { isReached } from "./plan-restore.ts";
import type { RestorePlan, Target } from "./plan-restore.ts";
import { readLogs } from "./read-logs.ts";
import { readWhole } from "./store.ts";
import type { ArchiveStore } from "./store.ts";

/** The tree of a moment. */
export interface Rebuilt {
  readonly tree: DataTree;
  /** Zxid and time of the last transaction in the tree. */
  readonly zxid: bigint;
  readonly timeMs: number;
  /** The archived transactions after the moment, oldest first; read only if wanted. */
  readonly later: () => AsyncGenerator<Buffer>;
}

/** @throws BackupError `damaged`, `gap`, or `not-found` when the archive ends before the target. */
export async function rebuildTree(
  store: ArchiveStore,
  { base, segments, next }: RestorePlan,
  target: Target,
): Promise<Rebuilt> {
  const recovery = await readBase(store, base);
  let { exactFrom: zxid, timeMs } = base;
  let readCount = 0;
  for await (const { name, payloads } of readLogs(store, segments)) {
    for (const payload of payloads) {
      const header = readTxnHeader(new JuteReader(payload));
      if (header.zxid <= zxid) continue;
      if (!isReached(target, { exactFrom: header.zxid, timeMs: header.timeMs })) {
        refuseGap(target, { zxid, timeMs }, next, header.zxid);
        refuseUnreached(target, zxid, header.zxid);
        const rest = segments.slice(readCount);
        const later = (): AsyncGenerator<Buffer> => readAfter(store, rest, zxid);
        return { tree: recovery.tree, zxid, timeMs, later };
      }
      if (!isNextZxid(zxid, header.zxid)) {
        const lost = `between ${formatHex(zxid)} and ${formatHex(header.zxid)}`;
        throw new BackupError("gap", `The archive lacks the transactions ${lost}`);
      }
      recovery.replay(payload);
      if (recovery.mismatchCount > 0) {
        const reason = new Error(`wrong digest after transaction ${formatHex(header.zxid)}`);
        throw damagedObject(store, name, reason);
      }
      ({ zxid, timeMs } = header);
    }
    readCount += 1;
  }
  refuseGap(target, { zxid, timeMs }, next, null);
  refuseUnreached(target, zxid, null);
  return { tree: recovery.tree, zxid, timeMs, later: () => readAfter(store, [], zxid) };
}

/** Reads a base, and checks the checksums of its parts. */
async function readBase(store: ArchiveStore, base: Manifest): Promise<TreeRecovery> {
  setHashSecret(randomBytes(8));
  const recovery = new TreeRecovery();
  const loading = recovery.beginSnapshot();
  const decoder = new SnapshotFileDecoder(loading.sink);
  try {
    const unpacked = createZstdDecompress();
    await pipeline(checked(store, base.snapshot), unpacked, async () => {
      // On Node.js 22 the output ends before the input, and a destroyed stream would fail the rest.
      const chunks: AsyncIterable<Buffer> = unpacked.iterator({ destroyOnReturn: false });
      for await (const chunk of chunks) decoder.push(chunk);
    });
    decoder.end();
    loading.finish(base.zxid, null);
  } catch (error) {
    throw error instanceof BackupError ? error : damagedObject(store, base.snapshot.name, error);
  }
  if (base.log === null) return recovery;
  const sum = createHash("sha256").update(await readWhole(store, base.log.name));
  if (isWrong(base.log, sum)) throw wrongChecksum(store, base.log.name);
  for (const payload of await readLog(store, base.log.name)) recovery.replay(payload);
  if (recovery.mismatchCount === 0) return recovery;
  const reason = new Error(`wrong digest at ${formatHex(base.exactFrom)}`);
  throw damagedObject(store, base.log.name, reason);
}

/** Yields the content of a part; throws at its end if the checksum is wrong. */
async function* checked(store: ArchiveStore, part: BasePart): AsyncGenerator<Buffer> {
  const sum = createHash("sha256");
  for await (const chunk of store.read(part.name)) {
    sum.update(chunk);
    yield chunk;
  }
  if (isWrong(part, sum)) throw wrongChecksum(store, part.name);
}

function isWrong({ sha256 }: BasePart, sum: Hash): boolean {
  return sha256 !== null && sum.digest("hex") !== sha256;
}

function wrongChecksum(store: ArchiveStore, name: string): BackupError {
  return damagedObject(store, name, new Error("wrong checksum"));
}

/** Yields the transactions after `zxid`. */
async function* readAfter(
  store: ArchiveStore,
  segments: RestorePlan["segments"],
  zxid: bigint,
): AsyncGenerator<Buffer> {
  for await (const { payloads } of readLogs(store, segments)) {
    for (const payload of payloads) {
      if (readTxnHeader(new JuteReader(payload)).zxid > zxid) yield payload;
    }
  }
}

/**
 * Refuses a target between the end of what is archived and the next base.
 *
 * @param later zxid of the next archived transaction; null if there is none.
 */
function refuseGap(
  target: Target,
  end: { readonly zxid: bigint; readonly timeMs: number },
  next: Manifest | null,
  later: bigint | null,
): void {
  if (next === null || next.exactFrom <= end.zxid || target.kind === "latest") return;
  // The start of an epoch is a moment, but no transaction.
  if (zxidCounter(next.exactFrom) === 0 && later !== null && isNextZxid(end.zxid, later)) return;
  if (later !== null && later <= next.exactFrom) return;
  if (target.kind === "time" && target.timeMs === end.timeMs) return;
  if (target.kind === "zxid" && target.zxid === end.zxid) return;
  const [from, to] = [end, { zxid: next.exactFrom, timeMs: next.timeMs }].map(
    ({ zxid, timeMs }) => `${formatHex(zxid)} (${new Date(timeMs).toISOString()})`,
  );
  throw new BackupError(
    "gap",
    `The archive has no moment between ${from} and ${to}: choose one of these two`,
  );
}

/**
 * Refuses to stop at `zxid` if the target names another transaction.
 *
 * @param next zxid of the next archived transaction; null at the archive's end.
 */
function refuseUnreached(target: Target, zxid: bigint, next: bigint | null): void {
  const isRight =
    target.kind === "latest" ||
    target.kind === "time" ||
    (target.kind === "zxid" ? target.zxid === zxid : next === target.zxid);
  if (isRight) return;
  const neighbours =
    next === null
      ? `ends at ${formatHex(zxid)}`
      : `has ${formatHex(zxid)} and ${formatHex(next)} there`;
  throw new BackupError(
    "not-found",
    `The archive has no transaction ${formatHex(target.zxid)}: it ${neighbours}`,
  );
}
