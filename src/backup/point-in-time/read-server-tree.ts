/**
 * Rebuilds the tree at a recovery target from Ensemble's or ZooKeeper's data files. Rejects a
 * target that the files do not prove: a missing log never implies that there were no more writes.
 */
import { randomBytes } from "node:crypto";
import { rejectInterruptedRestore, refuseStrayFiles, type DiskKeys } from "../../storage/index.ts";
import { peekVolume, readVolumeRecord } from "../../storage/index.ts";
import { setHashSecret, type DataTree } from "../../tree/index.ts";
import { WireError, formatHex, hasNotServed, plainVolume, zxidEpoch } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { RecoveryTarget } from "../names/recovery-target.ts";
import { readAsideNote } from "./aside-folders.ts";
import { BoundedRecovery, findNextDigest } from "./bounded-recovery.ts";
import { lastMtimeOf } from "./rebuilt-tree.ts";
import { restoredBy } from "./restored-folder.ts";
import { listServerFiles, type ServerFile, type ServerFiles } from "./server-files.ts";
import { boundOfTime, type TimeBound } from "./server-time.ts";

/** A recovery point in the files of a server. */
export interface ServerTarget {
  /** The server's `dataDir`, or a directory that a restore has set aside. */
  readonly source: string;
  /** The server's `dataLogDir`. @default where a restore has put the logs, or `source` */
  readonly logSource?: string | undefined;
  readonly target: RecoveryTarget;
  readonly keys: DiskKeys;
  /** Whether the user says that nothing follows the newest snapshot. @default false */
  readonly isSnapshotOnly?: boolean | undefined;
}

export interface ServerTree extends RecoveryPoint {
  readonly tree: DataTree;
  /** The files that may know more than the tree: all logs, and the later snapshots. */
  readonly later: ServerFiles;
  readonly isConsistent: boolean;
  readonly warnings: readonly string[];
}

/** A search for a recovery point. */
interface Search {
  readonly source: string;
  readonly files: ServerFiles;
  readonly bound: TimeBound;
  /** Whether the logs are known to be all that the server had. */
  readonly hasAllLogs: boolean;
  readonly isSnapshotOnly: boolean;
  /** The last commit that the server has recorded; 0 if none is known. */
  readonly committedZxid: bigint;
}

/** A reason why a tree is not the wanted one. */
interface Fault {
  readonly code: "gap" | "damaged";
  readonly clause: string;
  readonly hint?: string;
  /** Whether an older snapshot may lead to the recovery point. */
  readonly isOfSnapshot?: boolean;
}

interface Attempt {
  readonly recovery: BoundedRecovery;
  readonly faults: readonly Fault[];
  /** The corrupt snapshots that were skipped, each with a sentence about it. */
  readonly skipped: ReadonlyMap<ServerFile, string>;
}

const LOG_HINT =
  "If the server has a dataLogDir, pass it with --data-log-dir. " +
  "To use only the snapshot, add --snapshot-only";

/** If this many snapshots lead to a digest mismatch, the snapshots are not the cause. */
const WRONG_DIGESTS_MAX = 2;

/** @throws BackupError, FileError or StorageError */
export async function readServerTree(point: ServerTarget): Promise<ServerTree> {
  const { source, target, keys, isSnapshotOnly = false } = point;
  const aside = readAsideNote(source);
  const logSource = point.logSource ?? aside?.logDir ?? source;
  // Read first, because a running server advances it. An unreadable record proves no loss.
  const volume = await peekVolume({ dataDir: source }).catch(() => null);
  const files = await listServerFiles(source, logSource, keys);
  await rejectInterruptedRestore(files.logHome);
  setHashSecret(randomBytes(8));
  const hasAllLogs = aside?.lastLogZxid === (files.logs.at(-1)?.zxid ?? null);
  const bound = await boundOf(target, files);
  const { committedZxid = 0n } = volume ?? {};
  const search = { source, files, bound, hasAllLogs, isSnapshotOnly, committedZxid };
  const isForced = target.isForced === true;
  let attempt = await findExact(search);
  if (isForced && attempt?.faults.length !== 0) attempt = await salvage(search);
  if (attempt === null) throw await noSnapshot(search);
  const { recovery, faults, skipped } = attempt;
  const { tree, zxid, tornFile } = recovery;
  if (!isForced) {
    if (search.bound.upTo === null) await refuseStrayFiles([files.home, files.logHome], zxid);
    if (faults[0] !== undefined) throw refusal(source, faults[0]);
  }
  if (recovery.losses.length === 0) recovery.requireTargetTxn(target, `'${source}'`);
  if (isSnapshotOnly) rejectLaterLogs(search, zxid);
  const warnings = [...skipped.values()];
  for (const { clause } of faults) warnings.push(`Data may be missing or wrong: ${clause}`);
  if (tornFile !== null && search.bound.upTo === null) {
    warnings.push(`'${tornFile}' ends in the middle of a transaction, as after a crash`);
  }
  const timeMs = recovery.isLeaderTime ? recovery.point.timeMs : lastMtimeOf(tree);
  if (!recovery.isLeaderTime && (await restoredBy(files, recovery)) !== "this-version") {
    const unknown = `No log has the time of ${formatHex(zxid)}`;
    warnings.push(`${unknown}: the time shown is that of the last znode data change`);
  }
  const snapshots = files.snapshots.filter(
    (each) => each.zxid > recovery.snapshotZxid && !skipped.has(each),
  );
  const isDoubtful = await mayBeFuzzy(files, recovery);
  if (isDoubtful) warnings.push("No log confirms the snapshot: it may have parts of later writes");
  const isConsistent = faults.length === 0 && !isDoubtful;
  return { tree, zxid, timeMs, later: { ...files, snapshots }, isConsistent, warnings };
}

