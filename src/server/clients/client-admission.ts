/**
 * Decides which clients may open or resume a session here: what the server can serve, and how fast.
 */
import { seededRandom, type Clock } from "../../base/index.ts";
import type { DataTree } from "../../tree/index.ts";
import { formatHex, type ConnectRequest, type Id } from "../../wire/index.ts";
import type { ClientConnection } from "./client-connection.ts";
import type { ServerConfig } from "../../config/index.ts";
import { ConnectionThrottle, type RateLimitedLog } from "../limits/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";

export interface ClientAdmissionOptions {
  readonly config: ServerConfig;
  readonly clock: Clock;
  readonly metrics: ServerMetrics;
  readonly limitedLog: RateLimitedLog;
  /** @default no limit */
  readonly clientRoom?: { admitsSession(): boolean };
}

/** The server's current ability to serve clients. */
export interface ServiceState {
  /** Whether the server accepts clients with full service. */
  readonly isServing: boolean;
  /** Whether the server has no quorum, and serves only clients that accept read-only mode. */
  readonly isReadOnly: boolean;
  readonly lastZxid: bigint;
}

/** A server that merely lags, as in a failover, reaches a client's zxid within this time. */
const CATCH_UP_MS = 3000;

export class ClientAdmission {
  readonly #options: ClientAdmissionOptions;
  readonly #throttle: ConnectionThrottle;
  readonly #hasWrongDigest = new WeakMap<readonly Id[], boolean>();
  /** Rejections for a later zxid. They count unless this server reaches the first one's zxid. */
  #ahead: { zxid: bigint; sinceMs: number; count: number; address: string } | undefined;

  constructor(options: ClientAdmissionOptions) {
    this.#options = options;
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
    const nowMs = clock.monotonicMs();
    metrics.connectionRequests += 1;
    if (request.sessionId !== 0n) metrics.connectionRevalidations += 1;
    const mayServe = state.isReadOnly ? request.readOnly === true : state.isServing;
    if (!mayServe || request.lastZxidSeen > state.lastZxid) {
      metrics.connectionsNotServed += 1;
      if (state.isServing) {
        const { zxid = request.lastZxidSeen, sinceMs = nowMs, count = 0 } = this.#ahead ?? {};
        this.#ahead = { zxid, sinceMs, count: count + 1, address: connection.remoteAddress };
      }
      limitedLog.warn(explainRefusal(request, state), {
        remote: connection.remoteAddress,
        serving: state.isServing,
        readOnly: state.isReadOnly,
        lastZxidSeen: formatHex(request.lastZxidSeen),
        lastZxid: formatHex(state.lastZxid),
      });
      return false;
    }
    if (request.sessionId === 0n && this.#options.clientRoom?.admitsSession() === false) {
      metrics.noteRejection("memory", connection.remoteAddress);
      return false;
    }
    const isLocal = state.isReadOnly || config.localSessionsEnabled;
    const kind = request.sessionId === 0n ? (isLocal ? "local" : "global") : "renewed";
    const isAdmitted = this.#throttle.admits(kind, nowMs);
    metrics.connectionDropChance = this.#throttle.dropChance;
    if (isAdmitted) {
      metrics.tokenDeficit.add(this.#throttle.deficit);
      return true;
    }
    metrics.noteRejection("limit", connection.remoteAddress);
    limitedLog.warn("Refusing client: connection_throttle_tokens exhausted", {
      remote: connection.remoteAddress,
    });
    return false;
  }

  tick(replica: { readonly isServing: boolean; readonly tree: DataTree }): void {
    if (this.#ahead === undefined) return;
    const { zxid, sinceMs, count, address } = this.#ahead;
    if (replica.isServing && replica.tree.lastProcessedZxid < zxid) {
      if (this.#options.clock.monotonicMs() - sinceMs < CATCH_UP_MS) return;
      this.#options.metrics.noteRejection("zxid", address, count);
    }
    this.#ahead = undefined;
  }

  /** Digest authentication accepts any password, so a wrong one shows only in denied requests. */
  denied({ authInfo, remoteAddress }: ClientConnection, tree: DataTree): void {
    const isWrong = this.#hasWrongDigest.get(authInfo) ?? tree.aclTable.hasOtherDigest(authInfo);
    this.#hasWrongDigest.set(authInfo, isWrong);
    if (isWrong) this.#options.metrics.noteRejection("digest", remoteAddress);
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
