/**
 * One archiver connection: turns the leader's stream into a base backup, segments, or both. It
 * never slows the leader down: if the store cannot keep up, the connection is closed.
 */
import { toError, type Clock } from "../../base/index.ts";
import { formatHex, reconfigText } from "../../wire/index.ts";
import { BaseWriter, type SnapshotReceiver } from "../archive/base-writer.ts";
import { pointOfTxn } from "../archive/log-content.ts";
import type { Lineage, Manifest } from "../archive/manifest-format.ts";
import { pointOfBase } from "../archive/recovery-ranges.ts";
import type { EarlierSnapshot, StampReader } from "../archive/stamps.ts";
import { isStoreFull } from "../archive/store-failures.ts";
import { BackupError } from "../backup-error.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { ArchiveStore } from "../stores/store.ts";
import type { Leader, OpenTail, TailReceiver } from "./ensemble-source.ts";
import { findMembers } from "./find-members.ts";
import { SegmentWriter } from "./segment-writer.ts";
import type { TailStart } from "./tail.ts";

/** Transactions that may wait for the archive, in bytes. */
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
/** A catch-up pauses while this many bytes wait. The server reads it from its log. */
const CATCH_UP_BYTES_MAX = 16 * 1024 * 1024;

/** Where the history of the ensemble is, and where it ends. */
export interface ArchivePosition {
  readonly store: ArchiveStore;
  readonly ensemble: string;
  /** Zxid of the last archived transaction; null requests a snapshot. */
  readonly lastZxid: bigint | null;
  /** Whether to fail with LogUnavailableError if the server cannot continue after `lastZxid`. */
  readonly requiresLog?: boolean;
  readonly lineage: Lineage;
  /** The names of objects that are known to be corrupt. */
  readonly damaged?: ReadonlySet<string>;
  /** Set if the leader's snapshot must prove that it continues the history. */
  readonly proof?: {
    readonly earlier: EarlierSnapshot;
    /** Returns why it does not; null if it does. */
    readonly evaluate: (stamps: StampReader) => string | null;
  };
}

export interface LinkDeps {
  readonly clock: Clock;
  /** Makes the ensemble commit a transaction. */
  readonly touch: () => Promise<void>;
  /** Called when a base backup has arrived in full, and no longer needs the connection. */
  readonly onBaseReceived?: (() => void) | undefined;
}

/** The ensemble does not continue the history. */
export class OtherHistoryError extends Error {
  override readonly name = "OtherHistoryError";
}

export class LogUnavailableError extends Error {
  override readonly name = "LogUnavailableError";
}

/** A snapshot transfer started, but the base backup was not stored. */
export class FailedBaseError extends Error {
  override readonly name = "FailedBaseError";
  /** The history to prune; undefined unless the ensemble is proven to continue it. */
  readonly ensemble: string | undefined;

  constructor(cause: Error, ensemble: string | undefined) {
    super(cause.message, { cause });
    this.ensemble = ensemble;
  }
}

export class ArchiveLink implements TailReceiver {
  readonly place: ArchivePosition;
  /** Its members include all that have become voters during the connection. */
  leader: Leader;
  readonly server: string;
  /** Resolves to the reason when the connection has ended. */
  readonly ended: Promise<Error>;
  /**
   * Resolves when segments can be written: to the base, if the leader has sent one.
   * Rejects with an error of this file, or with the reason why the connection has ended.
   */
  readonly ready: Promise<Manifest | null>;
  readonly #tail: OpenTail;
  readonly #tools: LinkDeps;
  readonly #ready = Promise.withResolvers<Manifest | null>();
  #baseWriter: BaseWriter | undefined;
  #isLogBlocked = false;
  #isProven: boolean;
  /** The error of a full store. The snapshot is still read, because pruning needs its proof. */
  #deferred: Error | undefined;
  #resumeSnapshot: (() => void) | undefined;
  #segments: SegmentWriter | undefined;
  /** PINGs since the ensemble was touched; -1 before. */
  #pingCount = -1;
  #last: { readonly payload: Buffer; readonly atMs: number } | null = null;
  #quiet: (RecoveryPoint & { readonly untilMs: number }) | null = null;
  #base: RecoveryPoint | null = null;
  /** It is live from the first PING after UPTODATE. */
  #flow: "catch-up" | "paused" | "live" = "catch-up";

