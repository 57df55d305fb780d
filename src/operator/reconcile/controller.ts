/**
 * The controller of all ensembles. Changes that the watches report become keys in a queue, and each
 * worker reconciles one ensemble at a time. Work starts only when the cache is complete and this
 * operator leads.
 */
import type { Random, Logger } from "../../base/index.ts";
import { ObjectCache, SERVICE, WorkQueue, keyOf } from "../../kube/index.ts";
import type {
  EventRecorder,
  KubeClient,
  ObjectName,
  ResourceType,
  WorkQueueObserver,
} from "../../kube/index.ts";
import type { Timers } from "../../system/index.ts";
import { aliasNames, type Aliases } from "../desired/aliases.ts";
import type { MemberAccess } from "../members/member-access.ts";
import { CachedReader, FreshReader } from "../objects/cluster-reader.ts";
import { CACHED_TYPES, ENSEMBLE, ownerOf } from "../objects/resources.ts";
import { Reconciler, type ReconcilerOptions } from "./reconciler.ts";

/** Ensembles that are reconciled at the same time. They mostly wait for answers. */
export const WORKERS_MAX = 8;

/** Milliseconds between two checks whether the cache is complete. */
const SYNC_POLL_MS = 100;

/** The dependencies and settings of a controller. */
export interface ControllerOptions {
  readonly client: KubeClient;
  readonly members: MemberAccess;
  readonly events: EventRecorder;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly observer?: WorkQueueObserver;
  /** Empty for the whole cluster. */
  readonly namespaces: readonly string[];
  readonly defaultImage: string;
  readonly clusterDomain?: string | null;
  readonly makeUid: () => string;
  /** The lease for leader election, as `namespace/name`; null if there is no election. */
  readonly lease: string | null;
  readonly mayAct: () => boolean;
  readonly restoreOf?: NonNullable<ReconcilerOptions["restoreOf"]>;
}

/** Reconciles all ensembles. Call startCache() once, then startWork() once, then stop(). */
export class Controller {
  readonly cache: ObjectCache;
  readonly queue: WorkQueue;
  readonly #timers: Timers;
  #cancelPoll: () => void = () => undefined;

  constructor(options: ControllerOptions) {
    this.#timers = options.timers;
    this.cache = new ObjectCache(options, {
      types: CACHED_TYPES,
      namespaces: options.namespaces,
      onChange: (type, name) => this.#changed(type, name),
    });
    const reconciler = new Reconciler({
      ...options,
      cached: new CachedReader(this.cache),
      fresh: new FreshReader(options.client),
    });
    this.queue = new WorkQueue(options, {
      work: (key, signal) => reconciler.reconcile(key, signal),
      workersMax: WORKERS_MAX,
    });
  }

  /** Starts to watch the cluster. */
  startCache(): void {
    this.cache.start();
  }

  /** Starts the workers as soon as the cache is complete. */
  startWork(): void {
    if (this.cache.hasSynced) {
      this.queue.start();
      return;
    }
    this.#cancelPoll = this.#timers.start(SYNC_POLL_MS, () => this.startWork());
  }

  /** Stops all work, then the watches. */
  async stop(): Promise<void> {
    this.#cancelPoll();
    await this.queue.stop();
    await this.cache.stop();
  }

  #changed(type: ResourceType, { namespace = "", name }: ObjectName): void {
    const owner = type === ENSEMBLE ? name : ownerOf(type, { namespace, name });
    // The ensemble may not exist. The reconciler finds that out.
    this.queue.add(keyOf({ namespace, name: owner }));
    if (type !== SERVICE) return;
    // The name of an alias does not tell whose it is.
    for (const { metadata, spec } of this.cache.all(ENSEMBLE)) {
      if (metadata.namespace !== namespace) continue;
      const { service = {} } = (spec ?? {}) as { readonly service?: Aliases };
      if (aliasNames(service).includes(name)) this.queue.add(keyOf(metadata));
    }
  }
}
