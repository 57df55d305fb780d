/**
 * The controller of the backup resources. It is separate from the ensemble controller, so that
 * ensembles are still managed if its CRDs or permissions are missing.
 */
import { ControllerBase, JOB, KubeError, keyOf, nameOf } from "../../kube/index.ts";
import type { ControllerDependencies, EventRecorder, KubeObject } from "../../kube/index.ts";
import type { ObjectName, ResourceType, WorkResult, WorkRun } from "../../kube/index.ts";
import type { RestoreSpec } from "../api/backup-schemas.ts";
import type { Ensemble } from "../api/index.ts";
import { ensembleOfTenantJob } from "../desired/backup-tenant-job.ts";
import { AppliedChildren } from "../objects/applied-children.ts";
import { isBeingDeleted, isUnobserved } from "../objects/cluster-reader.ts";
import type { OtherOperators } from "../objects/other-operators.ts";
import { REFUSED_MS, Reporter, isRejection, type Outcome } from "../objects/reporter.ts";
import { recordEvent } from "../objects/record-event.ts";
import type { ArchivedRange } from "../objects/recovery-window.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import { releaseWithNamespace } from "../objects/terminating-namespace.ts";
import type { ActiveArchive, OfferedRestore, RefusedRestore } from "../plan/ensemble-wanted.ts";
import { findActiveArchives } from "./archive-end.ts";
import type { BackupTools } from "./backup-context.ts";
import { readOwner, repeatedReport, withResourceNeeds } from "./backup-object.ts";
import { askPod } from "./backup-pods.ts";
import { bootstrappedBy, syncBootstrapRestore } from "./bootstrap-restore.ts";
import { findEmptyStartProblem, wouldStartEmpty } from "./empty-start.ts";
import { abandonLostPods, replaceStrandedPods } from "./lost-pods.ts";
import { reconcileBackup } from "./reconcile-backup.ts";
import { syncFinalizer, reconcileRestore } from "./reconcile-restore.ts";
import { reconcileSchedule } from "./reconcile-schedule.ts";
import { findUser, reconcileStore } from "./reconcile-store.ts";
import { BACKUP, CACHED_TYPES, RESTORE, SCHEDULE, STORE, ownerOf } from "./resources.ts";
import { isOfTenant } from "./tenant/restore-record.ts";
import { findTenantArchive } from "./tenant/tenant-archive.ts";
import { TenantRestores, type TenantRestoresOptions } from "./tenant/tenant-restores.ts";
import { trackAges } from "./timestamp-ages.ts";
import { findWantedRestore } from "./wanted-restore.ts";

const WORKERS_MAX = 4;

const OBJECT_REFUSED = { type: "Warning", reason: "ObjectRefused", action: "Reconcile" } as const;

type Reconcile = (object: KubeObject, tools: BackupTools) => Promise<Outcome>;

const RECONCILERS: ReadonlyMap<ResourceType, Reconcile> = new Map([
  [STORE, reconcileStore],
  [SCHEDULE, reconcileSchedule],
  [BACKUP, reconcileBackup],
  [RESTORE, reconcileRestore],
]);

/** The dependencies and settings of the controller. */
export interface BackupControllerOptions
  extends ControllerDependencies, Pick<BackupTools, "image" | "installation" | "wake"> {
  readonly client: BackupTools["client"];
  /** How to ask pods. @default over HTTP */
  readonly ask?: BackupTools["ask"];
  readonly events: Pick<EventRecorder, "record">;
  readonly others: Pick<OtherOperators, "find">;
  readonly mayAct: () => boolean;
  /** @default claims are unknown, and restores of tenants wait */
  readonly claims?: TenantRestoresOptions["claims"];
}

export class BackupController extends ControllerBase {
  readonly #options: BackupControllerOptions;
  readonly #tools: BackupTools;
  readonly #reporter: Reporter;
  readonly #tenantRestores: TenantRestores;
  /** Why the bootstrap restore of an `Ensemble` cannot be created or replaced, by its key. */
  readonly #bootstrapProblems = new Map<string, RefusedRestore>();

