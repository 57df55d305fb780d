/**
 * Turns SASL between the members on and off. Only members in neighbouring steps can connect to each
 * other (docs/security/kerberos.md), so each step is a rolling restart of its own. The step is
 * recorded, and the children follow the record.
 */
import { securing } from "./certificates.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import {
  needsRestart,
  isHealthy,
  expectedMembers,
  nameMembers,
  type EnsembleView,
} from "./ensemble-view.ts";

/** Returns the remaining steps: positive when enabling SASL, negative when disabling it. */
export function saslStepsLeft({ wanted, observed }: EnsembleView): number {
  return (wanted.saslStep ?? 0) - (observed.recorded.saslStep ?? 0);
}

/** Takes all steps at once while no member runs; null if members run, or nothing is left to do. */
export function planSaslBootstrap(view: EnsembleView): EnsembleStep | null {
  const { recorded, members, children } = view.observed;
  const sizes = Object.values(children.sizes);
  const isAtRest = members.every(({ pod }) => pod === null) && sizes.every((size) => !size);
  if (!isAtRest && recorded.phase !== null) return null;
  // Pods of a former object may still run. Their latest step is a neighbour of all that they have.
  const steps = members.flatMap(({ report }) => (report === null ? [] : (report.saslStep ?? 0)));
  const step = isAtRest || steps.length === 0 ? (view.wanted.saslStep ?? 0) : Math.max(...steps);
  return step === (recorded.saslStep ?? 0) ? null : record(step, "The members are starting");
}

/** The first step disconnects nobody, so it shares a restart with the new files and settings. */
export function planFirstSaslStep(view: EnsembleView): EnsembleStep | null {
  const isDueNow = (view.observed.recorded.saslStep ?? 0) === 0 && saslStepsLeft(view) > 0;
  return isDueNow ? record(1, "SASL between the members is being turned on") : null;
}

/** Returns the next step of members that run; null if they have the step that they should have. */
export function planSaslStep(view: EnsembleView): EnsembleStep | null {
  const left = saslStepsLeft(view);
  if (left === 0) return null;
  const { members, recorded } = view.observed;
  const now = recorded.saslStep ?? 0;
  const reason = `SASL between the members is being turned ${left > 0 ? "on" : "off"}`;
  const behind =
    left > 0
      ? expectedMembers(view).filter((member) => !servesIn(view, member, now))
      : members.filter((member) => mayBeBeyond(view, member, now));
  if (behind.length > 0) {
    const sids = behind.map(({ sid }) => sid);
    const what = `must reach step ${now} of the quorum SASL rollout`;
    return securing({ kind: "wait" }, `${nameMembers(view, sids)} ${what}`);
  }
  return record(now + Math.sign(left), reason);
}

function servesIn(view: EnsembleView, member: ObservedMember, step: number): boolean {
  const isThere = (member.report?.saslStep ?? 0) === step;
  return isThere && isUpToDate(view, member) && isHealthy(view, member);
}

/**
 * A rollback waits only for members that it would disconnect. So a step that fails, for example
 * because the KDC is unreachable, can be reverted.
 */
function mayBeBeyond(view: EnsembleView, member: ObservedMember, step: number): boolean {
  const { pod, report } = member;
  if (report !== null) return (report.saslStep ?? 0) > step;
  return pod?.state === "running" && pod.trouble === null && !isUpToDate(view, member);
}

function isUpToDate({ observed: { children } }: EnsembleView, member: ObservedMember): boolean {
  return children.isCurrent && children.isSettled && !needsRestart(member);
}

function record(saslStep: number, reason: string): EnsembleStep {
  return securing({ kind: "recordSasl", saslStep }, reason);
}
