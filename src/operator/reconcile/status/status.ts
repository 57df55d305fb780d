/**
 * Builds the status of an ensemble from each observation, and decides when to write it: when its
 * meaning changes. The members' zxids and lags change all the time. If only they differ, the status
 * is written rarely.
 */
import type { KubeObject } from "../../../kube/index.ts";
import type {
  Condition,
  ConditionContext,
  ConditionFact,
  ConditionType,
} from "../../api/conditions.ts";
import { CONDITIONS } from "../../api/conditions.ts";
import { buildCondition, mergeConditions } from "../../api/index.ts";
import type { EnsembleStatus, TargetStatus } from "../../api/status-schema.ts";
import type { UpgradeRecord, UpgradeStatus } from "../../api/upgrades-schema.ts";
import { podName } from "../../desired/member-names.ts";
import { componentLabels } from "../../desired/pod-template.ts";
import { tagOf } from "../../image-tags.ts";
import { canonicalJson } from "../../objects/canonical-json.ts";
import type { EnsembleStep } from "../../plan/ensemble-action.ts";
import type { EnsembleObserved } from "../../plan/ensemble-observed.ts";
import type { Recorded } from "../../plan/ensemble-recorded.ts";
import { componentOf, viewEnsemble, type EnsembleView } from "../../plan/ensemble-view.ts";
import type { EnsembleWanted } from "../../plan/ensemble-wanted.ts";
import {
  describeConditions,
  describeMembers,
  followProgress,
  isOverdue,
  type Progress,
} from "../../plan/index.ts";
import { judgeHealth } from "../../plan/health.ts";
import { describeTolerance } from "../../plan/node-conditions.ts";
import { hasOldMembers } from "../../plan/old-releases.ts";
import { formatRecovery } from "../../plan/record.ts";
import { describeUpgrade, followUpgrade } from "../../plan/upgrade.ts";
import type { ChildError } from "../children/child-error.ts";
import { largestVolumes } from "../children/volumes.ts";
import { memberContainerOf } from "../observe/observe-pods.ts";
import type { Observation } from "../observe/observe.ts";
import { withCauses, type PodCause } from "../observe/pod-causes.ts";
import {
  hasAccessDefaults,
  hasPlacementDefaults,
  hasResourceDefaults,
  isOpenForImport,
} from "../new-defaults.ts";
import { describeAccess } from "./access-condition.ts";
import { withFault, withChildErrors, withoutOwnSteps } from "./degraded.ts";
import { describeMemory } from "./memory-condition.ts";
import { withWriteStop } from "./ready-condition.ts";
import { buildTenancyConditions, type KnownClaims } from "./tenancy-conditions.ts";
import { recordTimes } from "./timed-records.ts";

export interface StatusParts {
  readonly observation: Observation;
  readonly wanted: EnsembleWanted;
  readonly step: EnsembleStep;
  /** The operator's record after this step. */
  readonly recorded: Recorded;
  readonly image: string;
  readonly upgrades: UpgradeRecord;
  readonly soakSeconds: number;
  readonly acceptedSpec: string | undefined;
  /** What Kubernetes has rejected: an action, if any, and optional children. */
  readonly blockingError: ChildError | null;
  readonly childErrors: readonly ChildError[];
  /** The causes that keep pods from running. */
  readonly podCauses: readonly PodCause[];
  readonly healthy: ConditionFact<"Healthy"> | null;
  readonly rotation: ConditionFact<"PasswordRotated"> | null;
  readonly tenants: KnownClaims;
  readonly context: ConditionContext;
}

