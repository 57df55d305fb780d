/** Finds ports between servers that are closed, and ports that other programs have or may take. */
import type { HostReport, PeerReport } from "../../../admin/index.ts";
import { error, gap, given, optional, subjectsOf, warning } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import { UnavailableFact, type Facts, type Subject } from "../facts.ts";
import { clientPortsOf, metricsEndpointOf, ownLineOf } from "../settings.ts";
import { portsOfLine, sharesId } from "./ids.ts";

const NO_RANGE = new UnavailableFact(
  "only Linux reports its ephemeral port range",
  "keep the server's ports below 32768",
);
const PEER_DOWN = new UnavailableFact(
  "some members refuse connections, and may be down",
  "run the doctor again when all are running",
);

export const ports: Check = {
  name: "ports",
  passMessage: "the servers can reach each other, and have no port conflicts",
  run: (facts) => [
    ...evaluateTaken(facts),
    ...subjectsOf(facts).flatMap((subject) =>
      given(subject, subject.host, (host) => [
        ...host.peers.flatMap((peer) => evaluatePeer(subject, peer, facts)),
        ...evaluateOwn(subject, host),
      ]),
    ),
  ],
};

/** The other process may be a healthy server, so never advise stopping it. */
function evaluateTaken({ file }: Facts): Outcome[] {
  if (file === null) return [];
  const fixOf = (port: number): string => {
    if (!portsOfLine(file).includes(port)) {
      return "Choose another port, unless that program is not needed ('ss -tanp' names it)";
    }
    return sharesId(file)
      ? "Two servers seem to have the same id: see the ids check"
      : "If it is a server of this ensemble ('ss -tanp' names it), one of the two has a wrong " +
          "myid. Otherwise choose another port";
  };
  return file.takenPorts.map((port) =>
    error(file, `Another program listens on ${port}`, fixOf(port)),
  );
}

function evaluatePeer(subject: Subject, peer: PeerReport, { servers }: Facts): Outcome[] {
  const target = servers.find(({ id }) => id === peer.id)?.state;
  const isUp = target?.kind === "answers";
  // A ZooKeeper server opens its quorum port only while it leads.
  const hasQuorumPort = isUp && (target.isEnsemble || target.mode === "leader");
  const closed = peer.ports.filter(({ kind, state }) => {
    const shouldListen = kind === "quorum" ? hasQuorumPort : isUp;
    return state === "unreachable" || (state === "refused" && shouldListen);
  });
  if (closed.length === 0 || target?.kind === "silent") {
    const mayBeDown = peer.ports.some(({ kind, state }) => kind === "election" && state !== "open");
    return mayBeDown ? [gap(subject, PEER_DOWN)] : [];
  }
  const list = closed.map(({ kind, port }) => `${kind} port ${port}`).join(" and ");
  const problem = `Cannot connect to the ${list} of server ${peer.id} at ${peer.host}`;
  const fix = "Open both ports in both directions, in every firewall between the servers";
  if (!isUp) return [warning(subject, problem, `Check that the machine is up. ${fix}`)];
  const listens = `Check that server ${peer.id} listens at this address`;
  return [error(subject, `${problem}, though that server is up`, `${fix}. ${listens}`)];
}

function evaluateOwn(subject: Subject, { outgoingPorts }: HostReport): Outcome[] {
  const own = ownPortsOf(subject);
  const twice = own.filter((port, index) => own.indexOf(port) < index);
  const outcomes: Outcome[] = twice.map((port) =>
    error(subject, `Port ${port} is used for two purposes`, "Give each purpose its own port"),
  );
  if (outgoingPorts === null) return [...outcomes, gap(subject, NO_RANGE)];
  const isIn = (port: number, { first, last }: { first: number; last: number }): boolean =>
    port >= first && port <= last;
  const exposed = [...new Set(own)].filter(
    (port) => isIn(port, outgoingPorts) && !outgoingPorts.reserved.some((one) => isIn(port, one)),
  );
  if (exposed.length === 0) return outcomes;
  const range = `ip_local_port_range (${outgoingPorts.first} to ${outgoingPorts.last})`;
  const problem = `Any outgoing connection may take port ${exposed.join(", ")}: it is in ${range}`;
  const fix = "Use ports outside the range, or add them to net.ipv4.ip_local_reserved_ports";
  return [...outcomes, warning(subject, problem, fix)];
}

function ownPortsOf(subject: Subject): number[] {
  const settings = optional(subject.settings);
  const line = ownLineOf(subject)?.addresses[0];
  const all = [
    ...(settings ? clientPortsOf(subject, settings).map(({ port }) => port) : []),
    line?.quorumPort,
    line?.electionPort,
    settings && metricsEndpointOf(settings)?.port,
  ];
  return all.filter((port): port is number => port !== undefined && port > 0);
}
