/**
 * The memory that the connections and watches of each server count as. Only that server knows them,
 * so a learner tells its leader with each PING.
 */
import type { WatchTable } from "../../tree/index.ts";
import { PingFigure, takeFigure, withFigure } from "../sessions/ping-figures.ts";

const CONNECTION_BYTES = 6 * 1024;
/** A watch besides its path. */
const WATCH_BYTES = 100;
/** Figures are rounded down to this, so that a client that comes and goes moves no limit. */
export const UNIT_BYTES = 64 * 1024;

interface Clients {
  readonly connections: { readonly size: number };
  readonly watches: Pick<WatchTable, "watchCount" | "pathUnits">;
}

export class ClientMemory {
  readonly #clients: Clients;
  /** Only servers with a figure above 0. */
  readonly #reported = new Map<bigint, number>();

  constructor(clients: Clients) {
    this.#clients = clients;
  }

  get ownBytes(): number {
    const { connections, watches } = this.#clients;
    return (
      connections.size * CONNECTION_BYTES + watches.watchCount * WATCH_BYTES + watches.pathUnits
    );
  }

  /** Returns a list of active sessions with this server's figure before it. */
  addTo(report: Buffer): Buffer {
    return withFigure(PingFigure.clientMemory, Math.floor(this.ownBytes / UNIT_BYTES), report);
  }

  /** Notes the figure in a learner's list of active sessions, and returns the list without it. */
  takeFrom(sid: bigint, report: Buffer): Buffer {
    const [units, rest] = takeFigure(PingFigure.clientMemory, report);
    if (units > 0) this.#reported.set(sid, units * UNIT_BYTES);
    else this.#reported.delete(sid);
    return rest;
  }

  /** Returns the highest figure among this server and its followers, and forgets all others. */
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