export function buildStatus(parts: StatusParts): EnsembleStatus {
  const { observation, wanted, recorded, healthy, acceptedSpec, context } = parts;
  const { ensemble, observed } = observation;
  const { members, leaderSid, ...counts } = describeMembers(wanted, observed);
  const view = viewEnsemble(wanted, observed);
  const facts = describeFacts(parts);
  const build = <T extends ConditionType>(type: T, fact: ConditionFact<T>): Condition =>
    buildCondition(type, fact.reason, fact.message, context);
  const target = buildTarget(parts);
  const volumeSizes = largestVolumes(observation.claims);
  const progress = buildProgress(parts, target);
  const progressing = describeProgressing(parts, facts.Progressing, progress);
  const noticed = withoutOwnSteps(facts.Degraded, ensemble.status ?? null, context.now);
  const explained = withFault(withCauses(noticed, parts.podCauses), healthy);
  const degraded = withChildErrors(explained, parts.childErrors);
  const memory = describeMemory(observation, parts.podCauses);
  const upgrade = buildUpgrade(parts, view, explained.reason, progress);
  const stall = describeStall(progressing);
  return {
    observedGeneration: context.generation,
    ...(recorded.phase === null ? {} : { phase: recorded.phase }),
    ...(recorded.ensembleUid === null ? {} : { ensembleUid: recorded.ensembleUid }),
    founders: recorded.founders,
    sizes: recorded.sizes,
    ...buildImported(recorded),
    ...buildRecovery(recorded),
    ...(recorded.tls === undefined ? {} : { tls: recorded.tls }),
    ...buildDefaults(observation),
    ...(acceptedSpec === undefined ? {} : { acceptedSpec }),
    ...(recorded.saslStep === undefined ? {} : { quorumSaslStep: recorded.saslStep }),
    ...observation.compared.connection,
    ...counts,
    updatedReplicas: countUpdated(observed, parts.step),
    ...recordTimes(ensemble.status, view, parts.step, context.now),
    selector: Object.entries(componentLabels(ensemble, "member"))
      .map(([key, value]) => `${key}=${value}`)
      .join(","),
    ...(leaderSid === null ? {} : { leader: podName(ensemble, leaderSid) }),
    version: versionOf([...observation.pods.values()]),
    ...statusOfUpgrades(parts.upgrades),
    ...(upgrade && { upgrade }),
    health: judgeHealth(facts, degraded.reason, stall.reason),
    ...(observation.claims.length === 0 ? {} : { volumeSizes }),
    target,
    ...(progress === null ? {} : { progress }),
    members: members.map((member) => ({ ...member, name: podName(ensemble, member.id) })),
    conditions: mergeConditions(ensemble.status?.conditions ?? [], [
      // `kubectl wait` must not mistake readiness with an earlier spec for success.
      {
        ...build("Ready", withWriteStop(facts.Ready, view)),
        ...(facts.Ready.reason === "AsWanted" && { observedGeneration: target.generation }),
      },
      build("Progressing", progressing),
      build("Stalled", stall),
      build("Degraded", degraded),
      build("QuorumAvailable", facts.QuorumAvailable),
      build("ScaleAllowed", facts.ScaleAllowed),
      build("ConfigurationInSync", facts.ConfigurationInSync),
      build("FaultTolerant", describeTolerance(view)),
      build("TlsInSync", facts.TlsInSync),
      build("AccessRestricted", describeAccess(observation)),
      ...(memory === null ? [] : [build("MemorySufficient", memory)]),
      ...(healthy === null ? [] : [build("Healthy", healthy)]),
      ...(upgrade ? [build("Upgraded", describeUpgrade(upgrade))] : []),
      ...(parts.rotation === null ? [] : [build("PasswordRotated", parts.rotation)]),
      ...buildTenancyConditions(observation, parts.tenants, context),
      ...(facts.Imported === null ? [] : [build("Imported", facts.Imported)]),
      ...(facts.Recovered === null ? [] : [build("Recovered", facts.Recovered)]),
    ]),
  };
}

function buildDefaults(observation: Observation): EnsembleStatus {
  return {
    ...(hasPlacementDefaults(observation) ? { placementDefaults: true } : {}),
    ...(hasResourceDefaults(observation) ? { resourceDefaults: true } : {}),
    ...(hasAccessDefaults(observation) ? { accessDefaults: true } : {}),
    ...(isOpenForImport(observation) ? { openForImport: true } : {}),
  };
}

/** A rejected spec takes precedence, except over old members: the way on needs both messages. */
function describeProgressing(
  parts: StatusParts,
  planned: ConditionFact<"Progressing">,
  progress: Progress | null,
): ConditionFact<"Progressing"> {
  const { rejection } = parts.observation;
  if (planned.reason === "ReleaseUnsupported") {
    const refusal = rejection ? `The latest spec is not accepted: ${rejection.message}. ` : "";
    return { ...planned, message: refusal + planned.message };
  }
  if (rejection !== null && rejection.reason !== "Waiting") return rejection;
  return withDeadline(parts, parts.blockingError ?? planned, progress);
}

