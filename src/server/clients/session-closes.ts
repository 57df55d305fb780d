/**
 * Lets large sessions close a few at a time, as when all clients shut down. A closeSession is
 * short whatever it will delete, so the scheduler cannot foresee its cost.
 */
import { KeyedQueue } from "../../base/index.ts";
import { CLOSING_COST_MAX } from "../sessions/closing-cost.ts";

interface Requester {
  readonly sessionId: bigint;
  readonly isOpen: boolean;
  endDelay(): void;
}

/** Sessions that cost at most this never wait. */
const FREE_COST_MAX = CLOSING_COST_MAX / 200;

export class SessionCloses {
  readonly closingCost: (sessionId: bigint) => number;
  readonly #waiting = new KeyedQueue<Requester>();
  readonly #started = new Map<Requester, number>();
  #cost = 0;

  constructor(closingCost: (sessionId: bigint) => number) {
    this.closingCost = closingCost;
  }

  /** Counts a closeSession once, or returns false: then it must be offered again at `endDelay`. */
  admit(connection: Requester): boolean {
    if (this.#started.has(connection)) return true;
    const cost = this.closingCost(connection.sessionId);
    if (cost <= FREE_COST_MAX) return true;
    if (this.#cost >= CLOSING_COST_MAX) {
      this.#waiting.add(connection);
      return false;
    }
    this.#started.set(connection, cost);
    this.#cost += cost;
    return true;
  }

  /** Starts the closes that have room now. Call at each turn. */
  tick(): void {
    if (this.#cost === 0) return;
    for (const [connection, cost] of this.#started) {
      if (connection.isOpen) continue;
      this.#started.delete(connection);
      this.#cost -= cost;
    }
    for (const { key: connection } of this.#waiting) {
      if (this.#cost >= CLOSING_COST_MAX) return;
      this.#waiting.delete(connection);
      connection.endDelay();
    }
  }
}
