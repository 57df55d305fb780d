/**
 * Elects one leader among several operators, using a Lease. A candidate acquires the lease once it
 * has expired (see `observed-lease.ts`). Every write carries the resource version that it replaces,
 * so one of two competing candidates gets a CONFLICT. A leader knows that version from its last
 * write, and renews with one call. It reads the lease only after a conflict.
 *
 * A renewal changes nothing but the record. Annotations that can change are written separately, so
 * that their failure or delay costs no leadership.
 *
 * A leader that has not renewed in time steps down by its own clock, before any other candidate may
 * take over. `onLost` is called then, even while a renewal hangs, and this object cannot lead
 * again. Lifecycle: start() once; elected at most once; lost or stopped.
 */

import { isDeepStrictEqual } from "node:util";
import { assert, assertDefined, type Random, type Logger } from "../base/index.ts";
import { pause, type Timers } from "../system/index.ts";
import type { KubeClient } from "./kube-client.ts";
import { KubeError } from "./kube-error.ts";
import type { KubeObject, ObjectName } from "./kube-object.ts";
import { LEASE, formatLeaseSpec, formatMicroTime, type LeaseRecord } from "./lease-record.ts";
import { LEASE_MS, ObservedLease, type LeaseObservation } from "./observed-lease.ts";

/** How long a leader leads without a renewal. The rest of `LEASE_MS` is for its work to end. */
const RENEW_DEADLINE_MS = 10_000;

const RETRY_MS = 2_000;

export interface LeaderElectionDependencies {
  /** With a timeout well below the deadline of 10 s, so that one lost call costs no leadership. */
  readonly client: KubeClient;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

type Annotations = Readonly<Record<string, string>>;

/** The lease to hold, and the callbacks of an election. The callbacks must not throw. */
export interface LeaderElectionOptions {
  readonly lease: Required<ObjectName>;
  /** Annotations that are written together with the holder. @default none */
  readonly annotations?: Annotations;
  /** Returns annotations that the leader keeps up to date between renewals. @default none */
  readonly published?: (present: Annotations) => Annotations;
  /** Different for every process, even for a restarted process of the same pod. */
  readonly identity: string;
  /** Called when this process begins to lead. */
  readonly onElected: () => void;
  /** Called when this process no longer leads: it must stop writing. Not called by `stop()`. */
  readonly onLost: () => void;
}

/** A candidate, which may become the leader. */
export class LeaderElection {
  readonly #dependencies: LeaderElectionDependencies;
  readonly #options: LeaderElectionOptions;
  readonly #abort = new AbortController();
  #loop: Promise<void> | undefined;
  #publishing: Promise<void> | undefined;
  readonly #lease: ObservedLease;
  /** The last holder that was logged. */
  #awaited = "";
  /**
   * When the leadership ends without a renewal; undefined before the election and after the end.
   */
  #leadsUntilMs: number | undefined;
  #cancelFence: () => void = () => undefined;

  constructor(dependencies: LeaderElectionDependencies, options: LeaderElectionOptions) {
    this.#dependencies = dependencies;
    this.#options = options;
    const { client, timers } = dependencies;
    this.#lease = new ObservedLease(client, timers, options.lease);
  }

  /** Whether this process leads right now. Check it before anything that only a leader may do. */
  get isLeader(): boolean {
    const { timers } = this.#dependencies;
    return this.#leadsUntilMs !== undefined && timers.monotonicMs() < this.#leadsUntilMs;
  }

  /** Enters the election; only once per object. */
  start(): void {
    assert(this.#loop === undefined, "A candidate starts once");
    this.#loop = this.#run(this.#abort.signal);
  }

  /** Leaves the election and releases its lease. The leader's work must have ended before. */
  async stop(): Promise<void> {
    const wasLeader = this.isLeader;
    this.#end();
    await this.#loop;
    await this.#publishing;
    if (wasLeader) await this.#release();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { timers, random } = this.#dependencies;
    while (!signal.aborted) {
      const startedMs = timers.monotonicMs();
      const isOurs = await this.#attempt();
      // A renewal counts from before it was sent, because others may have seen it at once.
      if (isOurs === true) this.#lead(startedMs);
      else if (isOurs === false && this.isLeader) this.#lose("another operator holds the lease");
      if (isOurs === true && this.isLeader) {
        this.#publishing ??= this.#publish().finally(() => (this.#publishing = undefined));
      }
      await pause(timers, RETRY_MS * (1 + random.next() / 5), signal);
    }
  }

  /** Returns whether this process holds the lease; undefined if that is not known. */
  async #attempt(): Promise<boolean | undefined> {
    try {
      return await this.#acquireOrRenew();
    } catch (error) {
      this.#dependencies.logger.warn("Failed to acquire or renew the lease", { error });
      return undefined;
    }
  }

