/** Reads a server's health metrics. */
import { setTimeout as sleep } from "node:timers/promises";
import { getHeapStatistics } from "node:v8";
import { forEachInSteps, mapInSteps, nullLogger, sortInSteps } from "../../base/index.ts";
import type { Clock, Steps, Summary } from "../../base/index.ts";
import { LIMITS, type TenantShare, type TenantsAbove, type Vitals } from "../../health/index.ts";
import { CHILD_COUNTER_MAX } from "../../wire/index.ts";
import { residentBytes } from "../host/index.ts";
import type { FileDescriptors } from "../metrics/file-descriptors.ts";
import { MachineProbe } from "../metrics/machine-probe.ts";
import { fullestQuotas, type QuotaShare } from "../metrics/quota-gauges.ts";
import type { MetricSources, ServerGauges } from "../metrics/server-gauges.ts";
import type { StepRunner } from "../steps/index.ts";
import type { VitalsSource } from "./health-watch.ts";
import { ThrottleWindow } from "./throttle-window.ts";

export interface VitalsReaderOptions {
  readonly clock: Clock;
  readonly sources: MetricSources;
  readonly steps: StepRunner;
  readonly hasDiverged: () => boolean;
  readonly isDiskStalled: () => boolean;
}

const MEASURE_EVERY_MS = 1000;
/** A disk may hang, and callers take a server for frozen if it answers late. */
const TIMEOUT_MS = 200;
/** The metrics history stores these paths for a day, so keep few. */
const PATHS_MAX = 10;
/** Unauthenticated callers may poll often, so a survey lasts for a multiple of its duration. */
const SURVEY_FACTOR = 20;
const SURVEY_AGE_MS_MAX = 10_000;

export class VitalsReader implements VitalsSource {
  readonly #options: VitalsReaderOptions;
  readonly #machine: MachineProbe;
  readonly #throttling: ThrottleWindow;
  #tenants: Pick<Vitals, "fullTenants" | "throttledTenants"> = {};
  #measuredAtMs = -Infinity;
  #measuring: Promise<void> = Promise.resolve();
  #quotas: QuotaShare[] = [];
  #files: FileDescriptors | null = null;
  #surveying: Promise<unknown> = Promise.resolve();
  #surveyDueMs = -Infinity;
  #stalledSeconds = 0;
  #quarantines: number;
  #repairs = 0;

  constructor(options: VitalsReaderOptions) {
    this.#options = options;
    this.#machine = new MachineProbe(options.sources.disk, nullLogger);
    this.#throttling = new ThrottleWindow(options.clock.monotonicMs());
    this.#quarantines = options.sources.gauges().quarantineCount;
  }

  note(): void {
    if (this.#options.isDiskStalled()) this.#stalledSeconds += 1;
  }

  async measure(): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#measuredAtMs >= MEASURE_EVERY_MS) {
      this.#measuredAtMs = nowMs;
      this.#measuring = this.#machine.refresh(TIMEOUT_MS);
    }
    if (nowMs >= this.#surveyDueMs) this.#surveying = this.#beginSurvey(nowMs);
    await Promise.all([this.#measuring, this.#surveying]);
  }

  /** Resolves at the end of the survey, or at the timeout. */
  #beginSurvey(startMs: number): Promise<unknown> {
    const { clock, steps } = this.#options;
    const ended = (): void => {
      const endMs = clock.monotonicMs();
      this.#surveyDueMs = endMs + Math.min(SURVEY_AGE_MS_MAX, (endMs - startMs) * SURVEY_FACTOR);
    };
    this.#surveyDueMs = Infinity;
    const survey = steps.run(this.#survey()).finally(ended);
    return Promise.race([survey, sleep(TIMEOUT_MS, undefined, { ref: false })]);
  }

  *#survey(): Steps {
    const { clock, sources } = this.#options;
    const { quotas, tenants, fileDescriptors } = yield* sources.survey();
    this.#files = fileDescriptors;
    const stored: QuotaShare[] = [];
    yield* forEachInSteps(yield* fullestQuotas(quotas, "count", "bytes"), (one) => {
      if (!one.isTenants && stored.length < PATHS_MAX) stored.push(one);
    });
    this.#quotas = stored;
    const used = yield* mapInSteps(tenants, ({ name, path, quotaShare }) => {
      return { name, path, share: quotaShare ?? 0 };
    });
    const delayed = yield* this.#throttling.measure(tenants, clock.monotonicMs());
    this.#tenants = {
      fullTenants: yield* findAbove(LIMITS.quotaShare, used),
      throttledTenants: yield* findAbove(LIMITS.throttled.share, delayed),
    };
  }

