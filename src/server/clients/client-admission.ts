/**
 * Decides which clients may open or resume a session here: what the server can serve, and how fast.
 */
import { seededRandom, type Clock } from "../../base/index.ts";
import { formatHex, type ConnectRequest } from "../../wire/index.ts";
import type { ClientConnection } from "./client-connection.ts";
import type { ServerConfig } from "../../config/index.ts";
import { ConnectionThrottle, type RateLimitedLog } from "../limits/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import type { ConnectionStatistics } from "../metrics/statistics.ts";

export interface ClientAdmissionOptions {
  readonly config: ServerConfig;
  readonly clock: Clock;
  readonly metrics: ServerMetrics;
  readonly limitedLog: RateLimitedLog;
}

/** The server's current ability to serve clients. */
export interface ServiceState {
  /** Whether the server accepts clients with full service. */
  readonly isServing: boolean;
  /** Whether the server has no quorum, and serves only clients that accept read-only mode. */
  readonly isReadOnly: boolean;
  readonly lastZxid: bigint;
}

export class ClientAdmission {
  readonly #options: ClientAdmissionOptions;
  readonly #statistics: ConnectionStatistics;
  readonly #throttle: ConnectionThrottle;

  constructor(options: ClientAdmissionOptions, statistics: ConnectionStatistics) {
    this.#options = options;
    this.#statistics = statistics;
    const { config, clock } = options;
    this.#throttle = new ConnectionThrottle(
      config.live,
      seededRandom(clock.wallMs()),
      clock.monotonicMs(),
    );
  }

  /** Returns whether the client may connect here; if not, it must try another server. */
  admits(connection: ClientConnection, request: ConnectRequest, state: ServiceState): boolean {
    const { metrics, limitedLog, config, clock } = this.#options;
    metrics.connectionRequests += 1;
    if (request.sessionId !== 0n) metrics.connectionRevalidations += 1;
    const mayServe = state.isReadOnly ? request.readOnly === true : state.isServing;
    if (!mayServe || request.lastZxidSeen > state.lastZxid) {
      metrics.connectionsNotServed += 1;
      limitedLog.warn(explainRefusal(request, state), {
        remote: connection.remoteAddress,
        serving: state.isServing,
        readOnly: state.isReadOnly,
        lastZxidSeen: formatHex(request.lastZxidSeen),
        lastZxid: formatHex(state.lastZxid),
      });
      return false;
    }
    const isLocal = state.isReadOnly || config.localSessionsEnabled;
    const kind = request.sessionId === 0n ? (isLocal ? "local" : "global") : "renewed";
    const isAdmitted = this.#throttle.admits(kind, clock.monotonicMs());
    metrics.connectionDropChance = this.#throttle.dropChance;
    if (isAdmitted) {
      metrics.tokenDeficit.add(this.#throttle.deficit);
      return true;
    }
    this.#statistics.throttledConnections += 1;
    limitedLog.warn("Refusing client: connection_throttle_tokens exhausted", {
      remote: connection.remoteAddress,
    });
    return false;
  }
}

/** Each cause has a message of its own, because the fixes differ. */
function explainRefusal({ readOnly }: ConnectRequest, state: ServiceState): string {
  if (state.isReadOnly && readOnly !== true) {
    return "Refusing client: this server has no quorum, and the client does not accept read-only";
  }
  if (!state.isReadOnly && !state.isServing) return "Refusing client: this server is not serving";
  return (
    "Refusing client: it has seen a later zxid than this server has. If this persists, the " +
    "ensemble was recreated or rolled back: restart that client"
  );
}
