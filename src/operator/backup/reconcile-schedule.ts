/** Keeps the archiver of an `EnsembleBackupSchedule` running, and reports what it has archived. */
import { familyOf } from "../../backup/index.ts";
import { DEPLOYMENT, SECRET, isPodReady, podSpecOf, templateOf } from "../../kube/index.ts";
import { containerOf, statusOf } from "../../kube/index.ts";
import type { Container, KubeObject, Manifest, WorkResult } from "../../kube/index.ts";
import type { ScheduleSpec } from "../api/backup-schemas.ts";
import type { Ensemble } from "../api/index.ts";
import {
  INHERITED,
  LOGIN_UID,
  SIZED_BY,
  SOURCES_DIGEST,
  accessOf,
  type BackupContext,
} from "../desired/backup-children.ts";
import { archiverName, buildArchiver, metadataOf, withCommon } from "../desired/backup-children.ts";
import { findRetentionProblem, isPruning } from "../desired/backup-children.ts";
import { buildArchiverMonitoring, buildArchiverService } from "../desired/backup-monitoring.ts";
import { BACKUP_CONTAINER, PASSWORD_VARIABLE, PIN_OPTION } from "../desired/backup-pods.ts";
import { encryptionArgs } from "../desired/backup-pods.ts";
import { buildBackupPolicy } from "../desired/backup-policy.ts";
import { adminSecretName } from "../desired/identity.ts";
import { isOldImage } from "../image-tags.ts";
import { KEY_FILE_KEY } from "../login-settings.ts";
import { isYes, readSettings } from "../member-settings.ts";
import {
  FreshReader,
  annotationsOf,
  createdMsOf,
  isBeingDeleted,
} from "../objects/cluster-reader.ts";
import { findMountFailure } from "../objects/pod-failures.ts";
import { readStatus, type Report } from "../objects/phase-status.ts";
import { isUnderWay } from "../plan/fleet.ts";
import { isBootstrapping } from "../plan/record.ts";
import { defaultImageOf } from "../plan/upgrade.ts";
import { findEnsemble, findStore, isBeingListed, syncChild } from "./backup-context.ts";
import {
  CONTINUES,
  RESTORED_TO,
  findContinued,
  readSources,
  type BackupTools,
} from "./backup-context.ts";
import { readOwner } from "./backup-object.ts";
import { findPods, isUnschedulable, keepsFailing, lostNodeOf, problemOf } from "./backup-pods.ts";
import { isRunning, ranOutOfMemory } from "./backup-pods.ts";
import { loginIdOf } from "../objects/superuser-record.ts";
import { checkSchedule } from "./check-times.ts";
import { describeOrphanedArchive } from "./orphaned-archive.ts";
import { couldPruneBackup, distrustPins, syncPins } from "./pinned-backups.ts";
import { refusalOfDeployment } from "./pod-refusals.ts";
import { STORE } from "./resources.ts";
import { syncUnwatched } from "./unwatched-children.ts";

/** Poll interval for the archiver. */
const POLL_MS = 15_000;

const NO_RESTORE_TESTS =
  ". No restore tests run, because the archive is encrypted: " +
  "run 'ensemble backup drill' where the private key is";

const NOT_FORMED: Report = { phase: "Starting", message: "The Ensemble has not formed yet" };
const SUSPENDED: Report = { phase: "Suspended", message: "spec.suspended is true" };
const HIBERNATED: Report = { phase: "Suspended", message: "The Ensemble is hibernated" };
const STORING: Report = {
  phase: "NotArchiving",
  message: "The archiver is storing its last transactions",
};
const KEPT_UNASKED: Report = {
  phase: "NotArchiving",
  message: "The archiver does not answer. It keeps running, as it may have unstored transactions",
  isWarning: true,
};

const LINEAGE: readonly unknown[] = [CONTINUES, RESTORED_TO];

