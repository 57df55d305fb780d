/**
 * Proves that an ensemble continues an archived history, before an archiver adds to it. The best
 * proof is the archive's last transaction in the leader's log. If the log no longer has it, the
 * stamps in the leader's snapshot decide. What is not proven begins a history of its own.
 */
import { formatHex, zxidCounter, zxidEpoch } from "../../wire/index.ts";
import { UnusableObject } from "../archive/archive-reader.ts";
import { latestTimeUpTo, type Archive } from "../archive/archive.ts";
import { describeFork, findFork } from "../archive/find-fork.ts";
import { findOrigin } from "../archive/find-origin.ts";
import { pointOfTxn } from "../archive/log-content.ts";
import { UNKNOWN_ORIGIN, hasOtherId, hasOtherMembers, type Origin } from "../archive/origin.ts";
import { visitNodes } from "../archive/read-base.ts";
import {
  chainFrom,
  findKnownPoints,
  findRanges,
  hasLeaderTime,
  usableBases,
} from "../archive/recovery-ranges.ts";
import { StampReader, type EarlierSnapshot } from "../archive/stamps.ts";
import { isUnavailable, requireAvailable } from "../archive/store-failures.ts";
import { BackupError } from "../backup-error.ts";
import { formatPoint, type RecoveryPoint } from "../names/recovery-point.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { OtherHistoryError } from "./archive-link.ts";
import type { Leader, OpenTail } from "./ensemble-source.ts";
import { isPermanent } from "./permanent-error.ts";

/** A history that the ensemble may continue. */
export interface Candidate {
  readonly archive: Archive;
  readonly origin: Origin;
  /** Its newest known recovery point. */
  readonly end: RecoveryPoint;
  /** Set if its newest manifest or its origin is permanently unreadable. It cannot be continued. */
  readonly denied?: Error;
}

/** A reason says why the ensemble does not continue the history. */
export type Verdict = "same" | "unknown" | { readonly reason: string };

/** Restores of format 1 (0.1.0) raised the epoch by this much, and left no other mark. */
const RESTORE_EPOCHS = 1000;

/** A follower that feeds an archiver may lag. It gets this many PINGs to catch up. */
const PINGS_MAX = 2;

/** Returns null if the directory has no known recovery point. */
export async function readCandidate(
  store: ArchiveStore,
  archive: Archive,
): Promise<Candidate | null> {
  const end = findKnownPoints(archive).at(-1);
  try {
    requireAvailable(archive.damage.values(), usableBases(archive).at(-1)?.zxid);
    return end === undefined ? null : { archive, origin: await findOrigin(store, archive), end };
  } catch (error) {
    if (!isUnavailable(error) || !isPermanent(error)) throw error;
    return end === undefined ? null : { archive, origin: UNKNOWN_ORIGIN, end, denied: error };
  }
}

/** Decides by what the leader reports about itself, and then by its log. */
export async function evaluateByLog(
  candidate: Candidate,
  leader: Leader,
  open: () => Promise<OpenTail>,
): Promise<Verdict> {
  const { archive, origin, end } = candidate;
  const fork = findFork(archive);
  if (fork !== null) return { reason: describeFork(archive, fork) };
  if (leader.epoch < zxidEpoch(end.zxid)) return lacks(end);
  if (hasOtherMembers(origin, leader)) {
    return { reason: `It was archived from other servers: ${origin.members.join(", ")}` };
  }
  const found = zxidCounter(end.zxid) === 0 ? "unknown" : await fetchTxn(await open(), end.zxid);
  if (found === null) return lacks(end);
  if (found !== "unknown" && found.timeMs === end.timeMs) return "same";
  if (found !== "unknown" && hasLeaderTime(archive, end.zxid)) {
    return { reason: `The ensemble has ${formatPoint(found)} in place of ${formatPoint(end)}` };
  }
  return hasOtherId(origin, leader) ? { reason: "The ensemble's history ID differs" } : "unknown";
}

/**
 * Returns the zxid after which to continue the log of a proven history; null without a usable base
 * backup. That is the last restorable point, unless it is a base backup that was taken during the
 * archiver's outage, and the leader still has the log that closes the gap before it.
 */
