/**
 * Builds the planner's observation from processes, directories and the reports of members. A
 * process counts as a pod, and a data directory as a claim. It starts, stops and writes nothing,
 * and decides nothing.
 */
import { dialledHost } from "../../system/ports/index.ts";
import { findFileProblems, needsOf } from "../member-file-problems.ts";
import type { EnsembleTarget, MemberAccess } from "../members/member-access.ts";
import { leaderSidOf } from "../members/member-reports.ts";
import type { EnsembleObserved, Membership, ObservedReport } from "../plan/ensemble-observed.ts";
import { areChildrenCurrent, isFounding, type ChildDecisions } from "./local-children.ts";
import { findLocalFile } from "./local-files.ts";
import type { LocalFolder } from "./local-folder.ts";
import type { LocalProcesses } from "./local-processes.ts";

/** The parts of a local ensemble, to observe and to change. */
export interface LocalParts {
  readonly folder: LocalFolder;
  readonly processes: LocalProcesses;
  readonly members: MemberAccess;
  readonly decisions: Omit<ChildDecisions, "committed">;
}

/** The parts to observe, with earlier knowledge about the members. */
export interface Observable extends LocalParts {
  /** The ensemble to ask members about, and the credentials to use. */
  readonly target: Omit<EnsembleTarget, "members">;
  /** Returns the membership if it is known well enough without asking for it. */
  readonly knownMembership: (reports: ReadonlyMap<number, ObservedReport>) => Membership | null;
  readonly failedHandOvers: (leader: number | null) => number;
}

/** The state of an ensemble at about one moment. */
export interface LocalObservation {
  readonly observed: EnsembleObserved;
  readonly target: EnsembleTarget;
}

/** Observes processes, directories and members. */
export async function observeLocal(
  source: Observable,
  signal: AbortSignal,
): Promise<LocalObservation> {
  const { folder, processes, members, decisions } = source;
  const asked = [...processes.members].filter(([, { isRunning }]) => isRunning);
  const uids = new Map(asked.map(([sid, { uid }]) => [sid, uid]));
  const target: EnsembleTarget = {
    ...source.target,
    members: asked.map(([sid]) => ({ sid, podIp: dialledHost(folder.host) })),
  };
  const reports = await members.readReports(target, signal);
  for (const [sid, uid] of uids) {
    processes.members.get(sid)?.recordRole(uid, reports.get(sid)?.role ?? "none");
  }
  const leader = leaderSidOf(reports);
  const committed = leader === null ? null : await readMembership(source, reports, target, signal);
  const { state } = folder;
  const needs = needsOf(state.saslStep, reports.values());
  const observed: EnsembleObserved = {
    recorded: { ...state, firstSid: 1, imported: [], recovery: null },
    children: {
      isCurrent: areChildrenCurrent(folder, { ...decisions, committed }),
      isSettled: true,
      isFounding: isFounding(folder),
      sizes: processes.sizes,
      // Directories have no size that could be too small.
      outgrown: [],
    },
    committed,
    members: joinMembers(source, reports, committed),
    failedHandOvers: source.failedHandOvers(leader),
    importable: null,
    fileProblems: findFileProblems(decisions.config, needs, findLocalFile),
  };
  return { observed, target };
}

async function readMembership(
  { members, knownMembership }: Observable,
  reports: ReadonlyMap<number, ObservedReport>,
  target: EnsembleTarget,
  signal: AbortSignal,
): Promise<Membership | null> {
  return knownMembership(reports) ?? (await members.readMembership(target, signal));
}

/** Returns every member that has a process, data, or a place in the membership. */
function joinMembers(
  { folder, processes }: Observable,
  reports: ReadonlyMap<number, ObservedReport>,
  committed: Membership | null,
): EnsembleObserved["members"] {
  const claims = folder.findClaims();
  const sids = new Set([
    ...processes.members.keys(),
    ...claims.keys(),
    ...(committed?.voters ?? []),
    ...(committed?.observers ?? []),
  ]);
  return [...sids]
    .sort((left, right) => left - right)
    .map((sid) => {
      const report = reports.get(sid) ?? null;
      const claim = claims.get(sid);
      const member = processes.members.get(sid);
      return {
        sid,
        pod: member?.observePod(processes.isWanted(sid), report) ?? null,
        claims: claim === undefined ? [] : [claim],
        report,
        settingsDigest: member?.settingsDigest,
      };
    });
}