/** The part of the archiver's own report that the operator reads. */
interface ArchiverReport {
  readonly ensemble: string | null;
  readonly following: boolean;
  readonly writeFailing: boolean;
  readonly storingBase?: true;
  readonly from: string | null;
  readonly to: string | null;
  readonly gaps: readonly unknown[];
  readonly lastBaseTime: string | null;
  readonly lastVerifiedTime: string | null;
  readonly lastError: string | null;
}

/** @throws Refusal, OperatorError, KubeError. */
export async function reconcileSchedule(
  object: KubeObject,
  tools: BackupTools,
): Promise<WorkResult & { readonly report: Report | null }> {
  const schedule = readOwner<ScheduleSpec>(object);
  const { namespace, spec, uid } = schedule;
  const name = archiverName(schedule.name);
  if (tools.cache.get(STORE, { namespace, name: spec.store }) === undefined) {
    await syncChild(tools, { kind: DEPLOYMENT.kind, metadata: metadataOf(schedule, name) }, false);
  }
  // An archiver goes on pruning while its schedule is refused.
  const readsPins = optionsOf(tools.cache.get(DEPLOYMENT, { namespace, name })).includes(
    PIN_OPTION,
  );
  let pinsFailure = readsPins ? await syncPins(schedule, tools) : null;
  checkSchedule(spec);
  const { ensemble, object: ensembleObject } = findEnsemble(tools, schedule);
  if (hasOldMembers(ensemble, tools)) {
    const [pod] = findPods(tools.cache, { namespace, instance: name });
    const report = withWarning(describeLeftAlone(pod, spec), pinsFailure);
    return { report, requeueAfterMs: POLL_MS };
  }
  const context = { ensemble, store: findStore(tools, spec.store, namespace), image: tools.image };
  const owner = withCommon(schedule, context);
  if (isBeingListed(tools, spec.store, namespace)) return { report: null, requeueAfterMs: 1000 };
  if (!readsPins && isPruning(spec)) pinsFailure = await syncPins(schedule, tools);
  const { s3, gcs, azure, podTemplate } = context.store.spec;
  const login = (s3 ?? gcs ?? azure)?.credentialsSecretName;
  const sources = await readSources(tools, namespace, login, podTemplate);
  // While a Secret is missing, the archiver keeps running: its replacement could not start.
  const live = tools.cache.get(DEPLOYMENT, { namespace, name });
  const { metadata } = templateOf(live);
  const digest =
    sources.problems.length > 0 ? metadata?.annotations?.[SOURCES_DIGEST] : sources.digest;
  const rest = describeRest(ensembleObject, ensemble, live);
  const [pod] = findPods(tools.cache, { namespace, instance: name });
  const buffer = rest && (await askForBuffer(pod, tools));
  const hasLastCopy =
    isLeftOver(pod, object, ensembleObject, ensemble) &&
    (buffer ?? (await askForBuffer(pod, tools))) !== "empty";
  const {
    continues = findContinued(tools, context),
    keptImage,
    ...kept
  } = findKept(live, ensemble, hasLastCopy, tools);
  const resting = buffer === "empty" ? rest : null;
  const rests = resting !== null;
  // A kept image may not know the pin file, which it needs only once it could prune a backup.
  const needsPins =
    readsPins || keptImage === undefined || couldPruneBackup(tools.cache, schedule, context);
  // While no member serves, a new password is of no use, and a restart could lose the buffer.
  const keepsLogin = hasLastCopy || buffer === "inUse" || buffer === "unknown";
  const loginUid = keepsLogin ? loginUidOf(live) : await readLoginUid(ensemble, live, tools);
  const options = { ...kept, sourcesDigest: digest, loginUid, rests, readsPins: needsPins };
  const build = (image: string) => buildArchiver(owner, { ...context, image, continues }, options);
  const newest = build(tools.image);
  // An earlier version may not know an option that the archiver has not had so far.
  const hasNewOption = optionsOf(newest).some((option) => !optionsOf(live).includes(option));
  await syncChild(tools, keptImage === undefined || hasNewOption ? newest : build(keptImage));
  await syncChild(tools, buildArchiverService(owner));
  const policy = buildBackupPolicy(owner, name, { ...tools, ensemble }, "monitoring");
  await syncChild(tools, policy, ensemble.spec.networkPolicy.enabled);
  for (const { manifest, isWanted } of buildArchiverMonitoring(owner, ensemble, rests)) {
    // Archiving needs none of these, and the Ensemble reports what is missing.
    await syncUnwatched(manifest as Manifest, isWanted, uid, tools);
  }
  const found = spec.suspended
    ? SUSPENDED
    : (resting ?? (await inspectArchiver(name, context, tools)));
  const report = buffer === "unknown" && found.phase === "Starting" ? KEPT_UNASKED : found;
  const condition = describeOrphanedArchive(object, ensemble, tools.cache);
  // The archiver's failure may be that the ConfigMap was deleted.
  if (report.isWarning === true) distrustPins(schedule, tools);
  const message = report.message + describeRetention(spec, kept.keptArgs);
  const full = withWarning({ ...report, message, condition }, pinsFailure);
  return { report: withWarning(full, findPlaintext(context)), requeueAfterMs: POLL_MS };
}

