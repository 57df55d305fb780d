/**
 * The admin command `traffic`: the paths and the sessions that make the load. ZooKeeper has none.
 * Like `watches` and `connections`, it shows paths, session ids and addresses to any caller. It
 * shows no data and no identities.
 */
import { formatHex } from "../../wire/index.ts";
import type { Counts } from "../traffic/index.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export const trafficCommands: readonly AdminCommand[] = [{ names: ["traffic"], run: traffic }];

function traffic({ facts }: CommandContext): CommandResult {
  const { durationMs, isExact, total, paths, sessions } = facts.clients.traffic.report();
  const watches = new Map(sessions.map(({ key }) => [key, 0]));
  for (const { sessionId, meter } of facts.clients.connections) {
    if (watches.has(sessionId)) watches.set(sessionId, meter.watchCount);
  }
  return {
    data: {
      server_id: facts.reportedId,
      seconds: Math.round(durationMs) / 1000,
      exact: isExact,
      total,
      paths: paths.map((path) => ({ path: path.key, ...countsOf(path) })),
      sessions: sessions.map((session) => ({
        session_id_hex: formatHex(session.key),
        address: session.label,
        watches: watches.get(session.key),
        ...countsOf(session),
      })),
    },
  };
}

function countsOf({ reads, writes, events, bytes }: Counts): Counts {
  return { reads, writes, events, bytes };
}