  constructor(options: BackupControllerOptions) {
    super(options, CACHED_TYPES, WORKERS_MAX);
    this.#options = options;
    this.#reporter = new Reporter(options);
    const memory = { applied: new AppliedChildren(), unwatched: new Map<string, string>() };
    const ageMsOf = trackAges(options.timers);
    this.#tools = { ask: askPod, ...options, ...memory, ageMsOf, cache: this.cache };
    this.#tenantRestores = new TenantRestores({
      claims: () => null,
      ...options,
      tools: this.#tools,
      reporter: this.#reporter,
      wake: (restore) => this.queue.add(formatKey(RESTORE, nameOf(restore))),
    });
  }

  /** Returns the times to which tenants can be restored; null if none, undefined if unknown. */
  archivedRangeOf(ensemble: Ensemble): ArchivedRange | null | undefined {
    if (!this.cache.hasSynced) return undefined;
    const found = findTenantArchive(this.cache, ensemble);
    return typeof found === "string" ? null : found.range;
  }

  /** Returns the archived data that is ready for an `Ensemble`, or why it must not start. */
  async restoreOf(
    ensemble: KubeObject,
    isFresh: boolean,
  ): Promise<OfferedRestore | RefusedRestore | "empty" | null> {
    const problem = this.#bootstrapProblems.get(keyOf(ensemble.metadata));
    if (problem !== undefined) return problem;
    const { namespace = "" } = ensemble.metadata;
    const wanted = findWantedRestore(ensemble, await this.#list(RESTORE, namespace, isFresh));
    if (wanted !== null || !wouldStartEmpty(ensemble)) return wanted;
    const schedules = await this.#list(SCHEDULE, namespace, isFresh);
    return findEmptyStartProblem(ensemble, schedules, this.#tools);
  }

  /** Returns the archives that must have an `Ensemble`'s last transaction before it stops. */
  async archivesOf(ensemble: KubeObject, isFresh: boolean): Promise<ActiveArchive[]> {
    const { namespace = "" } = ensemble.metadata;
    return findActiveArchives(ensemble, await this.#list(SCHEDULE, namespace, isFresh));
  }

  /** The cache may not have synced yet, and never does if a CRD or a permission is missing. */
  async #list(
    type: ResourceType,
    namespace: string,
    isFresh: boolean,
  ): Promise<readonly KubeObject[]> {
    if (!isFresh) return this.cache.inGroup(type, namespace);
    try {
      return (await this.#options.client.list(type, { namespace })).objects;
    } catch (error) {
      if (error instanceof KubeError && ["NOT_FOUND", "FORBIDDEN"].includes(error.code)) return [];
      throw error;
    }
  }

  protected override changed(type: ResourceType, name: ObjectName): void {
    const restore = type === RESTORE ? this.cache.get(RESTORE, name) : undefined;
    if (restore !== undefined && isOfTenant(restore)) {
      this.queue.add(formatKey(type, name));
      return;
    }
    if (restore !== undefined) {
      this.#options.wake(keyOf({ ...name, name: readOwner<RestoreSpec>(restore).spec.ensemble }));
    }
    if (type === STORE || type === ENSEMBLE) this.#wakeDependents(type, name);
    if ([ENSEMBLE, SCHEDULE, BACKUP, RESTORE].includes(type)) this.#wakeAll(STORE, name);
    if (type === BACKUP || this.#mayChangeRivals(type, name)) this.#wakeAll(SCHEDULE, name);
    // If a user deletes a restore that has failed, its ensemble gets another one.
    const bootstrapped = type === RESTORE ? bootstrappedBy(name.name) : null;
    if (bootstrapped !== null) this.queue.add(formatKey(ENSEMBLE, { ...name, name: bootstrapped }));
    if (type === ENSEMBLE || RECONCILERS.has(type)) {
      this.queue.add(formatKey(type, name));
      return;
    }
    const restoring = ensembleOfTenantJob(name.name);
    if (restoring !== null) this.queue.add(formatKey(JOB, { ...name, name: restoring }));
    const owner = ownerOf(name);
    if (owner !== null) this.queue.add(formatKey(...owner));
  }

  /** Whether a schedule or a store is new, edited or gone. A new status wakes no other schedule. */
  #mayChangeRivals(type: ResourceType, name: ObjectName): boolean {
    if (type !== SCHEDULE && type !== STORE) return false;
    const object = this.cache.get(type, name);
    return object === undefined || isUnobserved(object);
  }

  /** Requeues a whole namespace, because a deleted object's store is unknown. */
  #wakeAll(type: ResourceType, { namespace = "" }: ObjectName): void {
    for (const { metadata } of this.cache.inGroup(type, namespace))
      this.queue.add(formatKey(type, metadata));
  }

  /** Requeues all objects that reference a changed one. */
  #wakeDependents({ kind }: ResourceType, { namespace = "", name }: ObjectName): void {
    for (const type of RECONCILERS.keys()) {
      for (const { metadata, ...rest } of this.cache.inGroup(type, namespace)) {
        const { ensemble, store } = rest["spec"] as { ensemble: string; store?: string };
        const named = kind === ENSEMBLE.kind ? ensemble : store;
        if (named === name) this.queue.add(formatKey(type, metadata));
      }
    }
  }

  protected override dropped(type: ResourceType, name: ObjectName): void {
    if (type === RESTORE) this.#tenantRestores.forget(name);
  }

  protected override async work(key: string, run: WorkRun): Promise<WorkResult> {
    const [type, name] = parseKey(key);
    if (type === JOB) return this.#options.mayAct() ? this.#tenantRestores.releaseJob(name) : {};
    const object = this.cache.get(type, name);
    if (type === RESTORE && !(object && isOfTenant(object))) this.#tenantRestores.forget(name);
    if (type === ENSEMBLE && object === undefined) this.#bootstrapProblems.delete(keyOf(name));
    if (object === undefined || !this.#options.mayAct()) return {};
    if (type === RESTORE && isOfTenant(object)) return this.#tenantRestores.reconcile(object);
    const ensemble = type === ENSEMBLE ? object : findUser(object, this.#tools);
    if (ensemble && (await this.#options.others.find(ensemble)) !== null)
      return { requeueAfterMs: REFUSED_MS, isPoll: true };
    const reconcile = RECONCILERS.get(type);
    if (reconcile === undefined) return this.#syncBootstrap(object);
    try {
      return await this.#reconcile(type, object, reconcile, run);
    } catch (error) {
      const hasLostRole = error instanceof KubeError && error.code === "FORBIDDEN";
      if (type !== RESTORE || !hasLostRole) throw error;
      if (await releaseWithNamespace(this.#options.client, RESTORE, object)) return {};
      throw error;
    }
  }

  async #syncBootstrap(ensemble: KubeObject): Promise<WorkResult> {
    const key = keyOf(ensemble.metadata);
    const { report: failure } = await this.#reporter.attempt(ensemble, async () => {
      await syncBootstrapRestore(ensemble, this.#tools);
      return { report: null };
    });
    const problem = failure && `Cannot create the bootstrap restore. ${failure.message}`;
    const hasChanged = problem !== (this.#bootstrapProblems.get(key)?.problem ?? null);
    if (problem === null) this.#bootstrapProblems.delete(key);
    else this.#bootstrapProblems.set(key, { problem });
    if (hasChanged) this.#options.wake(key);
    if (problem === null) return {};
    if (hasChanged)
      recordEvent(this.#options.events, ensemble, { ...OBJECT_REFUSED, note: problem });
    return { requeueAfterMs: REFUSED_MS, isPoll: true };
  }

  async #reconcile(
    type: ResourceType,
    object: KubeObject,
    reconcile: Reconcile,
    run: WorkRun,
  ): Promise<WorkResult> {
    const { namespace = "" } = object.metadata;
    const warn = (error: unknown): number => this.#warn(object, error);
    const ask: BackupTools["ask"] = (...request) => run.waitFor(this.#tools.ask(...request));
    const tools = { ...this.#tools, ask };
    let dueInMs = Infinity;
    const { report: next, ...result } = await this.#reporter.attempt(object, async () => {
      if (type === RESTORE) await syncFinalizer(object, tools);
      if (isBeingDeleted(object)) return { report: null };
      dueInMs = await abandonLostPods(tools, namespace).catch(warn);
      await replaceStrandedPods(tools, namespace).catch(warn);
      return reconcile(object, tools);
    });
    if (next === null && isBeingDeleted(object)) return {};
    const shown = repeatedReport(object) ?? next;
    await this.#reporter.write(type, object, next, shown && withResourceNeeds(shown));
    const isDueFirst = dueInMs < (result.requeueAfterMs ?? Infinity);
    return isDueFirst ? { requeueAfterMs: dueInMs } : { ...result, isPoll: true };
  }

  /** Quotes a rejected write in an Event, and returns the delay before its retry. */
  #warn(object: KubeObject, error: unknown): number {
    if (!isRejection(error)) throw error;
    recordEvent(this.#options.events, object, { ...OBJECT_REFUSED, note: error.said });
    return REFUSED_MS;
  }
}

/** A key of the kind Job has the name of the ensemble whose tenants that Job restores. */
const TYPES: readonly ResourceType[] = [ENSEMBLE, JOB, ...RECONCILERS.keys()];

function formatKey({ kind }: ResourceType, name: ObjectName): string {
  return `${kind} ${keyOf({ namespace: name.namespace ?? "", name: name.name })}`;
}

function parseKey(key: string): [ResourceType, ObjectName] {
  const [kind = "", name = ""] = key.split(" ");
  return [TYPES.find((type) => type.kind === kind) ?? ENSEMBLE, nameOf(name)];
}
