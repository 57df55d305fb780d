/**
 * Heals members that are not healthy. The servers do most of this themselves: a server with an
 * empty volume gets all data before it votes again. What is left are claims and pods that
 * Kubernetes would not replace. The operator does not touch a volume with the data of another
 * ensemble, because that data belongs to somebody.
 */
import type { DeletionReason, EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember, ObservedPod } from "./ensemble-observed.ts";
import {
  awaitedVoters,
  hasQuorumWithout,
  isVolumeTerminating,
  expectedMembers,
  nameMembers,
  type EnsembleView,
} from "./ensemble-view.ts";
import { planHandOver } from "./hand-over.ts";
import { terminatingMembers } from "./roll.ts";

/** Restarts in a row before the operator tries a new pod: about 20 minutes with the back-off. */
const RESTARTS_MAX = 8;

/**
 * Heals a member if all other voters are healthy and a majority by themselves, because the member's
 * data may be lost; null if there is nothing to heal now.
 */
export function planHealing(view: EnsembleView): EnsembleStep | null {
  const { committed } = view.observed;
  if (committed === null || terminatingMembers(view).length > 0) return null;
  const awaited = awaitedVoters(view);
  for (const member of expectedMembers(view)) {
    if (awaited.some((sid) => sid !== member.sid)) continue;
    const isVoter = committed.voters.includes(member.sid);
    if (isVoter && !hasQuorumWithout(view, member.sid)) continue;
    const step = healMember(view, member);
    if (step !== null) return step;
  }
  return null;
}

function healMember(view: EnsembleView, member: ObservedMember): EnsembleStep | null {
  const { sid, pod, claims } = member;
  const name = nameMembers(view, [sid]);
  const lost = claims.find(({ state }) => state === "lost");
  if (lost !== undefined) {
    const action = { kind: "deleteClaim", sid, name: lost.name, uid: lost.uid } as const;
    return { action, reason: `${name} lost its volume permanently`, progress: "Healing" };
  }
  if (pod === null) return null;
  if (isVolumeTerminating(member)) {
    const reason = `The volume of ${name.toLowerCase()} was deleted, but its pod still uses it`;
    const handOver = planHandOver(view, sid, { reason, progress: "Healing", mayLead: () => true });
    return handOver ?? replacePod(sid, pod, "VolumeGone", reason);
  }
  if (isCrashLooping(member, pod)) {
    return replacePod(sid, pod, "CrashLooping", `${name} keeps crashing`);
  }
  return null;
}

function isCrashLooping({ report }: ObservedMember, pod: ObservedPod): boolean {
  if (report?.diskProblem === "foreign") return false;
  return pod.trouble === "crashLooping" && pod.restarts >= RESTARTS_MAX && !pod.isReady;
}

function replacePod(
  sid: number,
  { uid }: ObservedPod,
  why: DeletionReason,
  reason: string,
): EnsembleStep {
  return { action: { kind: "deletePod", sid, uid, reason: why }, reason, progress: "Healing" };
}
