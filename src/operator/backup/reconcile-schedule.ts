/**
 * Keeps the archiver of an `EnsembleBackupSchedule` running, and reports what it has archived. Its
 * pod may be replaced at any time: the next one fetches what is missing from the members' logs.
 */
import { PREVIOUS_RELEASE } from "../../base/index.ts";
import { DEPLOYMENT, SECRET, isPodReady, podSpecOf, templateOf } from "../../kube/index.ts";
import type { Container, KubeObject, Manifest } from "../../kube/index.ts";
import type { ScheduleSpec } from "../api/backup-schemas.ts";
import type { ScheduleStatus } from "../api/backup-status.ts";
import type { Ensemble } from "../api/index.ts";
import {
  INHERITED,
  LOGIN_UID,
  SIZED_BY,
  SOURCES_DIGEST,
  accessOf,
  type BackupContext,
  type BackupOwner,
} from "../desired/backup-children.ts";
import { archiverName, buildArchiver, metadataOf, withCommon } from "../desired/backup-children.ts";
import { findRetentionProblem, isPruning } from "../desired/backup-children.ts";
import { buildArchiverMonitoring, buildArchiverService } from "../desired/backup-monitoring.ts";
import { BACKUP_CONTAINER, PIN_OPTION } from "../desired/backup-pods.ts";
import { encryptionArgs } from "../desired/backup-pods.ts";
import { buildBackupPolicy } from "../desired/backup-policy.ts";
import { adminSecretName } from "../desired/identity.ts";
import { isLaterImage, isOldImage } from "../image-tags.ts";
import { KEY_FILE_KEY } from "../login-settings.ts";
import { isYes, readSettings } from "../member-settings.ts";
import { FreshReader, annotationsOf, isBeingDeleted } from "../objects/cluster-reader.ts";
import { findMountFailure } from "../objects/pod-failures.ts";
import { readStatus, type Report } from "../objects/phase-status.ts";
import { Refusal, type Outcome } from "../objects/reporter.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import { OperatorError } from "../operator-error.ts";
import { isUnderWay } from "../plan/fleet.ts";
import { isBootstrapping } from "../plan/record.ts";
import { defaultImageOf } from "../plan/upgrade.ts";
import { describeCompleted, describeDeletion, describeHibernation } from "./archive-end.ts";
import { describeMissing, findLoss, readEnd, type ArchiverReport } from "./archive-end.ts";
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
import { findRival, findRunningRival, pruningOf } from "./shared-history.ts";
import { findPlace } from "./store-place.ts";
import { stopUnsafePruning } from "./unpinned-archiver.ts";
import { syncUnwatched } from "./unwatched-children.ts";

/** Poll interval for the archiver. */
const POLL_MS = 15_000;
/** Poll interval while the members wait for the archive. */
const STOPPING_POLL_MS = 1000;

const NO_RESTORE_TESTS =
  ". No restore tests run, because the archive is encrypted: " +
  "run 'ensemble backup drill' where the private key is";

const NOT_FORMED: Report = { phase: "Starting", message: "The Ensemble has not formed yet" };
const SUSPENDED: Report = { phase: "Suspended", message: "spec.suspended is true" };

const PREVIOUS = `ensemble:${PREVIOUS_RELEASE}`;

const LINEAGE: readonly unknown[] = [CONTINUES, RESTORED_TO];

type Schedule = BackupOwner<ScheduleSpec>;

/** @throws Refusal, OperatorError, KubeError. */
export async function reconcileSchedule(object: KubeObject, tools: BackupTools): Promise<Outcome> {
  const schedule = readOwner<ScheduleSpec>(object);
  try {
    return await syncSchedule(object, schedule, tools);
  } catch (error) {
    const warning = await guardRunning(schedule, tools);
    const isRefusal = error instanceof Refusal || error instanceof OperatorError;
    if (warning === null || !isRefusal) throw error;
    throw new Refusal(`${error.message}. ${warning}`);
  }
}

