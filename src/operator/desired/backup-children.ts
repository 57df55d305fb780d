/**
 * The objects behind the backup resources: a Deployment that archives, a Job for a single backup,
 * and a Deployment with a Service that offers restored data to members.
 */
import { findAmbiguousUnit, hashText } from "../../base/index.ts";
import { VERDICT_PATH } from "../../wire/index.ts";
import { stallSecondsOf, totalSecondsOf } from "../api/backup-schemas.ts";
import type { BackupSpec, RestoreSpec, ScheduleSpec, StoreSpec } from "../api/backup-schemas.ts";
import type { Ensemble } from "../api/ensemble.ts";
import { ADDITION_FIELDS, CONTAINER_FIELDS } from "../api/pod-additions.ts";
import type { EnsembleSpec } from "../api/spec-schema.ts";
import { tagOf } from "../image-tags.ts";
import { SASL_STEP_KEYS, requiredSchemesOf, saslStepOf } from "../login-settings.ts";
import { observerPortOf } from "../member-settings.ts";
import { formerUidsOf, isBootstrapping, readRecord } from "../plan/record.ts";
import {
  BACKUP_PORT,
  PINS_KEY,
  PIN_ARGS,
  REPORT_ARGS,
  WORK,
  WORK_FOLDER,
  backupLabels,
  buildBackupPod,
  identityArgs,
  encryptionArgs,
} from "./backup-pods.ts";
import { childMetadata, type Labels, type Parent } from "./child.ts";
import { membersDomain } from "./member-names.ts";
import { LOCAL_VOLUMES } from "./pod-template.ts";
import { archiverTlsArgs, dialsTls, offerTlsArgs } from "./tls.ts";
import { port } from "./services.ts";

const BACKUP_WAIT_SECONDS_MAX = 60;

/** Annotation that restarts an archiver when its store's Secrets or ConfigMaps change. */
export const SOURCES_DIGEST = "ensemble.dev/sources-digest";

/** Annotation that restarts an archiver when the operator's password is replaced. */
export const LOGIN_UID = "ensemble.dev/login-uid";

/** Annotation that replaces the pod of a restore at the consent, so that it reads again. */
export const CONSENT = "ensemble.dev/consent";

/** Annotation that says who has set the resources, unless they are derived: `spec` or `members`. */
export const SIZED_BY = "ensemble.dev/sized-by";

/** Annotation of an archiver's Deployment with the pod settings that it has from its ensemble. */
export const INHERITED = "ensemble.dev/inherited-settings";

/** Annotation of an archiver's Deployment that says which history it prunes, and how. */
export const PRUNING = "ensemble.dev/pruning";

/** The restore of an ensemble's `spec.bootstrap.restore` has its name with this suffix. */
export const BOOTSTRAP_SUFFIX = "-bootstrap";

/** An object for backups that owns others. */
export interface BackupOwner<Spec> extends Parent {
  readonly spec: Spec;
  readonly memberResources?: boolean | undefined;
}

/** What the pods need besides the object that owns them. */
export interface BackupContext {
  readonly ensemble: Ensemble;
  readonly store: { readonly name: string; readonly spec: StoreSpec };
  /** The operator's own image. */
  readonly image: string;
  /** For pods that write: the options that say which archives theirs continues. */
  readonly continues?: readonly string[];
}

type HasCommon = { readonly spec: Pick<StoreSpec, "commonMetadata"> } | undefined;

/** Returns the owner with the `commonMetadata` of its ensemble and its store. */
export function withCommon<Spec>(
  owner: BackupOwner<Spec>,
  { ensemble, store }: { readonly ensemble?: HasCommon; readonly store?: HasCommon },
): BackupOwner<Spec> {
  const first = ensemble?.spec.commonMetadata;
  const second = store?.spec.commonMetadata;
  const labels = { ...first?.labels, ...second?.labels };
  const annotations = { ...first?.annotations, ...second?.annotations };
  return { ...owner, common: { labels, annotations } };
}

/** Returns the name of the objects of an archiver. */
export function archiverName(schedule: string): string {
  return `${schedule}-archiver`;
}

/** Returns why the retention of a schedule is not applied; null if it is. */
export function findRetentionProblem({ retention }: ScheduleSpec): string | null {
  return findAmbiguousUnit("spec.retention.all", retention.all);
}

export function isPruning(spec: ScheduleSpec): boolean {
  return spec.retention.all !== undefined && findRetentionProblem(spec) === null;
}

