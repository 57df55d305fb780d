/** Formats a client's connection for `cons` and `stat`, and for the admin server. */
import type { Stepped, Stream } from "../../base/index.ts";
import { formatHex, shortOpName } from "../../wire/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import { formatSocketAddress } from "../net/socket-address.ts";
import type { CallerRights } from "./caller-rights.ts";
import type { ServerFacts } from "./server-facts.ts";

/** What the long form needs. */
interface Detailed {
  readonly facts: ServerFacts;
  readonly rights: CallerRights;
}

/** Bits of Java's `SelectionKey`: the events that a server waits for on a connection. */
const WAITS_TO_READ = 1;
const WAITS_TO_WRITE = 4;

function interestOps({ socket, frames }: ClientConnection): number {
  if (frames.isEnded) return 0;
  const reading = socket.isPaused() ? 0 : WAITS_TO_READ;
  return reading | (socket.writableLength > 0 ? WAITS_TO_WRITE : 0);
}

function isTimeoutCapped({ askedTimeoutMs, timeoutMs }: ClientConnection): boolean {
  return askedTimeoutMs > timeoutMs;
}

/** Adds the lines of `cons more`: the sessions whose timeout was cut. */
export function* withCappedTimeouts(
  lines: Stepped<string>,
  connections: Iterable<ClientConnection>,
  { showSession }: CallerRights,
): Stream<string> {
  yield* lines;
  for (const one of connections) {
    if (!isTimeoutCapped(one)) continue;
    yield `Asked: ${formatHex(showSession(one.sessionId))} ${one.askedTimeoutMs}\n`;
  }
}

/** Returns one line without its line end; without `detailed`, the short form of `stat`. */
export function formatConnection(connection: ClientConnection, detailed?: Detailed): string {
  const { activity, socket, pendingCount } = connection;
  const counts = `queued=${pendingCount},recved=${activity.received},sent=${activity.sent}`;
  const ops = interestOps(connection).toString(16);
  const start = ` /${formatSocketAddress(socket)}[${ops}](${counts}`;
  if (detailed === undefined || connection.sessionId === 0n) return `${start})`;
  const { facts, rights } = detailed;
  const { lastXid, lastZxid, latency } = activity;
  const details = [
    `sid=${formatHex(rights.showSession(connection.sessionId))}`,
    `lop=${shortOpName(activity.lastType)}`,
    `est=${facts.wallTimeOf(connection.connectedAtMs)}`,
    `to=${connection.timeoutMs}`,
    ...(lastXid < 0 ? [] : [`lcxid=0x${lastXid.toString(16)}`]),
    `lzxid=${formatHex(lastZxid)}`,
    `lresp=${Math.floor(activity.lastSentAtMs)}`,
    `llat=${Math.floor(activity.lastLatencyMs)}`,
    `minlat=${Math.floor(latency.minMs)}`,
    `avglat=${Math.floor(latency.meanMs)}`,
    `maxlat=${Math.floor(latency.maxMs)}`,
  ];
  return `${start},${details.join(",")})`;
}

/**
 * Returns the same facts as an object for JSON; without `detailed`, the short form. Ids are also
 * there as text, because JavaScript and other languages round 64-bit numbers.
 */
export function describeConnection(
  connection: ClientConnection,
  detailed?: Detailed,
): Record<string, unknown> {
  const { activity } = connection;
  const counts = {
    remote_socket_address: formatSocketAddress(connection.socket),
    interest_ops: interestOps(connection),
    outstanding_requests: connection.pendingCount,
    packets_received: activity.received,
    packets_sent: activity.sent,
  };
  if (detailed === undefined) return counts;
  const { facts, rights } = detailed;
  const sessionId = rights.showSession(connection.sessionId);
  const { latency } = activity;
  return {
    ...counts,
    session_id: sessionId,
    session_id_hex: formatHex(sessionId),
    ...(sessionId !== connection.sessionId && { session_hidden: true }),
    last_operation: shortOpName(activity.lastType),
    established: facts.wallTimeOf(connection.connectedAtMs),
    session_timeout: connection.timeoutMs,
    ...(isTimeoutCapped(connection) && { asked_timeout: connection.askedTimeoutMs }),
    last_cxid: activity.lastXid,
    last_zxid: activity.lastZxid,
    last_zxid_hex: formatHex(activity.lastZxid),
    last_response_time: Math.floor(activity.lastSentAtMs),
    last_latency: Math.floor(activity.lastLatencyMs),
    min_latency: Math.floor(latency.minMs),
    avg_latency: Math.floor(latency.meanMs),
    max_latency: Math.floor(latency.maxMs),
  };
}
