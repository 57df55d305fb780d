/**
 * Makes copied volumes an ensemble of their own: those of a namespace that was restored under
 * another name, or clones of snapshots. The steps are those of a recovery. The operator records a
 * new identity, and all pods end. The copy gets its own certificates. Then each new pod gives its
 * volume the identity and the hosts of the copy, and the members elect a leader as after a restart.
 */
import { isMajority } from "../../base/index.ts";
import type { CopySource } from "../desired/member-orders.ts";
import { planCertificates } from "./certificates.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import { memberOf, nameMembers, type EnsembleView } from "./ensemble-view.ts";
import { isCopying } from "./record.ts";
import { waitForSecrets } from "./tls-stages.ts";

/** Records that the ensemble is a copy; null if it is none, or that is on record. */
export function planCopy(view: EnsembleView): EnsembleStep | null {
  const copiedFrom = findSource(view);
  if (copiedFrom === undefined) return null;
  const { members } = view.observed;
  const progress = "Recovering";
  const filling = members.filter(({ pod }) => pod?.isBeingFilled === true).map(({ sid }) => sid);
  if (filling.length > 0) {
    const reason = `${nameMembers(view, filling)} must wait for the volume restore to finish`;
    return { action: { kind: "wait" }, reason, progress };
  }
  const lostUid = copiedFrom.ensembleUid;
  const action = { kind: "recordRecovery", operation: "copy", lostUid, copiedFrom } as const;
  return { action, reason: describeCopy(copiedFrom), progress };
}

/**
 * Returns the `Ensemble` from which this one has its identity, or most of its founders' volumes.
 * Any other copied volume is foreign to an ensemble with its own data, and stays as it is.
 */
function findSource({ observed }: EnsembleView): CopySource | undefined {
  const { members, recorded, committed, copiedFrom = [] } = observed;
  const reports = committed === null ? members.flatMap(({ pod }) => pod?.copiedFrom ?? []) : [];
  const sourceOf = (sid: number) => memberOf(observed, sid).pod?.copiedFrom?.ensembleUid;
  const founders = recorded.phase === "Forming" ? recorded.founders : [];
  return [...copiedFrom, ...reports].find(({ ensembleUid }) => {
    const count = founders.filter((sid) => sourceOf(sid) === ensembleUid).length;
    return ensembleUid === recorded.ensembleUid || isMajority(count, founders.length);
  });
}

/**
 * Keeps founders with empty volumes from outvoting clones; null if there are none, or enough. This
 * precedes the first pod, because a quorum may serve before a member has reported its clone.
 */
export function planTooFewClones(
  view: EnsembleView,
  founders: readonly number[],
): EnsembleStep | null {
  const { clonedClaims: all = [] } = view.observed;
  // Volumes that may be empty must not complete the majority of one that has data.
  const certain = all.filter(({ mayBeEmpty }) => !mayBeEmpty);
  const clonedClaims = certain.length > 0 ? certain : all;
  const others = founders.filter((sid) => clonedClaims.every((claim) => claim.sid !== sid));
  if (clonedClaims.length === 0 || isMajority(founders.length - others.length, founders.length))
    return null;
  const names = clonedClaims.map(({ name }) => name).join(", ");
  const reason =
    `Too few PVCs have existing data: ${names}. ${nameMembers(view, others)} would ` +
    "start empty. To keep the data, create their PVCs from a snapshot too, or see " +
    `'ensemble docs kubernetes/copies'. To start empty, delete ${names}`;
  return { action: { kind: "wait" }, reason, progress: "TooFewClones" };
}

/** Replaces the source's certificates before a member of the copy starts. */
export function planCopyCertificates(view: EnsembleView): EnsembleStep | null {
  const { recorded, certificates } = view.observed;
  if (!isCopying(recorded) || certificates === undefined) return null;
  if (certificates.authority !== "missing" && certificates.stores !== null) return null;
  return planCertificates(view) ?? waitForSecrets(view);
}

export function describeCopy({ ensemble, ensembleUid }: CopySource): string {
  return (
    `The volumes were copied from Ensemble ${ensemble} (${ensembleUid}). They form a separate ` +
    "ensemble with a new identity"
  );
}
