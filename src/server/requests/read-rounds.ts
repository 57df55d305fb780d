/**
 * Makes reads linearizable: each waits for a sync that was submitted after its arrival (decision
 * 0006). The reads of a turn form a round, and share that sync.
 *
 * A read must not see a later write of its own connection. So such a write, or a sync, makes the
 * round leave first, and the leader answers the round before it.
 */
import type { ReadRound } from "../clients/pending-requests.ts";

interface Reader {
  /** Answers the requests that need not wait any more. */
  drain(): void;
}

interface Leader {
  /** Calls `synced` when everything that was committed before is applied here. */
  catchUp(synced: () => void): void;
  /** Makes sure that the present turn ends. */
  schedule(): void;
}

export class ReadRounds {
  readonly #leader: Leader;
  #open: { isDone: boolean; readonly readers: Set<Reader> } | undefined;

  constructor(leader: Leader) {
    this.#leader = leader;
  }

  /** Returns the round that a read which arrives now must wait for. */
  join(reader: Reader): ReadRound {
    if (this.#open === undefined) this.#leader.schedule();
    this.#open ??= { isDone: false, readers: new Set() };
    this.#open.readers.add(reader);
    return this.#open;
  }

  /** Call before a request of this connection goes to the leader. */
  sendBefore(reader: Reader): void {
    if (this.#open?.readers.has(reader) === true) this.send();
  }

  /** Call at the end of each turn. */
  send(): void {
    const round = this.#open;
    if (round === undefined) return;
    this.#open = undefined;
    this.#leader.catchUp(() => {
      round.isDone = true;
      for (const reader of round.readers) reader.drain();
    });
  }
}
