/**
 * Finds the alerts whose conditions hold for one member. Unlike Prometheus, it does not wait for a
 * condition to last.
 */
import { formatBytes, formatCount, formatDuration } from "../base/index.ts";
import type { AlertName, ALERT_CATALOG } from "./alert-catalog.ts";
import { LIMITS } from "./limits.ts";
import { REJECTIONS, isServerLimit } from "./vitals.ts";
import type { Counts, Tally, TenantsAbove, Vitals } from "./vitals.ts";

/** An active alert. */
export interface ActiveAlert {
  readonly alert: string;
  /** A fault has just harmed clients, or may at any moment. Anything else is a warning. */
  readonly isFault: boolean;
  /** A clause in lower case, such as "its log disk has 0 B free, of 64 MB". */
  readonly message: string;
}

/** Earlier samples of a member, oldest first, at fixed intervals. */
export interface VitalsHistory {
  readonly hour: readonly Vitals[];
  readonly day: readonly Vitals[];
}

interface Subject {
  readonly now: Vitals;
  readonly past: VitalsHistory;
  readonly nameOf: (path: string) => string;
}

/** Returns the message of a warning or of a fault; false if the condition does not hold. */
type Rule = (subject: Subject) => string | { readonly fault: string } | false;

type MemberAlert = {
  [Name in AlertName]: (typeof ALERT_CATALOG)[Name]["seenBy"] extends "member" ? Name : never;
}[AlertName];

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** A shorter past shows no trend. */
const TREND_MS_MIN = 10 * MINUTE_MS;
/** Latency alerts need three slow values over three windows, so that one outlier cannot fire. */
const SLOW_WINDOWS = 3;

const RULES: Readonly<Record<MemberAlert, Rule>> = {
  EnsembleTreesDiffer: (subject) => {
    if (subject.now.hasDiverged === true)
      return { fault: "its data has diverged from the other servers" };
    const count = growth(subject, "mismatches", LIMITS.mismatchHours * 60);
    return count > 0 && "it had a digest mismatch in the last hour";
  },
  EnsembleVolumeFills: evaluateSpace,
  EnsembleDiskStalls: (subject) => {
    const minutes = LIMITS.diskStallMinutes;
    // A stall that lasts is a cause of `/readyz`.
    const isOver = subject.now.isDiskStalled !== true;
    return (
      isOver &&
      growth(subject, "stalledSeconds", minutes) > 0 &&
      inLastMinutes("its disk stalled", minutes)
    );
  },
  EnsembleDiskSlow: (subject) =>
    isSlow(subject, "slowSyncs", "syncs") &&
    `its p99 fsync latency is about ${LIMITS.syncMs} ms or more`,
  EnsembleSnapshotsFail: (subject) =>
    growth(subject, "snapshotFailures", LIMITS.snapshotFailureHours * 60) > 0 &&
    "a snapshot failed in the last hour",
  EnsembleFilesDeleted: (subject) => {
    if ((subject.now.missingFiles ?? 0) > 0) {
      return { fault: "files required for startup are missing: do not stop it" };
    }
    const count = growth(subject, "deletedFiles", LIMITS.deletedFileHours * 60);
    return count > 0 && "required files were deleted in the last hour, and have been rewritten";
  },
  EnsembleHistoryDamaged: (subject) => {
    if ((subject.now.quarantines ?? 0) === 0) return false;
    // Its clients may have read wrong data, and the cause is still there.
    const wasWrong = growth(subject, "repairs", LIMITS.mismatchHours * 60) > 0;
    const fault = "its data diverged from the quorum in the last hour, and was quarantined";
    return wasWrong ? { fault } : "it has quarantined corrupt files";
  },
  EnsembleLeaderFlaps: evaluateFlaps,
  EnsembleConnectionsRefused: evaluateRejections,
  EnsembleQuotaNearlyUsed: ({ now: { quotas = [] }, nameOf }) => {
    const [worst] = quotas.toSorted((left, right) => right.share - left.share);
    if (worst === undefined || worst.share <= LIMITS.quotaShare) return false;
    return `${nameOf(worst.path)} uses ${percent(worst.share)} of its quota`;
  },
  EnsembleTenantQuotaNearlyUsed: ({ now, nameOf }) =>
    listTenants(now.fullTenants, nameOf, (share) => `uses ${share} of its quota`),
  EnsembleTenantThrottled: ({ now, nameOf }) =>
    listTenants(now.throttledTenants, nameOf, (share) => `has ${share} of its requests delayed`),
  EnsembleCounterRunsOut: evaluateCounters,
  EnsembleWritesSlow: (subject) =>
    isSlow(subject, "slowWrites", "writes") &&
    `p99 write latency is about ${LIMITS.writeMs} ms or more`,
  EnsembleRequestsPileUp: ({ now: { outstanding = 0 } }) =>
    outstanding > LIMITS.outstanding && `${formatCount(outstanding)} requests are outstanding`,
  EnsembleSessionsExpire: (subject) => {
    const { count, share, minutes } = LIMITS.expiredSessions;
    const expired = growth(subject, "expiredSessions", minutes);
    const isMany = expired > count + share * (subject.now.sessions ?? 0);
    return isMany && inLastMinutes(`${formatCount(expired)} sessions expired`, minutes);
  },
  EnsembleRequestsTooLarge: (subject) =>
    growth(subject, "tooLarge", LIMITS.tooLargeMinutes) > 0 &&
    inLastMinutes("a reply or a request was too large", LIMITS.tooLargeMinutes),
  EnsembleMemoryRunsOut: ({ now: { memoryShare = 0, heapShare = 0 } }) => {
    const [share, what] = heapShare > memoryShare ? [heapShare, "heap"] : [memoryShare, "memory"];
    return share > LIMITS.memoryShare && `it uses ${percent(share)} of its ${what}`;
  },
  EnsembleFilesRunOut: ({ now: { filesShare = 0 } }) =>
    filesShare > LIMITS.filesShare && `it uses ${percent(filesShare)} of its file descriptors`,
  EnsembleCertificateExpires: ({ now }) =>
    evaluateExpiry(now, "chainLeftSeconds", "certificate", LIMITS.certificateDays * DAY_MS),
  EnsembleCrlExpires: ({ now }) =>
    evaluateExpiry(
      now,
      "listsLeftSeconds",
      "revocation list",
      LIMITS.revocationListHours * HOUR_MS,
    ),
  EnsembleTlsFilesRefused: ({ now: { credentials = [] } }) => {
    const refused = credentials.find(({ isRefused }) => isRefused);
    return refused !== undefined && `it failed to reload its ${refused.use} certificates`;
  },
  EnsembleLeftOpen: ({ now, past }) => {
    const then = past.day.findLast(({ atMs }) => atMs <= now.atMs - LIMITS.newFindingDays * DAY_MS);
    const isNew = (code: string): boolean =>
      !code.endsWith("_ends_soon") && then?.safetyCodes?.includes(code) === false;
    // Callers may be unauthenticated, so the message does not name the finding.
    return now.safetyCodes?.some(isNew) === true && "its safety report has a new finding";
  },
};

