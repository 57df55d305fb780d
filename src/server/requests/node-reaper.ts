/**
 * Removes containers and TTL nodes that are due while this server leads (ZooKeeper 3.9
 * `ContainerManager`). It scans these nodes from time to time, in steps. For each node that is due,
 * it proposes a deleteContainer transaction, within an optional rate limit. The tree decides which
 * nodes are due. Nothing waits for the outcome: the next scan finds a node that was not removed.
 */
import { KeyedQueue, type Clock } from "../../base/index.ts";
import { isDue, type DataTree } from "../../tree/index.ts";
import { ErrorCode, JuteWriter, OpCode } from "../../wire/index.ts";
import type { Replica } from "../replica/replica.ts";

export interface NodeReaperOptions {
  readonly clock: Clock;
  readonly metrics: { reaperBacklog: number };
  /** Pause between two scans, in ms. */
  readonly checkIntervalMs: number;
  /** Most nodes removed in a minute, at least 1; may be Infinity. */
  readonly perMinuteMax: number;
  /** Milliseconds that a container may wait for its first child; 0 means without limit. */
  readonly unusedMsMax: number;
}

/** Pause between two steps of a scan, in ms. */
const STEP_MS = 20;

/** Most nodes examined in one step: about a millisecond's work. */
const EXAMINED_MAX = 2000;

/** Most removals that are proposed and not applied. Clients' writes queue behind them. */
const PENDING_MAX = 1000;

export class NodeReaper {
  readonly #replica: Replica;
  readonly #options: NodeReaperOptions;
  readonly #writer = new JuteWriter(256);
  /** The scan in progress. It does not wait for removals, so that the backlog is known. */
  #scan: { readonly tree: DataTree; readonly paths: Iterator<string> } | undefined;
  #nextScanMs = -Infinity;
  /** The nodes that were found due, oldest first. */
  readonly #due = new KeyedQueue<string>();
  /** Number of nodes that may be removed now; a fraction is carried over. */
  #allowance = 1;
  /** The removals since all were last seen to be applied, and the zxid of the newest. */
  #pending = { count: 0, zxid: 0n };
  #timer: NodeJS.Timeout | undefined;

  constructor(replica: Replica, options: NodeReaperOptions) {
    this.#replica = replica;
    this.#options = options;
  }

  start(): void {
    this.#timer = setTimeout(this.#step, this.#options.checkIntervalMs);
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  readonly #step = (): void => {
    const { tree, isServing, peer } = this.#replica;
    const { clock, checkIntervalMs, metrics } = this.#options;
    const isLeading = isServing && peer.leader !== undefined;
    if (!isLeading || (this.#scan !== undefined && this.#scan.tree !== tree)) {
      this.#scan = undefined;
      this.#due.clear();
      this.#pending.count = 0;
    } else {
      if (this.#due.size === 0 || clock.monotonicMs() >= this.#nextScanMs)
        this.#scan ??= { tree, paths: tree.reapablePaths.values() };
      this.#scanStep(clock.wallMs());
      this.#removeStep(clock.wallMs());
    }
    metrics.reaperBacklog = this.#due.size;
    const isIdle = this.#scan === undefined && this.#due.size === 0;
    this.#timer = setTimeout(this.#step, isIdle ? checkIntervalMs : STEP_MS);
  };

  #scanStep(nowMs: number): void {
    if (this.#scan === undefined) return;
    this.#nextScanMs = this.#options.clock.monotonicMs() + this.#options.checkIntervalMs;
    for (let examined = 0; examined < EXAMINED_MAX && this.#scan !== undefined; examined++) {
      const next = this.#scan.paths.next();
      if (next.done === true) this.#scan = undefined;
      else if (this.#isDue(next.value, nowMs)) this.#due.add(next.value);
    }
  }

  #removeStep(nowMs: number): void {
    const perStep = (this.#options.perMinuteMax * STEP_MS) / 60_000;
    this.#allowance = Math.min(this.#allowance + perStep, Math.max(1, perStep));
    if (this.#replica.tree.lastProcessedZxid >= this.#pending.zxid) this.#pending.count = 0;
    let examined = 0;
    for (const { key: path } of this.#due) {
      const isFull = this.#allowance < 1 || this.#pending.count >= PENDING_MAX;
      if (isFull || ++examined > EXAMINED_MAX) return;
      this.#due.delete(path);
      if (!this.#isDue(path, nowMs)) continue;
      this.#allowance -= 1;
      this.#remove(path, nowMs);
    }
  }

  #isDue(path: string, nowMs: number): boolean {
    const node = this.#replica.tree.getNode(path);
    return node !== undefined && isDue(node, nowMs, this.#options.unusedMsMax);
  }

  /** Proposes the removal of a node, with session 0, which belongs to no client. */
  #remove(path: string, timeMs: number): void {
    const { peer } = this.#replica;
    const zxid = peer.leader?.nextZxid;
    if (zxid === undefined) return;
    this.#pending = { count: this.#pending.count + 1, zxid };
    this.#writer.writeString(path);
    const request = { sessionId: 0n, cxid: 0, authInfo: [], body: this.#writer.takeCopy() };
    this.#replica.propose({ ...request, type: OpCode.deleteContainer, zxid, timeMs }, ErrorCode.ok);
  }
}
