/**
 * Carries out an `EnsembleRestore`. A pod reads the archive while the ensemble still serves. Only
 * then, and with the user's consent, the phase becomes Restoring. That tells the controller of
 * ensembles to let the members take the data (`plan/restore.ts`). So a corrupt archive stops
 * nothing.
 */
import { familyOf, type BootstrapState, type Offer } from "../../backup/index.ts";
import { DEPLOYMENT, NETWORK_POLICY, SERVICE } from "../../kube/index.ts";
import { conditionOf, isPodReady, statusOf } from "../../kube/index.ts";
import type { KubeObject, Manifest, WorkResult } from "../../kube/index.ts";
import { formatHex, zxidEpoch, makeZxid } from "../../wire/index.ts";
import { totalSecondsOf, type RestoreSpec } from "../api/backup-schemas.ts";
import { readAccepted, type Ensemble } from "../api/index.ts";
import { buildOffer, offerAddress, offerName, withCommon } from "../desired/backup-children.ts";
import { haveMembersMoreMemory } from "../desired/backup-pods.ts";
import { formerArchives, metadataOf, serviceName } from "../desired/backup-children.ts";
import type { BackupOwner } from "../desired/backup-children.ts";
import { buildBackupPolicy } from "../desired/backup-policy.ts";
import { canonicalJson } from "../objects/canonical-json.ts";
import { isOwnedBy } from "../objects/child-writer.ts";
import { isBeingDeleted } from "../objects/cluster-reader.ts";
import { addFinalizer, hasFinalizer, removeFinalizer } from "../objects/finalizer.ts";
import { findMountFailure } from "../objects/pod-failures.ts";
import { readStatus, type Report } from "../objects/phase-status.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import { awaitsFirstData, formerUidsOf, isBootstrapping } from "../plan/record.ts";
import { readRecord, sourceOf } from "../plan/record.ts";
import { findEnsemble, resolveTarget, isBeingListed, syncChild } from "./backup-context.ts";
import { hasTarget, readSources, type BackupTools } from "./backup-context.ts";
import { readOwner } from "./backup-object.ts";
import { findPods, isRunning, keepsFailing, problemOf, ranOutOfMemory } from "./backup-pods.ts";
import { allowsEmpty, bootstrappedBy, isLeftOver } from "./bootstrap-restore.ts";
import { checkRecoveryTarget } from "./check-times.ts";
import { refusalOfDeployment } from "./pod-refusals.ts";
import { describeLapse, findRefusal, isOutdated, isRefused, refuse } from "./refused-restores.ts";
import { reportEdit, type Attempt } from "./refused-restores.ts";
import { RESTORE } from "./resources.ts";
import { hasConsent } from "./wanted-restore.ts";

/** Poll interval during a restore. */
const POLL_MS = 2000;
/** Poll interval for the key of a refused restore. Secrets are not watched. */
const KEY_POLL_MS = 15_000;

const ENDED = ["Complete", "Failed"];

/** The epochs of an ensemble are rounded up to this, so that an election restarts no pod. */
const EPOCH_STEP = 100;

type Result = WorkResult & { readonly report: Report | null };

/** Keeps a finalizer on a restore while stopped members wait for data from its pod. */
export async function syncFinalizer(object: KubeObject, tools: BackupTools): Promise<void> {
  const owner = readOwner<RestoreSpec>(object);
  const { namespace, spec } = owner;
  const found = tools.cache.get(ENSEMBLE, { namespace, name: spec.ensemble });
  const recorded = found && !isBeingDeleted(found) && readRecord(readAccepted(found));
  const running = recorded && recorded.phase === "Recovering" ? recorded.recovery : null;
  // The restore of a new ensemble is created again instead.
  const isNeeded =
    running?.operation === "unstagedRestore" && running.source === offerAddress(owner);
  if (isNeeded === hasFinalizer(object)) return;
  if (!isNeeded) await removeFinalizer(tools.client, object, RESTORE);
  else if (!isBeingDeleted(object)) await addFinalizer(tools.client, object, RESTORE);
}

