/**
 * Elects one leader among the candidates. Shares its nodes with Curator's `LeaderLatch`, or with
 * Curator's `LeaderSelector` or kazoo's `Election`, whose candidates contend for a lock.
 */
import { checkOptions, hasCode, is } from "../../client/index.ts";
import type { EnsembleClient, RequestOptions } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { checkClientAndPath, signalOf } from "../checks.ts";
import { Hold } from "../hold.ts";
import { loopOver } from "../lifetime.ts";
import { catchUp, childrenOf, watchIfExists } from "../nodes.ts";
import { inAnySession, requestOptions } from "../retry.ts";
import { untilWoken } from "../wake-up.ts";
import { contend, tryToHold, type AcquireOptions, type Contest } from "./contend.ts";
import { LeaderLatch } from "./leader-latch.ts";
import { inOrder, latchLayout, lockLayouts, type Layout } from "./lock-layouts.ts";
import { contendersOf, type Participants } from "./participants.ts";
import { runWhileHeld, type HeldWork } from "./run-while-held.ts";

/** The Curator or kazoo recipe whose znode layout an election uses. */
export type ElectionLayoutName = "leaderLatch" | "leaderSelector" | "kazoo";

/** Options of an `Election`. */
export interface ElectionOptions {
  /** The candidate id that other clients see. @default "" */
  readonly id?: string;
  /** @default "leaderLatch" */
  readonly layout?: ElectionLayoutName;
}

/** A candidate of an election. */
export interface Candidate {
  readonly id: string;
  /** The token of the candidate's hold, if it leads or once it leads. */
  readonly token: bigint;
}

const layouts: Readonly<Record<ElectionLayoutName, Layout>> = {
  leaderLatch: latchLayout,
  leaderSelector: lockLayouts.curator,
  kazoo: lockLayouts.kazoo,
};

/** An election. Its path holds the nodes of the candidates, and nothing else. */
export class Election {
  readonly #contest: Contest;

  constructor(client: EnsembleClient, path: string, options: ElectionOptions = {}) {
    checkClientAndPath("make an Election", client, path);
    const rules = { id: is.text, layout: is.oneOf(Object.keys(layouts)) };
    checkOptions("make an Election", options, rules);
    const layout = layouts[options.layout ?? "leaderLatch"];
    this.#contest = { client, path, layout, data: options.id ?? "" };
  }

  /**
   * Becomes a candidate, and waits until it leads. Release the hold to resign. After this one term
   * the client is no candidate any more; `latch` and `terms` return to the election.
   *
   * @throws the signal's reason; this client is no candidate then.
   */
  lead(options: AcquireOptions = {}): Promise<Hold> {
    return contend(this.#contest, options);
  }

  /** Leads if there is no other candidate; otherwise returns null. Waits only for a server. */
  tryLead(options: AcquireOptions = {}): Promise<Hold | null> {
    return tryToHold(this.#contest, options);
  }

  /**
   * Runs `work` as the leader, and resigns afterwards. It has the result of `work` also if the term
   * was lost, because that is how terms usually end.
   */
  run<T>(work: HeldWork<T>, options: AcquireOptions = {}): Promise<T> {
    return runWhileHeld(
      () => this.lead(options),
      work,
      options,
      (term) => work(term),
    );
  }

  /** Takes part in the background, term after term, until `close` or the signal. */
  latch(options: RequestOptions = {}): LeaderLatch {
    const { client, path } = this.#contest;
    return new LeaderLatch(client, path, (signal) => this.#terms(signal), options);
  }

  /**
   * Iterates over the terms of this client as leader, until the client is closed. Each pass of the
   * loop is one term: at its end the client resigns, and becomes a candidate again.
   *
   * @throws the signal's reason. The signal of the present term aborts with it.
   */
  terms(options: AcquireOptions = {}): AsyncGenerator<Hold, void, undefined> {
    const { client, path } = this.#contest;
    return loopOver(client, { action: "lead", path }, options, (signal) => this.#terms(signal));
  }

  /** Returns the current leader, or null if there is no candidate. */
  async leader(options: AcquireOptions = {}): Promise<Candidate | null> {
    const signal = signalOf("ask for the leader", options);
    await catchUp(this.#contest.client, signal);
    const first = await this.#first(signal);
    return first && { id: first.id, token: first.token };
  }

  /** Returns the leader as the holder, and the other candidates as those who wait. */
  participants(options: RequestOptions = {}): Promise<Participants> {
    return contendersOf(this.#contest, options);
  }

  /**
   * Iterates over the leaders, from the present one until the client is closed; null while there is
   * no candidate. Short-lived leaders may be skipped.
   *
   * @throws the signal's reason when it aborts.
   */
  leaders(options: AcquireOptions = {}): AsyncGenerator<Candidate | null, void, undefined> {
    const { client, path } = this.#contest;
    const context = { action: "follow the leaders", path };
    return loopOver(client, context, options, (signal) => this.#leaders(signal));
  }

  async *#terms(signal: AbortSignal): AsyncGenerator<Hold> {
    for (;;) {
      const term = await this.lead({ signal });
      try {
        yield Hold.lend(term, signal);
      } finally {
        await term.release();
      }
    }
  }

  async *#leaders(signal: AbortSignal): AsyncGenerator<Candidate | null> {
    let last: bigint | null | undefined;
    for (;;) {
      const first = await this.#first(signal);
      const token = first?.token ?? null;
      if (token !== last) yield first && { id: first.id, token: first.token };
      last = token;
      await this.#untilChange(first?.path, signal);
    }
  }

  async #first(signal: AbortSignal | undefined): Promise<(Candidate & { path: string }) | null> {
    const { client, path, layout } = this.#contest;
    return inAnySession(client, signal, async () => {
      for (;;) {
        const name = inOrder(layout, await childrenOf(client, path, requestOptions(signal)))[0];
        if (name === undefined) return null;
        const candidate = joinPath(path, name);
        try {
          const { data, stat } = await client.getData(candidate, requestOptions(signal));
          return { id: Buffer.from(data ?? "").toString(), token: stat.czxid, path: candidate };
        } catch (error) {
          if (!hasCode(error, "noNode")) throw error;
        }
      }
    });
  }

  /** Waits until the node of the leader is gone; without a leader, until there is a candidate. */
  #untilChange(leader: string | undefined, signal: AbortSignal | undefined): Promise<void> {
    const { client, path, layout } = this.#contest;
    if (leader !== undefined) {
      return untilWoken(client, [leader], signal, (watch) => watchIfExists(client, leader, watch));
    }
    return untilWoken(client, [path], signal, async (watch) => {
      if ((await client.exists(path, { watch })) === null) return true;
      return inOrder(layout, await childrenOf(client, path, { watch })).length === 0;
    });
  }
}
