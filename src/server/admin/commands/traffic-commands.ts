/**
 * The admin command `traffic`: the paths and the sessions that make the load. ZooKeeper has none.
 * Like `watches` and `connections`, it shows paths, session ids and addresses to any caller. It
 * shows no data and no identities.
 */
import type { Summary } from "../../../base/index.ts";
import { errorCodeName, formatHex } from "../../../wire/index.ts";
import type { Counts } from "../../traffic/index.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export const trafficCommands: readonly AdminCommand[] = [{ names: ["traffic"], run: traffic }];

function traffic({ facts }: CommandContext): CommandResult<"traffic"> {
  const report = facts.clients.traffic.report(
    (id) => facts.clients.sessions.connectionOf(id) !== undefined,
  );
  const { durationMs, isExact, total, paths } = report;
  const sessions = report.sessions.flatMap(({ key, ...row }) =>
    typeof key === "bigint" ? { key, ...row } : [],
  );
  const watches = new Map(sessions.map(({ key }) => [key, 0]));
  for (const { sessionId, meter } of facts.clients.connections) {
    if (watches.has(sessionId)) watches.set(sessionId, meter.watchCount);
  }
  return {
    data: {
      server_id: facts.reportedId,
      server_state: facts.mode,
      outstanding_requests: facts.outstandingCount,
      ...totalsOf("updatelatency", facts.clients.metrics.requestTimes.updates()),
      ...totalsOf("fsynctime", facts.parts?.storage.stats.syncMs),
      seconds: Math.round(durationMs) / 1000,
      exact: isExact,
      total: countsOf(total),
      paths: paths.map((path) => ({ path: path.key, ...countsOf(path) })),
      sessions: sessions.map((session) => ({
        session_id_hex: formatHex(session.key),
        address: session.label,
        watches: watches.get(session.key) ?? 0,
        ...countsOf(session),
      })),
      short_sessions: report.sessions.flatMap(({ key, ...row }) =>
        typeof key === "string" ? { address: key, ...countsOf(row) } : [],
      ),
    },
  };
}

/** Saves the caller a request for `monitor`, which costs much more than this command. */
function totalsOf(name: string, summary: Summary | undefined): Record<string, number> {
  return { [`cnt_${name}`]: summary?.count ?? 0, [`sum_${name}`]: summary?.sum ?? 0 };
}

function countsOf({ reads, writes, events, bytes, errors }: Counts) {
  const named = Array.from(errors, ([err, count]) => [errorCodeName(err), count] as const);
  return { reads, writes, events, bytes, errors: Object.fromEntries(named) };
}