function loginUidOf(deployment: KubeObject | undefined): string | undefined {
  return templateOf(deployment).metadata?.annotations?.[LOGIN_UID];
}

/** While the Secret is missing, a new pod could not start, so the uid stays. */
async function readLoginUid(
  ensemble: Ensemble,
  live: KubeObject | undefined,
  { client }: BackupTools,
): Promise<string | undefined> {
  if (!accessOf(ensemble).logsIn) return undefined;
  const name = { namespace: ensemble.metadata.namespace, name: adminSecretName(ensemble) };
  const secret = await new FreshReader(client).get(SECRET, name);
  return secret === undefined ? loginUidOf(live) : loginIdOf(secret);
}

/** The archiver continues a plaintext archive that exists, and warns only in its log. */
function findPlaintext({ ensemble, store }: BackupContext): string | null {
  const settings = readSettings(ensemble.spec.config);
  const isEncrypted =
    KEY_FILE_KEY in settings && !isYes(settings["ensemble.encryption.decryptOnly"]);
  if (!isEncrypted || encryptionArgs(store.spec).length > 0) return null;
  return (
    "The Ensemble is encrypted at rest, but its archive is not: " +
    "set spec.recipients or spec.allowPlaintext in the EnsembleBackupStore"
  );
}

function withWarning(report: Report, warning: string | null): Report {
  if (warning === null) return report;
  return { ...report, message: `${report.message}. ${warning}`, isWarning: true };
}

/** Returns the sentence about a retention that is not valid; empty if it is. */
function describeRetention(spec: ScheduleSpec, keptArgs: readonly string[] = []): string {
  const problem = findRetentionProblem(spec);
  if (problem === null) return "";
  return keptArgs.includes("--keep")
    ? `. The archiver prunes as before until it has stored its buffer, although ${problem}`
    : `. Nothing is pruned, because ${problem}`;
}

/** Until this operator has found the members fit for its upgrade, their image's tag tells. */
function hasOldMembers({ status }: Ensemble, { image }: BackupTools): boolean {
  const isReported = status?.members?.some(({ oldRelease }) => oldRelease !== undefined);
  const isFit = status?.upgrade?.to === image;
  return isReported === true || (!isFit && isOldImage(status?.target?.image, image));
}

/** Today's archiver may not work with old members, so the one that runs is kept as it is. */
function describeLeftAlone(pod: KubeObject | undefined, { suspended }: ScheduleSpec): Report {
  if (suspended && pod === undefined) return SUSPENDED;
  const message =
    (suspended ? "spec.suspended is not applied. " : "") +
    "The archiver is left as it is, because the Ensemble has an unsupported release. " +
    "See its Stalled condition";
  if (isPodReady(pod)) return { phase: "Archiving", message, isWarning: suspended };
  return { phase: "NotArchiving", message, isWarning: true };
}