/** An archiver that is not updated goes on pruning. Returns a warning if it is stopped. */
async function guardRunning(schedule: Schedule, tools: BackupTools): Promise<string | null> {
  if (!readsPinFile(schedule, tools)) return stopUnsafePruning(schedule, tools);
  const rival = await findRunningRival(tools, schedule);
  const failure = await syncPins(schedule, rival, tools);
  if (failure !== null || rival === undefined) return failure;
  return rival === schedule.name
    ? "Nothing is pruned, because the archiver still has an earlier spec.retention"
    : describeRival(rival);
}

function readsPinFile({ namespace, name }: Schedule, { cache }: BackupTools): boolean {
  const archiver = cache.get(DEPLOYMENT, { namespace, name: archiverName(name) });
  return optionsOf(archiver).includes(PIN_OPTION);
}

/** Updates the archiver, unless it has to be left as it is. */
async function syncSchedule(
  object: KubeObject,
  schedule: Schedule,
  tools: BackupTools,
): Promise<Outcome> {
  const { namespace, spec } = schedule;
  const name = archiverName(schedule.name);
  if (tools.cache.get(STORE, { namespace, name: spec.store }) === undefined) {
    await syncChild(tools, { kind: DEPLOYMENT.kind, metadata: metadataOf(schedule, name) }, false);
  }
  checkSchedule(spec);
  const gone = describeGoneEnsemble(object, tools);
  if (gone !== null) {
    const report = withWarning(gone, await guardRunning(schedule, tools));
    return { report, requeueAfterMs: POLL_MS };
  }
  const { ensemble, object: ensembleObject } = findEnsemble(tools, schedule);
  if (hasOldMembers(ensemble, tools)) {
    const [pod] = findPods(tools.cache, { namespace, instance: name });
    const report = withWarning(describeLeftAlone(pod, spec), await guardRunning(schedule, tools));
    return { report, requeueAfterMs: POLL_MS };
  }
  const context = { ensemble, store: findStore(tools, spec.store, namespace), image: tools.image };
  if (isBeingListed(tools, spec.store, namespace)) {
    await guardRunning(schedule, tools);
    return { report: null, requeueAfterMs: 1000 };
  }
  return syncArchiver({ object, schedule, ensembleObject }, context, tools);
}

interface Subject {
  readonly object: KubeObject;
  readonly schedule: Schedule;
  readonly ensembleObject: KubeObject;
}

