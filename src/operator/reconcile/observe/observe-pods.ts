/**
 * Converts pods, claims and StatefulSets to the planner's input. Although they come from the API
 * server, fields may be missing: a new pod has hardly any status.
 */
import { isFuture } from "../../../base/index.ts";
import { conditionOf, containerOf, isPodReady, podSpecOf, statusOf } from "../../../kube/index.ts";
import type { Container, KubeObject, PodStatus } from "../../../kube/index.ts";
import { FOREIGN_VOLUME_EXIT_CODE } from "../../../wire/index.ts";
import { parseCopyReport } from "../../desired/member-orders.ts";
import { FILLING_CONTAINER, MEMBER_CONTAINER } from "../../desired/pod-template.ts";
import { TLS_MOUNT } from "../../desired/tls.ts";
import { annotationsOf } from "../../objects/cluster-reader.ts";
import { isAbandoned, isBeingDeleted, labelsOf, ownersOf } from "../../objects/cluster-reader.ts";
import { MOVE } from "../../objects/resources.ts";
import type { ObservedClaim, ObservedPod, PodProblem } from "../../plan/ensemble-observed.ts";
import { SETTLING_SECONDS } from "../../plan/roll.ts";
import { classOf, growthOf, type GrowthContext } from "../children/volumes.ts";
import { hasStaleMarks, readMarks } from "./claim-marks.ts";

const IMAGE_REASONS: ReadonlySet<string> = new Set([
  "ErrImagePull",
  "ImagePullBackOff",
  "InvalidImageName",
  "ErrImageNeverPull",
]);

/**
 * Converts a pod.
 *
 * @param set - its StatefulSet.
 * @param revision - the revision that a new pod would have; null if unknown.
 */
export function observePod(
  pod: KubeObject,
  set: KubeObject | undefined,
  revision: string | null,
  wallMs: number,
): ObservedPod {
  const status = statusOf(pod);
  const member = containerOf(status, MEMBER_CONTAINER);
  const containerTrouble = findFailedContainer(pod, wallMs)?.trouble;
  const hasSidecar = podSpecOf(pod).initContainers?.some((one) => one.restartPolicy === "Always");
  const isRunning = status.phase === "Running";
  return {
    uid: pod.metadata.uid,
    state: isBeingDeleted(pod) ? "terminating" : isRunning ? "running" : "pending",
    isOrphan: isOrphan(pod, set),
    isCurrent: labelsOf(pod.metadata)["controller-revision-hash"] === revision,
    hasCertificates: hasCertificates(pod),
    isAbandoned: isAbandoned(pod),
    isReady: isPodReady(pod) || (containerTrouble !== undefined && member?.ready === true),
    restarts: member?.restartCount ?? 0,
    trouble: problemOf(status) ?? (isRunning ? null : (containerTrouble ?? null)),
    containerTrouble,
    isSettling: hasSidecar && isRecent(conditionOf(status, "Ready")?.lastTransitionTime, wallMs),
    ...copySignsOf(pod, status),
  };
}

/** A sidecar or an init container that fails. */
export interface FailedContainer {
  readonly name: string;
  readonly trouble: "imageUnavailable" | "crashLooping";
  /** Such as "container agent exited with code 1". It quotes no log, which may have secrets. */
  readonly detail: string;
}

/**
 * Returns the first sidecar or init container that fails, also if a webhook has added it.
 *
 * @param wallMs - lets a container count that has only just been restarted.
 */
export function findFailedContainer(pod: KubeObject, wallMs = Infinity): FailedContainer | null {
  const { initContainerStatuses = [] } = isBeingDeleted(pod) ? {} : statusOf(pod);
  for (const { name, ready, state = {}, lastState } of initContainerStatuses) {
    const { image, restartPolicy } =
      podSpecOf(pod).initContainers?.find((one) => one.name === name) ?? {};
    const failure = (what: string, trouble: FailedContainer["trouble"] = "crashLooping") => {
      return { name, trouble, detail: `container ${name} ${what}` };
    };
    const { reason = "", message = reason } = state.waiting ?? {};
    if (IMAGE_REASONS.has(reason)) return failure(`cannot pull ${image}`, "imageUnavailable");
    if (reason.endsWith("Error")) return failure(`cannot start: ${message}`);
    const end = state.terminated ?? lastState?.terminated;
    if (end === undefined || (end.exitCode === 0 && restartPolicy !== "Always")) continue;
    if (ready === true && !isRecent(state.running?.startedAt, wallMs)) continue;
    return failure(
      end.reason === "OOMKilled" ? "was OOMKilled" : `exited with code ${end.exitCode}`,
    );
  }
  return null;
}

/** Returns the user's container that the member has to wait for; it may be slow, or hang. */
export function findAwaitedContainer(pod: KubeObject): string | null {
  const status = isBeingDeleted(pod) ? {} : statusOf(pod);
  if (conditionOf(status, "Initialized")?.status !== "False") return null;
  // They start in order, so the last one that runs holds up the rest.
  const { name } = status.initContainerStatuses?.findLast(({ state }) => state?.running) ?? {};
  return name === undefined || name === FILLING_CONTAINER ? null : name;
}

