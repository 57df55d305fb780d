/**
 * Resumes an ensemble from its volumes after its object was deleted and recreated. The operator
 * marks a claim with the ensemble's identity once a member reports that ensemble's data, and not
 * before. So a marked claim proves that the ensemble has served. Such an ensemble must not form
 * again, not even if some of its volumes are gone. Its members continue with the data that is left,
 * if a majority of them still has it.
 *
 * A recovery or a restore is marked on all claims before any volume changes. So the claims say
 * which identity is the newest, and what is left to do.
 */
import type { EnsembleAction, EnsembleStep } from "./ensemble-action.ts";
import type { ObservedClaim, ObservedMember } from "./ensemble-observed.ts";
import type { Recorded, Renewal, Sizes } from "./ensemble-recorded.ts";
import { isCaughtUp, nameMembers, sizesCovering, type EnsembleView } from "./ensemble-view.ts";
import { formerUidsOf, sourceOf } from "./record.ts";

type MarkClaim = Extract<EnsembleAction, { readonly kind: "markClaim" }>;

/** Returns the first step of an ensemble that has marked volumes; null if there are none. */
export function planAdoption(view: EnsembleView): EnsembleStep | null {
  const { observed } = view;
  const claims = observed.members.flatMap((member) => member.claims);
  const renewals = claims.flatMap(({ renewal }) => renewal ?? []);
  const marks = [...claims, ...renewals].flatMap(({ ensembleUid }) => ensembleUid ?? []);
  const former = renewals.flatMap(({ recovery }) => formerUidsOf(recovery));
  const uids = new Set(marks.filter((uid) => !former.includes(uid)));
  const [ensembleUid] = uids;
  if (ensembleUid === undefined) return null;
  if (uids.size > 1) {
    return {
      action: { kind: "wait" },
      reason: describeMixedVolumes(claims, uids),
      progress: "Waiting",
    };
  }
  // An orphaned pod keeps its deleted volume until the pod is replaced, while the others serve.
  const isLeaving = ({ claims: own, pod }: ObservedMember): boolean =>
    pod?.isOrphan !== true && own.some(({ state }) => state === "terminating");
  if (observed.members.some(isLeaving)) {
    const reason = "Some volumes of an ensemble of this name are being deleted";
    return { action: { kind: "wait" }, reason, progress: "Waiting" };
  }
  // A member whose claim has no mark may still have a vote. If it has none, it leaves again.
  const voters = observed.members.flatMap((each) => (each.claims.length > 0 ? [each.sid] : []));
  const firstSid = Math.max(...claims.map((claim) => claim.firstSid));
  const sizes: Sizes = sizesCovering({ version: 0n, voters, observers: [] }, firstSid);
  const reason = `${nameMembers(view, voters)} already had volumes, so the ensemble resumes`;
  const renewal = renewals.find((one) => one.ensembleUid === ensembleUid);
  const isRecovering = claims.every((claim) => claim.ensembleUid !== ensembleUid);
  const past = renewal && { recovery: renewal.recovery, isRecovering };
  const action = { kind: "recordAdopted", ensembleUid, firstSid, sizes, ...past } as const;
  return { action, reason, progress: "Waking" };
}

function describeMixedVolumes(claims: readonly ObservedClaim[], uids: ReadonlySet<string>): string {
  const groups = [...uids].map((uid) => {
    const own = claims.filter((claim) => (claim.renewal ?? claim).ensembleUid === uid);
    return `${own.map(({ name }) => name).join(", ")} to ${uid}`;
  });
  return (
    `The volumes belong to different ensembles: ${groups.join("; ")}. Delete the claims of the ` +
    "one that is not wanted"
  );
}

/** Returns a claim to mark, whose member has all data of this ensemble; null if there is none. */
export function findUnmarked(view: EnsembleView): MarkClaim | null {
  const { recorded } = view.observed;
  const { ensembleUid } = recorded;
  if (ensembleUid === null) return null;
  for (const member of view.observed.members) {
    if (member.report?.ensembleUid !== ensembleUid || !isCaughtUp(view, member)) continue;
    const claim = member.claims.find(
      (each) =>
        each.state === "bound" &&
        (each.ensembleUid !== ensembleUid ||
          each.hasStaleMarks === true ||
          lacksRenewal(each, recorded)),
    );
    if (claim !== undefined) return markOf(member, { ...claim, ensembleUid }, recorded);
  }
  return null;
}

/** Marks a recovery or a restore on a claim that lacks it; null if none does. */
export function planRenewalMark({ observed }: EnsembleView): EnsembleStep | null {
  const { recorded, members } = observed;
  const { ensembleUid, recovery } = recorded;
  if (recovery === null) return null;
  const isOurs = ({ ensembleUid: mark }: ObservedClaim): boolean =>
    mark === null || mark === ensembleUid || formerUidsOf(recovery).includes(mark);
  for (const member of members) {
    const claim = member.claims.find(
      (each) => each.state !== "terminating" && isOurs(each) && lacksRenewal(each, recorded),
    );
    if (claim === undefined) continue;
    const reason = "Recording the new identity on the claims before any volume changes";
    const progress = sourceOf(recovery) === null ? "Recovering" : "Restoring";
    return { action: markOf(member, claim, recorded), reason, progress };
  }
  return null;
}

function renewalOf({ ensembleUid, recovery }: Recorded): Renewal | null {
  return ensembleUid === null || recovery === null ? null : { ensembleUid, recovery };
}

function lacksRenewal({ renewal }: ObservedClaim, recorded: Recorded): boolean {
  const wanted = renewalOf(recorded);
  return wanted !== null && renewal !== undefined && renewal?.ensembleUid !== wanted.ensembleUid;
}

function markOf({ sid }: ObservedMember, claim: ObservedClaim, recorded: Recorded): MarkClaim {
  const { name, uid, ensembleUid } = claim;
  const renewal = renewalOf(recorded);
  const { firstSid } = recorded;
  return { kind: "markClaim", sid, name, uid, ensembleUid, firstSid, ...(renewal && { renewal }) };
}

/** Marks a claim before anything else is done; null if there is none to mark. */
export function planMarking(
  view: EnsembleView,
  progress: EnsembleStep["progress"],
): EnsembleStep | null {
  const action = findUnmarked(view);
  if (action === null) return null;
  return {
    action,
    reason: `${nameMembers(view, [action.sid])} has the ensemble's data`,
    progress,
  };
}
