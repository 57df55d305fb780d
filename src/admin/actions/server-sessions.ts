/** One server's part of the list of sessions. */
import type { ListedSession } from "../../wire/index.ts";

export interface ServerSessions {
  /** Includes the server's sessions on the page. */
  readonly sessions: readonly ListedSession[];
  readonly connected: number;
  readonly matching: number;
  readonly manyWatches: number;
  /** The ensemble's sessions that are not connected here; null if they are not counted. */
  readonly otherCount: number | null;
  readonly localCount: number;
  /** Lists sessions that are not connected here; null if the server cannot. */
  readonly listOthers: (filter: string) => Promise<readonly ListedSession[] | null>;
  /** The connected sessions, if the server has reported them all. */
  readonly connectedIds?: ReadonlySet<string>;
  /** Whether the filter was also matched against ephemeral znode paths. */
  readonly hasEphemeralPaths: boolean;
  /** Whether sessions, or paths that the filter might match, are hidden from this program. */
  readonly hidesSome: boolean;
  readonly canEnd: boolean;
  /** Messages that explain missing data. */
  readonly lacks: readonly string[];
}

/** Returns a session of which only the id is known. */
export function bareSession(id: string): ListedSession {
  const stats = { timeoutMs: null, ephemerals: null, watches: null, perSecond: null };
  const connection = { address: null, identities: null, serverId: null, lastOperation: null };
  return { id, ...stats, ...connection, isLocal: false };
}
