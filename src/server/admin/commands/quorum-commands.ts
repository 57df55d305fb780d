/** Admin commands that report on the ensemble as this server sees it (ZooKeeper 3.9 `Commands`). */
import { formatAddress } from "../../../base/index.ts";
import {
  formatHex,
  participantsOf,
  zxidCounter,
  zxidEpoch,
  type ServerSpec,
} from "../../../wire/index.ts";
import type { ServerFacts } from "../server-facts.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export const quorumCommands: readonly AdminCommand[] = [
  { names: ["leader", "lead"], run: leader },
  {
    names: ["observer_connection_stat_reset", "orst"],
    method: "any",
    run: ({ facts }) => {
      facts.replica.links.resetCounts();
      return {};
    },
  },
  { names: ["observers", "obsr"], run: observers },
  { names: ["voting_view"], run: votingView },
  { names: ["zabstate"], needsServer: false, run: zabState },
];

function leader({ facts }: CommandContext): CommandResult {
  if (!facts.isInQuorum) return { data: { error: "server is not initialized" } };
  const { leaderSid } = facts.replica.peer;
  const address = leaderSid === undefined ? undefined : facts.members.servers.get(leaderSid);
  return {
    data: {
      is_leader: facts.mode === "leader",
      leader_id: leaderSid ?? -1n,
      leader_ip: address?.addresses[0]?.host ?? "",
    },
  };
}

function observers({ facts }: CommandContext): CommandResult {
  const synced = facts.learners.filter(
    ({ stage, isFollower }) => stage === "synced" && !isFollower,
  );
  return {
    data: {
      synced_observers: synced.length,
      observers: synced.map(({ link, sid, reachedZxid }) => {
        const report = facts.replica.links.report(link);
        return {
          remote_socket_address: report === undefined ? "" : `/${report.remoteAddress}`,
          sid,
          established: report === undefined ? -1 : facts.wallTimeOf(report.openedAtMs),
          queued_packets_size: report?.queuedBytes ?? 0,
          packets_received: report?.receivedCount ?? 0,
          packets_sent: report?.sentCount ?? 0,
          requests: report?.requestCount ?? 0,
          last_zxid: reachedZxid,
          last_zxid_hex: formatHex(reachedZxid),
        };
      }),
    },
  };
}

function votingView({ facts }: CommandContext): CommandResult {
  const voters = facts.isInQuorum ? participantsOf(facts.members) : [];
  const view = voters.map((server) => [
    String(server.sid),
    {
      server_addresses: addressesOf(server, "quorumPort"),
      election_addresses: addressesOf(server, "electionPort"),
      client_address: clientAddressOf(facts, server),
      learner_type: server.role,
    },
  ]);
  return { data: { current_config: Object.fromEntries(view) } };
}

function zabState({ facts }: CommandContext): CommandResult {
  const own = facts.isInQuorum ? facts.ownLine : undefined;
  if (own === undefined) return { data: { voting: false, zabstate: "" } };
  const zxid = facts.tree.lastProcessedZxid;
  return {
    data: {
      myid: facts.sid,
      is_leader: facts.mode === "leader",
      quorum_address: describeAddress(own, "quorumPort"),
      election_address: describeAddress(own, "electionPort"),
      client_address: clientAddressOf(facts, own),
      voting: facts.members.servers.get(facts.sid)?.role === "participant",
      last_zxid: formatHex(zxid),
      zab_epoch: zxidEpoch(zxid),
      zab_counter: zxidCounter(zxid),
      zabstate: "broadcast",
    },
  };
}

type PortName = "quorumPort" | "electionPort";

function addressesOf({ addresses }: ServerSpec, port: PortName): string[] {
  return addresses.map((address) => formatAddress({ host: address.host, port: address[port] }));
}

/**
 * Returns a server's client address. This server's own may be in `clientPort`, not its server line.
 */
function clientAddressOf({ config, sid }: ServerFacts, server: ServerSpec): string {
  const { clientAddress } = server;
  if (clientAddress !== undefined)
    return formatAddress({ host: clientAddress.host, port: clientAddress.port });
  if (server.sid !== sid || config.clientPort === null) return "";
  return formatAddress({ host: config.clientPortAddress ?? "0.0.0.0", port: config.clientPort });
}

/** Returns the fields that Java's `MultipleAddresses` shows; a server has one address. */
function describeAddress(server: ServerSpec, port: PortName): Record<string, unknown> {
  const all = addressesOf(server, port);
  const first = all[0] ?? "";
  return {
    empty: all.length === 0,
    all_addresses: all,
    wildcard_addresses: server.addresses.map((address) => `0.0.0.0:${address[port]}`),
    all_ports: server.addresses.map((address) => address[port]),
    all_host_strings: server.addresses.map(({ host }) => host),
    reachable_address: first,
    all_reachable_addresses: all,
    all_reachable_addresses_or_all: all,
    reachable_or_one: first,
    one: first,
  };
}
