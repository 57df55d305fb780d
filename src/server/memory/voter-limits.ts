/**
 * Keeps the leader's knowledge of the voters' limits up to date. A follower reports the limits of
 * its memory and of its heap with each PING, and how large a tree fits beside its clients.
 */
import type { TreeBytes } from "../../tree/index.ts";
import type { MemoryLimit } from "../../wire/index.ts";
import type { Peer } from "../../zab/index.ts";
import { PingValue, takePingValue, withPingValue } from "../sessions/ping-values.ts";
import { UNIT_BYTES } from "./client-memory.ts";
import type { ClientRoom } from "./client-room.ts";
import type { MemoryBudget } from "./memory-budget.ts";

const INT_MAX = 2 ** 31 - 1;
const UNLIMITED: TreeBytes = { footprintBytes: Infinity, heapBytes: Infinity };

export class VoterLimits {
  readonly #sid: bigint;
  readonly #budget: MemoryBudget;
  readonly #peer: () => Peer;
  /** In MiB, of the servers that have followed this one. */
  readonly #heaps = new Map<bigint, number>();
  #leastHeap: MemoryLimit;
  readonly #room: Pick<ClientRoom, "treeBytesMax">;
  /** Of the voters that follow now. */
  readonly #treeLimits = new Map<bigint, TreeBytes>();
  #treeBytesMax = UNLIMITED;

  constructor(
    sid: bigint,
    budget: MemoryBudget,
    room: Pick<ClientRoom, "treeBytesMax">,
    peer: () => Peer,
  ) {
    this.#room = room;
    this.#sid = sid;
    this.#budget = budget;
    this.#peer = peer;
    this.#leastHeap = { sid, mib: budget.heapMiB };
  }

  /** The smallest heap that is known among the voters, present or not. */
  get leastHeap(): MemoryLimit {
    return this.#leastHeap;
  }

  /** The largest tree that each present voter can hold beside its clients. */
  get treeBytesMax(): TreeBytes {
    return this.#treeBytesMax;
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
    const present = [...peer.learners()].map(({ sid }) => sid);
    for (const sid of this.#treeLimits.keys()) {
      if (!this.#heaps.has(sid) || !present.includes(sid)) this.#treeLimits.delete(sid);
    }
    const limits = [this.#room.treeBytesMax ?? UNLIMITED, ...this.#treeLimits.values()];
    this.#treeBytesMax = {
      footprintBytes: Math.min(...limits.map(({ footprintBytes }) => footprintBytes)),
      heapBytes: Math.min(...limits.map(({ heapBytes }) => heapBytes)),
    };
  }

  /** Prepends this server's limits to a list of active sessions. */
  addTo(report: Buffer): Buffer {
    // Observers send none: a follower that relays them would appear to have these limits itself.
    if (this.#peer().role !== "following") return report;
    const { limitMiB, heapMiB } = this.#budget;
    let rest = report;
    const tree = this.#room.treeBytesMax;
    if (tree !== undefined) {
      rest = withPingValue(PingValue.treeHeapMax, unitsOf(tree.heapBytes), rest);
      rest = withPingValue(PingValue.treeFootprintMax, unitsOf(tree.footprintBytes), rest);
    }
    rest = withPingValue(PingValue.heapLimit, heapMiB, rest);
    return withPingValue(PingValue.memoryLimit, Math.min(limitMiB, INT_MAX), rest);
  }

  /** Records the limits in a learner's list of active sessions, and returns the rest. */
  takeFrom(sid: bigint, report: Buffer): Buffer {
    const [limitMiB, others] = takePingValue(PingValue.memoryLimit, report);
    const [heapMiB, treeLimits] = takePingValue(PingValue.heapLimit, others);
    const rest = this.#takeTreeLimits(sid, treeLimits);
    if (limitMiB > 0) this.#peer().updateMemory(sid, limitMiB);
    if (heapMiB === (this.#heaps.get(sid) ?? 0)) return rest;
    if (heapMiB > 0) this.#heaps.set(sid, heapMiB);
    else this.#heaps.delete(sid);
    this.refresh();
    return rest;
  }

  #takeTreeLimits(sid: bigint, report: Buffer): Buffer {
    const [footprintUnits, others] = takePingValue(PingValue.treeFootprintMax, report);
    const [heapUnits, rest] = takePingValue(PingValue.treeHeapMax, others);
    const limits = {
      footprintBytes: footprintUnits * UNIT_BYTES,
      heapBytes: heapUnits * UNIT_BYTES,
    };
    if (footprintUnits > 0 && heapUnits > 0) this.#treeLimits.set(sid, limits);
    else this.#treeLimits.delete(sid);
    return rest;
  }
}

/** A PING cannot carry 0. */
function unitsOf(bytes: number): number {
  return Math.min(Math.max(1, Math.floor(bytes / UNIT_BYTES)), INT_MAX);
}
