/**
 * Keeps the leader's knowledge of the voters' limits up to date. A follower reports the limits of
 * its memory and of its heap with each PING.
 */
import type { MemoryLimit } from "../../wire/index.ts";
import type { Peer } from "../../zab/index.ts";
import { PingValue, takePingValue, withPingValue } from "../sessions/ping-values.ts";
import type { MemoryBudget } from "./memory-budget.ts";

export class VoterLimits {
  readonly #sid: bigint;
  readonly #budget: MemoryBudget;
  readonly #peer: () => Peer;
  /** In MiB, of the servers that have followed this one. */
  readonly #heaps = new Map<bigint, number>();
  #leastHeap: MemoryLimit;

  constructor(sid: bigint, budget: MemoryBudget, peer: () => Peer) {
    this.#sid = sid;
    this.#budget = budget;
    this.#peer = peer;
    this.#leastHeap = { sid, mib: budget.heapMiB };
  }

  /** The smallest heap that is known among the voters, present or not. */
  get leastHeap(): MemoryLimit {
    return this.#leastHeap;
  }

  /** Applies a change of this server's limit, or of the voters. */
  refresh(): void {
    const peer = this.#peer();
    peer.updateMemory(this.#sid, this.#budget.limitMiB);
    if (peer.role !== "leading") this.#heaps.clear();
    this.#leastHeap = { sid: this.#sid, mib: this.#budget.heapMiB };
    for (const [sid, mib] of this.#heaps) {
      if (!peer.membership.voters.includes(sid)) this.#heaps.delete(sid);
      else if (mib < this.#leastHeap.mib) this.#leastHeap = { sid, mib };
    }
  }

  /** Prepends this server's limits to a list of active sessions. */
  addTo(report: Buffer): Buffer {
    // Observers send none: a follower that relays them would appear to have these limits itself.
    if (this.#peer().role !== "following") return report;
    const { limitMiB, heapMiB } = this.#budget;
    const rest = withPingValue(PingValue.heapLimit, heapMiB, report);
    return withPingValue(PingValue.memoryLimit, Math.min(limitMiB, 2 ** 31 - 1), rest);
  }

  /** Records the limits in a learner's list of active sessions, and returns the rest. */
  takeFrom(sid: bigint, report: Buffer): Buffer {
    const [limitMiB, others] = takePingValue(PingValue.memoryLimit, report);
    const [heapMiB, rest] = takePingValue(PingValue.heapLimit, others);
    if (limitMiB > 0) this.#peer().updateMemory(sid, limitMiB);
    if (heapMiB === (this.#heaps.get(sid) ?? 0)) return rest;
    if (heapMiB > 0) this.#heaps.set(sid, heapMiB);
    else this.#heaps.delete(sid);
    this.refresh();
    return rest;
  }
}