function pinsName(schedule: string): string {
  return `${archiverName(schedule)}-pins`;
}

/** Returns the ConfigMap with an archiver's pin file. */
export function buildPinsMap(owner: BackupOwner<ScheduleSpec>, text: string): object {
  const metadata = { ...metadataOf(owner, archiverName(owner.name)), name: pinsName(owner.name) };
  return { apiVersion: "v1", kind: "ConfigMap", metadata, data: { [PINS_KEY]: text } };
}

export interface ArchiverOptions {
  /** Whether the image lacks the options that are newer than 0.6.0. @default false */
  readonly isPreviousRelease?: boolean;
  /** Whether the retention is left out. @default false */
  readonly keepsAll?: boolean;
  /** The value of `PRUNING`, for an archiver that its pin file can stop. */
  readonly pruning?: object;
  readonly sourcesDigest?: string | undefined;
  /** The uid of the Secret with the password, if the pod logs in. */
  readonly loginUid?: string | undefined;
  /** They replace derived ones. */
  readonly keptResources?: object | undefined;
  /** An earlier value of `INHERITED`, which replaces the ensemble's settings. */
  readonly keptSettings?: string | undefined;
  /** Whether the ensemble has no member to follow. @default false */
  readonly rests?: boolean;
}

/** Returns the Deployment that archives an ensemble. */
export function buildArchiver(
  owner: BackupOwner<ScheduleSpec>,
  { ensemble: latest, store, image, continues = [] }: BackupContext,
  {
    sourcesDigest,
    loginUid,
    keptResources,
    keptSettings,
    rests = false,
    isPreviousRelease = false,
    keepsAll = false,
    pruning,
  }: ArchiverOptions = {},
): object {
  const settings = keptSettings ?? formatInherited(latest);
  const ensemble = withInherited(latest, settings);
  const { spec } = owner;
  const prunes = isPruning(spec) && !keepsAll;
  const hasPins = prunes && !isPreviousRelease;
  const instance = archiverName(owner.name);
  const observerPort = observerPortOf(ensemble.spec.config);
  const args = (location: string): string[] => [
    "backup",
    "archive",
    location,
    ...["--server", clientAddress(ensemble)],
    ...archiverTlsArgs(ensemble),
    ...["--schedule", spec.schedule, "--time-zone", spec.timeZone],
    ...["--base-after", String(spec.baseAfter)],
    ...["--health-port", String(BACKUP_PORT)],
    ...(observerPort === null ? [] : ["--observer-port", String(observerPort)]),
    ...(prunes ? retentionArgs(spec, ensemble) : []),
    ...(hasPins ? PIN_ARGS : []),
    ...continues,
    ...encryptionArgs(isPreviousRelease ? { ...store.spec, allowPlaintext: false } : store.spec),
  ];
  const given = spec.resources ?? store.spec.resources;
  const resources = given ?? keptResources;
  const pod = { ensemble, image, instance, store, args, resources, ...accessOf(ensemble) };
  const replicas = spec.suspended || rests ? 0 : 1;
  const annotations = {
    [INHERITED]: settings,
    ...(hasPins && pruning && { [PRUNING]: JSON.stringify(pruning) }),
  };
  return buildDeployment(
    owner,
    { replicas, annotations },
    {
      ...pod,
      pinsName: hasPins ? pinsName(owner.name) : undefined,
      annotations: {
        [LOCAL_VOLUMES]: WORK.name,
        ...store.spec.podTemplate?.annotations,
        ...(given && { [SIZED_BY]: "spec" }),
        ...(sourcesDigest !== undefined && { [SOURCES_DIGEST]: sourcesDigest }),
        ...(loginUid !== undefined && { [LOGIN_UID]: loginUid }),
      },
      restartPolicy: "Always",
      isServing: true,
    },
  );
}

type Inherited = EnsembleSpec["podTemplate"] & Pick<EnsembleSpec["image"], "pullSecrets">;

/** Leaves out the additions, which only members get. */
function formatInherited({ spec: { podTemplate, image } }: Ensemble): string {
  const additions = { ...ADDITION_FIELDS, ...CONTAINER_FIELDS };
  const shared = Object.entries(podTemplate).filter(([field]) => !(field in additions));
  return JSON.stringify({ ...Object.fromEntries(shared), pullSecrets: image.pullSecrets });
}