  /** Begins to follow. */
  constructor(tail: OpenTail, place: ArchivePosition, tools: LinkDeps) {
    this.place = place;
    this.leader = tail.leader;
    this.server = tail.server;
    this.ended = tail.ended;
    this.ready = this.#ready.promise;
    this.#isProven = place.proof === undefined;
    this.#tail = tail;
    this.#tools = tools;
    void tail.ended.then((reason) => {
      // A base backup that has arrived in full no longer needs the connection. A rejected one never
      // ends.
      if (this.#segments === undefined || reason instanceof OtherHistoryError) this.#fail(reason);
    });
    tail.follow(place.lastZxid, this);
  }

  /** Only after `ready`. */
  get segments(): SegmentWriter {
    if (this.#segments !== undefined) return this.#segments;
    throw new BackupError("refused", "The leader has sent nothing yet");
  }

  /** The last transaction that this connection has archived; null before the first. */
  get archived(): RecoveryPoint | null {
    return this.#segments?.archived ?? this.#base;
  }

  /** The last transaction at the last PING, and a lower bound on the leader's clock then. */
  get quiet(): (RecoveryPoint & { readonly untilMs: number }) | null {
    return this.#quiet;
  }

  get isLive(): boolean {
    return this.#flow === "live";
  }

  /** Call after a flush. Returns whether a catch-up was waiting for it. */
  resume(): boolean {
    this.#tail.setPaused(false);
    if (this.#flow !== "paused") return false;
    this.#flow = "catch-up";
    return true;
  }

  close(reason: Error): void {
    this.#tail.close(reason);
  }

  // TailReceiver

  started(start: TailStart, zxid: bigint): void {
    const { store, ensemble, lastZxid, lineage, damaged, proof } = this.place;
    if (start === "continues") {
      this.#segments = new SegmentWriter(store, ensemble, lastZxid ?? zxid, damaged);
      this.#ready.resolve(null);
    } else if (this.place.requiresLog === true) {
      this.close(new LogUnavailableError("The server no longer has the log"));
    } else if (start === "behind" || zxid < (proof?.earlier.end.zxid ?? 0n)) {
      const reason = `The ensemble lacks the archived transactions after ${formatHex(zxid)}`;
      this.close(new OtherHistoryError(reason));
    } else {
      const begin = { ensemble, zxid, beginMs: this.#tools.clock.wallMs(), lineage };
      this.#baseWriter = new BaseWriter(store, { ...begin, earlier: proof?.earlier ?? null });
      this.#baseWriter.written.catch((error: unknown) => {
        if (this.#isProven || !isStoreFull(error)) this.close(toError(error));
        else {
          this.#deferred = toError(error);
          this.#resumeSnapshot?.();
        }
      });
      const count = (): void => void (this.#pingCount = 0);
      this.#tools.touch().then(count, count);
    }
  }

  snapshot(): SnapshotReceiver {
    const writer = this.#baseWriter;
    const ignore = (): void => undefined;
    if (writer === undefined)
      return { write: () => true, onDrain: ignore, node: ignore, end: ignore };
    return {
      write: (chunk) => this.#deferred !== undefined || writer.write(chunk),
      onDrain: (resume) => {
        this.#resumeSnapshot = resume;
        writer.onDrain(resume);
      },
      node: (node) => writer.node(node),
      takeEncoded: (nodes) => writer.takeEncoded(nodes),
      end: () => {
        // A snapshot that never ends is not stored.
        const reason = this.place.proof?.evaluate(writer.stamps) ?? null;
        this.#isProven = reason === null;
        const error = reason === null ? this.#deferred : new OtherHistoryError(reason);
        if (error === undefined) writer.end();
        else this.close(error);
      },
    };
  }

  offered(): void {
    // Only committed transactions are archived.
  }

  committed(_zxid: bigint, payload: Buffer): void {
    this.#last = { payload, atMs: this.#tools.clock.monotonicMs() };
    const config = reconfigText(payload);
    if (config !== undefined) {
      const members = new Set([...this.leader.members, ...findMembers(config).names]);
      this.leader = { ...this.leader, members: [...members] };
    }
    if (this.#segments === undefined) {
      if (this.#baseWriter?.add(payload) === false) this.#pauseFor(this.#baseWriter);
      return;
    }
    this.#segments.add(payload);
    if (this.#segments.waitingBytes > WAITING_BYTES_MAX) {
      this.close(new BackupError("refused", "Archiving cannot keep up with the write rate"));
    } else if (this.#flow === "catch-up" && this.#segments.waitingBytes > CATCH_UP_BYTES_MAX) {
      this.#flow = "paused";
      this.#tail.setPaused(true);
    }
  }

  reached(zxid: bigint): void {
    const { clock } = this.#tools;
    this.#flow = "live";
    if (this.#last !== null) {
      const point = pointOfTxn(this.#last.payload);
      const untilMs = point.timeMs + Math.floor(clock.monotonicMs() - this.#last.atMs);
      this.#quiet = { ...point, untilMs };
    }
    const writer = this.#baseWriter;
    if (writer === undefined || this.#segments !== undefined) return;
    // A transaction gives the base the leader's time, which later proves the history. With local
    // sessions, none may come.
    if (this.#pingCount >= 0) this.#pingCount += 1;
    if (!writer.hasLog && this.#pingCount < 2) return;
    this.#segments = new SegmentWriter(this.place.store, this.place.ensemble, zxid);
    this.#tools.onBaseReceived?.();
    writer.finish({ timeMs: clock.wallMs(), isLeaderTime: false }).then(
      (manifest) => {
        this.#baseWriter = undefined;
        this.#base = manifest.isLeaderTime ? pointOfBase(manifest) : null;
        this.#ready.resolve(manifest);
      },
      (error: unknown) => this.#fail(toError(error)),
    );
  }

  #pauseFor(writer: BaseWriter): void {
    this.#tail.setPaused(true);
    if (this.#isLogBlocked) return;
    this.#isLogBlocked = true;
    const resume = (): void => {
      this.#isLogBlocked = false;
      this.#tail.setPaused(false);
    };
    writer.logDrained().then(resume, (error: unknown) => this.close(toError(error)));
  }

  #fail(reason: Error): void {
    this.close(reason);
    const writer = this.#baseWriter;
    writer?.abandon(reason);
    const isBase = writer !== undefined && !(reason instanceof OtherHistoryError);
    const proven = this.#isProven ? this.place.ensemble : undefined;
    this.#ready.reject(isBase ? new FailedBaseError(reason, proven) : reason);
  }
}
