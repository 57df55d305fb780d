/** The limits of alerts that an Ensemble's spec may change. Expressions name them as `$<name>`. */
import { LIMITS } from "../health/index.ts";

/** `value` is in the expression's unit, and `per` of the user's units make one of those. */
function row(value: number, per: number, meaning: string) {
  return { value, per, description: `${meaning} Default: ${Math.round(value * per)}.` };
}

export const THRESHOLDS = {
  newLeaders: row(LIMITS.newLeaders.count, 1, "New leaders in half an hour."),
  diskFreePercent: row(LIMITS.diskFree.share, 100, "The least free part of a disk."),
  syncMs: row(LIMITS.syncMs / 1000, 1000, "The 99th percentile of syncs."),
  writeMs: row(LIMITS.writeMs / 1000, 1000, "The 99th percentile of writes."),
  outstanding: row(LIMITS.outstanding, 1, "Requests that wait at one member."),
  expiredSessions: row(LIMITS.expiredSessions.count, 1, "Expired sessions, beyond a tenth of all."),
  quotaPercent: row(LIMITS.quotaShare, 100, "The used part of a quota."),
  counterPercent: row(LIMITS.childCounter.share, 100, "The used part of a node's child numbers."),
  memoryPercent: row(LIMITS.memoryShare, 100, "The used part of the memory or the heap."),
  dataRoomPercent: row(LIMITS.dataRoomShare, 100, "The used part of the memory for data."),
  filesPercent: row(LIMITS.filesShare, 100, "The used part of the file descriptors."),
  certificateDays: row(LIMITS.certificateDays, 1, "The least time that a certificate has left."),
  revocationListHours: row(LIMITS.revocationListHours, 1, "The same for a revocation list."),
  archiveLagSeconds: row(LIMITS.archiveLagSeconds, 1, "The lag of an archiver."),
  drillDays: row(LIMITS.drillDays, 1, "The age of the last good drill."),
};

export type Thresholds = Readonly<Record<string, number | undefined>>;

export function fillThresholds(expression: string, given: Thresholds = {}): string {
  return Object.entries(THRESHOLDS).reduce((text, [name, { value, per }]) => {
    const own = given[name];
    return text.replaceAll(`$<${name}>`, String(own === undefined ? value : own / per));
  }, expression);
}