/** Returns why the archiver is to rest; null if it is to run. */
function describeRest(object: KubeObject, ensemble: Ensemble, live?: KubeObject): Report | null {
  const { spec, status } = ensemble;
  // A paused ensemble may serve, whatever its spec and its phase say.
  if (status?.leader !== undefined || (status?.readyReplicas ?? 0) > 0) return null;
  if (isBeingDeleted(object))
    return { phase: "Suspended", message: "The Ensemble is being deleted" };
  if (spec.hibernated) return HIBERNATED;
  if (isBootstrapping(ensemble)) return NOT_FORMED;
  const { replicas } = (live?.["spec"] ?? {}) as { readonly replicas?: number };
  return replicas === 0 ? { phase: "Starting", message: "The Ensemble does not serve yet" } : null;
}

/** Whether an archiver has outlived an Ensemble, and still reports that one's archive. */
function isLeftOver(
  pod: KubeObject | undefined,
  schedule: KubeObject,
  successor: KubeObject,
  { status }: Ensemble,
): boolean {
  const { archive } = readStatus(schedule);
  const isOlder = pod !== undefined && createdMsOf(pod) < createdMsOf(successor);
  return isOlder && archive !== undefined && familyOf(archive) !== status?.ensembleUid;
}

/** An archiver's buffer can be the last copy of its transactions. */
async function askForBuffer(
  pod: KubeObject | undefined,
  { ask, image }: BackupTools,
): Promise<"empty" | "inUse" | "unknown"> {
  if (pod === undefined || isBeingDeleted(pod)) return "empty";
  // The answer of an unsupported release proves nothing.
  const isOld = isOldImage(podSpecOf(pod).containers.find(isArchiver)?.image, image);
  const seen = isOld
    ? null
    : ((await ask(pod, "/status").catch(() => null)) as ArchiverReport | null);
  if (seen !== null) return usesBuffer(seen) ? "inUse" : "empty";
  return containerOf(statusOf(pod), BACKUP_CONTAINER)?.state?.running ? "unknown" : "empty";
}

/** Behind a store that hangs, an archiver counts as following until it reports the stall. */
function usesBuffer({ following, writeFailing, storingBase }: ArchiverReport): boolean {
  return following || writeFailing || storingBase === true;
}

/**
 * Returns what an archiver keeps, because any change stops it before its successor is admitted.
 * Derived resources stay until they fail, and so do pod settings until a member runs with new ones.
 * The image stays until all members run the operator's. Image and arguments stay while the buffer
 * may have transactions that no member has. `--continues` outlives the EnsembleRestore.
 */
function findKept(
  live: KubeObject | undefined,
  ensemble: Ensemble,
  hasLastCopy: boolean,
  tools: BackupTools,
) {
  if (live === undefined) return {};
  const template = templateOf(live);
  const { args = [], env = [], resources, image } = containerIn(live) ?? {};
  const [pod] = findPods(tools.cache, { ...ensemble.metadata, instance: live.metadata.name });
  const isDerived = template.metadata?.annotations?.[SIZED_BY] === undefined;
  const mayKeep = isPodReady(pod) || !hasFailed(live, pod);
  const canRun = mayKeep && (isRunning(pod) || problemOf(pod) === null);
  const waits = canRun && areMembersBehind(ensemble, tools.image);
  const { ensembleUid = "", updatedReplicas } = ensemble.status ?? {};
  const continues = args.filter(
    (_, at) => LINEAGE.includes(args[at]) || LINEAGE.includes(args[at - 1]),
  );
  const isCurrent = continues[1]?.startsWith(`${ensembleUid}=`) === true;
  return {
    continues: isCurrent && !isBootstrapping(ensemble) ? continues : undefined,
    keptImage: waits || hasLastCopy ? image : undefined,
    keptArgs: hasLastCopy ? args : undefined,
    keptLogin: hasLastCopy ? env.some(({ name }) => name === PASSWORD_VARIABLE) : undefined,
    keptResources: isDerived && mayKeep ? resources : undefined,
    keptSettings: updatedReplicas === 0 && mayKeep ? annotationsOf(live)[INHERITED] : undefined,
  };
}

