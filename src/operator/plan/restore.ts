/**
 * Restores an ensemble to a point in time (decision 0018).
 *
 * The voters first stage the data on their volumes, while they serve. Until a majority has it, the
 * restore can be cancelled. Then the ensemble gets a new identity, and each member switches by
 * itself. If too few members run for that, the steps are those of a recovery: all members stop,
 * and the first one gets the data when it starts.
 */
import { isMajority } from "../../base/index.ts";
import { formatHex, zxidEpoch } from "../../wire/index.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import type { RecordedRecovery } from "./ensemble-recorded.ts";
import {
  isHealthy,
  isToHibernate,
  isVolumeTerminating,
  memberOf,
  nameMembers,
  recordedVoters,
  sidsOf,
  type EnsembleView,
} from "./ensemble-view.ts";
import { isOffered, type OfferedRestore } from "./ensemble-wanted.ts";
import { lastZxidOf } from "./last-zxid.ts";

type AcceptedRestore = OfferedRestore & { readonly ensembleUid: string };

/** Returns the next step of a restore; null if there is none, or it waits for members. */
export function planRestore(view: EnsembleView): EnsembleStep | null {
  const { recorded } = view.observed;
  const { staging = null } = recorded;
  const restore = acceptedRestore(view);
  if (restore === null) {
    if (staging === null) return null;
    const reason = "The restore was cancelled, or its data is no longer offered";
    return { action: { kind: "recordStaging", offer: null }, reason, progress: "Restoring" };
  }
  const voters = votersOf(view);
  if (!canStage(view, voters)) return beginAlone(view, restore);
  const { source, checksum } = restore;
  if (staging?.source !== source || staging.checksum !== checksum) {
    const reason = "The members keep serving while they download the restored data";
    return {
      action: { kind: "recordStaging", offer: { source, checksum } },
      reason,
      progress: "Restoring",
    };
  }
  const isReady = view.observed.children.isCurrent && awaitedVoters(view, voters).length === 0;
  return isReady ? switchOver(view, restore, voters) : null;
}

/** Says which members a restore waits for, and why; null if none does. */
export function describeStaging(view: EnsembleView): string | null {
  if ((view.observed.recorded.staging ?? null) === null) return null;
  const awaited = awaitedVoters(view, votersOf(view));
  const sids = awaited.map(({ sid }) => sid);
  const waiting = `${nameMembers(view, sids)} must download the restored data before the switch`;
  const [problem] = awaited.flatMap((member) => {
    const { sid, report } = member;
    const name = nameMembers(view, [sid]);
    if (report === null) return [`${name} is unreachable`];
    if (!hasTriedSettings(member)) return [`${name} must run with the newest settings first`];
    return report.staged?.problem ? [`${name}: ${report.staged.problem}`] : [];
  });
  return problem === undefined ? waiting : `${waiting}. ${problem}`;
}

/** Returns the data that replaces this ensemble's; null without the user's consent. */
function acceptedRestore(view: EnsembleView): AcceptedRestore | null {
  const { restore } = view.wanted;
  const { ensembleUid } = view.observed.recorded;
  if (ensembleUid === null || !isOffered(restore) || isToHibernate(view)) return null;
  return restore.ensembleUid === ensembleUid ? { ...restore, ensembleUid } : null;
}

/**
 * Returns the voters of the newest membership that is known. They are the voters afterwards, too.
 * So a majority that has switched leaves no quorum with the former data.
 */
function votersOf({ observed }: EnsembleView): ObservedMember[] {
  const { committed, members, recorded } = observed;
  const [newest] = members
    .flatMap(({ report }) => (report?.voters?.length ? [report] : []))
    .sort((a, b) => Number(b.configVersion - a.configVersion));
  const sids = committed?.voters ?? newest?.voters ?? recordedVoters(recorded);
  return sids.map((sid) => memberOf(observed, sid));
}

/** False if too few voters have run for a long time. One that still starts reports no staging. */
function canStage({ observed }: EnsembleView, voters: readonly ObservedMember[]): boolean {
  if (observed.committed !== null || observed.isDownForLong !== true) return true;
  const able = voters.filter(({ report }) => report?.staged !== undefined);
  return isMajority(able.length, voters.length);
}

