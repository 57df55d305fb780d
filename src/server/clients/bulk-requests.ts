/**
 * Lets costly requests start a few at a time. After an election all clients restore their watches,
 * and at a shutdown all close their sessions. The others wait, with their clients' later requests.
 */
import { OpCode } from "../../wire/index.ts";
import { CLOSING_COST_MAX } from "../sessions/closing-cost.ts";

interface Requester {
  readonly sessionId: bigint;
  readonly isOpen: boolean;
  endDelay(): void;
}

/** The bytes of setWatches requests after which the others wait for the next turn. */
const RESTORED_BYTES_MAX = 128 * 1024;
/** Requests that cost less than this fraction of their limit never wait. */
const FREE_FRACTION = 1 / 200;

export class BulkRequests {
  readonly closingCost: (sessionId: bigint) => number;
  readonly #closes = new CostQueue(CLOSING_COST_MAX, ({ isOpen }) => isOpen);
  readonly #restores = new CostQueue(RESTORED_BYTES_MAX, () => false);

  constructor(closingCost: (sessionId: bigint) => number) {
    this.closingCost = closingCost;
  }

  /** Counts a request's frame, or returns false: then it must be offered again at `endDelay`. */
  admit(connection: Requester, buffer: Buffer, offset: number, end: number): boolean {
    const type = buffer.readInt32BE(offset + 4);
    if (type === OpCode.closeSession) {
      return this.#closes.admit(connection, this.closingCost(connection.sessionId));
    }
    const isRestore = type === OpCode.setWatches || type === OpCode.setWatches2;
    return !isRestore || this.#restores.admit(connection, end - offset);
  }

  /** Starts the requests that have room now. Call at each turn. */
  tick(): void {
    this.#closes.tick();
    this.#restores.tick();
  }
}

class CostQueue {
  readonly #costMax: number;
  readonly #isInFlight: (connection: Requester) => boolean;
  readonly #waiting = new Set<Requester>();
  readonly #started = new Map<Requester, number>();
  #cost = 0;

  /** @param isInFlight whether a connection's request still counts after its turn. */
  constructor(costMax: number, isInFlight: (connection: Requester) => boolean) {
    this.#costMax = costMax;
    this.#isInFlight = isInFlight;
  }

  admit(connection: Requester, cost: number): boolean {
    if (cost <= this.#costMax * FREE_FRACTION) return true;
    if (this.#cost >= this.#costMax) {
      this.#waiting.add(connection);
      return false;
    }
    this.#started.set(connection, (this.#started.get(connection) ?? 0) + cost);
    this.#cost += cost;
    return true;
  }

  tick(): void {
    if (this.#cost === 0) return;
    for (const [connection, cost] of this.#started) {
      if (this.#isInFlight(connection)) continue;
      this.#started.delete(connection);
      this.#cost -= cost;
    }
    for (const connection of this.#waiting) {
      if (this.#cost >= this.#costMax) return;
      this.#waiting.delete(connection);
      connection.endDelay();
    }
  }
}
