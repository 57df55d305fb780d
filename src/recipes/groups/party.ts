/**
 * Tracks a partitioner's membership. A turn is a period of stable membership; its signal aborts
 * when it ends.
 */
import type { EnsembleClient } from "../../client/index.ts";
import { BadNodes } from "../bad-nodes.ts";
import { watchLoop } from "../watch-loop.ts";
import { whenAborted } from "../lifetime.ts";
import { ensureNode } from "../nodes.ts";
import { orNull, pauseBeforeRetry } from "../retry.ts";

/** Begins the name of each member's node. */
const MEMBER = /^[\da-f]{32}-/u;

/** The members of a partitioner. */
export class Party {
  readonly #client: EnsembleClient;
  readonly #path: string;
  readonly #signal: AbortSignal | undefined;
  readonly #bad: BadNodes;
  readonly #ending = new AbortController();
  #members: readonly string[] = [];
  #turn = new AbortController();
  #failure: { readonly error: unknown } | null = null;

  /** Follows the children of `path` until `close`. When `signal` aborts, its methods throw. */
  constructor(client: EnsembleClient, path: string, signal: AbortSignal | undefined) {
    this.#client = client;
    this.#path = path;
    this.#signal = signal;
    this.#bad = new BadNodes(client, "give a share to");
    signal?.addEventListener("abort", this.endTurn);
    watchLoop(client, path, this.#ending.signal, (wake) => this.#refresh(wake)).catch(
      (error: unknown) => {
        this.#failure = { error };
        this.endTurn();
      },
    );
  }

  /** The names of the members' nodes. */
  get members(): readonly string[] {
    return this.#members;
  }

  /** Ends the present turn, for example because a member has lost what it had. */
  readonly endTurn = (): void => {
    const ended = this.#turn;
    this.#turn = new AbortController();
    ended.abort();
  };

  /** Resolves with the signal of the present turn when it has lasted for `ms`. */
  async settled(ms: number): Promise<AbortSignal> {
    for (;;) {
      this.#throwIfEnded();
      const { signal } = this.#turn;
      await pauseBeforeRetry(signal, ms);
      if (!signal.aborted) return signal;
    }
  }

  /** Resolves when this turn has ended. */
  async ended(turn: AbortSignal): Promise<void> {
    await whenAborted(turn);
    this.#throwIfEnded();
  }

  close(): void {
    this.#signal?.removeEventListener("abort", this.endTurn);
    this.#ending.abort();
  }

  async #refresh(wake: () => void): Promise<boolean> {
    const found = await orNull(this.#client.getChildren(this.#path, { watch: wake }), "noNode");
    if (found === null) {
      // Somebody has deleted it, or the servers have lost their data. The members come back.
      await ensureNode(this.#client, this.#path, this.#ending.signal);
      return this.#refresh(wake);
    }
    const members = found.children.sort();
    // Kazoo counts every child, and all members must divide alike.
    this.#bad.noteForeign(this.#path, members, MEMBER, "its share stays unprocessed");
    const isSame = members.join("/") === this.#members.join("/");
    this.#members = members;
    if (!isSame) this.endTurn();
    return true;
  }

  #throwIfEnded(): void {
    this.#signal?.throwIfAborted();
    if (this.#failure !== null) throw this.#failure.error;
  }
}
