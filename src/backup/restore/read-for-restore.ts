/** Reads an archived recovery point, and the epochs and counters reached after it. */
import { toError } from "../../base/index.ts";
import type { DataTree } from "../../tree/index.ts";
import { zxidEpoch } from "../../wire/index.ts";
import { ArchiveReader } from "../archive/archive-reader.ts";
import { familyOf, listHistories } from "../archive/histories.ts";
import { openArchive } from "../archive/open-archive.ts";
import { visitNodes } from "../archive/read-base.ts";
import { readTransactions } from "../archive/read-history.ts";
import { chainFrom, findKnownEnd, usableBases } from "../archive/recovery-ranges.ts";
import { StampReader, shareStamps, type Stamps } from "../archive/stamps.ts";
import { findOrigin } from "../archive/find-origin.ts";
import { isTransient } from "../archive/store-failures.ts";
import { rebuildTreeAt } from "../point-in-time/read-tree.ts";
import { describeBadObjects } from "../point-in-time/unrestorable-error.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { RecoveryTarget } from "../names/recovery-target.ts";
import type { ArchiveStore } from "../stores/store.ts";
import type { BranchSource } from "./begin-branch.ts";
import { noteCounters } from "./prepare-tree.ts";

/** All that a restore needs from its source. */
export interface RestoreInput extends RecoveryPoint, BranchSource {
  readonly counters: Map<string, number>;
  /** The `ensemble.id` of the source, or the name in its place; null if the source does not say. */
  readonly ensembleId: string | null;
  /** Warnings to show even though the read succeeded, one sentence each. */
  readonly warnings: readonly string[];
}

type Counted = Pick<RestoreInput, "tree" | "counters">;

const LATEST: RecoveryTarget = { kind: "latest" };
const REUSE_RISK = "so sequence numbers may be reused";

/** @throws BackupError */
export async function readForRestore(
  store: ArchiveStore,
  ensemble: string,
  target: RecoveryTarget,
): Promise<RestoreInput> {
  const reader = await ArchiveReader.open(store, ensemble, target);
  const { tree, zxid, timeMs, warnings: own } = await rebuildTreeAt(reader, target);
  const counted = { tree, counters: new Map<string, number>() };
  const warnings = [...own, ...(await countAfter(reader, zxid, counted))];
  let lastEpoch = zxidEpoch(findKnownEnd(reader.archive));
  // An ensemble restored from this history has its own, and may have advanced the counters.
  let stamps: Stamps | undefined;
  for (const name of (await listHistories(store)).names) {
    if (name === ensemble) continue;
    try {
      const base = usableBases(await openArchive(store, name, { from: LATEST })).at(-1);
      if (base === undefined) continue;
      const isRelated =
        base.stamps === null
          ? familyOf(name) === familyOf(ensemble)
          : shareStamps(base.stamps, (stamps ??= stampsOf(tree)));
      if (!isRelated) continue;
      const other = await ArchiveReader.open(store, name, LATEST);
      warnings.push(...(await countAfter(other, base.zxid - 1n, counted)));
      lastEpoch = Math.max(lastEpoch, zxidEpoch(findKnownEnd(other.archive)));
    } catch (error) {
      const isNeeded = familyOf(name) === familyOf(ensemble) && target.isForced !== true;
      if (isNeeded && isTransient(error)) throw error;
      warnings.push(`Cannot read the history '${name}', ${REUSE_RISK}: ${toError(error).message}`);
    }
  }
  const { historyId } = await findOrigin(store, reader.archive).catch((error: unknown) => {
    if (target.isForced !== true || isTransient(error)) throw error;
    return findOrigin(store, { ...reader.archive, notes: [] });
  });
  return {
    ...{ ...counted, zxid, timeMs, historyId, isUndo: false },
    ensembleId: historyId === null ? null : familyOf(ensemble),
    servedEpoch: lastEpoch,
    acceptedEpoch: lastEpoch,
    warnings: [...new Set(warnings)],
  };
}

/** Notes the counters that a history has reached after `zxid`. Returns warnings. */
async function countAfter(
  reader: ArchiveReader,
  zxid: bigint,
  { tree, counters }: Counted,
): Promise<string[]> {
  for await (const { payload } of readTransactions(reader, zxid))
    noteCounters(tree, counters, payload);
  const reached = await reader.withFallback(async (archive) => {
    const reachOf = (from: bigint): bigint => chainFrom(archive, from).at(-1)?.last.zxid ?? from;
    let end = reachOf(zxid);
    // Only a base backup knows what happened in the gap before it.
    for (const base of usableBases(archive)) {
      if (base.exactFrom <= end) continue;
      await visitNodes(reader.store, base, ({ path, stat: { cversion } }) => {
        const parent = path === "" ? "/" : path;
        const known = counters.get(parent) ?? tree.getNode(parent)?.cversion ?? cversion;
        if (cversion > known) counters.set(parent, cversion);
      });
      end = reachOf(base.exactFrom);
    }
    return end;
  });
  reader.requireAvailable(zxid + 1n);
  const { archive } = reader;
  if (reached >= findKnownEnd(archive)) return [];
  const lost = `The end of the history '${archive.ensemble}' cannot be read, ${REUSE_RISK}`;
  return [...describeBadObjects(archive.damage.values()), lost];
}

function stampsOf(tree: DataTree): Stamps {
  const reader = new StampReader();
  for (const node of tree.nodes()) reader.node(node);
  return reader.stamps;
}
