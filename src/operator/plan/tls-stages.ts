/**
 * Turns TLS on and off. Members in neighbouring stages can connect to each other, so the ensemble
 * moves one stage at a time, when all members have reached the present one. The stage is recorded
 * in the status, and the children follow the record.
 */
import { TLS_STAGES, type TlsStage } from "../api/tls-schema.ts";
import type { TlsStatus } from "../api/status-schema.ts";
import { planCertificates, securing } from "./certificates.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ObservedReport } from "./ensemble-observed.ts";
import {
  componentOf,
  needsRestart,
  isHealthy,
  expectedMembers,
  nameMembers,
} from "./ensemble-view.ts";
import type { EnsembleView } from "./ensemble-view.ts";
import type { WantedTls } from "./ensemble-wanted.ts";
import { planHandOver } from "./hand-over.ts";

/** Decides on TLS and creates the certificates, before anything else is recorded or created. */
export function planTlsBootstrap(view: EnsembleView): EnsembleStep | null {
  const { tls: wanted } = view.wanted;
  if (wanted === undefined) return null;
  const first = { ...wanted.clients, ...firstStage(view, wanted) };
  if (!isSame(first, view.observed.recorded.tls)) return record(first, "The ensemble is new");
  const { stores = null } = view.observed.certificates ?? {};
  if (first.stage === "Off" || stores !== null) return null;
  return planCertificates(view) ?? waitForSecrets(view);
}

function firstStage(view: EnsembleView, wanted: WantedTls): Pick<TlsStatus, "enabled" | "stage"> {
  const { asked, preset } = wanted;
  // Marked volumes show that the import has ended, under a former object.
  const claims = view.observed.members.flatMap((member) => member.claims);
  const isResumed = claims.some(({ ensembleUid }) => ensembleUid !== null);
  const isImporting = view.wanted.import !== null && !isResumed;
  const pods = view.observed.members.flatMap(({ pod }) => pod ?? []);
  const kept = pods.filter(({ state }) => state !== "terminating");
  if (kept.length > 0) {
    // Pods of a former object: the stage must be a neighbour of any that they may be in.
    const count = kept.filter(({ hasCertificates }) => hasCertificates).length;
    const isComplete = count === kept.length && !isImporting;
    const stage = count === 0 ? "Off" : isComplete ? "Dialling" : "Accepting";
    return { enabled: asked ?? count > 0, stage };
  }
  const enabled = asked ?? (preset === "on" || (wanted.followsImport === true && isResumed));
  if (!enabled) return { enabled, stage: "Off" };
  return { enabled, stage: isImporting ? "Accepting" : "Required" };
}

/** Returns the next step of a running ensemble; null if it has the TLS that it should have. */
export function planTlsStage(view: EnsembleView): EnsembleStep | null {
  const { tls: wanted } = view.wanted;
  const { recorded } = view.observed;
  if (wanted === undefined || recorded.phase !== "Running" || view.wanted.isHibernated) return null;
  const now: TlsStatus = recorded.tls ?? { ...wanted.clients, enabled: false, stage: "Off" };
  const enabled = wanted.asked ?? now.enabled;
  if (enabled !== now.enabled) return record({ ...now, enabled }, "spec.tls has changed");
  if (view.observed.isPastImport === true && awaitsTlsAfterImport(view) && isAloneAfterImport(view))
    return record({ ...now, enabled: true }, "The imported servers are gone");
  if (!enabled) return now.stage === "Off" ? null : move(view, now, -1);
  const next = { ...now, ...wanted.clients };
  if (now.stage === "Required" && isSame(next, now)) return planPlainLinks(view);
  if (!hasWantedCertificates(view)) return waitForSecrets(view);
  if (!isSame(next, now)) return record(next, "spec.tls.client has changed");
  return move(view, now, 1);
}

/** Whether an imported ensemble will get TLS without being asked to. */
export function awaitsTlsAfterImport({ wanted: { tls }, observed }: EnsembleView): boolean {
  return tls?.followsImport === true && tls.asked === null && !observed.recorded.tls?.enabled;
}

