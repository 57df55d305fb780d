/** Finds servers with different member lists or settings, and servers of more than one ensemble. */
import { isWildcard } from "../../../base/index.ts";
import type { QuorumConfig, ServerSpec } from "../../../wire/index.ts";
import { NEEDS_ENSEMBLE, error, gap, optional, subjectsOf, warning } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import { UnavailableFact, type Facts, type ServerFacts, type Subject } from "../facts.ts";
import { textOf } from "../settings.ts";

/** If these differ, members drop out, or a client's results depend on its server or the leader. */
const MUST_AGREE = [
  ...["tickTime", "initLimit", "syncLimit", "observerMasterPort", "sslQuorum"],
  ...["reconfigEnabled", "extendedTypesEnabled", "emulate353TTLNodes", "closeSessionTxn.enabled"],
  ...["localSessionsEnabled", "enforceQuota", "skipACL", "DigestAuthenticationProvider.digestAlg"],
  ...["quorum.auth.enableSasl", "enforce.auth.enabled", "sessionRequireClientSASLAuth"],
];

const SAME_LINES = "Give all servers the same server.N lines, and restart them one at a time";

export const lists: Check = {
  name: "lists",
  passMessage: "all servers belong to one ensemble, and have the same member list",
  run: (facts) => {
    if (facts.servers.length === 0) return [gap([], NEEDS_ENSEMBLE)];
    const ensembles = findEnsembles(facts.servers);
    return ensembles.length > 0 ? ensembles : [...compareLists(facts), ...compareSettings(facts)];
  },
};

function findEnsembles(servers: readonly ServerFacts[]): Outcome[] {
  const answers = servers.flatMap((server) =>
    server.state.kind === "answers" ? { ...server, ...server.state } : [],
  );
  const leaders = answers.filter(({ mode }) => mode === "leader" || mode === "standalone");
  const marked = Map.groupBy(answers, ({ ensembleId }) => ensembleId);
  marked.delete(null);
  const foreign = answers.filter(({ isForeign }) => isForeign);
  const problem = "These servers belong to different ensembles: clients see different data";
  const fix = "Keep one ensemble in the connection string, or correct the server.N lines";
  if (leaders.length > 1) {
    const modes = leaders.map(({ mode }) => mode).join(", ");
    return [error(leaders, `${problem} (their modes: ${modes})`, fix)];
  }
  if (marked.size > 1) return [error([...marked.values()].flatMap(first), problem, fix)];
  const own = first(answers.filter(({ isForeign }) => !isForeign));
  return foreign.length > 0 ? [error([...own, ...foreign], problem, fix)] : [];
}

function compareSettings({ servers }: Facts): Outcome[] {
  return MUST_AGREE.flatMap((key) => {
    const known = servers.flatMap(({ name, conf, settings }) => {
      const all = optional(settings);
      const value = conf?.get(key) ?? (all && textOf(all, key));
      return value ? { name, value } : [];
    });
    if (new Set(known.map(({ value }) => value.toLowerCase())).size <= 1) return [];
    const values = known.map(({ name, value }) => `${value} on ${name}`).join(", ");
    const fix = "Set the same value on all servers, and restart them one at a time";
    return warning([], `${key} differs between servers: ${values}`, fix);
  });
}

function first<Item>(items: readonly Item[]): Item[] {
  return items.slice(0, 1);
}

/** Compares each list with the one that most servers have. */
function compareLists(facts: Facts): Outcome[] {
  const known = subjectsOf(facts).flatMap((subject) => {
    const members = optional(subject.members);
    return members === undefined ? [] : { subject, members };
  });
  const agreeing = (members: QuorumConfig | null): number =>
    known.filter((other) => differences(members, other.members).length === 0).length;
  // The file comes first, and loses a tie against a running server.
  const usual = known.toSorted((a, b) => agreeing(a.members) - agreeing(b.members)).at(-1);
  return subjectsOf(facts).flatMap((subject): Outcome[] => {
    if (subject.members instanceof UnavailableFact) return [gap(subject, subject.members)];
    // A server that waits for `reconfig` must have its own line; the check `service` reports it.
    const member = facts.status?.members.find(({ name }) => name === subject.name);
    if (member?.problem === "notMember") return [];
    return usual === undefined ? [] : report(subject, subject.members, usual);
  });
}

function report(
  subject: Subject,
  members: QuorumConfig | null,
  usual: { readonly subject: Subject; readonly members: QuorumConfig | null },
): Outcome[] {
  const found = differences(members, usual.members);
  if (found.length === 0) return [];
  const texts = found.map(({ text }) => text).join("; ");
  const problem = `Its member list differs from that of ${usual.subject.name}: ${texts}`;
  return [(found.some(({ isGrave }) => isGrave) ? error : warning)(subject, problem, SAME_LINES)];
}

/** A difference is grave if the servers count different quorums. */
function differences(own: QuorumConfig | null, other: QuorumConfig | null) {
  const sids = new Set([...(own?.servers.keys() ?? []), ...(other?.servers.keys() ?? [])]);
  const found = [...sids].flatMap((sid) => {
    const here = own?.servers.get(sid);
    const there = other?.servers.get(sid);
    if (here !== undefined && there !== undefined && isSameLine(here, there)) return [];
    const isGrave = (here?.role === "participant") !== (there?.role === "participant");
    return { text: `server.${sid} is ${describe(here)} here, ${describe(there)} there`, isGrave };
  });
  const rulesOf = (config: QuorumConfig | null): string =>
    [...(config?.groups ?? []), ...(config?.weights ?? [])].join(" ");
  if (rulesOf(own) === rulesOf(other)) return found;
  return [...found, { text: "the groups or weights are not the same", isGrave: true }];
}

/** Servers in containers often have a wildcard in their own line. */
function isSameLine(left: ServerSpec, right: ServerSpec): boolean {
  const isAny = [left, right].some(({ addresses }) =>
    addresses.some(({ host }) => isWildcard(host)),
  );
  return isAny ? left.role === right.role : describe(left) === describe(right);
}

function describe(line: ServerSpec | undefined): string {
  if (line === undefined) return "missing";
  const addresses = line.addresses.map((at) => `${at.host}:${at.quorumPort}:${at.electionPort}`);
  return addresses.sort().join("|") + (line.role === "observer" ? ":observer" : "");
}