/** @param nameOf - returns the words for a path, which the reader may not be allowed to know. */
export function evaluateHealth(
  now: Vitals,
  past: VitalsHistory = { hour: [], day: [] },
  nameOf = (path: string): string => path,
): ActiveAlert[] {
  return Object.entries(RULES).flatMap(([alert, rule]) => {
    const found = rule({ now, past, nameOf });
    if (found === false) return [];
    const isFault = typeof found !== "string";
    return { alert, isFault, message: isFault ? found.fault : found };
  });
}

/** Whoever may know the name of a top-level znode may know that of a tenant. */
function listTenants(
  above: TenantsAbove | undefined,
  nameOf: Subject["nameOf"],
  describe: (share: string) => string,
): string | false {
  const { worst = [], count = 0 } = above ?? {};
  const found = worst.map(({ name, path, share }) => {
    const who = nameOf(path) === path ? `tenant ${name}` : "a tenant";
    return `${who} ${describe(percent(share))}`;
  });
  if (count > worst.length) found.push(`and so on for ${formatCount(count - worst.length)} more`);
  return found.length > 0 && found.join(", ");
}

function evaluateFlaps(subject: Subject): ReturnType<Rule> {
  const { newLeaders, rejoins } = LIMITS;
  const found = tallyGrowth(subject, (vitals) => vitals.rejoins, newLeaders.minutes)
    .filter(({ count }) => count > rejoins)
    .map(({ key, count, last }) => `server ${key} rejoined ${count} times (last reason: ${last})`);
  const leaders = growth(subject, "newLeaders", newLeaders.minutes);
  if (leaders > newLeaders.count) found.unshift(`the leader changed ${leaders} times`);
  return found.length > 0 && inLastMinutes(found.join(" and "), newLeaders.minutes);
}

function evaluateRejections(subject: Subject): ReturnType<Rule> {
  const found = tallyGrowth(subject, (vitals) => vitals.rejections, LIMITS.refusalMinutes)
    .filter(({ key, count }) => count > (isServerLimit(key) ? 0 : LIMITS.rejections))
    .map(({ key, count, last }) => `${REJECTIONS[key]}: ${formatCount(count)}, last from ${last}`);
  const what = inLastMinutes("it rejected clients", LIMITS.refusalMinutes);
  return found.length > 0 && `${what} (${found.join("; ")})`;
}