/** A snapshot's own claim counts, unless a member of 0.4.0 may have got it from its leader. */
async function mayBeFuzzy(files: ServerFiles, recovery: BoundedRecovery): Promise<boolean> {
  if (!recovery.isUnproven || recovery.witnessZxid !== null) return false;
  if (!recovery.isExactSnapshot) return true;
  const volume = await readVolumeRecord(files.home).catch(() => plainVolume);
  return hasNotServed(volume, recovery.zxid) && (await restoredBy(files, recovery)) === null;
}

async function boundOf(target: RecoveryTarget, files: ServerFiles): Promise<TimeBound> {
  switch (target.kind) {
    case "latest":
      return { upTo: null, next: null, doubt: null };
    case "zxid":
      return { upTo: target.zxid, next: null, doubt: null };
    case "before":
      return { upTo: target.zxid - 1n, next: target.zxid, doubt: null };
    case "time":
      return boundOfTime(files, target.timeMs);
  }
}

/** Tries snapshots until one reaches the target; else returns the most informative failure. */
async function findExact(search: Search): Promise<Attempt | null> {
  let failed: Attempt | null = null;
  let wrongCount = 0;
  for await (const attempt of attempts(search, false)) {
    const [fault] = attempt.faults;
    if (fault === undefined) return attempt;
    if (fault.isOfSnapshot !== true) return failed ?? attempt;
    if (!attempt.recovery.digestMatches) wrongCount += 1;
    if (wrongCount === WRONG_DIGESTS_MAX) return attempt;
    failed = attempt;
  }
  return failed;
}

/** Recovers as much as possible, from the newest readable snapshot. */
async function salvage(search: Search): Promise<Attempt | null> {
  for await (const attempt of attempts(search, true)) return attempt;
  const { files, bound } = search;
  if (files.logs.length === 0) return null;
  const recovery = await BoundedRecovery.run(files, null, bound, true);
  const none: Fault = { code: "damaged", clause: "no snapshot can be used, only the logs" };
  const checked = await evaluate(search, recovery, null);
  return { ...checked, faults: [none, ...checked.faults], skipped: new Map() };
}

/** Yields a replay over each readable snapshot up to the bound, newest first. */
async function* attempts(search: Search, isForced: boolean): AsyncGenerator<Attempt> {
  const { files, bound } = search;
  const skipped = new Map<ServerFile, string>();
  for (const snapshot of usableSnapshots(search).toReversed()) {
    let recovery: BoundedRecovery;
    try {
      recovery = await BoundedRecovery.run(files, snapshot, bound, isForced);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      const warning = `'${snapshot.file}' is corrupt, so an older one was used: ${error.message}`;
      skipped.set(snapshot, warning);
      continue;
    }
    yield { ...(await evaluate(search, recovery, snapshot)), skipped };
  }
}

function usableSnapshots({ files, bound: { upTo } }: Search): ServerFile[] {
  return files.snapshots.filter(({ zxid }) => upTo === null || zxid <= upTo);
}

