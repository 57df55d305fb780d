/**
 * Checks that a leader change closes no connection of a server that keeps its tree, and serves
 * again in time.
 */
import type { ClientConnection } from "../../../src/server/clients/client-connection.ts";
import type { RequestProcessor } from "../../../src/server/requests/request-processor.ts";
import type { DataTree } from "../../../src/tree/index.ts";
import { formatHex } from "../../../src/wire/index.ts";
import { Violation } from "../violation.ts";

/** A server that is without a leader for longer may disconnect its clients. */
const OUTAGE_MS_MAX = 2_500;

export class RetentionChecker {
  readonly #server: RequestProcessor;
  #served:
    | { readonly epoch: number; readonly tree: DataTree; readonly isResumable: boolean }
    | undefined;
  #lostAtMs: number | undefined;
  /** The connections that were closed because the role changed. */
  #closed: ClientConnection[] = [];

  constructor(server: RequestProcessor) {
    this.#server = server;
  }

  /** Runs a step of a role change, and notes the connections that it closes. */
  watch(step: () => void): void {
    const { connections, replica } = this.#server;
    this.#lostAtMs ??= this.#server.nowMs();
    const open = [...connections].filter(
      (one) => one.isOpen && !one.isMovedAway && one.moveZxid <= replica.peer.lastZxid,
    );
    const hasLeases = replica.peer.contact.confirmedAtMs !== Infinity;
    const wereOpen = new Set([...connections].filter(({ isOpen }) => isOpen));
    step();
    // A client that has dialled this server again replaces its own connection.
    const isReplaced = ({ sessionId }: ClientConnection): boolean =>
      [...connections].some(
        (one) =>
          one.sessionId === sessionId && (one.isOpen || one.isConnecting) && !wereOpen.has(one),
      );
    if (hasLeases && !replica.isDiskStalled)
      this.#closed.push(...open.filter((one) => !one.isOpen && !isReplaced(one)));
  }

  /** @throws Violation if a connection was closed needlessly since the server last served. */
  serves(epoch: number): void {
    const { tree, peer } = this.#server.replica;
    const [before, closed] = [this.#served, this.#closed[0]];
    const outageMs = this.#server.nowMs() - (this.#lostAtMs ?? 0);
    this.#served = { epoch, tree, isResumable: peer.isResumable };
    this.#lostAtMs = undefined;
    this.#closed = [];
    if (closed === undefined || before?.tree !== tree || outageMs > OUTAGE_MS_MAX) return;
    // A leader that has restarted knows nothing about the leaders of the epochs in between.
    if (peer.movesLoggedSince > before.epoch + 1) return;
    if (epoch === before.epoch && !(before.isResumable && peer.isResumable)) return;
    const text = `${formatHex(closed.sessionId)} is closed between epochs ${before.epoch} and ${epoch}`;
    throw new Violation("connections survive a leader change", text);
  }
}
