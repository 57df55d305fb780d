/**
 * Resolves a recovery target to a recovery point and a base backup. The archive must prove the
 * result: the mere absence of later transactions is no proof.
 */
import { formatHex } from "../../wire/index.ts";
import type { Archive } from "../archive/archive.ts";
import { describeFork, findFork } from "../archive/find-fork.ts";
import type { Manifest } from "../archive/manifest-format.ts";
import {
  chainFrom,
  findKnownEnd,
  findKnownPoints,
  findRanges,
  hasLeaderTime,
  holds,
  usableBases,
  type RecoveryRange,
} from "../archive/recovery-ranges.ts";
import { BackupError } from "../backup-error.ts";
import { formatPoint, type RecoveryPoint } from "../names/recovery-point.ts";
import type { RecoveryTarget } from "../names/recovery-target.ts";
import { unrestorableError } from "./unrestorable-error.ts";

export interface RestorePlan {
  readonly base: Manifest;
  /** The target, resolved to a zxid if the object names allow it. */
  readonly target: RecoveryTarget;
  /** The segments lead from the base to this zxid, and the target is not after it. */
  readonly limit: bigint;
  /** A transaction that is taken to follow the recovery point. Only its digest can prove that. */
  readonly unproven?: bigint;
}

/** @throws BackupError that names the nearest recovery points, and the corruption between them. */
export function planRestore(archive: Archive, target: RecoveryTarget): RestorePlan {
  const ranges = findRanges(archive);
  switch (target.kind) {
    case "latest":
      rejectFork(archive, Infinity);
      return planZxid(archive, ranges, findKnownEnd(archive));
    case "zxid":
      return planZxid(archive, ranges, target.zxid);
    case "before":
      return planBefore(archive, ranges, target.zxid);
    case "time":
      rejectFork(archive, target.timeMs);
      return planTime(archive, ranges, target.timeMs);
  }
}

function planZxid(archive: Archive, ranges: readonly RecoveryRange[], zxid: bigint): RestorePlan {
  return planWithin(archive, ranges, { kind: "zxid", zxid }, [zxid, zxid]);
}

function planBefore(archive: Archive, ranges: readonly RecoveryRange[], zxid: bigint): RestorePlan {
  return (
    planLink(archive, ranges, zxid) ??
    planWithin(archive, ranges, { kind: "before", zxid }, [zxid - 1n, zxid])
  );
}

function planTime(archive: Archive, ranges: readonly RecoveryRange[], timeMs: number): RestorePlan {
  const known = findKnownPoints(archive);
  rejectAmbiguousTime(known, timeMs);
  const at = known.findLastIndex((point) => point.timeMs <= timeMs);
  const last = known[at];
  const next = known[at + 1];
  if (last === undefined) throw unrestorableError(archive, ranges, 0n);
  if (next !== undefined) {
    // An archiver's clock has dated some bases. Only a segment tells when their transaction was.
    const isDated = hasLeaderTime(archive, next.zxid);
    const linked = isDated ? planLink(archive, ranges, next.zxid, last.zxid) : null;
    if (linked !== null) return linked;
    const reach = chainFrom(archive, last.zxid).at(-1)?.last.zxid ?? last.zxid;
    if (reach >= next.zxid && ranges.some((range) => holds(range, last.zxid))) {
      return planWithin(archive, ranges, { kind: "time", timeMs }, [last.zxid, next.zxid]);
    }
  }
  // A timestamp that a command printed for a recovery point selects that point.
  const isEnd = last.timeMs === timeMs;
  const isQuiet = archive.notes.some((note) => note.zxid === last.zxid && timeMs <= note.untilMs);
  if (isEnd || isQuiet) return planZxid(archive, ranges, last.zxid);
  throw unrestorableError(archive, ranges, last.zxid + 1n, last.zxid);
}

/**
 * Plans the recovery point before the transaction `next`, if the object names identify it. It then
 * does not matter whether `next` can be read.
 *
 * @param last the recovery point that it must be.
 */
function planLink(
  archive: Archive,
  ranges: readonly RecoveryRange[],
  next: bigint,
  last?: bigint,
): RestorePlan | null {
  const segment = archive.segments.find(({ first }) => first.zxid === next);
  const isKnown = last === next - 1n || archive.bases.some(({ exactFrom }) => exactFrom === next);
  const zxid = segment?.previous ?? (isKnown ? next - 1n : undefined);
  if (zxid === undefined || zxid !== (last ?? zxid)) return null;
  if (!ranges.some((range) => holds(range, zxid))) return null;
  const plan = planZxid(archive, ranges, zxid);
  return segment?.old?.isLinkProven === false ? { ...plan, unproven: next } : plan;
}

/** Plans a target that lies between two zxids, both included. */
function planWithin(
  archive: Archive,
  ranges: readonly RecoveryRange[],
  target: RecoveryTarget,
  [from, limit]: readonly [bigint, bigint],
): RestorePlan {
  const base = usableBases(archive).findLast(({ exactFrom }) => exactFrom <= from);
  const isHeld = ranges.some((range) => holds(range, from) && holds(range, limit));
  if (base !== undefined && isHeld) return { base, target, limit };
  throw unrestorableError(archive, ranges, limit, from);
}

/** Rejects a time that is ambiguous because a leader's clock stepped back. */
function rejectAmbiguousTime(known: readonly RecoveryPoint[], timeMs: number): void {
  const at = known.findIndex((point, index) => {
    return point.timeMs <= timeMs && timeMs < (known[index - 1]?.timeMs ?? -Infinity);
  });
  const from = known[at - 1];
  const to = known[at];
  if (from === undefined || to === undefined) return;
  // The last known recovery point of each stretch of history that has not passed the time.
  const choices = known.filter((point, index) => {
    return point.timeMs <= timeMs && timeMs < (known[index + 1]?.timeMs ?? Infinity);
  });
  throw new BackupError(
    "ambiguous",
    `The leader's clock went back from ${formatPoint(from)} to ${formatPoint(to)}, so this time ` +
      `is ambiguous. The candidates are at or after ${choices.map(formatPoint).join(" and ")}. ` +
      "Choose one with --zxid: 'ensemble backup log' prints the transactions",
  );
}

function rejectFork(archive: Archive, timeMs: number): void {
  const fork = findFork(archive);
  if (fork === null || timeMs < Math.min(fork.left.timeMs, fork.right.timeMs)) return;
  const example = `such as ${formatHex(fork.left.zxid)} or ${formatHex(fork.right.zxid)}`;
  const advice = `Choose a target with --zxid, ${example}: 'ensemble backup list' prints them`;
  throw new BackupError("ambiguous", `${describeFork(archive, fork)}. ${advice}`);
}
