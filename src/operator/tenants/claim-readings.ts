/** Reads and writes the Secrets of claims, and remembers them between reconciles. */
import { KubeError, keyOf, type KubeClient, type KubeObject } from "../../kube/index.ts";
import type { Timers } from "../../system/index.ts";
import { hashOf } from "../objects/applied-children.ts";
import { annotationsOf } from "../objects/cluster-reader.ts";
import type { Claim } from "../objects/tenant-claims.ts";
import { publish, readClaimSecrets, type Access, type ClaimReading } from "./claim-secret.ts";
import { RecentReads } from "./recent-reads.ts";

export class ClaimReadings {
  readonly #client: KubeClient;
  /** Those that only the operator should change. */
  readonly #settled: RecentReads<ClaimReading>;
  /** Those that a team is expected to change. They do not wait for the turns of all others. */
  readonly #awaited: RecentReads<ClaimReading>;

  constructor({ client, timers }: { readonly client: KubeClient; readonly timers: Timers }) {
    this.#client = client;
    this.#settled = new RecentReads(timers);
    this.#awaited = new RecentReads(timers);
  }

  /** @param isFresh - whether to rely on nothing that is remembered. */
  async read(claim: Claim, isFresh: boolean): Promise<ClaimReading> {
    const { uid, generation } = claim.object.metadata;
    const key = keyOf(claim);
    const version = hashOf([uid, generation, annotationsOf(claim.object)]);
    const known = this.#settled.recall(key, version) ?? this.#awaited.recall(key, version);
    if (known !== undefined && !isFresh) return known;
    this.#forget(claim);
    const reading = await readClaimSecrets(this.#client, claim);
    if (isTransient(reading.failure)) return reading;
    const isAwaited = claim.spec.passwordSecretName !== undefined || "failure" in reading;
    (isAwaited ? this.#awaited : this.#settled).remember(key, version, reading);
    return reading;
  }

  /** Brings the Secret for clients up to date. */
  async publish(claim: Claim, access: Access, live: KubeObject | undefined): Promise<void> {
    try {
      if ((await publish(this.#client, claim, access, live)) !== live) this.#forget(claim);
    } catch (error) {
      this.#forget(claim);
      throw error;
    }
  }

  #forget(claim: Claim): void {
    this.#settled.forget(keyOf(claim));
    this.#awaited.forget(keyOf(claim));
  }
}

export function isTransient(failure: unknown): boolean {
  return failure instanceof KubeError && failure.code !== "FORBIDDEN";
}
