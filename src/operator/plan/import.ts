/**
 * Takes over an ensemble that runs elsewhere. No new ensemble is founded: members join the old one,
 * one by one, with unused ids and without a vote. So the old servers stay the quorum, whatever
 * happens to the members. When all members have all data, one reconfiguration gives them the votes
 * of the old servers. It takes a majority of both. The result is an ensemble like any other, and
 * the servers that have left may be stopped.
 */
import { planAdoption, planMarking } from "./adopt.ts";
import { planChildren, planSizes } from "./children.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import type { ImportedServer } from "./ensemble-recorded.ts";
import {
  awaitedVoters,
  hasQuorum,
  isCommitted,
  isImported,
  isAvailable,
  memberOf,
  nameMembers,
  sidsOf,
  type EnsembleView,
} from "./ensemble-view.ts";
import { planReplacement } from "./roll.ts";
import {
  COMPONENTS,
  grow,
  isOversized,
  roleOf,
  wantedSize,
  whyNotJoining,
  whyNoScaleDown,
} from "./scale.ts";

/** The highest id that a voting member can have. */
const SID_MAX = 99;

/** Returns the first step of an ensemble that starts with an import. */
export function planImportBootstrap(view: EnsembleView): EnsembleStep {
  return planAdoption(view) ?? planImport(view);
}

function planImport({ wanted, observed }: EnsembleView): EnsembleStep {
  if (wanted.isHibernated) {
    const reason = "The spec asks for hibernation, and the ensemble has not started yet";
    return { action: { kind: "none" }, reason, progress: "Hibernated" };
  }
  const { importable } = observed;
  if (importable?.kind !== "servers") {
    return wait(importable?.message ?? "The servers to import have not been checked yet");
  }
  const { servers } = importable;
  const firstSid = firstFreeSid(servers);
  if (!hasFreeIds(firstSid, wanted.replicas)) return wait(describeTakenIds(servers));
  const names = nameServers(servers);
  return {
    action: { kind: "recordImporting", firstSid, servers, sizes: { members: 1, observers: 0 } },
    reason: `Members will join old ${names}, with ids from ${firstSid} on`,
    progress: "Importing",
  };
}

/** Returns the first id above the ids of all `servers`. */
export function firstFreeSid(servers: readonly ImportedServer[]): number {
  return Math.max(0, ...servers.map(({ sid }) => sid)) + 1;
}

/** Whether `replicas` members, from `firstSid` on, have ids below those of observers. */
export function hasFreeIds(firstSid: number, replicas: number): boolean {
  return firstSid - 1 + replicas <= SID_MAX;
}

/** Explains why there are too few ids. */
export function describeTakenIds(servers: readonly ImportedServer[]): string {
  const last = String(firstFreeSid(servers) - 1);
  return (
    `Members get the ids after ${last}, the last one of the old servers, and at most ` +
    `${SID_MAX}: give those servers lower ids, or ask for fewer members`
  );
}

/**
 * Records that the import is complete, once no server of the other ensemble is a member any more.
 * The volumes are marked first, so that a recreated object resumes with them and imports nothing.
 */
export function planImported(view: EnsembleView): EnsembleStep | null {
  const { committed } = view.observed;
  if (committed === null || !hasQuorum(view)) return null;
  if (importedMembers(view).length > 0) return null;
  const marking = planMarking(view, "Importing");
  if (marking !== null) return marking;
  const servers = nameServers(view.observed.recorded.imported);
  const reason = `Old ${servers} can be stopped: the members have taken over`;
  return { action: { kind: "recordRunning" }, reason, progress: "Importing" };
}

/** Lets members join the old servers, one more whenever the others have all data. */
export function planFollowing(view: EnsembleView): EnsembleStep | null {
  const { observed, wanted } = view;
  if (observed.committed === null) return null;
  const voters = awaitedVoters(view);
  if (voters.length > 0) {
    const reason = `${nameMembers(view, voters)} must be synchronised first`;
    return { action: { kind: "wait" }, reason, progress: "Waiting" };
  }
  const { sizes, firstSid } = observed.recorded;
  const behind = missingMembers(view).filter((sid) => sidsOf(sizes, firstSid).includes(sid));
  if (behind.length > 0) return wait(`${nameMembers(view, behind)} must catch up`);
  const small = COMPONENTS.find((component) => sizes[component] < wantedSize(wanted, component));
  return small === undefined ? null : grow(view, small);
}

