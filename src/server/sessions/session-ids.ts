/**
 * Generates ids for new sessions: the low byte of the server's id, then 40 bits of wall-clock
 * milliseconds at the process's start, then 16 bits. The ids are counted up from there. The layout
 * is ZooKeeper's, but the start value comes from the wall clock, because a clock that restarts with
 * the machine would repeat ids.
 *
 * If the wall clock was set back, ids that were used before may come again. Ids in use never do,
 * because they are skipped. If the ids of two servers have the same low byte, only the millisecond
 * of their start tells their sessions apart.
 */
import { KEY_HASH_BITS, isKeyedSession } from "../../wire/index.ts";

const COUNT_MASK = (1n << 56n) - 1n;

export class SessionIds {
  readonly #server: bigint;
  readonly #isTaken: (id: bigint) => boolean;
  #count: bigint;

  constructor(sid: bigint, wallMs: number, isTaken: (id: bigint) => boolean) {
    this.#server = BigInt.asUintN(8, sid) << 56n;
    this.#count = (BigInt(wallMs) << 16n) & COUNT_MASK;
    this.#isTaken = isTaken;
  }

  /** Returns an id that no session has, and that this process has not issued before. */
  next(): bigint {
    for (;;) {
      this.#count = (this.#count + 1n) & COUNT_MASK;
      if (isKeyedSession(this.#count)) this.#count += 1n << KEY_HASH_BITS;
      const id = BigInt.asIntN(64, this.#server | this.#count);
      // A count of 0 could give the id that requests a new session, or the id of container nodes.
      if (this.#count !== 0n && !this.#isTaken(id)) return id;
    }
  }
}

/** Whether a server with the id `sid` may have issued `sessionId`. */
export function isIssuedBy(sessionId: bigint, sid: bigint): boolean {
  return BigInt.asUintN(8, sessionId >> 56n) === BigInt.asUintN(8, sid);
}