async function syncArchiver(
  { object, schedule, ensembleObject }: Subject,
  context: BackupContext,
  tools: BackupTools,
): Promise<Outcome> {
  const { namespace, spec, uid } = schedule;
  const { ensemble } = context;
  const name = archiverName(schedule.name);
  const owner = withCommon(schedule, context);
  const readsPins = readsPinFile(schedule, tools);
  const digest = await readDigest({ namespace, name }, context, tools);
  const live = tools.cache.get(DEPLOYMENT, { namespace, name });
  const rest = describeRest(ensembleObject, ensemble, live);
  const [pod] = findPods(tools.cache, { namespace, instance: name });
  // The end is read before the archiver is told to rest.
  const end = await readEnd(object, pod, context, tools);
  const { continues = findContinued(tools, context), ...kept } = findKept(live, ensemble, pod);
  const image = chooseImage(live, ensemble, tools.image);
  const isPreviousRelease = image !== tools.image && !readsPins && !isLaterImage(image, PREVIOUS);
  const pruning = pruningOf(spec, findPlace(context.store.spec));
  const rival = isPruning(spec) ? await findRival(tools, namespace, pruning) : undefined;
  // That release knows no pin file.
  const needsPins =
    isPreviousRelease && isPruning(spec) && (await couldPruneBackup(tools, schedule, ensemble));
  const keepsAll = rival !== undefined || needsPins;
  const rests = rest !== null;
  const loginUid = await readLoginUid(ensemble, live, tools);
  const retention = { isPreviousRelease, keepsAll, pruning };
  const options = { ...kept, ...retention, sourcesDigest: digest, loginUid, rests };
  // A new pod needs its pin file, whereas a running one must not get it back before the update.
  let pinsFailure = !readsPins && isPruning(spec) ? await syncPins(schedule, rival, tools) : null;
  await syncChild(tools, buildArchiver(owner, { ...context, image, continues }, options));
  if (readsPins) pinsFailure = await syncPins(schedule, rival, tools);
  await syncChild(tools, buildArchiverService(owner));
  const policy = buildBackupPolicy(owner, name, { ...tools, ensemble }, "monitoring");
  await syncChild(tools, policy, ensemble.spec.networkPolicy.enabled);
  for (const { manifest, isWanted } of buildArchiverMonitoring(owner, ensemble, rests)) {
    // Archiving needs none of these, and the Ensemble reports what is missing.
    await syncUnwatched(manifest as Manifest, isWanted, uid, tools);
  }
  const isDeleted = isBeingDeleted(ensembleObject);
  const missing = describeMissing(end, context, isDeleted);
  // An archiver that has everything may lose its connection to members that stop.
  const finished = isDeleted && missing === null ? describeDeletion(ensemble) : null;
  const report =
    (spec.suspended ? SUSPENDED : finished) ??
    (rest === null
      ? await inspectArchiver(name, context, missing === null, tools)
      : (missing ?? rest));
  const condition = describeOrphanedArchive(object, ensemble, tools.cache);
  // The archiver's failure may be that the ConfigMap was deleted.
  if (report.isWarning === true) distrustPins(schedule, tools);
  const retained = describeRetention(report, spec, { rival, needsPins });
  const facts = { ...report.facts, end };
  const full = withWarning({ ...retained, facts, condition }, pinsFailure);
  const isAwaited = missing !== null && !rests && !spec.suspended;
  return {
    report: withWarning(full, findPlaintext(context)),
    requeueAfterMs: isAwaited ? STOPPING_POLL_MS : POLL_MS,
  };
}

/** While a Secret is missing, the archiver keeps its digest: its replacement could not start. */
async function readDigest(
  archiver: { readonly namespace: string; readonly name: string },
  { store }: BackupContext,
  tools: BackupTools,
): Promise<string | undefined> {
  const { s3, gcs, azure, podTemplate } = store.spec;
  const login = (s3 ?? gcs ?? azure)?.credentialsSecretName;
  const sources = await readSources(tools, archiver.namespace, login, podTemplate);
  if (sources.problems.length === 0) return sources.digest;
  return templateOf(tools.cache.get(DEPLOYMENT, archiver)).metadata?.annotations?.[SOURCES_DIGEST];
}

/**
 * An Ensemble that keeps its volumes is deleted without waiting for its archive.
 *
 * @throws Refusal if the Ensemble is gone, and its archive is not known to be complete.
 */
