/** Rebuilds the tree at an archived recovery point, with its sessions and ephemeral znodes. */
import { ArchiveReader } from "../archive/archive-reader.ts";
import type { Archive } from "../archive/archive.ts";
import { describeFork, findFork } from "../archive/find-fork.ts";
import { BackupError } from "../backup-error.ts";
import type { WantedMoment } from "../names/wanted-moment.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { forceMoment } from "./force-moment.ts";
import { planRestore, type RestorePlan } from "./plan-restore.ts";
import { Replay, type Rebuilt } from "./rebuild-tree.ts";
import { describeDamage } from "./refuse-moment.ts";

/** @throws BackupError that names the nearest recovery points which can be read. */
export async function readMoment(
  store: ArchiveStore,
  ensemble: string,
  target: WantedMoment,
): Promise<Rebuilt> {
  return rebuildMoment(await ArchiveReader.open(store, ensemble, target), target);
}

/** Does the same with an open archive. */
export async function rebuildMoment(reader: ArchiveReader, target: WantedMoment): Promise<Rebuilt> {
  try {
    return await proveMoment(reader, target);
  } catch (error) {
    const isMissing =
      error instanceof BackupError && ["gap", "damaged", "not-found"].includes(error.code);
    const forced = isMissing && target.isForced === true ? await forceMoment(reader, target) : null;
    if (forced === null) throw error;
    return forced;
  }
}

async function proveMoment(reader: ArchiveReader, target: WantedMoment): Promise<Rebuilt> {
  let replay: Replay | undefined;
  return reader.persist(async () => {
    const plan = await planOnWhole(reader, target);
    const { base, limit, unproven } = plan;
    if (unproven !== undefined) await proveMoment(reader, { kind: "zxid", zxid: unproven });
    // A long replay outlives segments that an archiver merges. It continues where it was.
    const isOfUse = replay?.base.snapshot.name === base.snapshot.name && !replay.isSpoilt;
    if (replay === undefined || !isOfUse || replay.moment.zxid > limit) {
      // Release this tree first, so that only one is in memory.
      replay = undefined;
      replay = await Replay.begin(reader.store, base);
    }
    await replay.advance(reader.archive, plan);
    replay.recovery.refuseOther(plan.target, "The archive");
    const { tree, moment, isLeaderTime } = replay.recovery;
    return {
      tree,
      ...moment,
      base,
      isLeaderTime,
      isWhole: true,
      warnings: findWarnings(reader.archive),
    };
  });
}

/** Lists the whole archive before failing: an older base backup may work, or be the nearest. */
async function planOnWhole(reader: ArchiveReader, target: WantedMoment): Promise<RestorePlan> {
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
  const damage = describeDamage(archive.damage.values());
  return [
    ...(fork === null ? [] : [describeFork(archive, fork)]),
    ...(damage.length === 0 ? [] : [...damage, "This recovery point is not affected"]),
  ];
}
