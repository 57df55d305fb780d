/**
 * Decides all that a restore writes: the tree, its zxid, the epochs and the volume record. It uses
 * no files. Each voter restores by itself, at another time, and must come to the same result.
 * Decision 0016 has the reasons.
 */
import { createHash } from "node:crypto";
import { CONFIG_PATH, type DataTree } from "../../tree/index.ts";
import { joinReplaces, makeZxid, plainVolume, zxidCounter, zxidEpoch } from "../../wire/index.ts";
import type { BranchOrigin, VolumeRecord } from "../../wire/index.ts";
import { epochByClock, stepAbove } from "./restore-epoch.ts";
import { findRaises, prepareTree, withMargin } from "./prepare-tree.ts";

export interface KnownEpochs {
  /** The highest epoch that a server may have served clients in. */
  readonly servedEpoch: number;
  /** The highest epoch that a server has promised to follow; at least `servedEpoch`. */
  readonly acceptedEpoch: number;
}

/** A recovery point, and the epochs and counters that its source reached afterwards. */
export interface BranchSource extends KnownEpochs {
  readonly tree: DataTree;
  readonly zxid: bigint;
  /** The highest counters of sequential nodes, by path, that the source or former data know. */
  readonly counters: ReadonlyMap<string, number>;
  /** Null if the source's history has no name. */
  readonly historyId: string | null;
  /** Whether this undoes a restore: it reads a `before-restore-…` directory to its end. */
  readonly isUndo: boolean;
}

/** The place of the restored data, and what is known of the data that it replaces. */
export interface BranchTarget extends KnownEpochs {
  /** `sole-voter` has a list of members, and `unknown` is a new directory. */
  readonly role: "standalone" | "sole-voter" | "voter" | "observer" | "unknown";
  /** Whether the restore can read the data that it replaces. */
  readonly hasData: boolean;
  /** The record of the disk; null if it has none. */
  readonly volume: VolumeRecord | null;
  /** The records of other data that the user has named as replaced. @default none */
  readonly replaced?: readonly VolumeRecord[];
}

/** The epochs and the volume record that a restore writes beside the snapshot. */
export interface BranchStart {
  readonly currentEpoch: number;
  readonly acceptedEpoch: number;
  readonly volume: VolumeRecord;
  /** The epochs that a restore must know if it replaces this one before a server has served. */
  readonly known: KnownEpochs;
  readonly warnings: readonly string[];
}

/**
 * In an undo the voter with the newest former data wins, and it may have missed the last sequential
 * nodes of the data that is undone. This many numbers are skipped for them.
 */
const UNDO_MARGIN = 100_000;

/**
 * Settles the source's tree, and returns the rest of the disk.
 *
 * @param nowMs is used only if no former data tells what clients have seen.
 * @throws BackupError `refused` when no epoch is left.
 */
export function beginBranch(
  source: BranchSource,
  target: BranchTarget,
  nowMs: number,
): BranchStart {
  const { tree, zxid, historyId: history, isUndo } = source;
  const key = isUndo ? hashOf("undo", history) : hashOf("restore", zxid, tree.digest);
  const { currentEpoch: epoch, ...epochs } = chooseEpochs(source, target, nowMs);
  const raises = findRaises(tree, source.counters);
  const raiseSum = raises.reduce((sum, { by }) => sum + by, 0);
  const raisesKey = hashOf(...raises.flatMap(({ path, counter }) => [path, counter]));
  const counter = isUndo ? undoCounter(zxid, raiseSum) : restoreCounter(key, raiseSum, raisesKey);
  const margin = isUndo && target.role === "voter" ? UNDO_MARGIN : 0;
  prepareTree(tree, makeZxid(epoch, counter), withMargin(raises, margin));
  const former = [...(target.replaced ?? []), target.volume ?? plainVolume];
  const replaces = joinReplaces(
    ...former.flatMap(({ branch }) => branch?.origin?.replaces ?? []),
    history,
    ...former.map(({ historyId }) => historyId),
  );
  const cause = isUndo ? "undo" : "restore";
  const origin: BranchOrigin = { cause, history, zxid, epoch, key, replaces };
  // The ensemble stays the same. Its first leader names the new history.
  const volume = {
    ...(target.volume ?? plainVolume),
    ...{ committedZxid: undefined, givesWay: undefined, ancestry: undefined, isShort: undefined },
    ...{ isIncomplete: false, historyId: undefined, branch: { isSettled: false, origin } },
  };
  return { currentEpoch: epoch, ...epochs, volume };
}

function chooseEpochs(
  source: BranchSource,
  target: BranchTarget,
  nowMs: number,
): Omit<BranchStart, "volume"> {
  const { role, hasData } = target;
  const servedEpoch = Math.max(source.servedEpoch, target.servedEpoch);
  // Others may have served from the restore that is undone, even if this member never did.
  const step = stepAbove(Math.max(servedEpoch, source.isUndo ? stepAbove(source.servedEpoch) : 0));
  // In each quorum a voter knows the last epoch. A standalone ZooKeeper stays in epoch 0.
  const isKnown =
    role === "observer" || (hasData && (target.acceptedEpoch > 0 || role !== "voter"));
  const { epoch: acceptedEpoch, warnings } = isKnown
    ? { epoch: target.acceptedEpoch, warnings: [] }
    : epochByClock(Math.max(source.acceptedEpoch, target.acceptedEpoch), nowMs);
  // A standalone ZooKeeper reads no epoch file, so its clients see only the zxid.
  const needsZxid = role === "standalone" || (role === "unknown" && isOfStandaloneApache(source));
  const currentEpoch = needsZxid && !isKnown ? Math.max(step, acceptedEpoch) : step;
  return {
    currentEpoch,
    acceptedEpoch: Math.max(currentEpoch, acceptedEpoch),
    known: { servedEpoch: currentEpoch > step ? currentEpoch : servedEpoch, acceptedEpoch },
    warnings,
  };
}

function isOfStandaloneApache({ tree, historyId }: BranchSource): boolean {
  return historyId === null && (tree.getNode(CONFIG_PATH)?.data?.length ?? 0) === 0;
}

/**
 * Differs between trees. For the same recovery point, higher counters win the election: the sum of
 * their raises comes above 8 bits of their hash, on top of an offset of 30 bits from the key.
 */
function restoreCounter(key: string, raiseSum: number, raisesKey: string): number {
  return 1 + bitsOf(key, 30) + (raiseSum % 2 ** 22) * 256 + bitsOf(raisesKey, 8);
}

/**
 * Orders by recovery point, then by counters, because ZooKeeper elects the highest zxid. It has 6
 * bits of the point's epoch, 17 of its counter, and 9 for the raises.
 */
function undoCounter(point: bigint, raiseSum: number): number {
  const rank = (zxidEpoch(point) % 64) * 2 ** 17 + (zxidCounter(point) % 2 ** 17);
  return rank * 512 + (raiseSum === 0 ? 1 : 2 + (raiseSum % 509));
}

/** Voters of different versions compare the result, so this function must not change. */
function hashOf(...parts: readonly (string | number | bigint | null)[]): string {
  const text = JSON.stringify(parts.map((part) => part?.toString() ?? null));
  return createHash("sha256").update(text).digest("hex").slice(0, 32);
}

function bitsOf(hash: string, count: number): number {
  return Number.parseInt(hash.slice(0, 8), 16) % 2 ** count;
}
