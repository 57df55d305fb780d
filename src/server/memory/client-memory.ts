/**
 * The memory that the connections and watches of each server count as. Only that server knows them,
 * so a learner tells its leader with each PING. The figure stands first in the list of active
 * sessions, as the timeout of session 0. ZooKeeper and earlier releases ignore an unknown session.
 */
import type { WatchTable } from "../../tree/index.ts";

const CONNECTION_BYTES = 6 * 1024;
/** A watch besides its path. */
const WATCH_BYTES = 100;
/** Figures are rounded down to this, so that a client that comes and goes moves no limit. */
export const UNIT_BYTES = 64 * 1024;
const ENTRY_BYTES = 12;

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
    const units = Math.floor(this.ownBytes / UNIT_BYTES);
    if (units === 0) return report;
    const entry = Buffer.alloc(ENTRY_BYTES);
    entry.writeInt32BE(units, 8);
    return Buffer.concat([entry, report]);
  }

  /** Notes the figure in a learner's list of active sessions, and returns the list without it. */
  takeFrom(sid: bigint, report: Buffer): Buffer {
    this.#reported.delete(sid);
    if (report.length < ENTRY_BYTES || report.readBigInt64BE(0) !== 0n) return report;
    this.#reported.set(sid, report.readUInt32BE(8) * UNIT_BYTES);
    return report.subarray(ENTRY_BYTES);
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