/** Whether the archiver's pod is refused, finds no node, or crashes. */
function hasFailed(deployment: KubeObject, pod: KubeObject | undefined): boolean {
  if (refusalOfDeployment(deployment) !== null || isUnschedulable(pod)) return true;
  // A full heap ends the process before the kernel does.
  return ranOutOfMemory(pod) || (keepsFailing(pod) && !isRunning(pod));
}

/** Whether the members have yet to get the operator's image, or are getting it. */
function areMembersBehind(ensemble: Ensemble, ofOperator: string): boolean {
  if (defaultImageOf(ensemble, ofOperator) !== ofOperator) return true;
  const { upgrade } = ensemble.status ?? {};
  return isUnderWay(upgrade) && upgrade.readyTime === undefined;
}

function containerIn(deployment: object | undefined): Container | undefined {
  return podSpecOf(templateOf(deployment)).containers.find(isArchiver);
}

function isArchiver({ name }: Container): boolean {
  return name === BACKUP_CONTAINER;
}

function optionsOf(deployment: object | undefined): string[] {
  return (containerIn(deployment)?.args ?? []).filter((word) => word.startsWith("--"));
}

async function inspectArchiver(
  name: string,
  { ensemble, store }: BackupContext,
  tools: BackupTools,
): Promise<Report> {
  const { namespace } = ensemble.metadata;
  const [pod] = findPods(tools.cache, { namespace, instance: name });
  const failure =
    pod === undefined
      ? refusalOfDeployment(tools.cache.get(DEPLOYMENT, { namespace, name }))
      : await findMountFailure(tools.client, pod, tools.timers.wallMs());
  if (failure !== null) return { phase: "NotArchiving", message: failure, isWarning: true };
  const isForming = ensemble.status?.phase === "Forming" || isBootstrapping(ensemble);
  // The archiver notices that the members have stopped before the Ensemble's status does.
  const stopping = ensemble.spec.hibernated && !ensemble.spec.paused ? HIBERNATED : null;
  const excuse = isForming ? NOT_FORMED : stopping;
  return pollArchiver(pod, tools, excuse, store.spec.recipients.length > 0);
}

/** @param excuse - the report for an archiver that is not ready, if no member is meant to serve. */
async function pollArchiver(
  pod: KubeObject | undefined,
  { ask }: BackupTools,
  excuse: Report | null,
  isEncrypted: boolean,
): Promise<Report> {
  let seen: ArchiverReport;
  try {
    seen = (await ask(pod, "/status")) as ArchiverReport;
  } catch {
    const message = problemOf(pod) ?? "The archiver is starting";
    const isStuck = lostNodeOf(pod) !== null || isUnschedulable(pod) || keepsFailing(pod);
    return { phase: isStuck ? "NotArchiving" : "Starting", message, isWarning: isStuck };
  }
  const facts = {
    ...present({ archive: seen.ensemble, from: seen.from }),
    gaps: seen.gaps.length,
    ...present({ lastBaseTime: seen.lastBaseTime, lastVerifiedTime: seen.lastVerifiedTime }),
  };
  const isWarning = seen.lastError !== null;
  if (isPodReady(pod)) {
    const untested = seen.lastVerifiedTime === null ? ". No restore test has passed yet" : "";
    const tests = isEncrypted ? NO_RESTORE_TESTS : untested;
    const message = seen.lastError ?? `Every transaction is archived within seconds${tests}`;
    return { phase: "Archiving", message, facts, isWarning };
  }
  if (excuse !== null && !seen.writeFailing)
    return { ...(excuse === HIBERNATED && usesBuffer(seen) ? STORING : excuse), facts };
  // Report `to` only here: it changes constantly while the archiver works.
  const end = seen.to === null ? "" : `The archive ends at ${seen.to}. `;
  const message = `${end}${seen.lastError ?? "The archiver is connecting"}`;
  return {
    phase: "NotArchiving",
    message,
    facts: { ...facts, ...present({ to: seen.to }) },
    isWarning,
  };
}

function present(fields: Readonly<Record<string, string | null>>): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}