function evaluateSpace(subject: Subject): ReturnType<Rule> {
  const { disks = [], snapshotBytes = 0 } = subject.now;
  const { share, trendShare, trendDays, spareBytes } = LIMITS.diskFree;
  const described = disks.map((disk) => {
    const free = `${formatBytes(disk.freeBytes)} free, of ${formatBytes(disk.sizeBytes)}`;
    return { ...disk, text: `its ${disk.folder} disk has ${free}` };
  });
  const measured = described.filter(({ sizeBytes }) => sizeBytes > 0);
  const full = measured.find(({ folder, freeBytes }) => {
    return freeBytes < spareBytes + (folder === "data" ? snapshotBytes : 0);
  });
  if (full !== undefined)
    return { fault: `${full.text}, too little for a large write or a snapshot` };
  for (const { folder, freeBytes, sizeBytes, text } of measured) {
    if (freeBytes < sizeBytes * share) return text;
    const read = (then: Vitals) => then.disks?.find((disk) => disk.folder === folder)?.freeBytes;
    if (freeBytes < sizeBytes * trendShare && predict(subject, read, trendDays) < 0) {
      return `${text}, and will be full within ${trendDays} days at this rate`;
    }
  }
  return false;
}

function evaluateCounters(subject: Subject): ReturnType<Rule> {
  const { share: limit, trendShare, trendDays } = LIMITS.childCounter;
  const busy = subject.now.childCounters?.find(({ path, share }) => {
    const read = (then: Vitals) => then.childCounters?.find((one) => one.path === path)?.share;
    return share > limit || (share > trendShare && predict(subject, read, trendDays) > 1);
  });
  if (busy === undefined) return false;
  const used = `${percent(busy.share)} of its sequence numbers`;
  return `${subject.nameOf(busy.path)} has used ${used}`;
}

function evaluateExpiry(
  { credentials = [] }: Vitals,
  metric: "chainLeftSeconds" | "listsLeftSeconds",
  what: string,
  noticeMs: number,
): ReturnType<Rule> {
  const [first] = credentials
    .map((one) => ({ use: one.use, leftMs: one[metric] * 1000 }))
    .filter(({ leftMs }) => leftMs < noticeMs)
    .sort((left, right) => left.leftMs - right.leftMs);
  if (first === undefined) return false;
  if (first.leftMs <= 0) return { fault: `its ${first.use} ${what} has expired` };
  return `its ${first.use} ${what} expires in ${formatDuration(first.leftMs)}`;
}

function isSlow(subject: Subject, slow: keyof Counts, all: keyof Counts): boolean {
  const minutes = LIMITS.latencyMinutes;
  const isOften = growth(subject, slow, minutes) > growth(subject, all, minutes) / 100;
  return isOften && growth(subject, slow, SLOW_WINDOWS * minutes) >= SLOW_WINDOWS;
}

/** Returns by how much a count has grown in the last minutes, or since the start. */
function growth({ now, past }: Subject, name: keyof Counts, minutes: number): number {
  const then = past.hour.findLast(({ atMs }) => atMs <= now.atMs - minutes * MINUTE_MS);
  const count = now.counts?.[name] ?? 0;
  const before = then?.counts?.[name] ?? 0;
  // `srst` resets some counts.
  return count < before ? count : count - before;
}

/** Like `growth`, for each key of a tally. */
function tallyGrowth<Key>(
  { now, past }: Subject,
  read: (vitals: Vitals) => Tally<Key> | undefined,
  minutes: number,
) {
  const then = past.hour.findLast(({ atMs }) => atMs <= now.atMs - minutes * MINUTE_MS);
  return Array.from(read(now) ?? [], ([key, { count, last }]) => {
    return { key, last, count: count - ((then && read(then)?.get(key)?.count) ?? 0) };
  });
}

/** Extrapolates a metric by `days` with linear regression; NaN without enough history. */
function predict(
  { now, past }: Subject,
  read: (then: Vitals) => number | undefined,
  days: number,
): number {
  const points = [...past.day, now].flatMap((then) => {
    const x = then.atMs - now.atMs;
    const y = read(then);
    return y === undefined || -x > LIMITS.trendHours * HOUR_MS ? [] : { x, y };
  });
  if (-(points[0]?.x ?? 0) < TREND_MS_MIN) return Number.NaN;
  const mean = (of: (point: { x: number; y: number }) => number): number =>
    points.reduce((sum, point) => sum + of(point), 0) / points.length;
  const meanX = mean(({ x }) => x);
  const meanY = mean(({ y }) => y);
  const slope = mean(({ x, y }) => (x - meanX) * (y - meanY)) / mean(({ x }) => (x - meanX) ** 2);
  return meanY + slope * (days * DAY_MS - meanX);
}

function inLastMinutes(what: string, minutes: number): string {
  return `${what} in the last ${minutes} minutes`;
}

function percent(share: number): string {
  return `${Math.floor(share * 100)} %`;
}