  async #acquireOrRenew(): Promise<boolean> {
    const known = this.#lease.last;
    if (known !== undefined && this.#isOurs(known) && (await this.#renew(known))) return true;
    const seen = await this.#lease.read();
    if (seen === undefined || !this.#isOurs(seen)) {
      const holder = seen === undefined || this.#lease.hasExpired(seen) ? "" : seen.record.holder;
      this.#logLeader(holder);
      if (holder !== "") return false;
    }
    if (this.#abort.signal.aborted) return false;
    await this.#write(seen);
    return true;
  }

  #logLeader(holder: string): void {
    if (holder !== "" && holder !== this.#awaited) {
      this.#dependencies.logger.info("Another operator is the leader; waiting", { holder });
    }
    this.#awaited = holder;
  }

  /** Returns false when the lease has changed since this process last wrote it. */
  async #renew(known: LeaseObservation): Promise<boolean> {
    try {
      await this.#write(known);
      return true;
    } catch (error) {
      const code = error instanceof KubeError ? error.code : null;
      if (code !== "CONFLICT" && code !== "NOT_FOUND") throw error;
      return false;
    }
  }

  /** Takes or renews the lease, if it is still as observed. */
  async #write(observed: LeaseObservation | undefined): Promise<void> {
    const { client, timers } = this.#dependencies;
    const { lease: name, identity, annotations = {} } = this.#options;
    const now = formatMicroTime(timers.wallMs());
    const record = observed?.record;
    const isOurs = record?.holder === identity;
    const next: LeaseRecord = {
      holder: identity,
      durationMs: LEASE_MS,
      renewTime: now,
      acquireTime: isOurs ? record.acquireTime || now : now,
      transitions: record === undefined ? 0 : record.transitions + (isOurs ? 0 : 1),
    };
    if (observed === undefined) {
      const metadata = { ...name, annotations };
      const manifest = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata };
      this.#lease.note(await client.create(LEASE, { ...manifest, spec: formatLeaseSpec(next) }));
    } else {
      const lease = withAnnotations(observed.lease, annotations);
      this.#lease.note(await client.replace(LEASE, withRecord(lease, next)));
    }
  }

  /** Writes the published annotations if they have changed. Never rejects. */
  async #publish(): Promise<void> {
    const { client, logger } = this.#dependencies;
    const { lease } = assertDefined(this.#lease.last, "A leader knows its lease");
    try {
      const present = annotationsOf(lease);
      const next = withAnnotations(lease, this.#options.published?.(present) ?? {});
      if (isDeepStrictEqual(annotationsOf(next), present)) return;
      this.#lease.note(await client.replace(LEASE, next));
    } catch (error) {
      logger.warn("Failed to annotate the lease", { error });
    }
  }

  #isOurs({ record }: LeaseObservation): boolean {
    return record.holder === this.#options.identity;
  }

  /** Leads until the deadline after a renewal that began at `startedMs`. */
  #lead(startedMs: number): void {
    const { timers, logger } = this.#dependencies;
    if (this.#abort.signal.aborted) return;
    const wasLeader = this.#leadsUntilMs !== undefined;
    const leftMs = startedMs + RENEW_DEADLINE_MS - timers.monotonicMs();
    if (leftMs <= 0) return;
    this.#leadsUntilMs = startedMs + RENEW_DEADLINE_MS;
    this.#cancelFence();
    this.#cancelFence = timers.start(leftMs, () => this.#lose("lease renewal timed out"));
    if (wasLeader) return;
    logger.info("Elected leader", { identity: this.#options.identity });
    this.#options.onElected();
  }

  #lose(reason: string): void {
    this.#dependencies.logger.error("Lost leadership", { reason });
    this.#end();
    this.#options.onLost();
  }

  #end(): void {
    this.#cancelFence();
    this.#leadsUntilMs = undefined;
    this.#abort.abort(new KubeError("CANCELLED", "The election has ended"));
  }

  /** Removes the holder from the lease, so that the next leader need not wait for its end. */
  async #release(): Promise<void> {
    const { client, timers, logger } = this.#dependencies;
    try {
      const observed = await this.#lease.read();
      if (observed === undefined || !this.#isOurs(observed)) return;
      const renewTime = formatMicroTime(timers.wallMs());
      const record = { ...observed.record, holder: "", durationMs: 1000, renewTime };
      await client.replace(LEASE, withRecord(observed.lease, record));
    } catch (error) {
      logger.warn("Failed to release the lease; it will expire", { error });
    }
  }
}

function annotationsOf({ metadata }: KubeObject): Annotations {
  return (metadata["annotations"] ?? {}) as Annotations;
}

function withAnnotations(lease: KubeObject, added: Annotations): KubeObject {
  const annotations = { ...annotationsOf(lease), ...added };
  return { ...lease, metadata: { ...lease.metadata, annotations } };
}

/** Returns the lease with another record. Keeps all other fields that somebody may have set. */
function withRecord(lease: KubeObject, record: LeaseRecord): KubeObject {
  const spec = lease["spec"] as Record<string, unknown> | undefined;
  return { ...lease, spec: { ...spec, ...formatLeaseSpec(record) } };
}
