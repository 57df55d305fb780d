/**
 * Evaluates holds without a clock, so that a slow machine cannot change the verdict. Together, its two
 * rules exclude two holders at once:
 *
 * 1. When the servers have deleted a holder's node, that holder knows: asked afterwards, it does
 *    not claim its hold. Only this library promises that.
 * 2. Nobody gets a hold while too many older holders still have their nodes.
 */
import { Barrier, type EnsembleClient } from "../../../src/index.ts";
import { catchUp } from "../../../src/recipes/nodes.ts";
import { inAnySession } from "../../../src/recipes/retry.ts";

/** A hold, as its holder has reported it. */
export interface Claim {
  readonly holder: string;
  readonly path: string;
  readonly kind: string;
  readonly node: string;
  /** Asks the holder whether it has the hold; null for other libraries. */
  readonly isHeld: (() => Promise<boolean>) | null;
}

const PERMITS = 2;

export class Referee {
  readonly violations: string[] = [];
  /** How many holders were asked after their node was deleted. */
  leaseEnds = 0;
  readonly #client: EnsembleClient;
  readonly #claims = new Map<Claim, AbortController>();
  readonly #verdicts = new Map<Claim, Promise<void>>();

  constructor(client: EnsembleClient) {
    this.#client = client;
  }

  async acquired(claim: Claim): Promise<void> {
    const rivals = [...this.#claims.keys()].filter(
      ({ path, kind }) => path === claim.path && (kind !== "read" || claim.kind !== "read"),
    );
    const releasing = new AbortController();
    this.#claims.set(claim, releasing);
    if (claim.isHeld !== null)
      this.#verdicts.set(claim, this.#evaluateEnd(claim, releasing.signal));
    // Kazoo's semaphore may go on without its lock, and then takes a permit too many.
    if (claim.kind === "semaphore" && claim.isHeld === null) return;
    // No node comes back. So those that exist now have existed together since the report.
    await catchUp(this.#client, undefined);
    const [own, ...others] = await Promise.all([claim, ...rivals].map((one) => this.#birth(one)));
    const older = rivals.filter((_, at) => own && others[at] && others[at] < own);
    if (older.length < (claim.kind === "semaphore" ? PERMITS : 1)) return;
    const names = older.map(({ holder, node }) => `${holder} has ${node}`).join(" and ");
    this.violations.push(`${claim.holder} got ${claim.node} while ${names}`);
  }

  /** Called before the holder is told to release. */
  async releasing(claim: Claim): Promise<void> {
    this.#claims.get(claim)?.abort();
    await this.#verdicts.get(claim);
    this.#verdicts.delete(claim);
  }

  released(claim: Claim): void {
    this.#claims.delete(claim);
  }

  /** Resolves when each present hold of this holder has lost its node, and has been evaluated. */
  async whenEvaluated(holder: string): Promise<void> {
    const own = [...this.#verdicts].filter(([claim]) => claim.holder === holder);
    await Promise.all(own.map(([, verdict]) => verdict));
  }

  holds(holder: string): boolean {
    return [...this.#claims].some(([one, { signal }]) => one.holder === holder && !signal.aborted);
  }

  async #evaluateEnd({ holder, node, isHeld }: Claim, signal: AbortSignal): Promise<void> {
    try {
      await new Barrier(this.#client, node).wait({ signal });
    } catch (error) {
      if (!signal.aborted) this.violations.push(`the referee failed: ${String(error)}`);
      return;
    }
    if (await isHeld?.()) this.violations.push(`${holder} claims ${node} after its deletion`);
    this.leaseEnds += 1;
  }

  async #birth({ node }: Claim): Promise<bigint | undefined> {
    return (await inAnySession(this.#client, undefined, () => this.#client.exists(node)))?.czxid;
  }
}
