/** Converts the membership in a server's own files to the form in which servers exchange it. */
import { makeQuorumConfig, type QuorumConfig } from "../../wire/index.ts";
import type { ServerConfig } from "../parse-server-config.ts";

export function quorumConfigOf(config: ServerConfig): QuorumConfig {
  const { servers, groups, weights, configVersion: version } = config;
  return makeQuorumConfig({ servers: servers.values(), groups, weights, version });
}
