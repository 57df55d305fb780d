/**
 * Orders those who wait for the server by the time that they have used (fair queueing). Use is
 * counted on a virtual clock, which follows the members that are served. Nobody is behind that
 * clock, so an idle member saves no credit, but goes ahead of busy ones with a short request.
 */

/** Use beyond this is forgiven, in ms. It may be that of a paused process. */
const DEBT_MS_MAX = 1000;
/** Members that have waited this long take every other place, whatever they have used. */
export const OVERDUE_MS = 250;

export class VirtualClock {
  ms = 0;

  /** Advances to a member that is served without a wait. */
  follow(member: Contender): void {
    if (member.usedMs > this.ms) this.ms = member.usedMs;
    else member.usedMs = this.ms;
  }
}

/** A member of at most one queue. All fields but `usedMs` belong to that queue. */
export class Contender {
  /** The virtual time up to which it has been served. */
  usedMs = 0;
  /** The virtual times at which its next request begins, and is expected to end. */
  startMs = 0;
  rankMs = 0;
  sinceMs = 0;
  /** Its place in the heap; -1 unless it waits. */
  index = -1;
  older: this | null = null;
  newer: this | null = null;

  get isWaiting(): boolean {
    return this.index >= 0;
  }
}

export class FairQueue<Member extends Contender> {
  readonly #clock: VirtualClock;
  /** A binary heap by rank. The members are also linked in the order of their arrival. */
  readonly #heap: Member[] = [];
  #oldest: Member | null = null;
  #newest: Member | null = null;
  #tookOverdue = false;

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#heap.length;
  }

  /** @param expectedMs the expected cost of the member's next request. */
  add(member: Member, expectedMs: number, nowMs: number): void {
    const { ms } = this.#clock;
    member.usedMs = Math.min(Math.max(member.usedMs, ms), ms + DEBT_MS_MAX);
    member.startMs = member.usedMs;
    member.rankMs = member.startMs + expectedMs;
    member.sinceMs = nowMs;
    member.older = this.#newest;
    if (this.#newest === null) this.#oldest = member;
    else this.#newest.newer = member;
    this.#newest = member;
    this.#heap.push(member);
    this.#place(member, this.#heap.length - 1);
  }

  /** Returns the member whose turn it is. */
  peek(nowMs: number): Member | undefined {
    const oldest = this.#oldest;
    if (oldest === null) return undefined;
    return !this.#tookOverdue && nowMs - oldest.sinceMs >= OVERDUE_MS ? oldest : this.#heap[0];
  }

  /** Removes the member that `peek` has returned, because it is served. */
  take(member: Member): void {
    this.#tookOverdue = member.index > 0;
    if (member.index === 0) this.#clock.ms = Math.max(this.#clock.ms, member.startMs);
    this.remove(member);
  }

  /** Does nothing if the member does not wait here. */
  remove(member: Member): void {
    const { index, older, newer } = member;
    if (index < 0 || this.#heap[index] !== member) return;
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
    member.older = member.newer = null;
    member.index = -1;
    const last = this.#heap.pop();
    if (last !== undefined && last !== member) this.#place(last, index);
  }

  /** Puts a member into the hole at `from`, or as far above or below as its rank requires. */
  #place(member: Member, from: number): void {
    const heap = this.#heap;
    let at = from;
    while (at > 0 && isBefore(member, heap[(at - 1) >> 1]!)) at = this.#fill(at, (at - 1) >> 1);
    for (let child = 2 * at + 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child += 1;
      if (!isBefore(heap[child]!, member)) break;
      at = this.#fill(at, child);
    }
    heap[at] = member;
    member.index = at;
  }

  /** Moves the member at `from` into a hole, and returns the new hole. */
  #fill(hole: number, from: number): number {
    const moved = this.#heap[from]!;
    this.#heap[hole] = moved;
    moved.index = hole;
    return from;
  }
}

function isBefore(one: Contender, other: Contender): boolean {
  return one.rankMs === other.rankMs ? one.sinceMs < other.sinceMs : one.rankMs < other.rankMs;
}