export function statusOfUpgrades({ formerImages = [], ...rest }: UpgradeRecord): EnsembleStatus {
  return { ...rest, ...(formerImages.length > 0 && { formerImages: [...formerImages] }) };
}

function buildUpgrade(
  { upgrades: { upgrade }, observation, blockingError, soakSeconds, context: { now } }: StatusParts,
  view: EnsembleView,
  degraded: ConditionFact<"Degraded">["reason"],
  progress: Progress | null,
): UpgradeStatus | undefined {
  if (upgrade?.from === undefined || hasOldMembers(view.observed)) return upgrade;
  const { progressDeadlineSeconds } = observation.ensemble.spec;
  const isLate = progress !== null && isOverdue(progress, now, progressDeadlineSeconds);
  return followUpgrade(upgrade, {
    view,
    degraded,
    isStalled: isLate || blockingError !== null,
    soakSeconds,
    now,
  });
}

function countUpdated({ children, members }: EnsembleObserved, { action }: EnsembleStep): number {
  // The children were compared with the record before this step.
  if (!children.isCurrent || !children.isSettled || action.kind === "recordTls") return 0;
  const voters = members.filter(({ sid }) => componentOf(sid) === "members");
  return voters.filter(({ pod }) => pod?.isCurrent === true && pod.isReady).length;
}

/** Returns the step to report. An ensemble is not at rest while its latest spec waits. */
function reportedStep({ step, observation: { rejection } }: StatusParts): EnsembleStep {
  const isAtRest = step.action.kind === "none" && step.progress !== "ReleaseUnsupported";
  if (rejection?.reason !== "Waiting" || !isAtRest) return step;
  return { action: { kind: "wait" }, reason: rejection.message, progress: "Waiting" };
}

/** Returns the planner's facts about the spec in effect, and adds why the latest one is not. */
function describeFacts(parts: StatusParts): ReturnType<typeof describeConditions> {
  const { observed, rejection } = parts.observation;
  const facts = { ...describeConditions(parts.wanted, observed, reportedStep(parts)) };
  if (rejection === null) return facts;
  const { message, degraded } = rejection;
  const isWaiting = rejection.reason === "Waiting";
  if (isWaiting && facts.Ready.reason === "AsWanted")
    facts.Ready = { reason: "PodsDiffer", message };
  if (degraded && facts.Degraded.reason === "AsExpected") facts.Degraded = degraded;
  const reason = isWaiting ? "RestartPending" : "ConfigurationRefused";
  return { ...facts, ConfigurationInSync: { reason, message } };
}

/** Returns the fields of an imported ensemble, without its servers if the object was recreated. */
function buildImported({
  imported,
  firstSid,
}: Recorded): Pick<EnsembleStatus, "firstId" | "importedServers"> {
  const importedServers = imported.map(({ sid, ...rest }) => ({ id: sid, ...rest }));
  return {
    ...(firstSid === 1 ? {} : { firstId: firstSid }),
    ...(imported.length === 0 ? {} : { importedServers }),
  };
}

/**
 * Returns the last recovery. It stays in the status permanently, because volumes from before it may
 * come back at any time.
 */
function buildRecovery(recorded: Recorded): Pick<EnsembleStatus, "recovery" | "staging"> {
  const { recovery, staging, firstSid } = recorded;
  return {
    ...(recovery && { recovery: formatRecovery(recovery, firstSid) }),
    ...(staging && { staging }),
  };
}

/** Returns the status for a refused spec. */
export function buildRefusedStatus(
  before: EnsembleStatus | null,
  problem: string,
  context: ConditionContext,
): EnsembleStatus {
  return buildUnobservedStatus(before, context, [
    buildCondition("Progressing", "SpecRefused", problem, context),
    buildCondition("Stalled", "SpecRefused", problem, context),
    buildCondition("ConfigurationInSync", "ConfigurationRefused", problem, context),
  ]);
}

/** Returns the status of a stalled ensemble. */
export function buildStalledStatus(
  before: EnsembleStatus | null,
  { reason, message }: ConditionFact<"Progressing"> & ConditionFact<"Stalled">,
  context: ConditionContext,
): EnsembleStatus {
  return buildUnobservedStatus(before, context, [
    buildCondition("Progressing", reason, message, context),
    buildCondition("Stalled", reason, message, context),
  ]);
}