async function evaluate(
  search: Search,
  recovery: BoundedRecovery,
  snapshot: ServerFile | null,
): Promise<Omit<Attempt, "skipped">> {
  const { files, bound, hasAllLogs } = search;
  const { zxid, nextZxid, consistentAt } = recovery;
  const at = formatHex(zxid);
  const hint = `To stop before the gap, use --zxid ${at}`;
  const faults = recovery.losses.map((clause): Fault => ({ code: "gap", clause, hint }));
  faults.push(...(await evaluateEnd(search, recovery)));
  if (bound.doubt !== null) {
    faults.push({ code: "gap", clause: bound.doubt, hint: `To stop there, use --zxid ${at}` });
  }
  if (consistentAt !== null) {
    const clause =
      `the snapshot is fuzzy (taken during writes), and is consistent only with the ` +
      `transactions up to ${formatHex(consistentAt)}, not at ${at}`;
    faults.push({ code: "gap", clause, isOfSnapshot: bound.upTo !== null || hasAllLogs });
  }
  if (!recovery.digestMatches) {
    const clause = `wrong digest after transaction ${at}`;
    faults.push({ code: "damaged", clause, isOfSnapshot: true });
  }
  // Zxids do not show whether the end of an epoch is missing, but the next digest does. Without
  // digests, the search reads all later logs: about 0.4 s per million small txns on an AMD EPYC.
  const isEpochEnd = nextZxid !== null && zxidEpoch(nextZxid) > zxidEpoch(zxid);
  const isGapPossible = isEpochEnd && nextZxid === bound.next;
  const witness = isGapPossible ? await findNextDigest(files, zxid) : recovery.witnessZxid;
  if (faults.length === 0 && witness !== null) {
    const next = await BoundedRecovery.run(files, snapshot, { upTo: witness, next: null }, false);
    const { digestMatches } = next;
    // That check has replaced the tree in memory.
    const again = await BoundedRecovery.run(files, snapshot, bound, false);
    const shows = `the digest of ${formatHex(witness)} shows that`;
    const fault = isGapPossible
      ? { clause: `${shows} its epoch does not follow ${at}`, hint }
      : { clause: `${shows} the snapshot is fuzzy at ${at}`, isOfSnapshot: true };
    if (!digestMatches) again.witnessZxid = null;
    // Before a later epoch, a gap after the snapshot would explain it too.
    if (!digestMatches && (isGapPossible || witness === zxid + 1n))
      faults.push({ code: "gap", ...fault });
    return { recovery: again, faults };
  }
  return { recovery, faults };
}

/** Looks for signs that the server had more than these logs. */
async function evaluateEnd(search: Search, recovery: BoundedRecovery): Promise<Fault[]> {
  const { files, bound, hasAllLogs, isSnapshotOnly, committedZxid } = search;
  const { zxid, isLeaderTime, losses } = recovery;
  const newest = files.snapshots.at(-1);
  if (bound.upTo === null && newest !== undefined && zxid < newest.zxid && losses.length === 0) {
    const end = formatHex(zxid);
    const clause = `'${newest.file}' cannot be used, and the logs end earlier, at ${end}`;
    return [{ code: "damaged", clause, hint: `To stop there, use --zxid ${formatHex(zxid)}` }];
  }
  if (hasAllLogs || isSnapshotOnly) return [];
  const folder = files.logHome.path;
  if (files.logs.length === 0) {
    if ((await restoredBy(files, recovery)) !== null) return [];
    const clause = `'${folder}' has no transaction log, so writes after the snapshot are unknown`;
    return [{ code: "gap", clause, hint: LOG_HINT }];
  }
  if (bound.upTo !== null || losses.length > 0) return [];
  const at = formatHex(zxid);
  if (!isLeaderTime) {
    const clause = `the logs in '${folder}' end before the snapshot of ${at} does`;
    return [{ code: "gap", clause, hint: LOG_HINT }];
  }
  if (committedZxid <= zxid) return [];
  const committed = `transactions up to ${formatHex(committedZxid)} were acknowledged`;
  const clause = `the logs in '${folder}' end at ${at}, but ${committed}`;
  return [{ code: "gap", clause, hint: `To stop there, use --zxid ${at}` }];
}

function refusal(source: string, { code, clause, hint }: Fault): BackupError {
  const advice = [hint, "Use --force to salvage what is readable"].filter(
    (text) => text !== undefined,
  );
  const message = `Cannot use the files in '${source}': ${clause}. ${advice.join(". ")}`;
  return new BackupError(code, message);
}

async function noSnapshot(search: Search): Promise<BackupError> {
  const { source, files } = search;
  const [oldest] = files.snapshots;
  if (oldest === undefined) {
    await refuseStrayFiles([files.home], 0n);
    const expected = "expected a file version-2/snapshot.ZXID, with the zxid in hex and without 0x";
    return new BackupError("not-found", `'${source}' has no snapshot: ${expected}`);
  }
  if (usableSnapshots(search).length > 0) {
    return refusal(source, {
      code: "damaged",
      clause: "every snapshot up to the recovery target is corrupt",
    });
  }
  const begin = `only cover recovery targets some time after ${formatHex(oldest.zxid)}`;
  return new BackupError("not-found", `The files in '${source}' ${begin}`);
}

/** @throws BackupError if the logs contradict the user, who has asked for a snapshot alone. */
function rejectLaterLogs({ source, files, bound }: Search, zxid: bigint): void {
  if (bound.upTo !== null || files.snapshots.some((snapshot) => snapshot.zxid >= zxid)) return;
  throw new BackupError(
    "usage",
    `The logs of '${source}' continue after its snapshots, up to ${formatHex(zxid)}: ` +
      "omit --snapshot-only, or choose a recovery target with --zxid",
  );
}