/** @throws Refusal, OperatorError, KubeError. */
export async function reconcileRestore(object: KubeObject, tools: BackupTools): Promise<Result> {
  const owner = readOwner<RestoreSpec>(object);
  const { phase = "" } = readStatus(object);
  // A reconcile on a stale cache may have created the children again.
  if (ENDED.includes(phase)) return withdraw(owner, tools).then(() => ({ report: null }));
  const edit = reportEdit(object, tools.timers.wallMs());
  if (edit !== null) return { report: edit };
  const { object: ensembleObject, ensemble } = findEnsemble(tools, owner);
  const { uid } = ensembleObject.metadata;
  const recorded = readRecord(ensemble);
  const isFirst = isBootstrapping(ensemble);
  const stop = async (next: string, message: string): Promise<Result> => {
    await withdraw(owner, tools);
    return { report: { phase: next, message } };
  };
  const title = `Ensemble ${ensemble.metadata.name}`;
  // The pod of a bootstrap is looked after until its member has started.
  if (sourceOf(recorded.recovery) === offerAddress(owner) && !isFirst) {
    const { zxid, archiveEnds } = ensemble.status?.recovery ?? {};
    const isBootstrap = recorded.recovery?.operation === "bootstrap";
    if (isBootstrap && archiveEnds !== undefined && zxid !== readStatus(object).zxid)
      return stop("Failed", `${title} had started with the data of an earlier restore, at ${zxid}`);
    if (recorded.phase !== "Recovering")
      return stop("Complete", `${title} was restored from the archive`);
    const message = progressOf(ensemble) ?? "The members are loading the restored data";
    return { report: { phase: "Restoring", message }, requeueAfterMs: POLL_MS };
  }
  if (isLeftOver(object, uid)) return stop("Failed", `It was created for an earlier ${title}`);
  if (!isFirst && phase === "Restoring" && readStatus(object).zxid === undefined)
    return stop("Complete", describeEmpty(owner));
  if (!isFirst && isOwnedBy(object, uid))
    return stop(
      "Failed",
      `${title} was not restored: it resumed from its existing volumes, or had formed already`,
    );
  const { ensembleUid: consent } = owner.spec;
  if (consent !== undefined && formerUidsOf(recorded.recovery).includes(consent)) {
    const message =
      `${title} has been restored or recovered since spec.ensembleUid was set. To ` +
      `replace all data again, set it to ${recorded.ensembleUid ?? ""}, not ${consent}`;
    return stop("AwaitsConsent", message);
  }
  if (consent === undefined && isFirst && !hasConsent(owner, ensemble))
    return stop("AwaitsConsent", `${title} runs its bootstrap.restore first, then needs consent`);
  const lapse = describeLapse(object, tools.timers.wallMs());
  if (lapse !== null) return stop("Refused", lapse);
  checkRecoveryTarget(owner.spec, Date.parse(String(object.metadata["creationTimestamp"])));
  return prepare(owner, { ensemble, object }, tools);
}

function describeEmpty({ namespace, spec }: BackupOwner<RestoreSpec>): string {
  return `The store has no archive of ${namespace}/${spec.ensemble}, so the Ensemble starts empty`;
}

/** Returns what the controller of ensembles does or waits for; null if it has nothing to do. */
function progressOf({ spec, status }: Ensemble): string | null {
  const isOld = status?.members?.some(({ oldRelease }) => oldRelease !== undefined) === true;
  const isHeld = spec.paused || spec.hibernated || isOld;
  if (status?.progress === undefined && !isHeld) return null;
  return status?.conditions?.find(({ type }) => type === "Progressing")?.message ?? null;
}

