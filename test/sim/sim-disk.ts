/**
 * A server's disk. Writes queue up and become durable in order, in batches, after a random time. A
 * crash keeps a random prefix of the writes that were not yet durable: none, all, or up to some
 * write. A torn run keeps some of its records. Syncs can be slow for a while. Bit rot and
 * half-installed snapshots are not simulated, because the log's checksums must detect the first and
 * the snapshot's rename must prevent the second.
 */
import { randomInt, type Random } from "../../src/base/index.ts";
import { cutRun, plainVolume, zxidEpoch, type VolumeRecord } from "../../src/wire/index.ts";
import type { DiskOp } from "../../src/zab/index.ts";
import { applyRun, emptyState, labelled, nodeAt, type State } from "./chain.ts";
import type { DiskOptions } from "./options.ts";
import type { Scheduler } from "./scheduler.ts";
import { Violation } from "./violation.ts";

/** The contents that survive a crash. */
interface Content {
  /** The oldest snapshot kept. The disk cannot truncate to a zxid below it. */
  base: State;
  /** The snapshot with the log applied. */
  tip: State;
  acceptedEpoch: number;
  currentEpoch: number;
  volume: VolumeRecord;
}

type Write =
  | { readonly op: DiskOp; readonly body: State | undefined }
  /** A snapshot of the server's own state. The log below it is purged afterwards. */
  | { readonly snapshot: State };

/** `replaced` is the state after a truncation or an installed snapshot. */
export type WhenDurable = (seq: number, replaced: State | undefined) => void;

export interface DiskContext {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly options: DiskOptions;
  readonly where: string;
}

export class SimDisk {
  readonly #context: DiskContext;
  readonly #content: Content = {
    base: emptyState,
    tip: emptyState,
    acceptedEpoch: 0,
    currentEpoch: 0,
    volume: plainVolume,
  };
  #queue: Write[] = [];
  #isSyncing = false;
  /** Changes with each crash, so that a sync that was running has no effect. */
  #life = 0;
  #slowness = 1;
  whenDurable: WhenDurable = () => undefined;

  constructor(context: DiskContext) {
    this.#context = context;
  }

  /** The durable contents. */
  get content(): Readonly<Content> {
    return this.#content;
  }

  set slowness(factor: number) {
    this.#slowness = factor;
  }

  write(op: DiskOp, body: State | undefined): void {
    this.#queue.push({ op, body });
    const isReplacement = op.kind === "truncate" || op.kind === "install-snapshot";
    // The mutation: the disk reports the write as durable before it is.
    if (this.#context.options.lies && !isReplacement) {
      const life = this.#life;
      this.#context.scheduler.after(1, () => {
        if (life === this.#life) this.whenDurable(op.seq, undefined);
      });
    }
    this.#startSync();
  }

  snapshot(state: State): void {
    this.#queue.push({ snapshot: state });
    this.#startSync();
  }

  /**
   * Drops the writes that are not durable, except for a random prefix. Then applies the recovery
   * rule for the current epoch.
   */
  crash(): void {
    const { random, where } = this.#context;
    this.#life += 1;
    this.#isSyncing = false;
    const survivors = randomInt(random, 0, this.#queue.length + 1);
    for (const write of this.#queue.slice(0, survivors)) this.#apply(write);
    const torn = this.#queue[survivors];
    // A server truncates its log before a received snapshot replaces it. A crash may come between
    // the two.
    const isCut = torn !== undefined && "op" in torn && torn.op.kind === "install-snapshot";
    if (isCut && random.next() < 0.5) this.#truncate(torn.op.zxid);
    if (torn !== undefined && "op" in torn && torn.op.kind === "append") {
      const { run } = torn.op;
      const [kept] = cutRun(run, run.first + BigInt(randomInt(random, 0, run.count) - 1));
      if (kept !== undefined) this.#apply({ op: { ...torn.op, run: kept }, body: undefined });
    }
    this.#queue = [];
    const content = this.#content;
    const historyEpoch = zxidEpoch(content.tip.label);
    content.currentEpoch = Math.max(content.currentEpoch, historyEpoch);
    if (content.acceptedEpoch < content.currentEpoch) {
      throw new Violation("epochs are accepted first", `${where} has entered a later one`);
    }
  }

  /** Whether writes are queued. */
  get isBusy(): boolean {
    return this.#queue.length > 0;
  }

  #startSync(): void {
    if (this.#isSyncing || this.#queue.length === 0) return;
    const { scheduler, random, options } = this.#context;
    this.#isSyncing = true;
    const life = this.#life;
    const lag = options.lies ? 50 : 1;
    const syncMs = randomInt(random, options.syncMinMs, options.syncMaxMs + 1) * this.#slowness;
    const count = this.#batchSize(randomInt(random, 1, options.batchMax + 1));
    scheduler.after(syncMs * lag, () => {
      if (life === this.#life) this.#finishSync(count);
    });
  }

  /**
   * Returns how many queued writes the next sync covers, at most `countMax`. A write that replaces
   * the state ends the batch.
   */
  #batchSize(countMax: number): number {
    let count = 0;
    for (const write of this.#queue.slice(0, countMax)) {
      count += 1;
      if ("op" in write && (write.op.kind === "truncate" || write.body !== undefined)) break;
    }
    return count;
  }

  #finishSync(count: number): void {
    const { lies } = this.#context.options;
    let seq: number | undefined;
    let replaced: State | undefined;
    for (const write of this.#queue.splice(0, count)) {
      replaced = this.#apply(write);
      if ("op" in write) seq = write.op.seq;
    }
    this.#isSyncing = false;
    if (seq !== undefined && (replaced !== undefined || !lies)) this.whenDurable(seq, replaced);
    this.#startSync();
  }

  /** Applies `write`, and returns the new state if `write` replaces it. */
  #apply(write: Write): State | undefined {
    const content = this.#content;
    if ("snapshot" in write) {
      content.base = write.snapshot;
      return undefined;
    }
    const { op, body } = write;
    switch (op.kind) {
      case "append":
        content.tip = applyRun(content.tip, op.run, `log of ${this.#context.where}`);
        return undefined;
      case "accepted-epoch":
        content.acceptedEpoch = op.epoch;
        return undefined;
      case "current-epoch":
        content.currentEpoch = op.epoch;
        return undefined;
      case "volume":
        content.volume = op.record;
        return undefined;
      case "active-config":
      case "session-key":
        return undefined;
      case "install-snapshot":
        if (body === undefined) throw new Violation("contract", "a snapshot without a body");
        content.base = body;
        content.tip = body;
        return body;
      case "discard":
        throw new Violation("contract", "a history is set aside although no tree was compared");
      case "truncate":
        this.#truncate(op.zxid);
        return content.tip;
    }
  }

  #truncate(zxid: bigint): void {
    const content = this.#content;
    if (zxid >= content.base.label) {
      const kept = nodeAt(labelled(content.tip), zxid);
      const node = kept.count > content.base.node.count ? kept : content.base.node;
      content.tip = { node, label: kept.zxid };
    } else if (this.#context.options.forgets) {
      // The mutation: the disk has no state that old, so it starts from an empty one.
      content.base = emptyState;
      content.tip = emptyState;
    }
  }
}
