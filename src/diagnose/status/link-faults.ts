/** Finds the server to blame for connections between servers that keep failing. No I/O. */
import type { PeerFailure } from "../../admin/index.ts";
import { isWildcard } from "../../base/index.ts";
import { reportOf, type Probe } from "./gather-status.ts";
import type { Problem } from "./problems.ts";

interface Link extends PeerFailure {
  readonly from: Probe;
  readonly to: Probe;
}

interface LinkFault {
  readonly problem: Problem;
  readonly detail: string;
}

/** After this time, nobody reports a failure from before a server's start. */
const NOTICE_MS = 6000;

export function findLinkFault(probe: Probe, probes: readonly Probe[]): LinkFault | null {
  const all = listLinks(probes);
  const links = all.filter(({ stage }) => stage !== "proof");
  const blamed = links.flatMap((link) => {
    const [culprit, problem] = blame(link, links, probes);
    return culprit === probe ? { ...link, problem } : [];
  });
  const [first] = blamed;
  if (first === undefined) return findRefusedId(probe, all);
  const same = blamed.filter(({ problem }) => problem === first.problem);
  const outgoing = same.filter(({ from }) => from === probe);
  const shown = outgoing.length > 0 ? outgoing : same;
  const list = (name: (link: Link) => string): string => [...new Set(shown.map(name))].join(", ");
  const who = outgoing.length > 0 ? "It" : `Server ${list(({ from }) => String(from.member.id))}`;
  const ports = list(({ kind, address }) => `${address} (${kind} port)`);
  const isAlone = outgoing.length === 0 && shown.every(({ from }) => from === first.from);
  const hasWitness = probes.filter((one) => reportOf(one)?.hasDetails === true).length > 2;
  const doubt = ". No other server reports this, so check that server's names and firewall too";
  const detail = `${who} cannot connect to ${ports}: ${(shown[0] ?? first).text}`;
  return {
    problem: first.problem,
    detail: isAlone && hasWitness ? detail + doubt : detail,
  };
}

/** Anybody can state an id, so a refusal says nothing about a member that serves. */
function findRefusedId(probe: Probe, links: readonly Link[]): LinkFault | null {
  const link = links.find(({ to, stage }) => to === probe && stage === "proof");
  if (link === undefined || reportOf(probe)?.mode !== null) return null;
  const { from, address, text } = link;
  const detail = `Server ${String(from.member.id)} cannot confirm its id at ${address}: ${text}`;
  return { problem: "idUnproven", detail };
}

/** Leaves out ports that are closed for a reason which the table shows. */
function listLinks(probes: readonly Probe[]): Link[] {
  const isOpen = (to: Probe, { kind }: PeerFailure): boolean => {
    const report = reportOf(to);
    if (report === undefined || to.member.isForeign === true) return false;
    if (report.causes.some(({ code }) => ["port-taken", "cannot-listen"].includes(code)))
      return false;
    if (report.hasDetails) return (report.openMs ?? 0) >= NOTICE_MS;
    return kind === "election" || report.mode === "leader";
  };
  return probes.flatMap((from) =>
    (reportOf(from)?.peerFailures ?? []).flatMap((failure) => {
      const to = probes.find(({ member }) => member.id === failure.id);
      return to !== undefined && isOpen(to, failure) ? { ...failure, from, to } : [];
    }),
  );
}

/** Blames the end that has failing links with more servers. */
function blame(link: Link, links: readonly Link[], probes: readonly Probe[]): [Probe, Problem] {
  const { from, to, stage, id } = link;
  const hostAt = (probe: Probe): string | undefined =>
    reportOf(probe)?.config?.servers.get(BigInt(id))?.addresses[0]?.host;
  const isOtherHost = (probe: Probe): boolean => {
    const host = hostAt(probe);
    return host !== undefined && !isWildcard(host) && host !== (hostAt(from) ?? host);
  };
  const isBetter = (probe: Probe): boolean =>
    isOtherHost(probe) && !links.some((other) => other.from === probe && other.to === to);
  if (stage === "name" || (stage === "connect" && probes.some(isBetter)))
    return [from, "wrongAddress"];
  const partnersOf = (probe: Probe): number => {
    const own = links.filter((other) => other.from === probe || other.to === probe);
    return new Set(own.map((other) => (other.from === probe ? other.to : other.from))).size;
  };
  const lead = partnersOf(from) - partnersOf(to);
  if (stage === "connect") return lead > 0 ? [from, "cannotDial"] : [to, "portClosed"];
  if (stage === "tls") return [lead > 0 ? from : to, "peerTlsFails"];
  return [lead >= 0 ? from : to, "peerLoginFails"];
}