function withInherited(ensemble: Ensemble, settings: string): Ensemble {
  const { pullSecrets, ...podTemplate } = JSON.parse(settings) as Inherited;
  const image = { ...ensemble.spec.image, pullSecrets };
  return { ...ensemble, spec: { ...ensemble.spec, podTemplate, image } };
}

export const FORMER_OPTION = "--former";

function retentionArgs(spec: ScheduleSpec, ensemble: Ensemble): string[] {
  const former = formerArchives(spec, ensemble).flatMap((archive) => [FORMER_OPTION, archive]);
  return [...keepArgs(spec), ...former];
}

export function keepArgs({ retention }: ScheduleSpec): string[] {
  const { all, daily, weekly, monthly } = retention;
  return [
    ...option("--keep", all),
    ...option("--keep-daily", daily),
    ...option("--keep-weekly", weekly),
    ...option("--keep-monthly", monthly),
  ];
}

/**
 * Returns the archives that have ended, and that the retention of a schedule covers. Those from
 * before a copy are its source's, and so is the list in a copied schedule.
 */
export function formerArchives(
  { retention }: Pick<ScheduleSpec, "retention">,
  ensemble: Ensemble,
): string[] {
  const { recovery } = readRecord(ensemble);
  const own = formerUidsOf(recovery);
  const copiedFrom = recovery?.copiedFrom;
  if (copiedFrom === undefined) return [...own, ...(retention.formerArchives ?? [])];
  const count = own.indexOf(copiedFrom.ensembleUid);
  return count === -1 ? own : own.slice(0, count);
}

export function backupJobName(backup: string): string {
  return `${backup}-backup`;
}

/** Returns the Job that takes a single backup. */
export function buildBackupJob(
  owner: BackupOwner<BackupSpec>,
  { ensemble, store, image, continues = [] }: BackupContext,
): object {
  const instance = backupJobName(owner.name);
  const { deadlineSeconds, resources } = owner.spec;
  const { memberResources } = owner;
  const annotations = memberResources === true ? { [SIZED_BY]: "members" } : {};
  const args = (location: string): string[] => [
    ...["backup", "create", location, "--pin", "--server", clientAddress(ensemble)],
    ...archiverTlsArgs(ensemble),
    ...REPORT_ARGS,
    // A NetworkPolicy takes a moment to admit a new pod. A permanent failure must still be reported
    // before the deadline.
    ...["--wait", `${Math.min(BACKUP_WAIT_SECONDS_MAX, Math.floor(deadlineSeconds / 2))}s`],
    ...stallArgs(owner.spec),
    ...continues,
    ...encryptionArgs(store.spec),
  ];
  const pod = { ensemble, image, instance, store, args, resources, ...accessOf(ensemble) };
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: metadataOf(owner, instance, { annotations }),
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: totalSecondsOf(owner.spec),
      template: buildBackupPod({
        ...pod,
        memberResources,
        restartPolicy: "Never",
        isServing: false,
      }),
    },
  };
}

function stallArgs(spec: BackupSpec | RestoreSpec): string[] {
  const seconds = stallSecondsOf(spec);
  return seconds === null ? [] : ["--stall-timeout", `${seconds}s`];
}

/** What a restore needs to know besides its spec. */
export interface RestoreFacts {
  /** The archive's name in the store; null for the ensemble's newest, or else the only one. */
  readonly archive: string | null;
  /** Whether the ensemble starts empty unless it has an archive of its own. */
  readonly isOwnOnly: boolean;
  /** The transaction up to which to restore, if the spec names a backup. */
  readonly zxid: string | null;
  /** The last known transaction of the ensemble whose data is replaced. */
  readonly lastZxid: string;
  /** The value of `CONSENT`. @default no such annotation */
  readonly consent?: string | undefined;
}

