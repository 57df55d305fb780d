/** Builds the status fields about members: the last known state of each, and their numbers. */
import type { MemberStatus } from "../api/status-schema.ts";
import { formatHex } from "../../wire/index.ts";
import type { EnsembleObserved, ObservedMember, PodProblem } from "./ensemble-observed.ts";
import {
  componentOf,
  isAvailable,
  isImported,
  expectedMembers,
  viewEnsemble,
} from "./ensemble-view.ts";
import type { EnsembleView } from "./ensemble-view.ts";
import type { EnsembleWanted } from "./ensemble-wanted.ts";
import { lastZxidOf } from "./last-zxid.ts";
import { hasOldMembers } from "./old-releases.ts";
import { isStranded } from "./relocate.ts";

/** The status fields about members. The adapter adds their names. */
export interface MembersStatus {
  /** By ascending id. */
  readonly members: readonly Omit<MemberStatus, "name">[];
  /** The member that leads a quorum; null if there is none, or if an imported server leads. */
  readonly leaderSid: number | null;
  /** Number of voting members that must exist now, and how many of them serve. */
  readonly replicas: number;
  readonly readyReplicas: number;
  /** Members that serve, out of the wanted ones, such as "3/3". */
  readonly memberSummary: string;
}

const POD_PROBLEMS: Readonly<Record<PodProblem, string>> = {
  unschedulable: "PodUnschedulable",
  imageUnavailable: "ImageUnavailable",
  foreignVolume: "VolumeForeign",
  crashLooping: "MemberFailing",
};

const DISK_PROBLEMS = {
  foreign: "VolumeForeign",
  incomplete: "VolumeIncomplete",
  quarantined: "VolumeQuarantined",
} as const;

/** Returns the status fields about members. */
export function describeMembers(wanted: EnsembleWanted, observed: EnsembleObserved): MembersStatus {
  const view = viewEnsemble(wanted, observed);
  const all = expectedMembers(view).filter(({ sid }) => !isImported(observed, sid));
  const serving = all.filter((member) => isReady(view, member));
  return {
    members: all.map((member) => describeMember(view, member)),
    leaderSid: all.find(({ sid }) => sid === view.leader?.sid)?.sid ?? null,
    replicas: observed.recorded.sizes.members,
    readyReplicas: serving.filter(({ sid }) => componentOf(sid) === "members").length,
    memberSummary: `${serving.length}/${wanted.replicas + wanted.observers}`,
  };
}

/** The operator reads no report of an old release, so the pod's probe decides. */
function isReady(view: EnsembleView, member: ObservedMember): boolean {
  return hasOldMembers(view.observed) ? member.pod?.isReady === true : isAvailable(view, member);
}

function describeMember(view: EnsembleView, member: ObservedMember): Omit<MemberStatus, "name"> {
  const { sid, report, node, oldRelease } = member;
  const ready = isReady(view, member);
  const reason = ready ? {} : { reason: whyNotReady(view, member) };
  const zxid = lastZxidOf(member);
  const known = {
    ...(zxid === null ? {} : { zxid: formatHex(zxid) }),
    ...(node === undefined ? {} : { node: node.name }),
    ...(typeof node?.podUid === "string" ? { podUid: node.podUid } : {}),
    ...(oldRelease === undefined ? {} : { oldRelease }),
  };
  if (report === null) return { id: sid, role: "none", ...known, ready, ...reason };
  return {
    id: sid,
    role: report.role === "learner" ? "observer" : report.role,
    ...known,
    ...(report.lag === null ? {} : { lag: report.lag }),
    configVersion: formatHex(report.configVersion),
    ready,
    ...reason,
  };
}

function whyNotReady(view: EnsembleView, member: ObservedMember): string {
  const { pod, report, node } = member;
  if (node?.state === "lost" && isStranded(view, member)) return "NodeLost";
  if (pod === null) return "PodMissing";
  if (pod.state === "terminating") return "PodTerminating";
  const trouble = pod.trouble ?? pod.containerTrouble;
  if (trouble !== undefined) return POD_PROBLEMS[trouble];
  if (pod.state === "pending") return "PodPending";
  if (report === null) return "NoAnswer";
  if (report.diskProblem !== null) return DISK_PROBLEMS[report.diskProblem];
  return "NotSynchronised";
}
