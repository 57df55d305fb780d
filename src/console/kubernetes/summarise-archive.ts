/** Describes an archive from the status of the schedule and the backups that write to it. */
import type { KubeObject } from "../../kube/index.ts";
import { readBackupStatus, type Ensemble, type ScheduleStatus } from "../../operator/index.ts";
import type { ArchiveSummary } from "../api/backups.ts";

export interface StoreObjects {
  readonly storeName: string;
  readonly schedule: KubeObject | undefined;
  readonly backups: readonly KubeObject[];
}

export function summariseArchive(
  { status: ensemble }: Pick<Ensemble, "status">,
  { storeName, schedule, backups }: StoreObjects,
  wallMs: number,
): ArchiveSummary {
  const status: ScheduleStatus = schedule === undefined ? {} : readBackupStatus(schedule);
  const { phase = "Starting", from, to = "", gaps = 0, lastVerifiedTime } = status;
  const message = status.conditions?.[0]?.message ?? "Not yet reconciled by an operator";
  const complete = backups.map(readBackupStatus).filter((backup) => backup.phase === "Complete");
  // A restore begins another archive.
  const archive = status.archive ?? ensemble?.ensembleUid;
  const bases = complete
    .filter((backup) => backup.archive === archive)
    .map(({ zxid = "", time = "", nodeCount = null }) => {
      return { zxid, timeMs: Date.parse(time), nodeCount, bytes: null };
    })
    .sort((a, b) => b.timeMs - a.timeMs);
  const isArchiving = phase === "Archiving";
  const points = bases.map(({ timeMs }) => ({ fromMs: timeMs, toMs: timeMs })).reverse();
  const name = `The schedule ${schedule?.metadata.name ?? ""}`;
  const noSchedule = { unknown: "No EnsembleBackupSchedule archives this Ensemble" };
  const behindMs = isArchiving ? 0 : { unknown: `${name} is ${phase}: ${message}` };
  const verifiedMs = lastVerifiedTime === undefined ? null : Date.parse(lastVerifiedTime);
  return {
    place: `EnsembleBackupStore ${storeName}`,
    archive: status.archive ?? (bases.length > 0 ? (archive ?? null) : null),
    ranges: from === undefined ? points : [rangeOf(from, isArchiving ? wallMs : Date.parse(to))],
    bases,
    behindMs: schedule === undefined ? noSchedule : behindMs,
    verifiedMs: schedule === undefined ? noSchedule : verifiedMs,
    warnings: gaps === 0 ? [] : [`The recovery window has gaps (${gaps}).`],
  };
}

/** If the end is unknown, only the start is known to be restorable. */
function rangeOf(from: string, toMs: number): ArchiveSummary["ranges"][number] {
  const fromMs = Date.parse(from);
  return { fromMs, toMs: Number.isNaN(toMs) ? fromMs : toMs };
}
