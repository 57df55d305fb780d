/** Finds disks with high fsync latency. Every write waits for an fsync on a majority. */
import { formatDuration } from "../../../base/index.ts";
import { LIMITS } from "../../../health/index.ts";
import { asAlert, error, gap, given, optional, subjectsOf, warning } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import { UnavailableFact, type Subject, type FsyncStats } from "../facts.ts";

/** Minimum sample counts for the mean and for p99. */
const MEAN_COUNT_MIN = 5;
const P99_COUNT_MIN = 100;
/** The first fsyncs also create files, so a small sample counts only above this latency. */
const CLEAR_MS = 50;

const TOO_FEW = new UnavailableFact(
  "too few fsyncs to measure",
  "run 'ensemble doctor zoo.cfg' on its machine, which tests the disk",
);

export const diskSlow: Check = {
  name: "disk-slow",
  passMessage: `fsync latency is at most ${LIMITS.sync.earlyMs} ms`,
  run: (facts) => {
    const all = subjectsOf(facts);
    const outcomes = all.flatMap((one) =>
      given(one, one.syncs, (syncs) => evaluate(one, syncs, all)),
    );
    return asAlert("EnsembleDiskSlow", outcomes);
  },
};

function evaluate(subject: Subject, syncs: FsyncStats, all: readonly Subject[]): Outcome[] {
  const { what, ms } = typicalOf(syncs);
  const isStalled =
    syncs.maxMs > LIMITS.sync.stallMs && (syncs.p99Ms === null || syncs.count < P99_COUNT_MIN);
  const isUnclear = syncs.count < P99_COUNT_MIN && ms > LIMITS.sync.earlyMs && ms < CLEAR_MS;
  if ((syncs.count < MEAN_COUNT_MIN || isUnclear) && !isStalled) return [gap(subject, TOO_FEW)];
  const fix = `Put dataLogDir on a dedicated SSD${describeSharing(subject)}`;
  if (ms <= LIMITS.sync.earlyMs) {
    const problem = `The slowest fsync took ${formatDuration(syncs.maxMs)}`;
    return isStalled ? [warning(subject, problem, fix)] : [];
  }
  const others = all.flatMap((other) => optional(other.syncs) ?? []);
  const bestMs = Math.min(
    ...others.filter(({ count }) => count >= MEAN_COUNT_MIN).map((each) => typicalOf(each).ms),
  );
  const beside = bestMs * 2 < ms ? ` (${formatDuration(bestMs)} on the fastest server)` : "";
  const report = ms > LIMITS.sync.criticalMs ? error : warning;
  const early = ms > LIMITS.syncMs ? "" : `. The alert threshold is ${LIMITS.syncMs} ms`;
  return [report(subject, `${what} is ${formatDuration(ms)}${beside}${early}`, fix)];
}

function typicalOf({ count, meanMs, p99Ms }: FsyncStats): { what: string; ms: number } {
  return p99Ms !== null && count >= P99_COUNT_MIN
    ? { what: "p99 fsync latency", ms: p99Ms }
    : { what: "Mean fsync latency", ms: meanMs };
}

function describeSharing({ host }: Subject): string {
  const isShared = optional(host)?.folders.at(-1)?.mount?.point === "/";
  return isShared ? ". The log is currently on the root file system" : "";
}
