/**
 * Finds all servers of an ensemble from a connection string that may name only one. If no server
 * reports the configuration, the members are the servers of the string.
 */
import { lookup } from "node:dns/promises";
import { setTimeout as delay } from "node:timers/promises";
import { formatAddress } from "../base/index.ts";
import { parseConnectString, type ServerAddress } from "../client/index.ts";
import { sharesMember } from "../wire/index.ts";
import { askMember, confirmAgainst } from "./ask-member.ts";
import { askServer } from "./ask-word.ts";
import { identifyServer, type FindOptions } from "./identify-server.ts";
import { RESPONSE_TIMEOUT_MS, type Member, type Members } from "./member.ts";
import { chooseConfig, listMembers, placeSeeds } from "./place-members.ts";
import type { SameAddress, Seed } from "./place-members.ts";

/** ZooKeeper's followers look alike. A choice among five goes unnoticed once in 800 times. */
const BALANCER_SAMPLES = 30;
/** Well below the default of `maxClientCnxns`. */
const SAMPLES_AT_ONCE = 10;

/** @throws ZkError `badArguments` if `servers` is no connection string. */
export async function findMembers(servers: string, options: FindOptions = {}): Promise<Members> {
  const seeds = await Promise.all(
    parseConnectString(servers).servers.map(async (address) => {
      return { address, ...(await identifyServer(address, options)) };
    }),
  );
  const config = chooseConfig(seeds);
  const named = seeds.filter((seed) => config && seed.config && sharesMember(seed.config, config));
  const lines = config === null ? [] : listMembers(config, seeds, options.tls !== undefined);
  const listed = lines.map((member) => {
    const { id, address } = member;
    return address
      ? { ...member, confirm: confirmAgainst(named, { id, address }, options) }
      : member;
  });
  const addresses = [...seeds, ...listed].flatMap(({ address }) => address ?? []);
  const isSame = await compareByDns(addresses, options.timeoutMs ?? RESPONSE_TIMEOUT_MS);
  const placed = placeSeeds({ members: listed, config }, seeds, isSame);
  const members = placed.map(async (member, index) => {
    const own = listed[index];
    return own !== undefined && (await isBalanced(own, member, isSame, options)) ? own : member;
  });
  return { members: await Promise.all(members), config };
}

/** Adds the configuration to members whose addresses are known, such as forwarded ports. */
export async function withConfig(
  members: readonly Member[],
  options: FindOptions = {},
): Promise<Members> {
  const seeds = members.map(async (member): Promise<Seed[]> => {
    const { address, tls = options.tls } = member;
    if (address === null || (member.confirm && !(await askMember(member, options)).ok)) return [];
    return [{ address, ...(await identifyServer(address, { ...options, tls })) }];
  });
  return { members, config: chooseConfig((await Promise.all(seeds)).flat()) };
}

/**
 * Whether the user's address leads to several servers, like a Kubernetes Service, while the
 * member's own is confirmed. Such an address names the ensemble, but no member.
 */
async function isBalanced(
  own: Member,
  given: Member,
  isSame: SameAddress,
  options: FindOptions,
): Promise<boolean> {
  if (own.address === null || given.address === null) return false;
  if (isSame(own.address, given.address)) return false;
  if (!(await askMember(own, options)).ok) return false;
  const seen = new Set<number | string | null>();
  const { address } = given;
  for (let count = 0; count < BALANCER_SAMPLES && seen.size < 2; count += SAMPLES_AT_ONCE) {
    const asked = Array.from({ length: SAMPLES_AT_ONCE }, () => askServer(address, options));
    const reports = (await Promise.all(asked)).flatMap((one) => (one.ok ? one.value : []));
    if (reports.some(({ id }) => (id ?? own.id) !== own.id)) return true;
    for (const { id, mode } of reports) seen.add(id ?? mode);
    if (reports.length === 0) break;
  }
  return seen.size > 1;
}

/** Returns a comparison for which `localhost` and `127.0.0.1` are the same. */
async function compareByDns(
  addresses: readonly ServerAddress[],
  timeoutMs: number,
): Promise<SameAddress> {
  const known = new Map<string, string[]>();
  const lookups = [...new Set(addresses.map(({ host }) => host))].map(async (host) => {
    const found = await lookup(host, { all: true });
    known.set(
      host,
      found.map(({ address }) => address),
    );
  });
  await Promise.race([Promise.allSettled(lookups), delay(timeoutMs, null, { ref: false })]);
  return (left, right) => {
    if (formatAddress(left) === formatAddress(right)) return true;
    const these = known.get(left.host) ?? [];
    const those = known.get(right.host) ?? [];
    // A name that resolves to several servers identifies no member.
    const isOne = (ips: string[]): boolean => ips.filter((ip) => !ip.includes(":")).length <= 1;
    const isShared = these.some((ip) => those.includes(ip));
    return left.port === right.port && isShared && isOne(these) && isOne(those);
  };
}