/**
 * Whether an imported ensemble without TLS serves without the old servers. They follow the members
 * without a vote until they are stopped, and serve no client once they do not.
 */
export function isAloneAfterImport(view: EnsembleView): boolean {
  const { phase, firstSid, imported, tls } = view.observed.recorded;
  if (phase !== "Running" || tls?.enabled === true) return false;
  if (imported.length === 0 && !awaitsTlsAfterImport(view)) return false;
  return leadsNoOldServer(view.leader?.report, firstSid);
}

export function leadsNoOldServer(
  leader: ObservedReport | null | undefined,
  firstSid: number,
): boolean {
  return leader?.learners?.every((sid) => sid < 0 || sid >= firstSid) ?? false;
}

function move(view: EnsembleView, now: TlsStatus, direction: 1 | -1): EnsembleStep {
  const stage = TLS_STAGES[TLS_STAGES.indexOf(now.stage) + direction] ?? now.stage;
  const step = record({ ...now, stage }, `TLS is being turned ${direction > 0 ? "on" : "off"}`);
  // No member dials with TLS before all pods have certificates. So a stuck rolling restart can be
  // reverted.
  const isUnfinished = view.observed.members.some(({ pod }) => pod?.hasCertificates === false);
  return stage === "Off" && isUnfinished ? step : (waitForStage(view, now.stage) ?? step);
}

function waitForStage(view: EnsembleView, stage: TlsStage): EnsembleStep | null {
  const { isCurrent, isSettled } = view.observed.children;
  const behind = expectedMembers(view).filter((member) => {
    const isThere = member.report?.tls?.stage === stage && !needsRestart(member);
    return !(isCurrent && isSettled && isThere && isHealthy(view, member));
  });
  return behind.length === 0 ? null : waitFor(view, behind, `reach the TLS stage ${stage}`);
}

/** Replaces plaintext links by a leadership transfer, which keeps clients connected. */
function planPlainLinks(view: EnsembleView): EnsembleStep | null {
  const { leader, observed } = view;
  const plain = observed.members.filter(({ report }) => {
    const { stage = "Required", plainLinks = 0 } = report?.tls ?? {};
    return stage !== "Required" || plainLinks > 0;
  });
  if (plain.length === 0) return null;
  const waiting = waitForStage(view, "Required");
  if (waiting !== null || leader === null) return waiting;
  const reason = "Plaintext connections between members are still open";
  const handOver = planHandOver(view, leader.sid, {
    reason,
    progress: "Securing",
    mayLead: () => plain.includes(leader),
  });
  if (handOver !== null) return handOver;
  // A single voter cannot transfer leadership.
  const { sid, pod } = plain.find((member) => componentOf(member.sid) === "observers") ?? {};
  if (sid === undefined || !pod) return waitFor(view, plain, "restart to close plaintext links");
  return securing({ kind: "deletePod", sid, uid: pod.uid, reason: "OutOfDate" }, reason);
}

/** True if the members' Secret has certificates from the sources that the spec names. */
function hasWantedCertificates({ observed: { certificates } }: EnsembleView): boolean {
  if (certificates?.problems.length !== 0) return false;
  return certificates.stores?.every(({ source }) => !source.isNew) ?? false;
}

export function waitForSecrets({ observed }: EnsembleView): EnsembleStep {
  const reason = observed.certificates?.problems.join("; ") || "The members need new certificates";
  return securing({ kind: "wait" }, reason);
}

function waitFor(
  view: EnsembleView,
  members: readonly { readonly sid: number }[],
  what: string,
): EnsembleStep {
  const sids = members.map(({ sid }) => sid);
  return securing({ kind: "wait" }, `${nameMembers(view, sids)} must ${what}`);
}

function record(tls: TlsStatus, reason: string): EnsembleStep {
  return securing({ kind: "recordTls", tls }, reason);
}

function isSame(one: TlsStatus, other: TlsStatus | undefined): boolean {
  const fields = ["enabled", "stage", "clientAuthentication", "plaintext"] as const;
  return fields.every((field) => one[field] === other?.[field]);
}
