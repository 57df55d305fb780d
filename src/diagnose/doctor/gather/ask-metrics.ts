/** Reads a server's metrics, connections and clock with four-letter words. */
import {
  numberOf,
  p99Of,
  parseCons,
  parseMntr,
  totalsOf,
  textsOf,
  parseConnections,
} from "../../../admin/index.ts";
import type { Monitor, AdminAnswer } from "../../../admin/index.ts";
import { formatHex } from "../../../wire/index.ts";
import { UnavailableFact, type ClockOffset, type Known, type ServerFacts } from "../facts.ts";
import type { GatherOptions } from "./gather-options.ts";
import { withSession } from "./open-session.ts";
import type { ServerQueries } from "./server-queries.ts";

type Metrics = Pick<ServerFacts, "syncs" | "openFiles" | "pauseMs">;

interface Client {
  readonly ip: string;
  readonly session: string;
  readonly timeoutMs: number;
  /** The timeout that it asked for. Set only if the server has cut it, and reports that. */
  readonly askedMs: number | undefined;
  /** When the server accepted the connection, by its clock. */
  readonly sinceMs: number;
}

const NO_METRIC = new UnavailableFact(
  "the metric is missing",
  "use the default metrics provider or Prometheus, on Linux, and ZooKeeper 3.6 or later",
);
const NO_PAUSES = new UnavailableFact(
  "ZooKeeper has counted no pause, but its pause monitor may be off",
  "set jvm.pause.monitor=true, and run 'ensemble doctor zoo.cfg' on its machine",
);

/** @param watchesPauses - whether ZooKeeper's pause monitor is on; it counts only long pauses. */
export async function askMetrics(queries: ServerQueries, watchesPauses: boolean): Promise<Metrics> {
  const monitor = await queries.word(["mntr", "monitor"], parseMntr, textsOf);
  if (monitor instanceof UnavailableFact)
    return { syncs: monitor, openFiles: monitor, pauseMs: monitor };
  const open = numberOf(monitor.get("open_file_descriptor_count"));
  const max = numberOf(monitor.get("max_file_descriptor_count"));
  const pauses = summaryOf(monitor, "jvm_pause_time_ms");
  return {
    syncs: summaryOf(monitor, "fsynctime") ?? NO_METRIC,
    openFiles: open === null || max === null ? NO_METRIC : { open, max },
    pauseMs: pauses !== null && (watchesPauses || pauses.count > 0) ? pauses.maxMs : NO_PAUSES,
  };
}

/** Reads a summary under the names of either metrics provider. Prometheus's has no maximum. */
function summaryOf(monitor: Monitor, name: string) {
  const totals = totalsOf(monitor, name);
  if (totals === null) return null;
  const { count, sum } = totals;
  const meanMs = count === 0 ? 0 : sum / count;
  return {
    count,
    meanMs,
    maxMs: numberOf(monitor.get(`max_${name}`)) ?? meanMs,
    p99Ms: p99Of(monitor, name),
  };
}

/** Returns the connections that have a session. */
export function askClients(queries: ServerQueries): Promise<Known<Client[]>> {
  return queries.word(["cons more", "connections"], clientsOfText, clientsOfAdmin);
}

/** Opens a session, and reads when the server has seen it begin. */
export function askClock(queries: ServerQueries, { clock }: GatherOptions) {
  const beforeMs = clock.wallMs();
  return withSession<ClockOffset>(queries.address, queries.access, async ({ sessionId }) => {
    const afterMs = clock.wallMs();
    const clients = await askClients(queries);
    if (clients instanceof UnavailableFact) return clients;
    const own = clients.find(({ session }) => session === formatHex(sessionId));
    if (own !== undefined && Number.isFinite(own.sinceMs)) {
      return { minMs: own.sinceMs - afterMs, maxMs: own.sinceMs - beforeMs };
    }
    const reason = "the server does not list the doctor's session";
    const remedy = clients.some(({ session }) => session === formatHex(0n))
      ? "run the doctor where it reaches the admin port"
      : "name the servers themselves, not a load balancer";
    return new UnavailableFact(reason, remedy);
  });
}

function clientsOfText(text: string): Client[] {
  const starts = text.matchAll(/\bsid=(0x[0-9a-f]+),(?:(?!\bsid=)[^\n])*?\best=(\d+)/gu);
  const since = new Map(Array.from(starts, ([, session, ms]) => [session, Number(ms)]));
  const cut = text.matchAll(/^Asked: (0x[0-9a-f]+) (\d+)$/gmu);
  const asked = new Map(Array.from(cut, ([, session, ms]) => [session, Number(ms)]));
  return parseCons(text).map(({ address, session: id, timeoutMs }) => {
    const session = formatHex(id);
    return {
      ip: ipOf(address),
      session,
      timeoutMs,
      askedMs: asked.get(session),
      sinceMs: since.get(session) ?? Number.NaN,
    };
  });
}

function clientsOfAdmin(body: AdminAnswer<"connections">): Client[] {
  return parseConnections(body).map(({ address, session, timeoutMs, askedMs, sinceMs }) => {
    return { ip: ipOf(address), session: formatHex(session), timeoutMs, askedMs, sinceMs };
  });
}

/** Takes the address from `name/10.0.0.1:4711` or `[::1]:4711`. */
function ipOf(socketAddress: string): string {
  return socketAddress.replace(/^.*\//u, "").replace(/:\d+$/u, "").replaceAll(/[[\]]/gu, "");
}
