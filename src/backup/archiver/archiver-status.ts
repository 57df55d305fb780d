/**
 * The state of an archiver's work, from its events and from the archive. Probes, Prometheus and the
 * operator read it.
 */
import { hideSecrets, type Clock } from "../../base/index.ts";
import { LIMITS } from "../../health/index.ts";
import { zxidCounter, zxidEpoch } from "../../wire/index.ts";
import type { Manifest } from "../archive/manifest-format.ts";
import { openArchive } from "../archive/open-archive.ts";
import { findRanges, usableBases, type MomentRange } from "../archive/restorable-moments.ts";
import type { Moment } from "../names/moment.ts";
import type { ArchiveStore } from "../stores/store.ts";
import type { ArchiverEvent } from "./archiver.ts";
import type { ArchiverTask, UpkeepEvent } from "./upkeep-event.ts";

/** The page `/status`. Times are in ISO format, and null while they are unknown. */
export interface ArchiverReport {
  readonly ensemble: string | null;
  readonly following: boolean;
  /** The oldest and the newest moment that can be restored. */
  readonly from: string | null;
  readonly to: string | null;
  readonly lagSeconds: number | null;
  readonly gaps: readonly { readonly from: string; readonly to: string }[];
  readonly lastBaseTime: string | null;
  readonly lastVerifiedTime: string | null;
  /** Since the last good drill, or since the start if there was none. */
  readonly drillAgeSeconds: number;
  readonly lastError: string | null;
  /** Of the newest base. */
  readonly nodeCount: number | null;
  readonly sizeBytes: number | null;
}

export class ArchiverStatus {
  /** How often each task has failed. */
  readonly failures: Readonly<Record<ArchiverTask, number>>;
  readonly #failures = { archive: 0, drill: 0, base: 0, prune: 0, status: 0 };
  readonly #store: ArchiveStore;
  readonly #clock: Clock;
  /** The reason why a task failed last, until it succeeds. */
  readonly #errors = new Map<ArchiverTask, string>();
  #ensemble: string | null = null;
  #isFollowing = false;
  #isOutdated = false;
  #ranges: readonly MomentRange[] = [];
  #base: Manifest | null = null;
  #verifiedMs: number | null = null;
  #end: Moment | null = null;
  #completeMs: number | null = null;
  #newCount = 0;
  readonly #startedMs: number;

  constructor(store: ArchiveStore, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
    this.failures = this.#failures;
    this.#startedMs = clock.wallMs();
  }

  /** Name of the ensemble in the archive; null before the archiver has found it. */
  get ensemble(): string | null {
    return this.#ensemble;
  }

  get isFollowing(): boolean {
    return this.#isFollowing;
  }

  /** Whether the archive has changed since `refresh`. */
  get isOutdated(): boolean {
    return this.#isOutdated;
  }

  /** Transactions since the newest base. */
  get newCount(): number {
    return this.#newCount;
  }

  get base(): Manifest | null {
    return this.#base;
  }

  /** When the last good drill began, in ms. */
  get verifiedMs(): number | null {
    return this.#verifiedMs;
  }

