/** Metrics about clients: their connections, sessions and requests. */
import { REJECTIONS, type RejectionReason } from "../../health/index.ts";
import { ErrorCode } from "../../wire/index.ts";
import { counter, detailed, gauge, summary, type MetricRow, type Reading } from "./metric-row.ts";

const REASONS = Object.keys(REJECTIONS) as RejectionReason[];

export const clientRows: readonly MetricRow[] = [
  gauge("avg_latency", "Mean request latency, in ms", (at) => at.gauges.latencyMeanMs),
  gauge("max_latency", "Maximum request latency, in ms", (at) => at.gauges.latencyMaxMs),
  gauge("min_latency", "Minimum request latency, in ms", (at) => at.gauges.latencyMinMs),
  detailed("readlatency", "Read latency, in ms", (at) => at.counters.requestTimes.reads()),
  detailed("updatelatency", "Write latency, in ms", (at) => at.counters.requestTimes.updates()),
  gauge("packets_received", "Requests received", (at) => at.gauges.packetsReceived),
  gauge("packets_sent", "Replies and watch events sent", (at) => at.gauges.packetsSent),
  counter("bytes_received_count", "Bytes received from clients", (at) => at.counters.bytesReceived),
  counter("response_bytes", "Bytes of replies to requests", (at) => at.counters.responseBytes),
  gauge(
    "last_client_response_size",
    "Bytes of the last reply, -1 before the first",
    (at) => at.counters.responseSizes.last,
  ),
  gauge(
    "max_client_response_size",
    "Bytes of the largest reply, -1 before the first",
    (at) => at.counters.responseSizes.max,
  ),
  gauge(
    "min_client_response_size",
    "Bytes of the smallest reply, -1 before the first",
    (at) => at.counters.responseSizes.min,
  ),
  gauge(
    "outstanding_requests",
    "Client requests awaiting a response",
    (at) => at.gauges.outstandingRequests,
  ),
  counter("throttled_ops", "Requests answered with 'throttled'", (at) =>
    errors(at, ErrorCode.throttledOp),
  ),
  counter(
    "request_throttle_wait_count",
    "Times that a connection was throttled",
    (at) => at.gauges.requestsHeld,
  ),
  counter(
    "large_requests_rejected",
    "Requests rejected by the large request throttle",
    (at) => at.gauges.largeRequestsRefused,
  ),
  gauge("auth_failed_count", "Authentication failures", (at) => at.counters.authFailures),
  gauge("num_alive_connections", "Open client connections", (at) => at.gauges.connections),
  gauge(
    "non_mtls_local_conn_count",
    "Plaintext connections accepted from this machine",
    (at) => at.counters.plainLocalConnections,
  ),
  gauge(
    "non_mtls_remote_conn_count",
    "Plaintext connections accepted from other machines",
    (at) => at.counters.plainRemoteConnections,
  ),
  counter(
    "connection_request_count",
    "Requests to create or resume a session",
    (at) => at.counters.connectionRequests,
  ),
  counter(
    "connection_revalidate_count",
    "Requests to resume a session",
    (at) => at.counters.connectionRevalidations,
  ),
  counter(
    "connection_rejected",
    "Connections rejected by a connection limit or the throttle, or for lack of memory",
    (at) => at.counters.connectionsRejected,
  ),
  counter(
    "unsuccessful_handshake",
    "TLS handshakes that failed",
    (at) => at.counters.failedHandshakes,
  ),
  gauge(
    "connection_drop_probability",
    "Probability that the connection throttle drops a new session, 0 to 1",
    (at) => at.counters.connectionDropChance,
  ),
  summary(
    "connection_token_deficit",
    "Tokens missing in the connection throttle when a session is opened",
    (at) => at.counters.tokenDeficit,
  ),
  counter(
    "connection_drop_count",
    "Connections that ended without closing their session",
    (at) => at.counters.connectionsDropped,
  ),
  counter(
    "cnxn_closed_without_zk_server_running",
    "Connections closed because the server was not serving, or was behind the client's zxid",
    (at) => at.counters.connectionsNotServed,
  ),
  counter(
    "sessionless_connections_expired",
    "Connections that timed out before requesting a session",
    (at) => at.counters.sessionlessExpired,
  ),
  counter(
    "stale_sessions_expired",
    "Sessions expired by this server as leader",
    (at) => at.counters.sessionsExpired,
  ),
  gauge("global_sessions", "Sessions of the ensemble", (at) => at.gauges.globalSessions),
  gauge("ensemble_change_readers", "Open change feeds", (at) => at.gauges.changeReaders),
  {
    type: "counter",
    name: "ensemble_client_rejections_total",
    help: "Client rejections, excluding those of probes and failovers",
    label: "reason",
    readAll: ({ counters }) =>
      REASONS.map((reason) => [reason, counters.rejections.get(reason)?.count ?? 0] as const),
  },
];

function errors(at: Reading, code: number): number {
  return at.counters.errors.get(code) ?? 0;
}
