/**
 * The memory limits of the servers of an ensemble. When a learner joins, both sides report their
 * own limit and those that they know of the voters. So a new leader hears of a voter that is down.
 * After a resize, the leader's PINGs repeat them. ZooKeeper servers report none, and do not count.
 *
 * The core only keeps the limits; the code that turns requests into transactions checks them.
 */
import type { MemoryLimit, ServerExtensions } from "../wire/index.ts";
import type { Voters } from "./quorum.ts";

type VoterSet = Pick<Voters, "has">;

export class MemoryLimits {
  readonly #sid: bigint;
  /** Undefined for a server that is known to have no limit. */
  readonly #known = new Map<bigint, MemoryLimit | undefined>();
  #least: MemoryLimit | undefined;
  /** The voters for which `#least` was found. */
  #leastOf: VoterSet | undefined;
  #hasResized = false;

  /** @param ownMiB the limit of this server; undefined if it has none. */
  constructor(sid: bigint, ownMiB: number | undefined) {
    this.#sid = sid;
    this.#known.set(sid, ownMiB === undefined ? undefined : { sid, mib: ownMiB });
  }

  /** Returns what this server reports to another. */
  advertised(voters: VoterSet): MemoryLimit[] | undefined {
    const limits = this.#limits().filter(({ sid }) => sid === this.#sid || voters.has(sid));
    return limits.length === 0 ? undefined : limits;
  }

  /** Returns what a PING repeats; nothing while the limits are those of the handshakes. */
  resized(voters: VoterSet): MemoryLimit[] | undefined {
    return this.#hasResized ? this.advertised(voters) : undefined;
  }

  /** Takes the present limit of this server or of one of its followers. */
  update(sid: bigint, mib: number): void {
    if (this.#known.get(sid)?.mib === mib) return;
    this.#known.set(sid, { sid, mib });
    this.#leastOf = undefined;
    this.#hasResized = true;
  }

  receivePing({ memoryLimits }: ServerExtensions): void {
    for (const limit of memoryLimits ?? []) this.#set(limit.sid, limit);
  }

  /** Returns the smallest limit among the voters, present or not. */
  least(voters: VoterSet): MemoryLimit | undefined {
    if (voters !== this.#leastOf) {
      this.#leastOf = voters;
      const limits = this.#limits().filter(({ sid }) => voters.has(sid));
      [this.#least] = limits.sort((left, right) => left.mib - right.mib);
    }
    return this.#least;
  }

  /** Takes the report of this server's leader, which knows the others better. */
  follow(leader: bigint, { memoryLimits = [] }: ServerExtensions): void {
    this.#set(leader, undefined);
    for (const limit of memoryLimits) this.#set(limit.sid, limit);
  }

  /** Takes the report of a learner. What a voter has heard of others only fills gaps. */
  admit(learner: bigint, { memoryLimits = [] }: ServerExtensions, voters: VoterSet): void {
    this.#set(learner, undefined);
    for (const limit of memoryLimits) {
      const { sid } = limit;
      const fillsGap = voters.has(learner) && voters.has(sid) && !this.#known.has(sid);
      if (sid === learner || fillsGap) this.#set(sid, limit);
    }
  }

  /** Drops the limit of a learner that has left and is not a member. */
  forget(sid: bigint): void {
    if (sid !== this.#sid) this.#known.delete(sid);
  }

  #set(sid: bigint, limit: MemoryLimit | undefined): void {
    if (sid !== this.#sid) this.#known.set(sid, limit);
    this.#leastOf = undefined;
  }

  #limits(): MemoryLimit[] {
    return [...this.#known.values()].filter((limit) => limit !== undefined);
  }
}