/**
 * Returns the voters without whose data there is no switch. A majority must have it, and so must
 * every voter that serves, so that the ensemble is no weaker afterwards.
 */
function awaitedVoters(view: EnsembleView, voters: readonly ObservedMember[]): ObservedMember[] {
  const lacking = voters.filter((member) => !hasStaged(view, member));
  if (!isMajority(voters.length - lacking.length, voters.length)) return lacking;
  return lacking.filter((member) => isHealthy(view, member));
}

function hasStaged({ observed }: EnsembleView, member: ObservedMember): boolean {
  const { pod, report } = member;
  if (pod?.state !== "running" || isVolumeTerminating(member) || !report?.staged) return false;
  const { ensembleUid, isWhole } = report.staged;
  const isWanted = ensembleUid === observed.recorded.staging?.ensembleUid;
  return isWhole && isWanted && hasTriedSettings(member);
}

/** The switch starts all servers again. Settings that none has started with might fail in all. */
function hasTriedSettings({ report, settingsDigest }: ObservedMember): boolean {
  if (settingsDigest === undefined) return true;
  return report?.settings?.digest === settingsDigest && !report.settings.awaitsRestart;
}

function switchOver(
  view: EnsembleView,
  restore: AcceptedRestore,
  members: readonly ObservedMember[],
): EnsembleStep {
  const voters = members.map(({ sid }) => sid);
  const epochs = view.observed.members.flatMap((member) => [
    member.report?.epoch ?? 0,
    zxidEpoch(member.report?.configVersion ?? 0n),
    zxidEpoch(lastZxidOf(member) ?? 0n),
  ]);
  const staged = { voters, epoch: Math.max(0, ...epochs) };
  const loss = lossOf(view, restore, Math.min(...voters));
  return replaceData({ operation: "stagedRestore", ...loss, staged });
}

function beginAlone(view: EnsembleView, restore: AcceptedRestore): EnsembleStep {
  const { observed } = view;
  const { recorded } = observed;
  const first = recordedVoters(recorded).find((sid) => canBegin(memberOf(observed, sid)));
  const survivor = first ?? recorded.firstSid;
  return replaceData({
    operation: "unstagedRestore",
    survivor,
    ...lossOf(view, restore, survivor),
  });
}

/** Whether a member runs and has a volume, so that its pod will probably start again. */
function canBegin({ pod, claims }: ObservedMember): boolean {
  const isRunning = pod?.state === "running" && pod.trouble === null;
  return isRunning && claims.every(({ state }) => state === "bound");
}

function lossOf({ observed }: EnsembleView, restore: AcceptedRestore, first: number) {
  const { source, zxid, ensembleUid: lostUid, archiveEnds } = restore;
  const { sizes, firstSid } = observed.recorded;
  const sids = sidsOf(sizes, firstSid).filter((sid) => sid !== first);
  const others = sids.map((sid) => ({ sid, zxid: lastZxidOf(memberOf(observed, sid)) }));
  return { lostUid, zxid, others, source, ...(archiveEnds && { archiveEnds }) };
}

function replaceData(recovery: Extract<RecordedRecovery, { source: string }>): EnsembleStep {
  const action = { kind: "recordRecovery", ...recovery } as const;
  return { action, reason: describeRestore(recovery), progress: "Restoring" };
}

/** Replaces a pod that cannot take part in a switch, if the spec has changed since. */
export function planFailedPod(view: EnsembleView): EnsembleStep | null {
  const { children, members } = view.observed;
  for (const { sid, pod } of children.isSettled ? members : []) {
    if (pod === null || pod.isCurrent || pod.state === "terminating") continue;
    if (pod.trouble === null || pod.isReady || isVolumeTerminating(memberOf(view.observed, sid)))
      continue;
    const action = { kind: "deletePod", sid, uid: pod.uid, reason: "OutOfDateAndUnready" } as const;
    return {
      action,
      reason: `${nameMembers(view, [sid])} is out of date and failing`,
      progress: "Restoring",
    };
  }
  return null;
}

/** Describes the data that the members get. */
export function describeRestore({ zxid }: { readonly zxid: bigint }): string {
  return `The members are being restored from an archive to ${formatHex(zxid)}`;
}
