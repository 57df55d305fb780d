/**
 * Detects whether another operator manages an ensemble, because two would undo each other's
 * changes. An operator writes the name of its lease into the ensemble's status, and its namespaces
 * on the lease. These marks count only while somebody holds that lease, so that an ensemble can
 * pass to another release.
 */
import { KubeError, ObservedLease, nameOf } from "../../kube/index.ts";
import type { KubeClient, KubeObject, ObjectName } from "../../kube/index.ts";
import type { Timers } from "../../system/index.ts";
import { annotationsOf } from "./cluster-reader.ts";

/** Annotation of leases: the operator's namespaces, separated by commas; empty for all. */
export const NAMESPACES = "ensemble.dev/namespaces";

/** Time for which a lease that was read is not read again. */
const READING_MS = 5_000;

interface OtherLease {
  readonly lease: ObservedLease;
  readMs: number;
}

/** The tools to find other operators with. */
export interface OtherOperatorsOptions {
  readonly client: KubeClient;
  readonly timers: Timers;
  /** The lease for this operator's election, as `namespace/name`; null if there is no election. */
  readonly lease: string | null;
}

/** The other operators of the cluster, as far as they have marked ensembles. */
export class OtherOperators {
  readonly #options: OtherOperatorsOptions;
  readonly #leases = new Map<string, OtherLease>();

  constructor(options: OtherOperatorsOptions) {
    this.#options = options;
  }

  /** Returns the lease of another operator that manages an ensemble; null if there is none. */
  async find({ metadata, ...object }: KubeObject): Promise<string | null> {
    const { operator } = (object["status"] ?? {}) as { readonly operator?: string };
    if (operator === undefined || operator === this.#options.lease) return null;
    const lease = await this.#read(operator);
    if (lease?.last === undefined || lease.hasExpired(lease.last)) return null;
    const namespaces = annotationsOf(lease.last.lease)[NAMESPACES] ?? "";
    const isItsOwn = namespaces === "" || namespaces.split(",").includes(metadata.namespace ?? "");
    return isItsOwn ? operator : null;
  }

  /** Returns the lease; null if this operator may not read it. */
  async #read(operator: string): Promise<ObservedLease | null> {
    const { client, timers } = this.#options;
    const known = this.#leases.get(operator);
    const other = known ?? {
      lease: new ObservedLease(client, timers, nameOf(operator) as Required<ObjectName>),
      readMs: -Infinity,
    };
    this.#leases.set(operator, other);
    if (timers.monotonicMs() - other.readMs < READING_MS) return other.lease;
    try {
      await other.lease.read();
    } catch (error) {
      if (!(error instanceof KubeError) || error.code !== "FORBIDDEN") throw error;
      return null;
    }
    other.readMs = timers.monotonicMs();
    return other.lease;
  }
}