/** Reads the archive in a pod, and offers the data to the members once the user has agreed. */
async function prepare(
  owner: BackupOwner<RestoreSpec>,
  { ensemble, object }: { readonly ensemble: Ensemble; readonly object: KubeObject },
  tools: BackupTools,
): Promise<Result> {
  const { namespace, spec, name } = owner;
  const { cache, image, timers } = tools;
  const { store, archive, zxid } = resolveTarget(tools, spec, namespace);
  const facts = { archive: archive ?? archiveOf(ensemble), zxid, lastZxid: lastEpochOf(ensemble) };
  const isOwnOnly = allowsEmpty(spec, ensemble);
  const { digest: keyDigest } = await readSources(tools, namespace, spec.identitySecretName);
  const attempt = { object, store, archive: facts.archive, keyDigest };
  if (isRefused(attempt)) {
    await withdraw(owner, tools);
    return { report: null, requeueAfterMs: KEY_POLL_MS };
  }
  if (isBeingListed(tools, store.name, namespace)) return { report: null, requeueAfterMs: 1000 };
  const context = { ensemble, store, image };
  const offer = buildOffer(withCommon(owner, context), context, {
    ...facts,
    isOwnOnly,
    consent: consentToReadAgain(owner, ensemble, facts.archive),
  }) as Manifest[];
  for (const child of offer) await syncChild(tools, child);
  const instance = offerName(name);
  const policy = buildBackupPolicy(
    withCommon(owner, context),
    instance,
    { ...tools, ensemble },
    "members",
  );
  await syncChild(tools, policy, ensemble.spec.networkPolicy.enabled);
  const pods = findPods(cache, { namespace, instance });
  const pod = isOutdated(pods[0], offer[0]) ? undefined : pods[0];
  if (!isPodReady(pod)) {
    const refusal = findRefusal(attempt, pod, timers.wallMs());
    if (refusal !== null) return { report: refusal };
    const deployment = cache.get(DEPLOYMENT, { namespace, name: instance });
    const message =
      problemOf(pod) ??
      (await findMountFailure(tools.client, pod, timers.wallMs())) ??
      refusalOfDeployment(deployment) ??
      "The archive is being read";
    // Data that was ready is ready again soon, after its pod was replaced.
    const isFirst = readStatus(object).zxid === undefined;
    // After a rejection, the deadline restarts with the next attempt.
    const began = readStatus(object).refusedFor === undefined ? object : deployment;
    const unreadySince = conditionOf(statusOf(pod), "Ready")?.lastTransitionTime;
    const since = unreadySince ?? (pod ?? began)?.metadata["creationTimestamp"];
    const ageMs = tools.ageMsOf(Date.parse(String(since)));
    if (ageMs > deadlineMsOf(owner, ensemble, pod) && (isFirst || pod !== undefined)) {
      await withdraw(owner, tools);
      return { report: { phase: "Failed", message: `Deadline exceeded: ${message}` } };
    }
    // With a member's request, the next pod gets a node that has room for the data.
    const mayGrow = pods.some(ranOutOfMemory) && haveMembersMoreMemory(ensemble);
    const size = mayGrow ? { memberResources: true } : {};
    return { report: { phase: "Preparing", message, facts: size }, requeueAfterMs: POLL_MS };
  }
  return pollOffer(attempt, ensemble, pod, tools);
}

/**
 * The ensemble gives out sequence numbers while a restore awaits consent, so the archive is read
 * again then. Not so for the end of a history that may grow: the user has agreed to an earlier one.
 */
function consentToReadAgain(
  owner: BackupOwner<RestoreSpec>,
  ensemble: Ensemble,
  archive: string | null,
): string | undefined {
  const ended = formerArchives({ retention: {} }, ensemble);
  const isPointFixed = hasTarget(owner.spec) || ended.includes(familyOf(archive ?? ""));
  return isPointFixed && hasConsent(owner, ensemble) ? owner.spec.ensembleUid : undefined;
}

/** A bootstrap has no deadline: after a disaster, its store may appear at any time. */
function deadlineMsOf(
  { name, spec }: BackupOwner<RestoreSpec>,
  ensemble: Ensemble,
  pod: KubeObject | undefined,
): number {
  const isBootstrap = bootstrappedBy(name) === spec.ensemble && isBootstrapping(ensemble);
  const isWorking = isRunning(pod) && !keepsFailing(pod);
  return isBootstrap ? Infinity : (isWorking ? totalSecondsOf(spec) : spec.deadlineSeconds) * 1000;
}

