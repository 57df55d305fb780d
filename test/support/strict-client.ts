/**
 * The client for tests of servers. It stays with the servers that it was given, and ends with its
 * session. A client with the library's defaults would hide a lost session, a lost connection or a
 * server that is away.
 */
import { connect as connectWithDefaults, fixedSession } from "../../src/client/index.ts";
import type { ClientOptions, EnsembleClient } from "../../src/client/index.ts";

export function connect(servers: string, options: ClientOptions = {}): Promise<EnsembleClient> {
  return connectWithDefaults(servers, { ...fixedSession, ...options });
}
