/** Rebuilds the tree at an archived recovery point, with its sessions and ephemeral znodes. */
import { ArchiveReader } from "../archive/archive-reader.ts";
import type { Archive } from "../archive/archive.ts";
import { describeFork, findFork } from "../archive/find-fork.ts";
import { BackupError } from "../backup-error.ts";
import type { RecoveryTarget } from "../names/recovery-target.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { salvageTree } from "./salvage-tree.ts";
import { planRestore, type RestorePlan } from "./plan-restore.ts";
import { Replay, type Rebuilt } from "./rebuild-tree.ts";
import { describeBadObjects } from "./unrestorable-error.ts";

/** @throws BackupError that names the nearest recovery points which can be read. */
export async function readTreeAt(
  store: ArchiveStore,
  ensemble: string,
  target: RecoveryTarget,
): Promise<Rebuilt> {
  return rebuildTreeAt(await ArchiveReader.open(store, ensemble, target), target);
}

/** Does the same with an open archive. */
export async function rebuildTreeAt(
  reader: ArchiveReader,
  target: RecoveryTarget,
): Promise<Rebuilt> {
  try {
    return await rebuildVerified(reader, target);
  } catch (error) {
    const isMissing =
      error instanceof BackupError && ["gap", "damaged", "not-found"].includes(error.code);
    const forced = isMissing && target.isForced === true ? await salvageTree(reader, target) : null;
    if (forced === null) throw error;
    return forced;
  }
}

async function rebuildVerified(reader: ArchiveReader, target: RecoveryTarget): Promise<Rebuilt> {
  let replay: Replay | undefined;
  return reader.withFallback(async () => {
    const plan = await planWithFullListing(reader, target);
    const { base, limit, unproven } = plan;
    if (unproven !== undefined) {
      replay = undefined;
      await rebuildVerified(reader, { kind: "zxid", zxid: unproven });
    }
    // A long replay outlives segments that an archiver merges. It continues where it was.
    const isOfUse = replay?.base.snapshot.name === base.snapshot.name && !replay.hasMismatch;
    if (replay === undefined || !isOfUse || replay.point.zxid > limit) {
      // Its tree is freed even if the next one fails to load.
      replay = undefined;
      replay = await Replay.begin(reader, base);
    }
    await replay.advance(reader.archive, plan);
    replay.recovery.requireTargetTxn(plan.target, "The archive");
    const { tree, point, isLeaderTime } = replay.recovery;
    return {
      tree,
      ...point,
      base,
      isLeaderTime,
      isWhole: true,
      warnings: findWarnings(reader.archive),
    };
  });
}

/** Lists the whole archive before failing: an older base backup may work, or be the nearest. */
async function planWithFullListing(
  reader: ArchiveReader,
  target: RecoveryTarget,
): Promise<RestorePlan> {
  try {
    return planRestore(reader.archive, target);
  } catch (error) {
    if (!reader.archive.isPart) throw error;
  }
  await reader.reopen();
  return planRestore(reader.archive, target);
}

function findWarnings(archive: Archive): string[] {
  const fork = findFork(archive);
  const damage = describeBadObjects(archive.damage.values());
  return [
    ...(fork === null ? [] : [describeFork(archive, fork)]),
    ...(damage.length === 0 ? [] : [...damage, "This recovery point is not affected"]),
  ];
}
