/** Follows one ensemble's upgrade to a default image, from its start to its end. */
import { isFuture } from "../../base/index.ts";
import type { ConditionFact } from "../api/conditions.ts";
import type { Ensemble } from "../api/ensemble.ts";
import type { UpgradeStatus } from "../api/upgrades-schema.ts";
import { expectedMembers, hasQuorum, isHealthy, type EnsembleView } from "./ensemble-view.ts";
import type { Wait } from "./fleet.ts";
import { isBootstrapping } from "./record.ts";
import { outdatedMembers } from "./roll.ts";

/** An upgrade is complete once all members have served for so long: a bad one may crash late. */
const STABLE_SECONDS = 30;

/** A member that keeps crashing this soon after an upgrade, or in its soak, fails it after all. */
const RELAPSE_SECONDS = 3600;

/**
 * Returns the default image that an ensemble's pods are built with. One that has never served has
 * nothing to lose, and takes the operator's. Statuses up to 0.5.0 have only their target's image.
 */
export function defaultImageOf(ensemble: Ensemble, ofOperator: string): string {
  const { phase = "Forming", defaultImage, target } = ensemble.status ?? {};
  if (phase === "Forming" || isBootstrapping(ensemble)) return ofOperator;
  return defaultImage ?? target?.image ?? ofOperator;
}

export interface UpgradeSigns {
  readonly view: EnsembleView;
  readonly degraded: ConditionFact<"Degraded">["reason"];
  /** Whether the progress deadline has passed, or Kubernetes has rejected a step. */
  readonly isStalled: boolean;
  /** How long a wave must serve with a new image before the next one starts. */
  readonly soakSeconds: number;
  /** The current time (RFC 3339). */
  readonly now: string;
}

/** These reasons of Degraded also occur while a large member loads its data. */
const HARMLESS: readonly string[] = ["AsExpected", "Starting", "MemberUnavailable", "NotObserved"];

/**
 * Returns the next state of an upgrade that has started. A failure lasts until the upgrade is
 * complete, because a crashing member looks well between two crashes.
 */
export function followUpgrade(before: UpgradeStatus, signs: UpgradeSigns): UpgradeStatus {
  const { view, degraded, isStalled, soakSeconds, now } = signs;
  const { readyTime = now, ...rest } = before;
  const since = isFuture(Date.parse(readyTime), Date.parse(now)) ? now : readyTime;
  const seconds = (Date.parse(now) - Date.parse(since)) / 1000;
  const counts = before.wasHealthy === true;
  if (before.reason === "Upgraded") {
    const isWatched = counts && seconds < Math.max(RELAPSE_SECONDS, soakSeconds);
    if (isWatched && isCrashing(view)) return { ...rest, reason: "UpgradeFailed" };
    return { ...rest, readyTime: since };
  }
  const isRestarting = degraded === "QuorumLost" && isPlannedOutage(view);
  const isBroken = !HARMLESS.includes(degraded) && !isRestarting && !isBeingRepaired(view);
  if (counts && isBroken) return { ...rest, reason: "UpgradeFailed" };
  if (isRolledOut(view)) {
    return { ...rest, readyTime: since, ...(seconds >= STABLE_SECONDS && { reason: "Upgraded" }) };
  }
  return isStalled ? { ...rest, reason: counts ? "UpgradeFailed" : "UpgradeStuck" } : rest;
}

/** Returns `FleetEntry.soaksUntil`. Nobody waits for an ensemble that was unhealthy before. */
export function findSoakEnd(
  upgrade: UpgradeStatus | undefined,
  soakSeconds: number,
  nowMs: number,
): string | null {
  if (upgrade?.reason !== "Upgraded" || upgrade.wasHealthy !== true) return null;
  const endMs = Date.parse(upgrade.readyTime ?? "") + soakSeconds * 1000;
  return endMs > nowMs && soakSeconds > STABLE_SECONDS ? formatTime(endMs) : null;
}

/** Returns RFC 3339, without a fraction of zero. */
export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(".000Z", "Z");
}

/** Whether a member's own container keeps crashing. Other containers do not run the image. */
function isCrashing({ observed }: EnsembleView): boolean {
  return observed.members.some(
    ({ pod }) => pod?.trouble === "crashLooping" && pod.containerTrouble === undefined,
  );
}

/** Fewer than three voters have no quorum while one of them restarts. */
function isPlannedOutage({ wanted, observed }: EnsembleView): boolean {
  return wanted.replicas < 3 && observed.members.every(({ pod }) => !pod?.trouble);
}

/** Whether a failing pod is about to be replaced, as after a rollback. */
function isBeingRepaired({ observed }: EnsembleView): boolean {
  const failing = observed.members.flatMap(({ pod }) => (pod?.trouble ? [pod] : []));
  return failing.length > 0 && (!observed.children.isCurrent || failing.every((p) => !p.isCurrent));
}

function isRolledOut(view: EnsembleView): boolean {
  const { isCurrent, isSettled } = view.observed.children;
  const areCurrent = isCurrent && isSettled && outdatedMembers(view).length === 0;
  return areCurrent && hasQuorum(view) && expectedMembers(view).every((m) => isHealthy(view, m));
}

/** Returns the reason that users see. */
export function nameUpgradeState({ reason, notBefore }: Wait): ConditionFact<"Upgraded">["reason"] {
  return reason === "AwaitsTurn" && notBefore !== undefined ? "AwaitsSoak" : reason;
}

export function describeUpgrade(upgrade: UpgradeStatus): ConditionFact<"Upgraded"> {
  const { to, waitsFor = "", notBefore = "" } = upgrade;
  const reason = nameUpgradeState(upgrade);
  const rest = {
    Paused: "waits, because the ensemble is paused",
    Hibernated: "waits, because the ensemble is hibernated",
    Halted: `is halted, because that of ${waitsFor} has failed`,
    AwaitsWindow: `waits for the window at ${notBefore}`,
    AwaitsSoak: `waits until ${notBefore}, while the earlier waves soak`,
    AwaitsSpec: "waits, because a change of spec.upgrades or spec.version is not accepted",
    AwaitsQuorum: "waits until the ensemble has a quorum",
    AwaitsTurn: waitsFor === "" ? "is about to start" : `waits for that of ${waitsFor}`,
    Upgrading: "is in progress",
    UpgradeFailed: "has failed. See 'ensemble runbook EnsembleUpgradeFailed'",
    UpgradeStuck: "makes no progress; the ensemble was unhealthy before",
    Upgraded: "is complete",
  }[reason];
  const what = upgrade.reverts === undefined ? "upgrade" : "rollback";
  return { reason, message: `The ${what} to ${to} ${rest}` };
}
