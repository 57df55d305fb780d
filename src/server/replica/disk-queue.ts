/**
 * Carries out the core's disk operations on the storage, in order. Consecutive appends become one
 * write and one fsync; meanwhile the next appends gather (group commit). If the disk is full, the
 * queue waits (`disk-space.ts`). Any other failure is final, because a server whose disk failed
 * must not continue.
 */
import { assert, Fifo, type Logger } from "../../base/index.ts";
import { isOutOfSpace, type Storage } from "../../storage/index.ts";
import type { DiskOp, Replacement } from "../../zab/index.ts";
import { DiskSpace, type DiskCondition } from "./disk-space.ts";

/** The end of a state that has replaced another one, for the core. */
export interface StateEnd {
  readonly lastZxid: bigint;
  /** The text of the configuration in the state. */
  readonly configText: string;
}

interface DiskQueueOptions {
  readonly storage: Storage;
  readonly logger: Logger;
  readonly diskStallLimitMs: number;
}

export interface DiskQueueHandlers {
  /** Called when everything up to `seq` is durable. */
  persisted(seq: number): void;
  /** Carries out an operation that replaces the state; resolves to the end of the new state. */
  replace(op: Replacement): Promise<StateEnd>;
  replaced(seq: number, end: StateEnd): void;
  failed(error: unknown): void;
}

/** Transactions that may wait in memory for a full disk, in bytes of their records. */
const WAITING_BYTES_MAX = 32 * 1024 * 1024;

export class DiskQueue {
  /** The newest transaction on the disk; undefined while the state is being replaced. */
  durableZxid: bigint | undefined;
  readonly #storage: Storage;
  readonly #handlers: DiskQueueHandlers;
  readonly #space: DiskSpace;
  readonly #stallLimitMs: number;
  /** Invariant: no `seq` is skipped, because the report of one stands for all before it. */
  readonly #ops = new Fifo<DiskOp>();
  #lastSeq = 0;
  /** Bytes of the appends that are not durable yet. */
  #waitingBytes = 0;
  #isRunning = false;
  #rollRequested = false;
  #idle: Promise<void> = Promise.resolve();
  /** Start of the current fsync. Not set during a state replacement, which may take long. */
  #syncingSinceMs: number | undefined;
  /** Its age when a tick first found it slow. */
  #seenSlowAtMs = Infinity;

  constructor(
    { storage, logger, diskStallLimitMs }: DiskQueueOptions,
    handlers: DiskQueueHandlers,
  ) {
    this.#stallLimitMs = diskStallLimitMs;
    this.#storage = storage;
    this.#handlers = handlers;
    this.#space = new DiskSpace(logger);
  }

  get condition(): DiskCondition {
    return {
      isFull: this.#space.isFull,
      waitingBytes: this.#waitingBytes,
      stalledForMs: this.isStalled ? this.#syncingForMs() : 0,
    };
  }

  /** Bytes of the transactions that are not durable yet. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Whether the disk is full and the queued writes exceed their limit. */
  get isOverfull(): boolean {
    return this.#waitingBytes > WAITING_BYTES_MAX && this.#space.isFull;
  }

  /** An fsync that spans a pause of this process gets a quarter of the limit afterwards. */
  get isStalled(): boolean {
    const limitMs = this.#stallLimitMs;
    return this.#syncingForMs() >= Math.max(limitMs, this.#seenSlowAtMs + limitMs / 4);
  }

  /** Call in each turn: it shows that the process is running. */
  tick(): void {
    const ageMs = this.#syncingForMs();
    const isSlow = ageMs >= this.#stallLimitMs / 2;
    this.#seenSlowAtMs = isSlow ? Math.min(this.#seenSlowAtMs, ageMs) : Infinity;
  }

  #syncingForMs(): number {
    if (this.#syncingSinceMs === undefined || this.#space.isFull) return 0;
    return performance.now() - this.#syncingSinceMs;
  }

  push(ops: readonly DiskOp[]): void {
    for (const op of ops) {
      assert(op.seq === this.#lastSeq + 1, "disk operations arrive in order");
      this.#lastSeq = op.seq;
      this.#ops.push(op);
      if (op.kind === "append") this.#waitingBytes += op.run.bytes.length;
    }
    if (!this.#isRunning && this.#ops.length > 0) this.#idle = this.#run();
  }

  /** Makes the next append begin a new log file. */
  rollLog(): void {
    this.#rollRequested = true;
  }

  /** Repeats `operation` for as long as the disk is full; for use in `replace`. */
  untilSpace<T>(operation: () => Promise<T>): Promise<T> {
    return this.#space.untilDone(operation);
  }

  /** Resolves when all operations are done, or the remaining ones would have to wait for space. */
  async drain(): Promise<void> {
    this.#space.giveUp();
    await this.#idle;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    try {
      for (let op = this.#ops.shift(); op !== undefined; op = this.#ops.shift()) {
        if (op.kind === "append") await this.#append(op);
        else await this.#execute(op);
      }
    } catch (error) {
      // If there is no space, the queue ends only when it is drained. Nothing left in it was
      // acknowledged.
      if (!isOutOfSpace(error)) this.#handlers.failed(error);
      return;
    }
    assert(this.#waitingBytes === 0, "an idle queue has no appends waiting");
    this.#isRunning = false;
  }

  async #append(first: Extract<DiskOp, { kind: "append" }>): Promise<void> {
    if (this.#rollRequested) {
      this.#rollRequested = false;
      this.#storage.rollLog();
    }
    let last = first;
    let bytes = first.run.bytes.length;
    this.#storage.append(first.run);
    for (let next = this.#ops.peek(); next?.kind === "append"; next = this.#ops.peek()) {
      last = next;
      bytes += next.run.bytes.length;
      this.#storage.append(next.run);
      this.#ops.shift();
    }
    await this.#sync(() => this.#storage.sync());
    assert(this.#storage.pendingBytes === 0, "an append is written before it is reported");
    this.#waitingBytes -= bytes;
    this.durableZxid = last.run.last;
    this.#handlers.persisted(last.seq);
  }

  async #sync(operation: () => Promise<void>): Promise<void> {
    this.#syncingSinceMs = performance.now();
    await this.#space.untilDone(operation);
    this.#syncingSinceMs = undefined;
  }

  async #execute(op: Exclude<DiskOp, { kind: "append" }>): Promise<void> {
    switch (op.kind) {
      case "accepted-epoch":
        await this.#sync(() => this.#storage.saveAcceptedEpoch(op.epoch));
        this.#handlers.persisted(op.seq);
        break;
      case "current-epoch":
        await this.#sync(() => this.#storage.saveCurrentEpoch(op.epoch));
        this.#handlers.persisted(op.seq);
        break;
      case "volume":
        await this.#space.untilDone(() => this.#storage.saveVolume(op.record));
        this.#handlers.persisted(op.seq);
        break;
      case "session-key":
        await this.#sync(() => this.#storage.saveSessionKey(op.state));
        this.#handlers.persisted(op.seq);
        break;
      case "active-config":
        await this.#space.untilDone(() => this.#storage.saveActiveConfig(op.config.text));
        this.#handlers.persisted(op.seq);
        break;
      case "discard":
      case "truncate":
      case "install-snapshot": {
        this.durableZxid = undefined;
        const end = await this.#handlers.replace(op);
        this.durableZxid = end.lastZxid;
        this.#handlers.replaced(op.seq, end);
        break;
      }
    }
  }
}
