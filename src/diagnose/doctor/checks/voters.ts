/** Finds voters that add no safety: too few, an even number, or too many in one place. */
import { isLoopback, isWildcard } from "../../../base/index.ts";
import type { QuorumConfig } from "../../../wire/index.ts";
import { votersOf } from "../../status/quorum-margin.ts";
import { given, optional, subjectsOf, warning, type Check, type Outcome } from "../check.ts";
import type { Facts, Subject } from "../facts.ts";
import { formatIds, isQuorum } from "../settings.ts";

export const voters: Check = {
  name: "voters",
  passMessage: "the ensemble survives the loss of any one host",
  run: (facts) =>
    subjectsOf(facts).flatMap((subject) =>
      given(subject, subject.members, (members) => evaluate(subject, members, facts)),
    ),
};

function evaluate(subject: Subject, members: QuorumConfig | null, facts: Facts): Outcome[] {
  const count = members === null ? 1 : votersOf(members).length;
  if (members === null || count < 3) {
    const what = count === 2 ? "There are 2 voters, and both are needed" : "There is one voter";
    return [warning(subject, `${what}: any failure stops the service`, "Run 3 voters on 3 hosts")];
  }
  const outcomes = evaluateFailureDomains(subject, members, facts);
  if (count % 2 === 1 || members.groups.size > 0) return outcomes;
  const problem = `${count} voters tolerate no more failures than ${count - 1}`;
  return [warning(subject, problem, "Add a voter, or make one an observer"), ...outcomes];
}

/** Reports the smallest failure domain whose loss breaks quorum. */
function evaluateFailureDomains(
  subject: Subject,
  members: QuorumConfig,
  { servers }: Facts,
): Outcome[] {
  const placementOf = (id: number) => servers.find((server) => server.id === id)?.placement;
  const kinds: Record<string, (id: number) => string | undefined> = {
    host: (id) => hostOf(subject, members, id),
    node: (id) => placementOf(id)?.node,
    zone: (id) => placementOf(id)?.zone,
  };
  const all = votersOf(members);
  for (const [kind, placeOf] of Object.entries(kinds)) {
    for (const [place, ids] of Map.groupBy(all, placeOf)) {
      const rest = all.filter((id) => !ids.includes(id));
      if (place === undefined || isQuorum(members, rest)) continue;
      const problem = `The loss of ${kind} ${place} stops the service: it has ${formatIds(ids)}`;
      return [warning(subject, problem, `Spread the voters over at least 3 ${kind}s`)];
    }
  }
  return [];
}

/** Two names of one address are one host, and so are all loopback addresses. */
function hostOf(subject: Subject, { servers }: QuorumConfig, id: number): string | undefined {
  const name = servers.get(BigInt(id))?.addresses[0]?.host;
  if (name === undefined || isWildcard(name)) return undefined;
  const peer = optional(subject.host)?.peers.find(({ host }) => host === name);
  const address = peer?.addresses.toSorted()[0] ?? name;
  return isLoopback(address) ? "localhost" : address;
}
