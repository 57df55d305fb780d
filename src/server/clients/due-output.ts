/**
 * The connections with output. Replies leave by the end of their turn. One change may have any
 * number of watchers, so connections that have only events take turns.
 */
import type { ClientConnection } from "./client-connection.ts";

/** Each one costs a system call. */
const WATCHERS_PER_TURN_MAX = 1000;

export class DueOutput {
  readonly #withEvents = new Set<ClientConnection>();
  readonly #withReplies: ClientConnection[] = [];
  readonly #scheduleTurn: () => void;

  constructor(scheduleTurn: () => void) {
    this.#scheduleTurn = scheduleTurn;
  }

  add(connection: ClientConnection, isEvent: boolean): void {
    if (isEvent) this.#withEvents.add(connection);
    else this.#withReplies.push(connection);
    this.#scheduleTurn();
  }

  flush(watchersMax = WATCHERS_PER_TURN_MAX): void {
    for (const connection of this.#withReplies.splice(0)) connection.flush();
    let count = 0;
    for (const connection of this.#withEvents) {
      if (++count > watchersMax) break;
      this.#withEvents.delete(connection);
      connection.flush();
    }
    if (this.#withEvents.size > 0) this.#scheduleTurn();
  }
}
