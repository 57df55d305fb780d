/** Asks the server of a configuration for its state, from the same machine. */
import { askServer, type Answer, type ServerReport } from "../../admin/index.ts";
import { isWildcard } from "../../base/index.ts";
import type { ServerAddress, TlsOptions } from "../../client/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { clientKeyIn, storeOf } from "../../server/tls/store.ts";

/** Probes have their own timeouts; this one ends a query that its caller has abandoned. */
const RESPONSE_TIMEOUT_MS = 10_000;

export interface OwnPort extends ServerAddress {
  readonly hasTls: boolean;
}

/** Returns the client port, the plain one if possible; null if there is none. */
export function ownPortOf(config: ServerConfig): OwnPort | null {
  const isPlain = config.clientPort !== null;
  const port = config.clientPort ?? config.secureClientPort;
  const host = isPlain ? config.clientPortAddress : config.secureClientPortAddress;
  if (port === null) return null;
  const hasTls = !isPlain || config.isClientTlsRequired;
  return { host: host === null || isWildcard(host) ? "localhost" : host, port, hasTls };
}

/** Sends `srvr`, which is always allowed. With TLS, presents the server's own certificate. */
export function askOwnServer(
  config: ServerConfig,
  port: OwnPort,
  timeoutMs = RESPONSE_TIMEOUT_MS,
): Promise<Answer<ServerReport>> {
  if (!port.hasTls) return askServer(port, { timeoutMs });
  const keyStore = config.tls?.keyStore ?? null;
  const tls: TlsOptions & { readonly rejectUnauthorized: boolean } = {
    ...(keyStore !== null && clientKeyIn(storeOf(keyStore), [])),
    // The request contains no secret, and certificates seldom cover localhost.
    rejectUnauthorized: false,
  };
  return askServer(port, { tls, timeoutMs });
}
