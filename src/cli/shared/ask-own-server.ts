/** Asks the server of a configuration for its state, from the same machine. */
import { askServer, type Answer, type ServerReport } from "../../admin/index.ts";
import { isWildcard } from "../../base/index.ts";
import type { ServerAddress, TlsOptions } from "../../client/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { clientKeyIn, storeOf } from "../../server/tls/store.ts";

/** A probe has a time limit of its own; this one ends a question that nobody waits for. */
const ANSWER_MS_MAX = 10_000;

export interface OwnPort extends ServerAddress {
  readonly hasTls: boolean;
}

/** Returns the port for clients, the plain one if possible; null if there is none. */
export function ownPortOf(config: ServerConfig): OwnPort | null {
  const isPlain = config.clientPort !== null;
  const port = config.clientPort ?? config.secureClientPort;
  const host = isPlain ? config.clientPortAddress : config.secureClientPortAddress;
  if (port === null) return null;
  const hasTls = !isPlain || config.isClientTlsRequired;
  return { host: host === null || isWildcard(host) ? "localhost" : host, port, hasTls };
}

/** Asks by `srvr`, which every server allows. With TLS, it shows the server's own certificate. */
export function askOwnServer(
  config: ServerConfig,
  port: OwnPort,
  timeoutMs = ANSWER_MS_MAX,
): Promise<Answer<ServerReport>> {
  if (!port.hasTls) return askServer(port, { timeoutMs });
  const keyStore = config.tls?.keyStore ?? null;
  const tls: TlsOptions & { readonly rejectUnauthorized: boolean } = {
    ...(keyStore !== null && clientKeyIn(storeOf(keyStore), [])),
    // The question has no secret, and a certificate seldom names localhost.
    rejectUnauthorized: false,
  };
  return askServer(port, { tls, timeoutMs });
}
