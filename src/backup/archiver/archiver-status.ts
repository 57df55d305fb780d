/**
 * The state of an archiver's work, from its events and from the archive. Probes, Prometheus and the
 * operator read it.
 */
import { posix } from "node:path";
import {
  describeStreak,
  extendStreak,
  hideSecrets,
  isFuture,
  type Clock,
  type Streak,
} from "../../base/index.ts";
import { LIMITS } from "../../health/index.ts";
import { zxidCounter, zxidEpoch } from "../../wire/index.ts";
import type { Archive } from "../archive/archive.ts";
import { partsOf, type Manifest } from "../archive/manifest-format.ts";
import { PeriodicListing } from "../archive/periodic-listing.ts";
import {
  chainFrom,
  findGaps,
  findRanges,
  usableBases,
  type RecoveryRange,
} from "../archive/recovery-ranges.ts";
import { lastObjects } from "../archive/segment-packs.ts";
import { BackupError } from "../backup-error.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import { listNames, type ArchiveStore } from "../stores/store.ts";
import type { ArchiverEvent } from "./archiver.ts";
import type { ArchiverTask, MaintenanceEvent } from "./maintenance-event.ts";

/** The page `/status`. Times are in ISO format, and null while they are unknown. */
export interface ArchiverReport {
  readonly ensemble: string | null;
  readonly following: boolean;
  /** Whether the store does not take the buffered transactions. */
  readonly writeFailing: boolean;
  /** Present while it stores the base backup that begins a connection. */
  readonly storingBase?: true;
  /** The oldest and the latest recovery point that can be restored. */
  readonly from: string | null;
  readonly to: string | null;
  readonly lagSeconds: number | null;
  readonly gaps: readonly { readonly from: string; readonly to: string }[];
  readonly lastBaseTime: string | null;
  readonly lastVerifiedTime: string | null;
  /** Since the last successful restore test, or since the start if there was none. */
  readonly drillAgeSeconds: number;
  readonly lastError: string | null;
  /** How often its task has failed in a row, and since when. */
  readonly failedAttempts: number;
  readonly failingSince: string | null;
  /** Why `/readyz` fails. */
  readonly problems: readonly string[];
  /** Of the newest base backup. */
  readonly nodeCount: number | null;
  readonly sizeBytes: number | null;
}

/** The keys of this many of the newest segments are checked. */
const CHECKED_MAX = 128;

export class ArchiverStatus {
  /** How often each task has failed. */
  readonly failures: Readonly<Record<ArchiverTask, number>>;
  readonly #failures = { archive: 0, drill: 0, base: 0, prune: 0, status: 0 };
  readonly #store: ArchiveStore;
  readonly #clock: Clock;
  readonly #listing = new PeriodicListing();
  /** The failures of each task, until it succeeds. */
  readonly #errors = new Map<ArchiverTask, Streak>();
  #ensemble: string | null = null;
  #isFollowing = false;
  #isWriteFailing = false;
  #isStoringBase = false;
  #isOutdated = false;
  #ranges: readonly RecoveryRange[] = [];
  #gaps: readonly RecoveryRange[] = [];
  /** The zxid after which its connection continues the log; null without a connection. */
  #streamedTo: bigint | null = null;
  #connectionCount = 0;
  #base: Manifest | null = null;
  #needsNewKeys = false;
  /** Consecutive refreshes in which the latest recovery point was not restorable. */
  #brokenCount = 0;
  #verifiedMs: number | null = null;
  #end: RecoveryPoint | null = null;
  /** In monotonic ms. */
  #completeMs: number | null = null;
  #newCount = 0;
  readonly #startedMs: number;

  constructor(store: ArchiveStore, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
    this.failures = this.#failures;
    this.#startedMs = clock.monotonicMs();
  }

  /** Name of the ensemble in the archive; null before the archiver has found it. */
  get ensemble(): string | null {
    return this.#ensemble;
  }

  get isFollowing(): boolean {
    return this.#isFollowing;
  }

  get isWriteFailing(): boolean {
    return this.#isWriteFailing;
  }

  /** Whether the archive has changed since `refresh`. */
  get isOutdated(): boolean {
    return this.#isOutdated;
  }

  /** Transactions since the newest base backup. */
  get newCount(): number {
    return this.#newCount;
  }

  get base(): Manifest | null {
    return this.#base;
  }

  /** True if the latest recovery point is not restorable with every current key. */
  get needsNewBase(): boolean {
    return this.#needsNewKeys || this.#isBroken;
  }

