/** Finds disks whose syncs are slow. Every write waits for the syncs of a majority. */
import { formatDuration } from "../../../base/index.ts";
import { LIMITS } from "../../../health/index.ts";
import { asAlert, error, gap, given, optional, subjectsOf, warning } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import { UnavailableFact, type Subject, type Syncs } from "../facts.ts";

/** The syncs that a mean needs, and those that a 99th percentile needs. */
const MEAN_COUNT_MIN = 5;
const P99_COUNT_MIN = 100;
/** The first syncs of a server also create files. Fewer syncs must be so slow to count. */
const CLEAR_MS = 50;

const TOO_FEW = new UnavailableFact(
  "the server has hardly written yet",
  "run 'ensemble doctor zoo.cfg' on its machine, which tests the disk",
);

export const diskSlow: Check = {
  name: "disk-slow",
  good: `syncs of the log take at most ${LIMITS.sync.earlyMs} ms`,
  run: (facts) => {
    const all = subjectsOf(facts);
    const outcomes = all.flatMap((one) =>
      given(one, one.syncs, (syncs) => evaluate(one, syncs, all)),
    );
    return asAlert("EnsembleDiskSlow", outcomes);
  },
};

function evaluate(subject: Subject, syncs: Syncs, all: readonly Subject[]): Outcome[] {
  const { what, ms } = typicalOf(syncs);
  const isStalled =
    syncs.maxMs > LIMITS.sync.stallMs && (syncs.p99Ms === null || syncs.count < P99_COUNT_MIN);
  const isUnclear = syncs.count < P99_COUNT_MIN && ms > LIMITS.sync.earlyMs && ms < CLEAR_MS;
  if ((syncs.count < MEAN_COUNT_MIN || isUnclear) && !isStalled) return [gap(subject, TOO_FEW)];
  const fix = `Put dataLogDir on an SSD that nothing else writes to${describeSharing(subject)}`;
  if (ms <= LIMITS.sync.earlyMs) {
    const problem = `The slowest sync of the log took ${formatDuration(syncs.maxMs)}`;
    return isStalled ? [warning(subject, problem, fix)] : [];
  }
  const others = all.flatMap((other) => optional(other.syncs) ?? []);
  const bestMs = Math.min(
    ...others.filter(({ count }) => count >= MEAN_COUNT_MIN).map((each) => typicalOf(each).ms),
  );
  const beside = bestMs * 2 < ms ? ` (${formatDuration(bestMs)} on the fastest server)` : "";
  const report = ms > LIMITS.sync.graveMs ? error : warning;
  const early = ms > LIMITS.syncMs ? "" : `. The alert begins at ${LIMITS.syncMs} ms`;
  return [report(subject, `${what} takes ${formatDuration(ms)}${beside}${early}`, fix)];
}

function typicalOf({ count, meanMs, p99Ms }: Syncs): { what: string; ms: number } {
  return p99Ms !== null && count >= P99_COUNT_MIN
    ? { what: "One sync of the log in a hundred", ms: p99Ms }
    : { what: "The average sync of the log", ms: meanMs };
}

function describeSharing({ host }: Subject): string {
  const isShared = optional(host)?.folders.at(-1)?.mount?.point === "/";
  return isShared ? ". Now the log shares its disk with the system" : "";
}
