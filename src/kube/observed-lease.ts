/**
 * A Lease as seen by a process that may have to wait for it to expire. It has expired when nobody
 * holds it, or when its record has not changed for its whole duration. This process measures the
 * duration itself: it never compares other machines' clocks with its own.
 */
import type { Timers } from "../system/index.ts";
import type { KubeClient } from "./kube-client.ts";
import { KubeError } from "./kube-error.ts";
import type { KubeObject, ObjectName } from "./kube-object.ts";
import { LEASE, parseLease, type LeaseRecord } from "./lease-record.ts";

/** The minimum time that other processes respect a lease after its last renewal. */
export const LEASE_MS = 15_000;

/** The lease as it was read, and since when it has been unchanged. */
export interface LeaseObservation {
  readonly lease: KubeObject;
  readonly record: LeaseRecord;
  readonly sinceMs: number;
}

/** Follows one lease by reading it repeatedly. */
export class ObservedLease {
  readonly #client: KubeClient;
  readonly #timers: Timers;
  readonly #name: Required<ObjectName>;
  #last: LeaseObservation | undefined;

  constructor(client: KubeClient, timers: Timers, name: Required<ObjectName>) {
    this.#client = client;
    this.#timers = timers;
    this.#name = name;
  }

  /** The lease as it was last seen; undefined if there was none. */
  get last(): LeaseObservation | undefined {
    return this.#last;
  }

  /** Reads the lease. Returns undefined if there is none. */
  async read(): Promise<LeaseObservation | undefined> {
    try {
      return this.note(await this.#client.get(LEASE, this.#name));
    } catch (error) {
      if (!(error instanceof KubeError) || error.code !== "NOT_FOUND") throw error;
      this.#last = undefined;
      return undefined;
    }
  }

  /** Records the current state of the lease. An unchanged lease keeps its `sinceMs`. */
  note(lease: KubeObject): LeaseObservation {
    const { uid, resourceVersion } = lease.metadata;
    const before = this.#last;
    const { metadata } = before?.lease ?? {};
    if (before !== undefined && metadata?.uid === uid) {
      if (metadata.resourceVersion === resourceVersion) return before;
    }
    this.#last = { lease, record: parseLease(lease), sinceMs: this.#timers.monotonicMs() };
    return this.#last;
  }

  /** Whether the lease has been released or has expired. */
  hasExpired({ record, sinceMs }: LeaseObservation): boolean {
    if (record.holder === "") return true;
    const heldMs = Math.max(record.durationMs, LEASE_MS);
    return this.#timers.monotonicMs() - sinceMs >= heldMs;
  }
}
