/**
 * Makes one list of members from the servers that the user has named (seeds) and from the lines of
 * the configuration. These functions do no I/O.
 */
import { formatAddress, isWildcard, isLoopback } from "../base/index.ts";
import type { ServerAddress } from "../client/index.ts";
import { sharesMember, type QuorumConfig, type ServerSpec } from "../wire/index.ts";
import type { Identity } from "./identify-server.ts";
import type { Member, Members } from "./member.ts";

/** A server of the connection string, with what it has reported about itself. */
export interface Seed extends Identity {
  readonly address: ServerAddress;
}

export type SameAddress = (left: ServerAddress, right: ServerAddress) => boolean;

/** Returns the newest configuration of the first seed's ensemble. */
export function chooseConfig(seeds: readonly Seed[]): QuorumConfig | null {
  const current = seeds.filter((seed) => !hasStaleLines(seed, seeds) && !isJoiner(seed, seeds));
  const [first, ...others] = current.flatMap(({ config }) => config ?? []);
  if (first === undefined) return null;
  // A server that was started with only its own line has the same version as the others.
  const isBetter = (a: QuorumConfig, b: QuorumConfig): boolean =>
    a.version === b.version ? a.servers.size > b.servers.size : a.version > b.version;
  return others
    .filter((config) => sharesMember(config, first))
    .reduce((best, config) => (isBetter(config, best) ? config : best), first);
}

/** Whether a seed does not serve, while a quorum serves its history at other addresses. */
function hasStaleLines({ config: own, report }: Seed, seeds: readonly Seed[]): boolean {
  if (own === null || report?.mode !== null || report.historyId === null) return false;
  return seeds.some(
    ({ config, report: other }) =>
      other?.historyId === report.historyId &&
      (other.mode === "leader" || other.mode === "follower") &&
      config !== null &&
      config.version >= own.version &&
      !sharesMember(own, config),
  );
}

/** Whether a seed has added its own line to a reconfigured membership that a quorum serves. */
function isJoiner({ id, config: own, report }: Seed, seeds: readonly Seed[]): boolean {
  if (id === null || own === null || own.version === 0n || report?.mode !== null) return false;
  return seeds.some(
    ({ config, report: other }) =>
      (other?.mode === "leader" || other?.mode === "follower") &&
      config?.version === own.version &&
      sharesMember(own, config) &&
      !config.servers.has(BigInt(id)),
  );
}

/** Returns a member for each line. A line without a client port gets the port of a seed. */
export function listMembers(
  config: QuorumConfig,
  seeds: readonly Seed[],
  isSecure: boolean,
): Member[] {
  const reporter = seeds.find((seed) => seed.config === config);
  const lines = [...config.servers.values()];
  const hostOf = (line: ServerSpec): string => reachableHost(line, reporter?.address.host ?? "");
  // The lines have the plain ports, unless these take TLS too.
  const arePortsUsable =
    !isSecure || lines.some(({ clientAddress }) => clientAddress?.port === reporter?.address.port);
  return lines.map((line) => {
    const id = Number(line.sid);
    const host = hostOf(line);
    const secure = isSecure ? line.secureClientAddress?.port : undefined;
    const reported = secure ?? (arePortsUsable ? line.clientAddress?.port : undefined);
    const isAlone = lines.every((other) => other === line || hostOf(other) !== host);
    const port = reported ?? (isAlone ? reporter?.address.port : undefined);
    if (port === undefined) return { name: host, id, address: null };
    return {
      ...memberAt({ host, port }, id),
      ...(reported === undefined && { isPortAssumed: true }),
    };
  });
}

/** Gives each member the address of its seed. Seeds that match no member follow at the end. */
export function placeSeeds(
  { members: listed, config }: Members,
  seeds: readonly Seed[],
  isSame: SameAddress,
): Member[] {
  const members = [...listed];
  const rest: Member[] = [];
  for (const seed of seeds) {
    const { address, config: own } = seed;
    const id = trustedId(seed, seeds);
    // A retired machine or a copy must not take the place of the server that has its id.
    const isStaleMember =
      seed.report?.restraint?.rule === "unproven-members" &&
      hasStaleLines(seed, seeds) &&
      seeds.every((other) => other === seed || other.id !== id);
    const isForeign =
      !isStaleMember && own !== null && config !== null && !sharesMember(own, config);
    const isHere = (member: Member): boolean =>
      member.address !== null && isSame(member.address, address);
    const index = members.findIndex((member) => (id === null ? isHere(member) : member.id === id));
    if (index >= 0 && !isForeign) members[index] = memberAt(address, members[index]!.id);
    else if (!rest.some(isHere))
      rest.push({ ...memberAt(address, id), ...(isForeign && { isForeign }) });
  }
  // Assign seeds without an id to members without an address, if there are enough of those.
  const open = members.filter(({ address }) => address === null);
  const unidentified = rest.filter(({ id, isForeign }) => id === null && isForeign !== true);
  if (unidentified.length > open.length) return [...members, ...rest];
  const placed = members.map((member) => {
    const seed = unidentified[open.indexOf(member)];
    if (seed === undefined) return member;
    return { ...seed, id: member.id, ...(open.length > 1 && { isIdGuessed: true }) };
  });
  return [...placed, ...rest.filter((member) => !unidentified.includes(member))];
}

/** Returns null if another server has the same id and holds that id's ports. */
function trustedId({ id, lacksPort }: Seed, seeds: readonly Seed[]): number | null {
  const isCopied =
    lacksPort === true && seeds.some((other) => other.id === id && other.lacksPort !== true);
  return isCopied ? null : id;
}

function memberAt(address: ServerAddress, id: number | null): Member {
  return { name: formatAddress(address), id, address };
}

/** A wildcard or loopback address in a line means the machine of the server that reported it. */
function reachableHost({ clientAddress, addresses }: ServerSpec, reporterHost: string): string {
  const hosts = [clientAddress, ...addresses].flatMap((address) => address?.host ?? []);
  const isUsable = (host: string): boolean =>
    !isWildcard(host) && (!isLoopback(host) || isLoopback(reporterHost));
  return hosts.find(isUsable) ?? reporterHost;
}