/** Returns a status with some conditions updated. Those that need an observation become Unknown. */
export function buildUnobservedStatus(
  before: EnsembleStatus | null,
  context: ConditionContext,
  changed: readonly Condition[],
  message = "The operator cannot reconcile the ensemble",
): EnsembleStatus {
  const conditions = before?.conditions ?? [];
  const others = conditions.filter(({ type }) => changed.every((one) => one.type !== type));
  const unknown = others.map((one) =>
    Object.hasOwn(CONDITIONS, one.type) && "NotObserved" in CONDITIONS[one.type].reasons
      ? { ...buildCondition("Ready", "NotObserved", message, context), type: one.type }
      : one,
  );
  const merged = mergeConditions(conditions, [...unknown, ...changed]);
  // Helm and Flux take a current generation without Ready or Stalled for success.
  const seen = changed.length > 0 && { observedGeneration: context.generation };
  return { ...before, ...seen, health: "Unavailable", conditions: merged };
}

/** Describes whether somebody else must do something, for Helm, Flux and Argo CD. */
function describeStall({
  reason,
  message,
}: ConditionFact<"Progressing">): ConditionFact<"Stalled"> {
  switch (reason) {
    case "DeadlineExceeded":
    case "NameTaken":
    case "ObjectRefused":
    case "ReleaseUnsupported":
    case "RestoreRefused":
    case "SpecRefused":
    case "TooFewClones":
      return { reason, message };
    default:
      return { reason: "NotStalled", message: "The operator can continue" };
  }
}

/** Whether the meaning of `next` differs from `before`, apart from the members' zxids and lags. */
export function differsMaterially(before: EnsembleStatus | null, next: EnsembleStatus): boolean {
  return (
    before === null ||
    canonicalJson(withoutVolatileFields(before)) !== canonicalJson(withoutVolatileFields(next))
  );
}

/** Whether `next` differs at all. */
export function differs(before: EnsembleStatus | null, next: EnsembleStatus): boolean {
  return before === null || canonicalJson(before) !== canonicalJson(next);
}

/** Returns the image tag that all pods have; empty while they differ. */
function versionOf(pods: readonly KubeObject[]): string {
  const [version = "", ...others] = new Set(
    pods.map((pod) => tagOf(memberContainerOf(pod)?.image ?? "")),
  );
  return others.length === 0 ? version : "";
}

/** Returns the current target. It keeps its time for as long as the rest stays the same. */
function buildTarget({ observation, image, context }: StatusParts): TargetStatus {
  const { spec, status } = observation.ensemble;
  const { replicas, observers } = spec;
  const { now } = context;
  const isRejected = observation.rejection !== null;
  const { generation } = isRejected ? (status?.target ?? context) : context;
  const target: TargetStatus = { generation, replicas, observers, image, latchedAt: now };
  const before = status?.target;
  if (before === undefined) return target;
  const isSame = canonicalJson({ ...before, latchedAt: now }) === canonicalJson(target);
  return isSame ? before : target;
}

/** Returns the progress towards a target. A new target starts from the beginning. */
function buildProgress(parts: StatusParts, target: TargetStatus): Progress | null {
  const { observation, wanted, context } = parts;
  const { status } = observation.ensemble;
  const before = target === status?.target ? (status.progress ?? null) : null;
  const { observed } = observation;
  return followProgress({ wanted, observed, step: reportedStep(parts), now: context.now }, before);
}

/** Returns the fact for Progressing, unless there has been no progress for too long. */
function withDeadline(
  { observation, context }: StatusParts,
  fact: ConditionFact<"Progressing">,
  progress: Progress | null,
): ConditionFact<"Progressing"> {
  const { progressDeadlineSeconds: deadline } = observation.ensemble.spec;
  if (progress === null || !isOverdue(progress, context.now, deadline)) return fact;
  const message = `No progress for ${deadline} s: ${fact.message}`;
  return { reason: "DeadlineExceeded", message };
}

function withoutVolatileFields(status: EnsembleStatus): EnsembleStatus {
  const members = status.members?.map(({ zxid: _zxid, lag: _lag, ...rest }) => rest);
  return members === undefined ? status : { ...status, members };
}