function describeGoneEnsemble(schedule: KubeObject, { cache }: BackupTools): Report | null {
  const { namespace, spec } = readOwner<ScheduleSpec>(schedule);
  const { archive, end }: ScheduleStatus = readStatus(schedule);
  const isGone = cache.get(ENSEMBLE, { namespace, name: spec.ensemble }) === undefined;
  if (!isGone || archive === undefined) return null;
  const completed = describeCompleted(schedule);
  if (completed !== null) return completed;
  throw new Refusal(
    `Ensemble ${spec.ensemble} not found. ${end ? `The archive ends at ${end.zxid}. ` : ""}` +
      "If its volumes were kept, they may have transactions that the archive lacks: " +
      "create the Ensemble again to archive them, before you delete its claims",
  );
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

function describeRival(rival: string): string {
  return (
    `Nothing is pruned, because EnsembleBackupSchedule ${rival} has another spec.retention ` +
    "for this Ensemble. Give both the same retention, or stores with different buckets, " +
    "prefixes or paths. If only one store is at AWS, set spec.s3.endpoint in each S3 store"
  );
}

/** Adds why the retention is not applied, unless it is. */
function describeRetention(
  report: Report,
  spec: ScheduleSpec,
  { rival, needsPins }: { readonly rival: string | undefined; readonly needsPins: boolean },
): Report {
  if (rival !== undefined) return withWarning(report, describeRival(rival));
  const problem = needsPins
    ? "the archiver could prune an EnsembleBackup until it is upgraded"
    : findRetentionProblem(spec);
  if (problem === null) return report;
  return { ...report, message: `${report.message}. Nothing is pruned, because ${problem}` };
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
  if (spec.hibernated) return describeHibernation(ensemble);
  if (isBootstrapping(ensemble)) return NOT_FORMED;
  const { replicas } = (live?.["spec"] ?? {}) as { readonly replicas?: number };
  return replicas === 0 ? { phase: "Starting", message: "The Ensemble does not serve yet" } : null;
}

/**
 * Returns what an archiver keeps, because any change stops it before its successor is admitted.
 * Derived resources stay until they fail, and so do pod settings until a member runs with new ones.
 * `--continues` outlives the EnsembleRestore.
 */
function findKept(live: KubeObject | undefined, ensemble: Ensemble, pod: KubeObject | undefined) {
  if (live === undefined) return {};
  const { args = [], resources } = containerIn(live) ?? {};
  const isDerived = templateOf(live).metadata?.annotations?.[SIZED_BY] === undefined;
  const mayKeep = isPodReady(pod) || !hasFailed(live, pod);
  const { ensembleUid = "", updatedReplicas } = ensemble.status ?? {};
  const continues = args.filter(
    (_, at) => LINEAGE.includes(args[at]) || LINEAGE.includes(args[at - 1]),
  );
  const isCurrent = continues[1]?.startsWith(`${ensembleUid}=`) === true;
  return {
    continues: isCurrent && !isBootstrapping(ensemble) ? continues : undefined,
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

/** An archiver gets the operator's image only once all members have served with it. */
function chooseImage(live: KubeObject | undefined, ensemble: Ensemble, ofOperator: string): string {
  const { upgrade } = ensemble.status ?? {};
  const isRolling = isUnderWay(upgrade) && upgrade.readyTime === undefined;
  const ofMembers = defaultImageOf(ensemble, ofOperator);
  if (!isRolling && ofMembers === ofOperator) return ofOperator;
  return containerIn(live)?.image ?? (isRolling ? upgrade.from : undefined) ?? ofMembers;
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
  isComplete: boolean,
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
  const { hibernated, paused } = ensemble.spec;
  const stopping = hibernated && !paused && isComplete ? describeHibernation(ensemble) : null;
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
  if (isPodReady(pod)) {
    const isWarning = seen.lastError !== null;
    const untested = seen.lastVerifiedTime === null ? ". No restore test has passed yet" : "";
    const tests = isEncrypted ? NO_RESTORE_TESTS : untested;
    const state = seen.lastError ?? `Every transaction is archived within seconds${tests}`;
    return { phase: "Archiving", message: state + describeGaps(seen), facts, isWarning };
  }
  if (excuse !== null && !seen.writeFailing)
    return { ...excuse, facts: { ...excuse.facts, ...facts } };
  // Report `to` only here: it changes constantly while the archiver works.
  const end = seen.to === null ? "" : `The archive ends at ${seen.to}. `;
  // An archiver that cannot write exits, and each restart begins without an error.
  const error = seen.lastError ?? findLoss(seen) ?? (seen.following ? null : problemOf(pod));
  return {
    phase: "NotArchiving",
    message: `${end}${error ?? "The archiver is connecting"}`,
    facts: { ...facts, ...present({ to: seen.to }) },
    isWarning: error !== null,
  };
}

/** Returns the sentence about the archive's gaps; empty without any. */
function describeGaps({ gaps }: ArchiverReport): string {
  const last = gaps.at(-1);
  if (last === undefined) return "";
  const which = gaps.length === 1 ? "a gap" : `${gaps.length} gaps, the latest`;
  return `. The archive has ${which} from ${last.from} to ${last.to}, which cannot be restored`;
}

function present(fields: Readonly<Record<string, string | null>>): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}