export async function findResumeZxid(
  archive: Archive,
  open: () => Promise<OpenTail>,
): Promise<bigint | null> {
  const range = findRanges(archive).at(-1);
  if (range === undefined) return null;
  const logEnd = chainFrom(archive, archive.logFrom, true).at(-1)?.last;
  if (logEnd === undefined || logEnd.zxid >= range.from.zxid) return range.to.zxid;
  // After a clock step, a partly closed gap would look like a fork.
  if (logEnd.timeMs > range.from.timeMs) return range.to.zxid;
  const found = await fetchTxn(await open(), logEnd.zxid);
  return found !== "unknown" && found?.timeMs === logEnd.timeMs ? logEnd.zxid : range.to.zxid;
}

/** Returns the newest snapshot of a history, with its stamps if they can be had. */
export async function readEarlier(
  store: ArchiveStore,
  candidate: Candidate,
): Promise<EarlierSnapshot> {
  const { archive, end } = candidate;
  // An archiver's clock may be behind the leader's.
  const latestMs = hasLeaderTime(archive, end.zxid)
    ? Math.max(end.timeMs, latestTimeUpTo(archive, end.zxid))
    : Infinity;
  const newest = archive.bases.at(-1);
  if (newest?.stamps) return { zxid: newest.zxid, stamps: newest.stamps, end, latestMs };
  const base = usableBases(archive).at(-1);
  const reader = new StampReader();
  try {
    if (base === undefined) return { zxid: 0n, stamps: null, end, latestMs };
    await visitNodes(store, base, (node) => reader.node(node));
    return { zxid: base.zxid, stamps: reader.stamps, end, latestMs };
  } catch (error) {
    if (!(error instanceof UnusableObject)) throw error;
    const { error: cause } = error.damage;
    if (isUnavailable(cause) && isPermanent(cause)) throw new OtherHistoryError(cause.message);
    requireAvailable([error.damage]);
    return { zxid: 0n, stamps: null, end, latestMs };
  }
}

/** Returns why a snapshot does not continue a history; null if it does. */
export function evaluateBySnapshot(
  { origin, end }: Candidate,
  earlier: EarlierSnapshot,
  leader: Leader,
  { counts, stamps }: StampReader,
): string | null {
  const hasSameId = origin.historyId !== null && origin.historyId === leader.historyId;
  const isJump = leader.epoch - zxidEpoch(end.zxid) >= RESTORE_EPOCHS;
  const restoredAt = earlier.stamps?.restoredAt;
  const isMarked =
    restoredAt === undefined ? stamps.restoredAt > end.zxid : stamps.restoredAt !== restoredAt;
  if (counts.foreign > 0) return "The ensemble has old znodes that were never in this history";
  if (isMarked || (isJump && !hasSameId)) return "The ensemble has since been restored";
  if (counts.misdated > 0) return `The ensemble diverged around ${formatPoint(end)}`;
  // An empty tree has nothing to share.
  const isShared = counts.shared > 0 || earlier.stamps?.sample.length === 0;
  const isNamed = earlier.stamps === null && leader.ensembleId !== null;
  return hasSameId || isShared || isNamed ? null : "Cannot verify that it is this ensemble's";
}

function lacks(end: RecoveryPoint): { readonly reason: string } {
  return { reason: `The ensemble lacks the archived transaction ${formatHex(end.zxid)}` };
}

/** Asks a leader for one transaction. Null means that it never had it. Closes the connection. */
async function fetchTxn(tail: OpenTail, zxid: bigint): Promise<RecoveryPoint | null | "unknown"> {
  const { promise, resolve, reject } = Promise.withResolvers<RecoveryPoint | null | "unknown">();
  const ignore = (): void => undefined;
  let pingCount = 0;
  tail.follow(zxid - 1n, {
    started: (start) => {
      if (start !== "continues") resolve(start === "behind" ? null : "unknown");
    },
    offered: (payload) => {
      const point = pointOfTxn(payload);
      resolve(point.zxid === zxid ? point : null);
    },
    committed: ignore,
    reached: () => {
      if (++pingCount > PINGS_MAX) resolve(null);
    },
    snapshot: () => ({ write: () => true, onDrain: ignore, node: ignore, end: ignore }),
  });
  void tail.ended.then((cause) => {
    reject(new BackupError("refused", `The leader did not respond: ${cause.message}`, { cause }));
  });
  try {
    return await promise;
  } finally {
    tail.close(new Error("the transaction is known"));
    await tail.ended;
  }
}