  /** One listing may miss segments that are being merged. */
  get #isBroken(): boolean {
    return this.#brokenCount > 1;
  }

  /** When the last successful restore test began, in ms; null if that is unknown. */
  get verifiedMs(): number | null {
    return isFuture(this.#verifiedMs ?? 0, this.#clock.wallMs()) ? null : this.#verifiedMs;
  }

  /** Seconds since the last successful restore test, or since the start if there was none. */
  get drillAgeSeconds(): number {
    const { verifiedMs } = this;
    if (verifiedMs === null) return Math.floor(this.#clock.monotonicMs() - this.#startedMs) / 1000;
    return Math.max(0, this.#clock.wallMs() - verifiedMs) / 1000;
  }

  /** The newest archived transaction. */
  get end(): RecoveryPoint | null {
    return this.#end;
  }

  get gapCount(): number {
    return this.#gaps.length;
  }

  failuresOf(task: ArchiverTask): Streak | undefined {
    return this.#errors.get(task);
  }

  /** Time since the archive was last known to be complete; null if it never was. */
  get lagSeconds(): number | null {
    if (this.#completeMs === null) return null;
    return Math.round(this.#clock.monotonicMs() - this.#completeMs) / 1000;
  }

  receive(event: ArchiverEvent | MaintenanceEvent): void {
    switch (event.kind) {
      case "storingBase":
        this.#isStoringBase = true;
        break;
      case "following":
        this.#isStoringBase = false;
        if (event.ensemble !== this.#ensemble) this.#forget();
        this.#ensemble = event.ensemble;
        this.#isFollowing = true;
        this.#streamedTo = event.from;
        this.#connectionCount += 1;
        this.#isOutdated = true;
        break;
      case "archived":
        if (event.atMs !== null) {
          const ageMs = Math.max(0, this.#clock.wallMs() - event.atMs);
          this.#completeMs = this.#clock.monotonicMs() - ageMs;
        }
        this.#errors.delete("archive");
        this.#isWriteFailing = false;
        this.#streamedTo = event.zxid;
        if (event.zxid !== null && event.timeMs !== null) {
          this.#advance({ zxid: event.zxid, timeMs: event.timeMs });
        }
        break;
      case "lost":
        this.#ensemble ??= event.ensemble ?? null;
        this.#isOutdated ||= event.ensemble !== undefined;
        this.#isFollowing = false;
        this.#isStoringBase = false;
        this.#streamedTo = null;
        this.#isWriteFailing = event.isWrite === true;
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
      case "warning":
        break;
      case "failed":
        this.#fail(event.task, event.reason);
        break;
    }
  }

  /** Reads the archive again. @throws BackupError or FileError */
  async refresh(): Promise<void> {
    if (this.#ensemble === null) return;
    if (this.#isOutdated) this.#listing.reset();
    // It stays outdated if the read fails.
    this.#isOutdated = true;
    const written = this.#base === null ? 0n : (this.#end?.zxid ?? 0n);
    const streamedTo = this.#streamedTo ?? Infinity;
    const connectionCount = this.#connectionCount;
    const archive = await this.#listing.open(this.#store, this.#ensemble);
    if (archive.ensemble !== this.#ensemble) return;
    const base = usableBases(archive).at(-1);
    const isKnown = base?.snapshot.name === this.#base?.snapshot.name;
    if (base !== undefined && !isKnown)
      this.#needsNewKeys = !(await this.#isReadable(archive, base));
    this.#verifiedMs = archive.verifiedMs;
    if (base !== undefined) this.#count(base, this.#end);
    this.#ranges = findRanges(archive);
    // A concurrent base backup can be stored before the log that leads to it.
    this.#gaps = findGaps(this.#ranges, archive.logFrom).filter(
      ({ from }) => from.zxid < streamedTo,
    );
    this.#errors.delete("status");
    const end = this.#ranges.at(-1)?.to;
    this.#brokenCount = (end?.zxid ?? 0n) < written ? this.#brokenCount + 1 : 0;
    this.#isOutdated = this.#brokenCount === 1 || connectionCount !== this.#connectionCount;
    if (end !== undefined && end.zxid > (this.#end?.zxid ?? 0n)) this.#advance(end);
  }

  /** Checks that the newest base backup still exists. Cheaper than `refresh`. */
  async checkBase(): Promise<void> {
    if (this.#base === null || this.#isBroken) return;
    const parts = partsOf(this.#base).map(({ name }) => name);
    const found = await listNames(this.#store, posix.dirname(this.#base.snapshot.name));
    if (!parts.every((name) => found.includes(name))) this.#isOutdated = true;
  }

  report(): ArchiverReport {
    const [first] = this.#ranges;
    const failing = [...this.#errors.values()].at(-1);
    const { verifiedMs } = this;
    const base = this.#base;
    return {
      ensemble: this.#ensemble,
      following: this.#isFollowing,
      writeFailing: this.#isWriteFailing,
      ...(this.#isStoringBase && { storingBase: true }),
      from: first === undefined ? null : toIso(first.from.timeMs),
      to: this.#end === null ? null : toIso(this.#end.timeMs),
      lagSeconds: this.lagSeconds,
      gaps: this.#gaps.map(({ from, to }) => ({ from: toIso(from.timeMs), to: toIso(to.timeMs) })),
      lastBaseTime: base === null ? null : toIso(base.timeMs),
      lastVerifiedTime: verifiedMs === null ? null : toIso(verifiedMs),
      lastError: failing?.error ?? null,
      failedAttempts: failing?.count ?? 0,
      failingSince: failing
        ? toIso(this.#clock.wallMs() - this.#clock.monotonicMs() + failing.sinceMs)
        : null,
      problems: this.findProblems(),
      drillAgeSeconds: this.drillAgeSeconds,
      nodeCount: base?.nodeCount ?? null,
      sizeBytes: base === null ? null : base.snapshot.bytes + (base.log?.bytes ?? 0),
    };
  }

  /** Returns the reasons why the archive is not up to date; empty if it is. */
  findProblems(): string[] {
    const failing = (task: ArchiverTask): string => {
      const streak = this.#errors.get(task);
      return streak === undefined ? "" : `: ${describeStreak(streak, this.#clock.monotonicMs())}`;
    };
    if (this.#errors.has("archive")) return [`Not archiving${failing("archive")}`];
    if (!this.#isFollowing) return ["The archiver is not connected to the ensemble yet"];
    if (this.#base === null) return [`No usable base backup found yet${failing("status")}`];
    if (this.#isBroken)
      return [`Archive objects are missing: a new base backup is required${failing("base")}`];
    if (this.#needsNewKeys)
      return [`The new key cannot restore anything until the next base backup${failing("base")}`];
    const lag = this.lagSeconds;
    if (lag === null) return ["The archiver is catching up"];
    if (lag <= LIMITS.archiveLagSeconds) return [];
    return [`Nothing has been archived for ${Math.round(lag)} s`];
  }

  async #isReadable(archive: Archive, base: Manifest): Promise<boolean> {
    const objects = [
      ...partsOf(base),
      ...lastObjects(chainFrom(archive, base.exactFrom), CHECKED_MAX),
    ];
    for (const { name } of this.#store.encrypts === true ? objects : []) {
      // A segment may have been merged meanwhile. Corruption is found by those who read it.
      if ((await this.#store.isForAllReaders?.(name).catch(skipLost)) === false) return false;
    }
    return true;
  }

  /** Resets the state when the archiver switches to another history. */
  #forget(): void {
    this.#ranges = [];
    this.#gaps = [];
    this.#base = null;
    this.#brokenCount = 0;
    this.#verifiedMs = null;
    this.#end = null;
    this.#newCount = 0;
  }

  #fail(task: ArchiverTask, reason: string): void {
    this.#failures[task] += 1;
    const streak = extendStreak(
      this.#errors.get(task),
      hideSecrets(reason),
      this.#clock.monotonicMs(),
    );
    // The newest reason comes last.
    this.#errors.delete(task);
    this.#errors.set(task, streak);
  }

  /** Counts the transactions from the newest base backup on. */
  #count(base: Manifest, end: RecoveryPoint | null): void {
    this.#base = base;
    this.#newCount = 0;
    this.#end = { zxid: base.exactFrom, timeMs: base.timeMs };
    if (end !== null && end.zxid > base.exactFrom) this.#advance(end);
  }

  #advance(end: RecoveryPoint): void {
    // The stream can be behind the newest base backup.
    if (end.zxid < (this.#base?.exactFrom ?? 0n)) return;
    if (this.#end !== null) this.#newCount += countBetween(this.#end.zxid, end.zxid);
    this.#end = end;
  }
}

/** Counts the transactions after `from` up to `to`, if at most one epoch begins between them. */
function countBetween(from: bigint, to: bigint): number {
  return zxidEpoch(from) === zxidEpoch(to) ? Math.max(0, Number(to - from)) : zxidCounter(to);
}

function skipLost(error: unknown): undefined {
  if (!(error instanceof BackupError && ["not-found", "damaged"].includes(error.code))) throw error;
}

function toIso(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
