/**
 * Estimates the memory used by each server's connections, watches and write results. Only that
 * server knows them, so a learner reports its estimate to the leader with each PING.
 */
import type { WatchTable } from "../../tree/index.ts";
import { PingValue, takePingValue, withPingValue } from "../sessions/ping-values.ts";

export const CONNECTION_BYTES = 6 * 1024;
/** A watch besides its path. */
export const WATCH_BYTES = 128;
/** A session without its connection: its entries in the tree and in the leader's tracker. */
export const SESSION_BYTES = 256;
/** Estimates are rounded down to this, so that connection churn does not move the limit. */
export const UNIT_BYTES = 64 * 1024;

interface Clients {
  readonly connections: { readonly size: number };
  readonly watches: Pick<WatchTable, "watchCount" | "pathBytes">;
  readonly results: { readonly footprintBytes: number };
}

export class ClientMemory {
  readonly #clients: Clients;
  /** Only servers with a non-zero estimate. */
  readonly #reported = new Map<bigint, number>();

  constructor(clients: Clients) {
    this.#clients = clients;
  }

  get ownBytes(): number {
    return this.connectionBytes + this.watchBytes + this.#clients.results.footprintBytes;
  }

  get connectionBytes(): number {
    return this.#clients.connections.size * CONNECTION_BYTES;
  }

  get watchBytes(): number {
    const { watches } = this.#clients;
    return watches.watchCount * WATCH_BYTES + watches.pathBytes;
  }

  /** Prepends this server's estimate to a list of active sessions. */
  addTo(report: Buffer): Buffer {
    return withPingValue(PingValue.clientMemory, Math.floor(this.ownBytes / UNIT_BYTES), report);
  }

  /** Records the estimate in a learner's list of active sessions, and returns the rest. */
  takeFrom(sid: bigint, report: Buffer): Buffer {
    const [units, rest] = takePingValue(PingValue.clientMemory, report);
    if (units > 0) this.#reported.set(sid, units * UNIT_BYTES);
    else this.#reported.delete(sid);
    return rest;
  }

  /** Returns the highest estimate among this server and its followers; forgets all others. */
  mostAmong(learners: Iterable<{ readonly sid: bigint; readonly isFollower: boolean }>): number {
    const sids = [...learners].filter(({ isFollower }) => isFollower).map(({ sid }) => sid);
    let bytes = this.ownBytes;
    for (const [sid, reported] of this.#reported) {
      if (sids.includes(sid)) bytes = Math.max(bytes, reported);
      else this.#reported.delete(sid);
    }
    return bytes;
  }
}