function isRecent(time: string | undefined, wallMs: number): boolean {
  const timeMs = Date.parse(time ?? "");
  return wallMs - timeMs < SETTLING_SECONDS * 1000 && !isFuture(timeMs, wallMs);
}

function copySignsOf(
  pod: KubeObject,
  status: PodStatus,
): Pick<ObservedPod, "copiedFrom" | "isBeingFilled"> {
  const { state, lastState } = containerOf(status, MEMBER_CONTAINER) ?? {};
  const { exitCode, message = "" } = state?.terminated ?? lastState?.terminated ?? {};
  const copiedFrom = exitCode === FOREIGN_VOLUME_EXIT_CODE ? parseCopyReport(message) : null;
  const { initContainers = [] } = podSpecOf(pod);
  const isBeingFilled =
    initContainers.some(({ name }) => name === FILLING_CONTAINER) &&
    conditionOf(status, "Initialized")?.status !== "True";
  return { ...(copiedFrom && { copiedFrom }), ...(isBeingFilled && { isBeingFilled }) };
}

/** Whether a pod keeps running although its ensemble is gone. */
function isOrphan(pod: KubeObject, set: KubeObject | undefined): boolean {
  if (isBeingDeleted(pod)) return false;
  const owners = ownersOf(pod);
  if (owners.length === 0) return true;
  if (set === undefined || isBeingDeleted(set) || ownersOf(set).length > 0) return false;
  return owners.some(({ uid }) => uid === set.metadata.uid);
}

/** Returns the member's container in a pod or pod template, which may have other containers. */
export function memberContainerOf(pod: object): Container | undefined {
  return podSpecOf(pod).containers.find(({ name }) => name === MEMBER_CONTAINER);
}

/** Returns the end of the log of a member's last process, if its pod reports that. */
export function lastLogOf(pod: KubeObject): string | undefined {
  return containerOf(statusOf(pod), MEMBER_CONTAINER)?.lastState?.terminated?.message;
}

/** Returns the scheduler's explanation for a pod without a node. */
export function whyUnscheduled(pod: KubeObject): string {
  return conditionOf(statusOf(pod), "PodScheduled")?.message ?? "unschedulable";
}

/** Whether the member was OOM-killed after `sinceMs`, or earlier and has not run since. */
export function wasOomKilled(pod: KubeObject, sinceMs: number): boolean {
  const { state, lastState } = containerOf(statusOf(pod), MEMBER_CONTAINER) ?? {};
  const { reason, finishedAt = "" } = state?.terminated ?? lastState?.terminated ?? {};
  const isRunning = state?.waiting === undefined && state?.terminated === undefined;
  return reason === "OOMKilled" && (!isRunning || Date.parse(finishedAt) >= sinceMs);
}

export function observeClaim(claim: KubeObject, context: GrowthContext): ObservedClaim {
  const { phase } = (claim["status"] ?? {}) as { readonly phase?: string };
  const state = phase === "Bound" ? "bound" : phase === "Lost" ? "lost" : "pending";
  const { name, uid } = claim.metadata;
  return {
    name,
    uid,
    state: isBeingDeleted(claim) ? "terminating" : state,
    growth: growthOf(claim, context),
    hasStaleMarks: hasStaleMarks(claim, context.ensemble),
    isToMove: annotationsOf(claim)[MOVE] === "true",
    ...classOf(claim, context),
    ...readMarks(claim),
  };
}

/** The fields of a StatefulSet that determine its pods. */
export interface ObservedSet {
  readonly replicas: number;
  /** Whether the controller has seen its latest generation, and it is not being deleted. */
  readonly isSettled: boolean;
  /** The revision that a new pod would have; null if it is not known yet. */
  readonly revision: string | null;
}

export function observeSet(set: KubeObject): ObservedSet {
  const spec = (set["spec"] ?? {}) as { readonly replicas?: number };
  const status = (set["status"] ?? {}) as {
    readonly observedGeneration?: number;
    readonly updateRevision?: string;
  };
  const isSettled =
    status.observedGeneration === set.metadata["generation"] && !isBeingDeleted(set);
  return {
    replicas: spec.replicas ?? 1,
    isSettled,
    revision: isSettled ? (status.updateRevision ?? null) : null,
  };
}

function problemOf(status: PodStatus): PodProblem | null {
  const scheduled = conditionOf(status, "PodScheduled");
  if (scheduled?.status === "False" && scheduled.reason === "Unschedulable") return "unschedulable";
  const { state, lastState } = containerOf(status, MEMBER_CONTAINER) ?? {};
  const { exitCode } = state?.terminated ?? lastState?.terminated ?? {};
  const isRunning = state?.waiting === undefined && state?.terminated === undefined;
  if (exitCode === FOREIGN_VOLUME_EXIT_CODE && !isRunning) return "foreignVolume";
  const reason = state?.waiting?.reason ?? "";
  if (IMAGE_REASONS.has(reason)) return "imageUnavailable";
  return reason === "CrashLoopBackOff" ? "crashLooping" : null;
}

/** True if a pod mounts the members' Secret. */
export function hasCertificates(pod: KubeObject): boolean {
  return podSpecOf(pod).volumes?.some(({ name }) => name === TLS_MOUNT.name) ?? false;
}
