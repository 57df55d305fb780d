/**
 * Falls back to a read-only server, and returns from it. Such a server rejects sessions opened by a
 * quorum, so the client abandons its session after being disconnected for a session timeout. While
 * read-only, it polls the servers in turn for one that accepts writes.
 */
import type { Timers } from "../../system/index.ts";
import type { ServerAddress } from "../servers/connect-string.ts";
import { probe } from "../servers/probe.ts";
import type { Transport } from "../transport/transport.ts";
import type { SessionDriver } from "./session-driver.ts";
import type { Session } from "./session.ts";

/** The polling interval, in milliseconds. */
const SEARCH_MS = 1000;

/** What the fallback needs of a client. */
export interface FallbackParts {
  readonly servers: readonly ServerAddress[];
  readonly session: Session;
  readonly driver: SessionDriver;
  readonly timers: Timers;
  readonly transport: Transport;
}

/** Returns the listener for the session's states that carries out the fallback. */
export function readOnlyFallback(parts: FallbackParts): () => void {
  const { servers, session, driver, timers } = parts;
  let cancel: (() => void) | undefined;
  const search = (at: number): void => {
    const server = servers[at % servers.length]!;
    cancel = timers.start(SEARCH_MS, () => {
      cancel = probe(parts, server, "isro", (answer) => {
        if (answer === "rw") driver.moveTo(server);
        else search(at + 1);
      });
    });
  };
  return () => {
    cancel?.();
    if (session.state === "connected" && session.serverIsReadOnly) search(0);
    if (session.state === "disconnected") {
      cancel = timers.start(session.timeoutMs, () => driver.giveUpSession());
    }
  };
}