async function pollOffer(
  attempt: Attempt,
  ensemble: Ensemble,
  pod: KubeObject | undefined,
  { ask, timers }: BackupTools,
): Promise<Result> {
  const { object } = attempt;
  const owner = readOwner<RestoreSpec>(object);
  const poll = (phase: string, message: string, facts = {}): Result => {
    return { report: { phase, message, facts }, requeueAfterMs: POLL_MS };
  };
  const { zxid, checksum, archiveEnds } = readStatus(object);
  const { recovery } = ensemble.status ?? {};
  const isRecorded =
    canonicalJson([recovery?.zxid, recovery?.archiveEnds]) === canonicalJson([zxid, archiveEnds]);
  const asked = ask(pod, `/${owner.uid}/`, archiveEnds && isRecorded ? checksum : undefined);
  const read = (await asked.catch(() => null)) as BootstrapState | null;
  if (read === null) return poll("Preparing", "The operator cannot reach the restore pod");
  if ("isEmpty" in read) {
    if (zxid === undefined && recovery === undefined)
      return poll("Restoring", describeEmpty(owner));
    const problem = "The store no longer has an archive of this Ensemble: check its location";
    return { report: refuse(attempt, [problem], timers.wallMs()) };
  }
  const { archive, time, nodeCount, firstId, isConfirmed = true } = read;
  const point = { archive, zxid: read.zxid, time, nodeCount, checksum: read.checksum, firstId };
  // A member may have the recorded data already, so only one that asks replaces it.
  const isTaken = !isConfirmed && recovery?.source === offerAddress(owner);
  const facts = isTaken ? {} : { ...point, archiveEnds: isConfirmed ? read.ends : undefined };
  if (!hasConsent(owner, ensemble))
    return poll("AwaitsConsent", describeConsent(owner.spec, ensemble, read), facts);
  return poll("Restoring", progressOf(ensemble) ?? "The data is ready for the members", facts);
}

async function withdraw(owner: BackupOwner<RestoreSpec>, tools: BackupTools): Promise<void> {
  const instance = offerName(owner.name);
  for (const { kind } of [DEPLOYMENT, SERVICE, NETWORK_POLICY]) {
    const name = kind === SERVICE.kind ? serviceName(instance) : instance;
    await syncChild(tools, { kind, metadata: { ...metadataOf(owner, instance), name } }, false);
  }
}

/** Returns the archive of the data that an ensemble served last; null if it has served none. */
function archiveOf(ensemble: Ensemble): string | null {
  if (isBootstrapping(ensemble)) return null;
  const { phase, recovery, ensembleUid } = readRecord(ensemble);
  return phase === "Recovering" ? (formerUidsOf(recovery)[0] ?? null) : ensembleUid;
}

/** Returns a zxid whose epoch is not below the ensemble's. Restores need no more. */
function lastEpochOf(ensemble: Ensemble): string {
  const members = isBootstrapping(ensemble) ? [] : (ensemble.status?.members ?? []);
  const epochs = members.map(({ zxid = "0x0" }) => zxidEpoch(BigInt(zxid)));
  return formatHex(makeZxid(Math.ceil(Math.max(0, ...epochs) / EPOCH_STEP) * EPOCH_STEP, 0));
}

function describeConsent(spec: RestoreSpec, ensemble: Ensemble, { zxid, time }: Offer): string {
  const recorded = readRecord(ensemble);
  const ensembleUid = awaitsFirstData(recorded) ? null : recorded.ensembleUid;
  if (ensembleUid === null) return "The Ensemble has no data to replace: remove spec.ensembleUid";
  const consent = `To replace all data with that of ${time} (${zxid}), set spec.ensembleUid to`;
  const isOld = spec.ensembleUid !== undefined;
  return `${consent} ${ensembleUid}${isOld ? `, not ${spec.ensembleUid}` : ""}`;
}
