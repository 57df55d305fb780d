/** Finds the servers to ask: all members of the ensemble, and all that the user has named. */
import { askServer, findMembers, type Member } from "../../../admin/index.ts";
import { wrongValue, EnsembleError, formatAddress, parsePort } from "../../../base/index.ts";
import { ZkError, parseConnectString, type ServerAddress } from "../../../client/index.ts";
import type { Local } from "./gather-file.ts";
import type { GatherOptions, TargetServer } from "./gather-options.ts";

/**
 * @param adminPorts - the value of `--admin-port`.
 * @throws EnsembleError `usage` for a wrong connection string or port.
 */
export async function findTargets(
  servers: string,
  adminPorts: string | undefined,
  local: Local | null,
  options: GatherOptions,
): Promise<TargetServer[]> {
  const named = readServers(servers);
  const adminPortOf = readAdminPorts(adminPorts, named);
  const { members } = await findMembers(servers, options.access);
  const all = [...members, ...(await findDuplicateIds(named, members, options))];
  return all.map((member): TargetServer => {
    const { address, id } = member;
    const port = address && adminPortOf(address);
    const given = address && port ? { admin: { host: address.host, port } } : {};
    const own = local?.running;
    const isOwn = own && (id === null ? member.name === own.name : id === own.id);
    if (!isOwn || member.isForeign === true) return { ...member, ...given };
    return { ...member, ...(own.admin && { admin: own.admin }), ...given, local: local.facts };
  });
}

/**
 * Returns the named servers that the list of members lacks, because another one has their id. While
 * all members have an address, such a server is only another way to one of them.
 */
async function findDuplicateIds(
  named: readonly ServerAddress[],
  members: readonly Member[],
  { access }: GatherOptions,
): Promise<Member[]> {
  const others = named.filter((one) => !members.some(({ name }) => name === formatAddress(one)));
  if (others.length === 0 || members.every(({ address }) => address !== null)) return [];
  const duplicates = others.map(async (address): Promise<Member[]> => {
    const isUp = (await askServer(address, access)).ok;
    return isUp ? [{ name: formatAddress(address), id: null, address }] : [];
  });
  return (await Promise.all(duplicates)).flat();
}

function readServers(servers: string): readonly ServerAddress[] {
  try {
    return parseConnectString(servers).servers;
  } catch (error) {
    if (!(error instanceof ZkError)) throw error;
    throw new EnsembleError("usage", error.message, { cause: error });
  }
}

function readAdminPorts(text: string | undefined, named: readonly ServerAddress[]) {
  const ports = text?.split(",").map((part) => parsePort(part) ?? 0) ?? [];
  const isCountRight = ports.length <= 1 || ports.length === named.length;
  if (!isCountRight || ports.includes(0)) {
    throw wrongValue("--admin-port", text ?? "", "a port, or one for each server of --server");
  }
  return (address: ServerAddress): number | undefined => {
    const index = named.findIndex((one) => formatAddress(one) === formatAddress(address));
    return ports[ports.length === 1 ? 0 : index];
  };
}
