/** The admin command `traffic`: the paths and sessions that make the load. ZooKeeper lacks it. */
import type { Summary } from "../../../base/index.ts";
import { errorCodeName, formatHex } from "../../../wire/index.ts";
import type { Counts } from "../../traffic/index.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

const NO_COUNTS: Counts = { reads: 0, writes: 0, events: 0, bytes: 0, errors: new Map() };

export const trafficCommands: readonly AdminCommand[] = [{ names: ["traffic"], run: traffic }];

function traffic({ facts, rights }: CommandContext): CommandResult<"traffic"> {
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
      paths: Array.from(
        Map.groupBy(paths, ({ key }) => rights.showPath(key)),
        ([path, rows]) => ({ path, ...countsOf(rows.reduce<Counts>(add, NO_COUNTS)) }),
      ),
      sessions: sessions.map((session) => ({
        session_id_hex: formatHex(rights.showSession(session.key)),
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

function add(left: Counts, right: Counts): Counts {
  const errors = new Map(left.errors);
  for (const [err, count] of right.errors) errors.set(err, count + (errors.get(err) ?? 0));
  const sum = (name: Exclude<keyof Counts, "errors">): number => left[name] + right[name];
  return {
    reads: sum("reads"),
    writes: sum("writes"),
    events: sum("events"),
    bytes: sum("bytes"),
    errors,
  };
}

function countsOf({ reads, writes, events, bytes, errors }: Counts) {
  const named = Array.from(errors, ([err, count]) => [errorCodeName(err), count] as const);
  return { reads, writes, events, bytes, errors: Object.fromEntries(named) };
}
