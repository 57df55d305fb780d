/**
 * Builds the configuration that a reconfiguration asks for: either some members join and leave, or
 * the request lists all members (ZooKeeper 3.9 `PrepRequestProcessor`,
 * `QuorumPeerConfig.parseDynamicConfig`). Any error in the request's text is `badArguments`;
 * ZooKeeper returns `marshallingError` for malformed numbers. This file does not check whether the
 * next configuration could take over.
 */
import { isWildcard, isLoopback } from "../../base/index.ts";
import {
  ErrorCode,
  QuorumConfigError,
  formatQuorumConfig,
  makeQuorumConfig,
  parseNumberedKey,
  parseQuorumConfig,
  parseServerLine,
  participantsOf,
} from "../../wire/index.ts";
import type { QuorumConfig, ReconfigRequest, ServerSpec } from "../../wire/index.ts";

/** Most bytes that a configuration's text may have, because every vote carries the text. */
const CONFIG_BYTES_MAX = 64 * 1024;

/** Input for the next configuration besides the request. */
export interface NextConfigOptions {
  /** The newest configuration, which the next one replaces. */
  readonly current: QuorumConfig;
  /** Version of the next configuration: the zxid of the request. */
  readonly version: bigint;
  /** Fewest voters allowed: 2 with `standaloneEnabled`, else 1. */
  readonly votersMin: number;
}

/** Returns the next configuration, or an error code if the request describes no valid one. */
export function nextConfig(
  request: ReconfigRequest,
  options: NextConfigOptions,
): QuorumConfig | number {
  const { current, version, votersMin } = options;
  const { fromVersion, newMembers } = request;
  if (fromVersion !== -1n && fromVersion !== current.version) return ErrorCode.badVersion;
  try {
    const servers = newMembers === null ? changed(request, current) : null;
    const next =
      servers === null
        ? { ...parseQuorumConfig((newMembers ?? "").replaceAll(",", "\n")), version }
        : makeQuorumConfig({ servers, version });
    checkEndpoints(next.servers.values());
    const voters = participantsOf(next);
    const isShort = formatQuorumConfig(next).length <= CONFIG_BYTES_MAX;
    return isShort && voters.length >= votersMin ? next : ErrorCode.badArguments;
  } catch (error) {
    if (error instanceof QuorumConfigError) return ErrorCode.badArguments;
    throw error;
  }
}

/** Returns the servers of a configuration without those that leave and with those that join. */
function changed(request: ReconfigRequest, current: QuorumConfig): Iterable<ServerSpec> {
  if (current.groups.size > 0) {
    throw new QuorumConfigError("the full member list, because the quorums are hierarchical");
  }
  const servers = new Map(current.servers);
  for (const sid of listOf(request.leaving)) servers.delete(parseNumberedKey(`server.${sid}`));
  for (const line of listOf(request.joining)) {
    const [key = "", value, ...extra] = line.split("=");
    if (value === undefined || extra.length > 0) throw new QuorumConfigError("server.N=…");
    // ZooKeeper uses the number after the last dot and ignores the text before it.
    const sid = parseNumberedKey(`server.${key.slice(key.lastIndexOf(".") + 1).trim()}`);
    const server = parseServerLine(sid, value.trim());
    if ((server.clientAddress ?? server.secureClientAddress) === undefined)
      throw new QuorumConfigError("a client port");
    servers.set(sid, server);
  }
  return servers.values();
}

function listOf(text: string | null): string[] {
  const items = (text ?? "").split(",").map((item) => item.trim());
  return items.filter((item) => item !== "");
}

/**
 * Checks that no two listeners share a host and port, because they could never both run.
 *
 * @throws QuorumConfigError
 */
function checkEndpoints(servers: Iterable<ServerSpec>): void {
  const used = new Set<string>();
  const use = (host: string, port: number): void => {
    const endpoint = `${host.toLowerCase()}:${port}`;
    if (used.has(endpoint)) throw new QuorumConfigError(`${endpoint} to be used once`);
    used.add(endpoint);
  };
  for (const { addresses, clientAddress, secureClientAddress } of servers) {
    // Members have one address each; only ZooKeeper supports `multiAddress.enabled`.
    if (addresses.length > 1) throw new QuorumConfigError("one address per server");
    for (const { host, quorumPort, electionPort } of addresses) {
      use(host, quorumPort);
      use(host, electionPort);
    }
    for (const client of [clientAddress, secureClientAddress]) {
      if (client !== undefined && !isLocal(client.host)) use(client.host, client.port);
    }
  }
}

/** Whether `host` means a different machine on each server. */
function isLocal(host: string): boolean {
  return isWildcard(host) || isLoopback(host);
}