/** Returns the Deployment and the Service that offer restored data. */
export function buildOffer(
  owner: BackupOwner<RestoreSpec>,
  { ensemble, store, image }: BackupContext,
  { archive, isOwnOnly, zxid, lastZxid, consent }: RestoreFacts,
): object[] {
  const { spec } = owner;
  const instance = offerName(owner.name);
  const isFirst = isBootstrapping(ensemble);
  const hasTls = dialsTls(ensemble);
  const args = (location: string): string[] => [
    ...["backup", "offer", location, WORK_FOLDER],
    ...["--port", String(BACKUP_PORT), "--token", owner.uid, "--last-zxid", lastZxid],
    ...["--members", membersDomain(ensemble), ...offerTlsArgs(ensemble)],
    ...(hasTls && runsOnly(ensemble, image) ? ["--tls-only"] : []),
    ...(archive === null || isFirst ? ["--newest-of", spec.ensemble] : []),
    ...option("--ensemble", archive ?? undefined),
    ...option("--supersedes", spec.supersedes?.join()),
    ...(isOwnOnly ? ["--own-only", "--allow-empty"] : []),
    ...option("--time", spec.time),
    ...option("--before", spec.before),
    ...option("--zxid", zxid ?? spec.zxid),
    ...stallArgs(spec),
    ...identityArgs(spec.identitySecretName),
    ...["--namespace", owner.namespace, ...REPORT_ARGS],
  ];
  const { identitySecretName, resources } = spec;
  const pod = { ensemble, image, instance, store, args, identitySecretName, resources, hasTls };
  const annotations = consent === undefined ? {} : { [CONSENT]: consent };
  return [
    buildDeployment(
      owner,
      { replicas: 1 },
      { ...pod, annotations, restartPolicy: "Always", isServing: true },
    ),
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { ...metadataOf(owner, instance), name: serviceName(instance) },
      spec: {
        selector: backupLabels(instance),
        // Members may fetch the data with TLS, so a mesh must not go by the port's name.
        ports: [port("http", BACKUP_PORT, "tcp")],
      },
    },
  ];
}

/** Whether all members have the release of `image`. Those of 0.6.0 fetch data only without TLS. */
function runsOnly({ status }: Ensemble, image: string): boolean {
  const wanted = tagOf(status?.target?.image ?? "");
  const running = status?.phase === "Running" ? status.version : wanted;
  return wanted !== "" && wanted === tagOf(image) && running === wanted;
}

/** Unlike other names, that of a Service has no dots and begins with a letter. */
export function serviceName(instance: string): string {
  return /^[a-z][^.]*$/u.test(instance) ? instance : `backup-${hashText(instance)}`;
}

/** Returns the name of the Deployment that offers the data of a restore. */
export function offerName(restore: string): string {
  return `${restore}-restored`;
}

/** Returns where members get the data of a restore. It also names the restore, with TLS or not. */
export function offerAddress(restore: BackupOwner<unknown>): string {
  return `${offerOrigin(restore.name, restore.namespace)}/${restore.uid}/`;
}

/** Returns the address at which founders ask whether they may start empty. */
export function verdictAddress({ metadata: { name, namespace } }: Ensemble): string {
  return offerOrigin(name + BOOTSTRAP_SUFFIX, namespace) + VERDICT_PATH;
}

function offerOrigin(restore: string, namespace: string): string {
  return `http://${serviceName(offerName(restore))}.${namespace}.svc:${BACKUP_PORT}`;
}

/**
 * Returns what a pod needs to follow the members. It gets the operator's password unless its
 * certificate admits it to the quorum port: it then uses the client port, where ACLs apply.
 */
export function accessOf(ensemble: Ensemble): {
  readonly hasTls: boolean;
  readonly logsIn: boolean;
} {
  const { spec, status } = ensemble;
  const step = Math.max(saslStepOf(spec.config), status?.quorumSaslStep ?? 0);
  const needsLogin = step === SASL_STEP_KEYS.length || requiredSchemesOf(spec.config).length > 0;
  const hasTls = dialsTls(ensemble);
  return { hasTls, logsIn: needsLogin || !hasTls };
}

export function option(name: string, value: string | number | undefined): string[] {
  return value === undefined ? [] : [name, String(value)];
}

export function clientAddress({ metadata, spec }: Ensemble): string {
  return `${metadata.name}:${spec.service.client.port}`;
}

function buildDeployment(
  owner: BackupOwner<unknown>,
  { replicas, annotations = {} }: { readonly replicas: number; readonly annotations?: Labels },
  pod: Parameters<typeof buildBackupPod>[0],
): object {
  const { instance } = pod;
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: metadataOf(owner, instance, { annotations }),
    spec: {
      replicas,
      // The new pod may be unable to mount the volume while the old one runs.
      strategy: { type: "Recreate" },
      selector: { matchLabels: backupLabels(instance) },
      template: buildBackupPod({ ...pod, memberResources: owner.memberResources }),
    },
  };
}

/** Returns the metadata of a child with the name `own`. */
export function metadataOf(
  owner: Parent,
  own: string,
  { labels, annotations }: { readonly labels?: Labels; readonly annotations?: Labels } = {},
): object {
  return childMetadata(owner, own, { labels: { ...labels, ...backupLabels(own) }, annotations });
}
