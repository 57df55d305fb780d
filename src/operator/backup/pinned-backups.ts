/** Finds the base backups that an archiver must keep for `EnsembleBackup` objects. */
import type { Pin } from "../../backup/index.ts";
import type { ObjectCache } from "../../kube/index.ts";
import type { BackupSpec, ScheduleSpec } from "../api/backup-schemas.ts";
import type { BackupOwner } from "../desired/backup-children.ts";
import { createdMsOf } from "../objects/cluster-reader.ts";
import { readStatus } from "../objects/phase-status.ts";
import { readOwner } from "./backup-object.ts";
import { BACKUP } from "./resources.ts";

/** Tolerated skew between the clocks of the API server and of a backup's node. */
const SKEW_MS = 5 * 60_000;

/**
 * A backup is pinned by its time until its zxid is known, so the pin precedes its first object.
 * Completed backups of all stores count, because two stores may have one location.
 */
export function findPins(cache: ObjectCache, schedule: BackupOwner<ScheduleSpec>): Pin[] {
  return cache.all(BACKUP).flatMap((backup): Pin[] => {
    if (backup.metadata.namespace !== schedule.namespace) return [];
    const { phase, archive, zxid } = readStatus(backup);
    if (archive !== undefined && zxid !== undefined)
      return [{ history: archive, zxid: BigInt(zxid) }];
    const { store } = readOwner<BackupSpec>(backup).spec;
    const isPending = phase === undefined || phase === "Running";
    return isPending && store === schedule.spec.store
      ? [{ sinceMs: createdMsOf(backup) - SKEW_MS }]
      : [];
  });
}
