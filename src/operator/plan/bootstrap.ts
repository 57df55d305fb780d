/**
 * Bootstraps a new ensemble from an archive (decision 0018). Its first member asks the restore pod
 * when it starts, and the pod then reads the store again if an archive has changed. So the data on
 * offer can change until then, and an ensemble that was to start empty can get some.
 */
import { canonicalJson } from "../objects/canonical-json.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import { hasQuorum, type EnsembleView } from "./ensemble-view.ts";
import { isOffered, type OfferedRestore } from "./ensemble-wanted.ts";
import { hasFreeIds } from "./import.ts";
import { lastZxidOf } from "./last-zxid.ts";
import { describeRestore } from "./restore.ts";

/** Returns the first step of a new ensemble that begins with a backup; null for any other. */
export function planRestoreBootstrap(view: EnsembleView): EnsembleStep | null {
  const { restore, isHibernated } = view.wanted;
  if (isHibernated) return null;
  if (restore === "awaited") {
    const reason = "Waiting for the backup data: see this ensemble's EnsembleRestore";
    return { action: { kind: "wait" }, reason, progress: "Restoring" };
  }
  const offer = firstDataOf(view);
  return offer === null ? planRefusal(view) : begin(view, offer);
}

/** Gives up forming an empty ensemble if its store has an archive now, and no founder has data. */
export function planLateArchive(view: EnsembleView): EnsembleStep | null {
  const offer = firstDataOf(view);
  const hasBegun = view.observed.members.some(
    (one) => one.pod?.isReady === true || lastZxidOf(one),
  );
  return offer === null || hasBegun || hasQuorum(view) ? null : begin(view, offer);
}

/** Records what the first member gets, or that another restore offers it. */
export function planFirstData(view: EnsembleView): EnsembleStep | null {
  const { recovery } = view.observed.recorded;
  const offer = firstDataOf(view);
  if (recovery?.operation !== "bootstrap" || offer === null) return null;
  // A member that has asked for the recorded data may have it, so only one that asks replaces it.
  const data =
    offer.archiveEnds === undefined && recovery.archiveEnds !== undefined ? recovery : offer;
  const hasSameEnds = canonicalJson(data.archiveEnds) === canonicalJson(recovery.archiveEnds);
  if (offer.source === recovery.source && data.zxid === recovery.zxid && hasSameEnds) return null;
  return record(offer.source, data, offer.archiveEnds && { firstSid: firstSidOf(view, offer) });
}

/** Reports why there is no first data. */
export function planRefusal({ wanted: { restore } }: EnsembleView): EnsembleStep | null {
  if (!restore || restore === "awaited" || isOffered(restore)) return null;
  const progress = restore.isPending === true ? "Forming" : "RestoreRefused";
  return { action: { kind: "wait" }, reason: restore.problem, progress };
}

function firstDataOf({ wanted: { restore } }: EnsembleView): OfferedRestore | null {
  return isOffered(restore) && restore.ensembleUid === null ? restore : null;
}

function begin(view: EnsembleView, offer: OfferedRestore): EnsembleStep {
  const sizes = { members: view.wanted.replicas, observers: 0 };
  return record(offer.source, offer, { sizes, firstSid: firstSidOf(view, offer) });
}

/** Members keep the names that clients know, also after an import has shifted their ids. */
function firstSidOf({ wanted }: EnsembleView, { firstSid = 1 }: OfferedRestore): number {
  return hasFreeIds(firstSid, wanted.replicas) ? firstSid : 1;
}

function record(
  source: string,
  { zxid, archiveEnds }: Pick<OfferedRestore, "zxid" | "archiveEnds">,
  members: Pick<
    Extract<EnsembleStep["action"], { kind: "recordRecovery" }>,
    "sizes" | "firstSid"
  > = {},
): EnsembleStep {
  const data = { zxid, source, ...(archiveEnds && { archiveEnds }) };
  const action = { kind: "recordRecovery", operation: "bootstrap", ...data, ...members } as const;
  return { action, reason: describeRestore(data), progress: "Restoring" };
}
