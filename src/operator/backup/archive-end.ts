/** Where a schedule's archive ends while its Ensemble stops (`plan/archiving.ts`). */
import { familyOf } from "../../backup/index.ts";
import type { KubeObject } from "../../kube/index.ts";
import { formatHex, makeZxid } from "../../wire/index.ts";
import type { ScheduleSpec, StoreSpec } from "../api/backup-schemas.ts";
import type { ScheduleStatus } from "../api/backup-status.ts";
import type { Ensemble } from "../api/index.ts";
import { hashOf } from "../objects/applied-children.ts";
import { isBeingDeleted } from "../objects/cluster-reader.ts";
import { readStatus, type Report } from "../objects/phase-status.ts";
import { ARCHIVE_AFTER_STOP, isArchived } from "../plan/archiving.ts";
import type { ActiveArchive, ArchiveEnd } from "../plan/ensemble-wanted.ts";
import { readRecord, readStopping } from "../plan/record.ts";
import type { BackupContext } from "../desired/backup-children.ts";
import { locationOf } from "../desired/backup-pods.ts";
import type { BackupTools } from "./backup-context.ts";
import { readOwner } from "./backup-object.ts";

type RecordedEnd = ScheduleStatus["end"];

/** The part of the archiver's own report that the operator reads. */
export interface ArchiverReport {
  readonly ensemble: string | null;
  readonly following: boolean;
  readonly writeFailing: boolean;
  readonly from: string | null;
  readonly to: string | null;
  readonly gaps: readonly { readonly from: string; readonly to: string }[];
  readonly lastBaseTime: string | null;
  readonly lastVerifiedTime: string | null;
  readonly lastError: string | null;
  /** Why it is not ready. */
  readonly problems: readonly string[];
}

/** No archiver has a code for these reports. */
const LOSS = /Archive objects are missing|The archive is missing objects/u;

/** Returns the archives that an `Ensemble` must wait for. Suspension or deletion gives one up. */
export function findActiveArchives(
  { metadata }: KubeObject,
  schedules: readonly KubeObject[],
): ActiveArchive[] {
  return schedules.flatMap((schedule) => {
    const { name, spec } = readOwner<ScheduleSpec>(schedule);
    if (spec.ensemble !== metadata.name || spec.suspended || isBeingDeleted(schedule)) return [];
    const { end, observedGeneration }: ScheduleStatus = readStatus(schedule);
    // An edit may have named another store.
    const isCurrent = observedGeneration === (schedule.metadata["generation"] ?? 0);
    return { schedule: name, end: isCurrent ? parseEnd(end) : null };
  });
}

/**
 * Returns the end to record: the archiver's, or else the last one in this store. An archiver names
 * what it has written, which may be gone from the store. So only one without any problem can prove
 * that the archive is complete, and one that misses objects withdraws an earlier proof.
 */
export async function readEnd(
  schedule: KubeObject,
  pod: KubeObject | undefined,
  { ensemble, store }: BackupContext,
  { ask }: BackupTools,
): Promise<RecordedEnd> {
  const stopping = readStopping(ensemble);
  if (stopping === null) return undefined;
  const location = hashOf([placeOf(store.spec)]);
  const asked = pod && (await askForEnd(pod, ask).catch(() => undefined));
  if (asked !== undefined) {
    const { seen, archive, zxid } = asked;
    if (findLoss(seen) !== undefined) return undefined;
    const isBehind = stopping.zxid !== null && zxid < stopping.zxid;
    if (isBehind || seen.problems.length === 0) return { archive, zxid: formatHex(zxid), location };
  }
  const { end }: ScheduleStatus = readStatus(schedule);
  return end?.location === location ? end : undefined;
}

/** Returns an archiver's report that objects are gone from the store, if it has one. */
export function findLoss({ problems }: ArchiverReport): string | undefined {
  return problems.find((problem) => LOSS.test(problem));
}

/**
 * Reads the metrics, which archivers of 0.6.0 have too. The name is read first, because an archiver
 * forgets its end when it moves on to another archive.
 */
async function askForEnd(pod: KubeObject, ask: BackupTools["ask"]) {
  const seen = (await ask(pod, "/status")) as ArchiverReport;
  const { ensemble: archive } = seen;
  const metrics = String(await ask(pod, "/metrics"));
  const [epoch, counter] = ["epoch", "counter"].map(
    (part) => new RegExp(`^ensemble_backup_last_zxid_${part} (\\d+)$`, "mu").exec(metrics)?.[1],
  );
  if (archive === null || epoch === undefined || counter === undefined) return undefined;
  return { seen, archive, zxid: makeZxid(Number(epoch), Number(counter)) };
}

function parseEnd(end: RecordedEnd): ArchiveEnd | null {
  return end === undefined ? null : { ensembleUid: familyOf(end.archive), zxid: BigInt(end.zxid) };
}

/** Reports what an archive lacks of an Ensemble that stops; null if it has all, or none stops. */
export function describeMissing(
  end: RecordedEnd,
  { ensemble }: BackupContext,
  isDeleted: boolean,
): Report | null {
  const stopping = readStopping(ensemble);
  const { ensembleUid } = readRecord(ensemble);
  const own = parseEnd(end);
  if (stopping === null || isArchived(own, ensembleUid, stopping)) return null;
  const from = own?.ensembleUid === ensembleUid ? ` after ${formatHex(own.zxid)}` : "";
  const to = stopping.zxid === null ? "" : ` up to ${formatHex(stopping.zxid)}`;
  const remedy = isDeleted
    ? ARCHIVE_AFTER_STOP
    : "It is archived when they serve again, with a gap if their logs no longer reach that far";
  const message =
    `The archive ${from && to ? "lacks" : "may lack"} the transactions${from}${to}. ` +
    `The members' volumes have the data. ${remedy}`;
  return { phase: "NotArchiving", message, isWarning: true };
}

/** Reports a hibernation for which `describeMissing()` has found nothing. */
export function describeHibernation(ensemble: Ensemble): Report {
  if (readStopping(ensemble)?.isFinal === true) return reportComplete("hibernated");
  const verdict =
    "It is unknown whether the archive has its last transaction, because writes were not stopped";
  return { phase: "Suspended", message: `The Ensemble is hibernated. ${verdict}` };
}

/** Reports a deletion for which `describeMissing()` has found nothing; null if writes can come. */
export function describeDeletion(ensemble: Ensemble): Report | null {
  return readStopping(ensemble)?.isFinal === true ? reportComplete("being deleted") : null;
}

/**
 * Reports an Ensemble that is gone; null unless the last report has found the archive complete.
 * Any other report, and any edit of the schedule, ends that verdict.
 */
export function describeCompleted(schedule: KubeObject): Report | null {
  const { complete, observedGeneration }: ScheduleStatus = readStatus(schedule);
  const isCurrent = observedGeneration === (schedule.metadata["generation"] ?? 0);
  return isCurrent && complete === true ? reportComplete("deleted") : null;
}

function reportComplete(state: string): Report {
  const message = `The Ensemble is ${state}. The archive has its last transaction`;
  return { phase: "Suspended", message, facts: { complete: true } };
}

/** Leaves out the settings of a bucket. Its hash is in the status, so the format must stay. */
function placeOf(store: StoreSpec): string {
  const [address] = locationOf(store).split("?");
  return JSON.stringify([address, store.volume?.claimName, store.nfs?.server, store.nfs?.path]);
}