/** Gives the members the votes of the old servers, once all members have all data. */
export function planTakeOver(view: EnsembleView): EnsembleStep | null {
  const { wanted, observed } = view;
  const { committed } = observed;
  if (committed === null) return null;
  if (wanted.import?.takesOver !== true) {
    if (wanted.isHibernated) {
      const reason = "The old servers must leave before the ensemble is hibernated";
      return { action: { kind: "none" }, reason, progress: "Waiting" };
    }
    if (isOversized(view)) {
      return { action: { kind: "wait" }, reason: whyNoScaleDown(view), progress: "Waiting" };
    }
    const reason = "All members have caught up; the old servers stay until takeOver is true";
    return { action: { kind: "none" }, reason, progress: "AsWanted" };
  }
  const members = wantedSids(view);
  const joining = members
    .filter((sid) => !isCommitted(committed, sid))
    .map((sid) => ({ sid, role: roleOf(sid) }));
  const [blocker] = joining.flatMap(({ sid }) => whyNotJoining(view, sid) ?? []);
  if (blocker !== undefined) return wait(blocker);
  const leaving = [...committed.voters, ...committed.observers].filter(
    (sid) => !members.includes(sid),
  );
  const { version: fromVersion } = committed;
  const old = nameServers(observed.recorded.imported);
  return {
    action: { kind: "takeOver", joining, leaving, fromVersion },
    reason: `All members have caught up, and replace old ${old} as voters`,
    progress: "Importing",
  };
}

/**
 * Holds back the deletion of an import while the old servers may count on the members' votes, as
 * during the take-over. Null if the members may end.
 */
export function planWithdrawal(view: EnsembleView): EnsembleStep | null {
  const { committed, members, recorded } = view.observed;
  if (recorded.phase !== "Importing") return null;
  if (committed !== null) {
    const joined = [...committed.voters, ...committed.observers].filter(
      (sid) => sid >= recorded.firstSid,
    );
    if (joined.length === 0 || importedMembers(view).length === 0) return null;
    return wait(
      `${nameMembers(view, joined)} must leave the old ensemble first: use 'reconfig -remove'`,
    );
  }
  if (members.every((member) => hasNoVote(member, recorded.firstSid))) return null;
  // A quorum may serve again once missing pods are back.
  const step = planChildren(view) ?? planSizes(view) ?? planReplacement(view);
  return step ?? wait("Members must leave the old ensemble first, but no quorum is reachable");
}

/** Whether no quorum needs a member: its pod is gone, or it knows that only old servers vote. */
function hasNoVote({ pod, report }: ObservedMember, firstSid: number): boolean {
  return pod === null || report?.voters?.every((sid) => sid < firstSid) === true;
}

/** Returns "server 1 (zk1:2181)" or "servers 1 (zk1:2181) and 2 (zk2:2181)". */
export function nameServers(servers: readonly ImportedServer[]): string {
  const names = servers.map(({ sid, address }) => `${sid} (${address})`);
  const last = names.pop() ?? "none";
  return names.length === 0 ? `server ${last}` : `servers ${names.join(", ")} and ${last}`;
}

/** Returns the servers of the other ensemble that are in the membership. */
export function importedMembers({ observed }: EnsembleView): number[] {
  const { voters = [], observers = [] } = observed.committed ?? {};
  return [...voters, ...observers].filter((sid) => isImported(observed, sid));
}

/** Returns the ids of all wanted members. */
function wantedSids({ wanted, observed }: EnsembleView): number[] {
  const sizes = { members: wanted.replicas, observers: wanted.observers };
  return sidsOf(sizes, observed.recorded.firstSid);
}

/** Returns the wanted members that clients cannot use, or that lack data. */
export function missingMembers(view: EnsembleView): number[] {
  return wantedSids(view).filter((sid) => !isAvailable(view, memberOf(view.observed, sid)));
}

function wait(reason: string): EnsembleStep {
  return { action: { kind: "wait" }, reason, progress: "Importing" };
}
