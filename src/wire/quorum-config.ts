/**
 * The configuration of an ensemble, and its text format. Servers exchange this text in votes and
 * with NEWLEADER, keep it in `/zookeeper/config` and give it to clients (ZooKeeper 3.5 and later):
 *
 *     server.N=…          one line for each server, see `server-line.ts`
 *     group.G=N1:N2:…     hierarchical quorums only: the servers of a group
 *     weight.N=K          hierarchical quorums only: the weight of a server
 *     version=H           hexadecimal; the zxid of the change that made this configuration
 *
 * The lines have this order, and lines of one kind are in ascending order. Line feeds separate
 * them; there is none at the end. Without groups, a quorum is a majority of the participants. This
 * file does not compute quorums.
 */
import { QuorumConfigError } from "./quorum-config-error.ts";
import {
  formatServerLine,
  parseNumber,
  parseNumberedKey,
  parseServerLine,
  sortServers,
  type ServerSpec,
} from "./server-line.ts";

/**
 * The members of an ensemble, and how to count its quorums. All maps are in ascending order of
 * their keys.
 */
export interface QuorumConfig {
  /** Servers by server id. */
  readonly servers: ReadonlyMap<bigint, ServerSpec>;
  /** Server ids by group id; empty for majority quorums. A participant is in exactly one group. */
  readonly groups: ReadonlyMap<bigint, readonly bigint[]>;
  /** Weight of every participant by server id; empty for majority quorums. */
  readonly weights: ReadonlyMap<bigint, bigint>;
  /** 0 for a configuration that was written by hand. */
  readonly version: bigint;
}

/** The lines of a configuration in any order, before they are checked against each other. */
interface QuorumConfigParts {
  readonly servers: Iterable<ServerSpec>;
  readonly groups?: ReadonlyMap<bigint, readonly bigint[]>;
  readonly weights?: ReadonlyMap<bigint, bigint>;
  readonly version: bigint;
}

/** Highest weight. It keeps sums of weights exact as numbers here, and within 64 bits elsewhere. */
const WEIGHT_MAX = 0x7fffffffn;

/** Most servers that a configuration may have. */
const SERVERS_MAX = 255;

/**
 * Builds a configuration from its lines, which it sorts and checks. In a hierarchical
 * configuration, a participant without a weight gets the weight 1.
 *
 * @throws QuorumConfigError if the lines contradict each other.
 */
export function makeQuorumConfig(parts: QuorumConfigParts): QuorumConfig {
  const sorted = sortServers(parts.servers);
  const servers = new Map(sorted.map((server) => [server.sid, server]));
  if (servers.size < sorted.length) throw new QuorumConfigError("each server id once");
  if (servers.size > SERVERS_MAX) throw new QuorumConfigError(`at most ${SERVERS_MAX} servers`);
  const { groups = new Map(), weights = new Map(), version } = parts;
  if (groups.size === 0 && weights.size === 0) return { servers, groups, weights, version };
  return {
    servers,
    groups: checkGroups(groups, servers),
    weights: completeWeights(weights, servers),
    version,
  };
}

/** Returns the servers that have a vote. */
export function participantsOf({ servers }: Pick<QuorumConfig, "servers">): ServerSpec[] {
  return [...servers.values()].filter(({ role }) => role === "participant");
}

/** Returns true if any server other than `ownId` has a vote. */
export function hasVoterBesides(
  config: Pick<QuorumConfig, "servers">,
  ownId: bigint | null,
): boolean {
  return participantsOf(config).some(({ sid }) => sid !== ownId);
}

/** Writes a configuration as servers exchange it; `parseQuorumConfig` reads it back. */
export function formatQuorumConfig(config: QuorumConfig): string {
  return [
    ...[...config.servers].map(([sid, server]) => `server.${sid}=${formatServerLine(server)}`),
    ...[...config.groups].map(([group, sids]) => `group.${group}=${sids.join(":")}`),
    ...[...config.weights].map(([sid, weight]) => `weight.${sid}=${weight}`),
    `version=${config.version.toString(16)}`,
  ].join("\n");
}

/**
 * Reads the text that `formatQuorumConfig` and ZooKeeper write; a missing version is 0.
 *
 * @throws QuorumConfigError for an unknown kind of line, or lines that contradict each other.
 */
export function parseQuorumConfig(text: string): QuorumConfig {
  const servers: ServerSpec[] = [];
  const groups = new Map<bigint, readonly bigint[]>();
  const weights = new Map<bigint, bigint>();
  let version = 0n;
  for (const line of text.split(/\r?\n/u)) {
    const trimmed = line.trim();
    if (trimmed === "") continue;
    const equals = trimmed.indexOf("=");
    const key = trimmed.slice(0, Math.max(equals, 0)).trim();
    const value = trimmed.slice(equals + 1).trim();
    if (key.startsWith("server.")) servers.push(parseServerLine(parseNumberedKey(key), value));
    else if (key.startsWith("group.")) groups.set(parseNumberedKey(key), parseGroup(value));
    else if (key.startsWith("weight.")) weights.set(parseNumberedKey(key), parseWeight(value));
    else if (key === "version") version = parseVersion(value);
    else throw new QuorumConfigError("lines server.N=…, group.N=…, weight.N=… and version=…");
  }
  return makeQuorumConfig({ servers, groups, weights, version });
}

/** Parses the value of a `group.N=` line: server ids. @throws QuorumConfigError */
export function parseGroup(value: string): bigint[] {
  return value.split(":").map((text) => {
    const sid = parseNumber(text.trim());
    if (sid === undefined) throw new QuorumConfigError("server ids separated by ':'");
    return sid;
  });
}

/** Parses the value of a `weight.N=` line. @throws QuorumConfigError */
export function parseWeight(value: string): bigint {
  const weight = parseNumber(value);
  if (weight === undefined || weight > WEIGHT_MAX) {
    throw new QuorumConfigError(`a whole number up to ${WEIGHT_MAX}`);
  }
  return weight;
}

function parseVersion(value: string): bigint {
  if (/^[0-9a-fA-F]{1,16}$/u.test(value)) return BigInt(`0x${value}`);
  throw new QuorumConfigError("the version in hexadecimal");
}

function checkGroups(
  groups: ReadonlyMap<bigint, readonly bigint[]>,
  servers: ReadonlyMap<bigint, ServerSpec>,
): Map<bigint, readonly bigint[]> {
  const grouped = new Set<bigint>();
  for (const sid of [...groups.values()].flat()) {
    if (!servers.has(sid)) throw new QuorumConfigError("only configured servers in a group");
    if (grouped.has(sid)) throw new QuorumConfigError(`server ${sid} in one group only`);
    grouped.add(sid);
  }
  for (const { sid, role } of servers.values()) {
    if (role === "participant" && !grouped.has(sid)) {
      throw new QuorumConfigError(`server ${sid} in a group, because other servers are`);
    }
  }
  const sorted = [...groups].map(([group, sids]) => [group, [...sids].sort(ascending)] as const);
  return new Map(sorted.sort(([left], [right]) => ascending(left, right)));
}

function completeWeights(
  weights: ReadonlyMap<bigint, bigint>,
  servers: ReadonlyMap<bigint, ServerSpec>,
): Map<bigint, bigint> {
  const all = new Map(weights);
  for (const { sid, role } of servers.values()) {
    if (role === "participant" && !all.has(sid)) all.set(sid, 1n);
  }
  return new Map([...all].sort(([left], [right]) => ascending(left, right)));
}

function ascending(left: bigint, right: bigint): number {
  return left < right ? -1 : Number(left > right);
}