  /** Seconds since the last good drill, or since the start if there was none. */
  get drillAgeSeconds(): number {
    return Math.max(0, this.#clock.wallMs() - (this.#verifiedMs ?? this.#startedMs)) / 1000;
  }

  /** The newest archived transaction. */
  get end(): Moment | null {
    return this.#end;
  }

  get gapCount(): number {
    return Math.max(0, this.#ranges.length - 1);
  }

  /** For how long the archive may have lacked something; null before it was complete once. */
  get lagSeconds(): number | null {
    if (this.#completeMs === null) return null;
    return Math.max(0, this.#clock.wallMs() - this.#completeMs) / 1000;
  }

  receive(event: ArchiverEvent | UpkeepEvent): void {
    switch (event.kind) {
      case "following":
        if (event.ensemble !== this.#ensemble) this.#forget();
        this.#ensemble = event.ensemble;
        this.#isFollowing = true;
        this.#isOutdated = true;
        break;
      case "archived":
        this.#completeMs = event.atMs;
        this.#errors.delete("archive");
        if (event.zxid !== null && event.timeMs !== null) {
          this.#advance({ zxid: event.zxid, timeMs: event.timeMs });
        }
        break;
      case "lost":
        this.#isFollowing = false;
        this.#fail("archive", event.reason);
        break;
      case "base":
        this.#errors.delete("base");
        this.#isOutdated = true;
        break;
      case "drilled":
        this.#errors.delete("drill");
        this.#isOutdated = true;
        break;
      case "pruned":
        this.#errors.delete("prune");
        this.#isOutdated = true;
        break;
      case "notice":
        break;
      case "failed":
        this.#fail(event.task, event.reason);
        break;
    }
  }

  /** Reads the archive again. @throws BackupError or FileError */
  async refresh(): Promise<void> {
    if (this.#ensemble === null) return;
    const archive = await openArchive(this.#store, this.#ensemble);
    if (archive.ensemble !== this.#ensemble) return;
    const base = usableBases(archive).at(-1);
    this.#verifiedMs = archive.verifiedMs;
    if (base !== undefined) this.#count(base, this.#end);
    this.#ranges = findRanges(archive);
    this.#errors.delete("status");
    this.#isOutdated = false;
    const end = this.#ranges.at(-1)?.to;
    if (end !== undefined && end.zxid > (this.#end?.zxid ?? 0n)) this.#advance(end);
  }

  report(): ArchiverReport {
    const [first] = this.#ranges;
    const gaps = this.#ranges.slice(1).map(({ from }, index) => ({
      from: toIso((this.#ranges[index] ?? { to: from }).to.timeMs),
      to: toIso(from.timeMs),
    }));
    const base = this.#base;
    return {
      ensemble: this.#ensemble,
      following: this.#isFollowing,
      from: first === undefined ? null : toIso(first.from.timeMs),
      to: this.#end === null ? null : toIso(this.#end.timeMs),
      lagSeconds: this.lagSeconds,
      gaps,
      lastBaseTime: base === null ? null : toIso(base.timeMs),
      lastVerifiedTime: this.#verifiedMs === null ? null : toIso(this.#verifiedMs),
      lastError: [...this.#errors.values()].map(hideSecrets).at(-1) ?? null,
      drillAgeSeconds: this.drillAgeSeconds,
      nodeCount: base?.nodeCount ?? null,
      sizeBytes: base === null ? null : base.snapshot.bytes + (base.log?.bytes ?? 0),
    };
  }

  /** Returns the reasons why the archive does not have every moment now; empty if it does. */
  findProblems(): string[] {
    const error = this.#errors.get("archive");
    if (error !== undefined) return [`Not archiving: ${error}`];
    if (!this.#isFollowing) return ["The archiver does not follow the ensemble yet"];
    const lag = this.lagSeconds ?? 0;
    if (lag <= LIMITS.archiveLagSeconds) return [];
    return [`The archive has taken nothing for ${Math.round(lag)} s`];
  }

  /** Nothing that is known of one history holds for the next. */
  #forget(): void {
    this.#ranges = [];
    this.#base = null;
    this.#verifiedMs = null;
    this.#end = null;
    this.#newCount = 0;
  }

  #fail(task: ArchiverTask, reason: string): void {
    this.#failures[task] += 1;
    // The newest reason comes last.
    this.#errors.delete(task);
    this.#errors.set(task, reason);
  }

  /** Counts the transactions from the newest base on. */
  #count(base: Manifest, end: Moment | null): void {
    this.#base = base;
    this.#newCount = 0;
    this.#end = { zxid: base.exactFrom, timeMs: base.timeMs };
    if (end !== null && end.zxid > base.exactFrom) this.#advance(end);
  }

  #advance(end: Moment): void {
    if (this.#end !== null) this.#newCount += countBetween(this.#end.zxid, end.zxid);
    this.#end = end;
  }
}

/** Counts the transactions after `from` up to `to`, if at most one epoch begins between them. */
function countBetween(from: bigint, to: bigint): number {
  return zxidEpoch(from) === zxidEpoch(to) ? Math.max(0, Number(to - from)) : zxidCounter(to);
}

function toIso(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