  read(): Vitals {
    const { clock, sources } = this.#options;
    const gauges = sources.gauges();
    const machine = this.#machine.last;
    const heap = getHeapStatistics();
    const files = this.#files;
    // After startup, only divergence causes a quarantine.
    this.#repairs += Math.max(0, gauges.quarantineCount - this.#quarantines);
    this.#quarantines = gauges.quarantineCount;
    return {
      atMs: clock.monotonicMs(),
      counts: this.#count(gauges),
      rejections: new Map(sources.counters.rejections),
      rejoins: new Map(sources.counters.flaps.rejoins),
      // The count returns to 0 when a quorum confirms the tree, even without a transaction.
      hasDiverged: sources.counters.digestMismatches > 0 && this.#options.hasDiverged(),
      ...(machine && {
        disks: machine.disks,
        memoryShare: residentBytes() / machine.memoryLimitBytes,
      }),
      snapshotBytes: gauges.dataBytes,
      isDiskStalled: gauges.isDiskStalled,
      quarantines: gauges.quarantineCount,
      missingFiles: gauges.missingFiles,
      outstanding: gauges.outstandingRequests,
      sessions: gauges.globalSessions,
      heapShare: heap.used_heap_size / heap.heap_size_limit,
      ...(files && { filesShare: shareOf(files.open, files.max) }),
      quotas: this.#quotas,
      ...this.#tenants,
      childCounters: gauges.busyParents
        .slice(0, PATHS_MAX)
        .map(({ path, counter }) => ({ path, share: counter / CHILD_COUNTER_MAX })),
      credentials: gauges.tls?.credentials ?? [],
      safetyCodes: gauges.safetyCodes,
    };
  }

  #count(gauges: ServerGauges): NonNullable<Vitals["counts"]> {
    const { counters, syncMs } = this.#options.sources;
    const writeMs = counters.requestTimes.updates();
    return {
      newLeaders: counters.flaps.leaderCount,
      stalledSeconds: this.#stalledSeconds,
      syncs: syncMs.count,
      slowSyncs: countAbove(syncMs, LIMITS.syncMs),
      writes: writeMs.count,
      slowWrites: countAbove(writeMs, LIMITS.writeMs),
      snapshotFailures: counters.snapshotErrors,
      deletedFiles: gauges.deletedFiles,
      mismatches: counters.digestMismatches,
      repairs: this.#repairs,
      expiredSessions: counters.sessionsExpired,
      tooLarge: gauges.largeReplies + gauges.longRequests + gauges.largeRequestsRefused,
    };
  }
}

function* findAbove(limit: number, tenants: readonly TenantShare[]): Steps<TenantsAbove> {
  const above: TenantShare[] = [];
  yield* forEachInSteps(tenants, (one) => one.share > limit && above.push(one));
  const sorted = yield* sortInSteps(above, (left, right) => right.share - left.share);
  return { worst: sorted.slice(0, PATHS_MAX), count: sorted.length };
}

function shareOf(used: number, limit: number): number {
  return limit > 0 ? used / limit : 0;
}

/** Estimates as Prometheus does: values are spread evenly between two powers of two. */
function countAbove(summary: Summary, limit: number): number {
  const octave = Math.floor(Math.log2(limit));
  const lower = summary.countBelow(octave);
  const upper = summary.countBelow(octave + 1);
  return summary.count - lower - (upper - lower) * (limit / 2 ** octave - 1);
}
