/**
 * Describes the network as this machine sees it: the addresses of the members' names, and which of
 * their ports accept a connection. A probe sends nothing and closes at once, so it does not replace
 * a connection between servers.
 */
import { lookup } from "node:dns/promises";
import { createConnection } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import type { PeerReport, HostReport } from "../../admin/index.ts";
import { errnoOf, isWildcard } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { PeerAddress } from "../../wire/index.ts";
import { readProc } from "./read-proc.ts";

/** `refused`: the host answers, but nothing listens. `unreachable`: no answer, or no route. */
type PortState = "open" | "refused" | "unreachable";

interface PortRange {
  readonly first: number;
  readonly last: number;
}

const LOOKUP_MS_MAX = 3000;
const CONNECT_MS_MAX = 2000;

export function readPeers({
  servers,
  myId,
}: Pick<ServerConfig, "servers" | "myId">): Promise<PeerReport[]> {
  const reports = [...servers.values()].flatMap(({ sid, addresses }) =>
    addresses.map(async (address): Promise<PeerReport> => {
      const { host } = address;
      const found = await resolveHost(host);
      const isProbed = sid !== myId && found.length > 0 && !isWildcard(host);
      const ports = isProbed ? await probePeer(address) : [];
      return { id: Number(sid), host, addresses: found, ports };
    }),
  );
  return Promise.all(reports);
}

function probePeer({
  host,
  quorumPort,
  electionPort,
}: PeerAddress): Promise<PeerReport["ports"][number][]> {
  const probe = async (
    kind: PeerReport["ports"][number]["kind"],
    port: number,
  ): Promise<PeerReport["ports"][number]> => ({
    kind,
    port,
    state: await probePort(host, port),
  });
  return Promise.all([probe("quorum", quorumPort), probe("election", electionPort)]);
}

/** Returns the addresses of a name, or none. */
export function resolveHost(host: string): Promise<string[]> {
  const found = lookup(host, { all: true }).then(
    (entries) => entries.map(({ address }) => address),
    () => [],
  );
  return Promise.race([found, delay(LOOKUP_MS_MAX, [], { ref: false })]);
}

export function probePort(host: string, port: number): Promise<PortState> {
  const { promise, resolve } = Promise.withResolvers<PortState>();
  const socket = createConnection({ host, port, timeout: CONNECT_MS_MAX });
  socket.once("connect", () => resolve("open"));
  // After a process pause, timers fire before a pending "connect" event.
  socket.once("timeout", () => setImmediate(resolve, "unreachable"));
  socket.on("error", (error) => {
    resolve(errnoOf(error) === "ECONNREFUSED" ? "refused" : "unreachable");
  });
  return promise.finally(() => socket.destroy());
}

export async function readOutgoingPorts(): Promise<HostReport["outgoingPorts"]> {
  const [range] = parseRanges(await readProc("sys/net/ipv4/ip_local_port_range"));
  const reserved = parseRanges(await readProc("sys/net/ipv4/ip_local_reserved_ports"));
  return range === undefined ? null : { ...range, reserved };
}

/** Parses `32768 60999` and `80,8000-8010`. */
function parseRanges(text: string): PortRange[] {
  return Array.from(text.matchAll(/(\d+)(?:[-\t ](\d+))?/gu), ([, first, last = first]) => ({
    first: Number(first),
    last: Number(last),
  }));
}
