/**
 * Distributes items among processes, and rebalances when they join or leave. Each item has a lock,
 * held until its owner has finished, so an item never has two owners. Compatible with kazoo's
 * `SetPartitioner`: same nodes, same assignment.
 */
import { checkArgument, checkOptions, is, mapInBatches } from "../../client/index.ts";
import type { EnsembleClient, RequestOptions } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { checkClientAndPath } from "../checks.ts";
import { Hold } from "../hold.ts";
import { KeptNode } from "../kept-node.ts";
import { loopOver } from "../lifetime.ts";
import { Lock } from "../locks/lock.ts";
import { ensureNode } from "../nodes.ts";
import { Assignment } from "./assignment.ts";
import { Party } from "./party.ts";

/** How long the members must stay the same before the items are divided. */
const SETTLE_MS = 1000;
const MAKE = "make a Partitioner";

const isIterable = is.where("an array or another iterable, not a delimited string", (value) => {
  // A string iterates by character, which is a mistake if it contains separators.
  if (typeof value === "string") return !/[\s,;]/u.test(value);
  return Symbol.iterator in (Object(value) as object);
});

/** Options of a `Partitioner`. */
export interface PartitionerOptions {
  /** This member's name, which determines its sort position. @default a UUID */
  readonly id?: string;
  /** How long the membership must be stable before a rebalance, in ms. @default 1000 */
  readonly settleMs?: number;
}

/** The items that this member has. */
export interface Share {
  /** In order; may be empty. */
  readonly items: readonly string[];
  /** Aborts on a rebalance, or when an item may be lost: finish your work. */
  readonly signal: AbortSignal;
  /** The lock of each item, with its fencing token. */
  readonly holds: ReadonlyMap<string, Hold>;
}

/** Distributes items, which must be valid znode names. An item goes to a member that lists it. */
export class Partitioner {
  readonly #client: EnsembleClient;
  readonly #path: string;
  readonly #assignment: Assignment;
  readonly #id: string;
  readonly #settleMs: number;

  constructor(
    client: EnsembleClient,
    path: string,
    items: Iterable<string>,
    options: PartitionerOptions = {},
  ) {
    checkClientAndPath(MAKE, client, path);
    checkArgument(MAKE, "items", items, isIterable);
    const all = [...items];
    checkArgument(MAKE, "items", all, is.listOf(is.name));
    checkOptions(MAKE, options, { id: is.name, settleMs: is.milliseconds() });
    this.#client = client;
    this.#path = path;
    this.#assignment = new Assignment(client, path, all);
    this.#id = options.id ?? crypto.randomUUID();
    this.#settleMs = options.settleMs ?? SETTLE_MS;
  }

  /**
   * Takes part while the caller iterates, and yields this member's share whenever it may have
   * changed. The items are the caller's until the end of the loop's body. So stay in it while you
   * work, and leave it soon after the share's `signal` has aborted: others wait for the items.
   *
   * @throws the signal's reason; all items are free then.
   */
  shares(options: RequestOptions = {}): AsyncGenerator<Share, void, undefined> {
    const context = { action: "share the items of", path: this.#path };
    return loopOver(this.#client, context, options, (signal) => this.#shares(signal));
  }

  async *#shares(signal: AbortSignal): AsyncGenerator<Share> {
    const partyPath = joinPath(this.#path, "party");
    // Kazoo does not expect this node to vanish.
    await ensureNode(this.#client, partyPath, signal);
    const name = `${crypto.randomUUID().replaceAll("-", "")}-${this.#id}`;
    // The list comes first, so that whoever sees the member finds it.
    const list = await this.#assignment.publish(name, signal);
    try {
      yield* this.#turns(partyPath, name, signal);
    } finally {
      await list?.remove();
    }
  }

  async *#turns(partyPath: string, name: string, signal: AbortSignal): AsyncGenerator<Share> {
    const member = await KeptNode.create(this.#client, joinPath(partyPath, name), this.#id, {
      signal,
    });
    const party = new Party(this.#client, partyPath, signal);
    const holds = new Map<string, Hold>();
    try {
      for (;;) {
        const turn = await party.settled(this.#settleMs);
        const items = await this.#assignment.shareOf(name, party.members, turn, party.endTurn);
        if (items !== null && !turn.aborted && (await this.#hold(items, holds, party, turn))) {
          yield { items, signal: turn, holds: new Map(holds) };
        }
        await party.ended(turn);
      }
    } finally {
      party.close();
      // It ends the watches of the lists.
      party.endTurn();
      await mapInBatches(this.#client, [...holds.values()], (hold) => hold.release());
      await member.remove();
    }
  }

  /** Acquires and releases locks to match `items`. Returns false if the turn ends first. */
  async #hold(
    items: readonly string[],
    holds: Map<string, Hold>,
    party: Party,
    turn: AbortSignal,
  ): Promise<boolean> {
    const wanted = new Set(items);
    for (const [item, hold] of holds) {
      if (wanted.has(item) && hold.isHeld) continue;
      holds.delete(item);
      hold.signal.removeEventListener("abort", party.endTurn);
      await hold.release();
    }
    const missing = items.filter((item) => !holds.has(item));
    const acquire = async (item: string): Promise<void> => {
      const path = this.#assignment.lockOf(item);
      const hold = await new Lock(this.#client, path, { layout: "kazoo" }).acquire({
        signal: turn,
      });
      holds.set(item, Hold.lend(hold));
      hold.signal.addEventListener("abort", party.endTurn);
      if (hold.signal.aborted) party.endTurn();
    };
    // All attempts must have ended before a failure is thrown, or a late lock would stay held.
    const failures: unknown[] = [];
    await mapInBatches(this.#client, missing, async (item) => {
      if (turn.aborted || failures.length > 0) return;
      await acquire(item).catch((error: unknown) => failures.push(error));
    });
    if (failures.length > 0 && !turn.aborted) throw failures[0];
    return !turn.aborted;
  }
}
