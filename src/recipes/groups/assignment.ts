/**
 * Assigns a partitioner's items to its members. Each member publishes its item list, so that a
 * rolling deployment can add and remove items. With identical lists, the assignment matches
 * kazoo's.
 */
import { ZkError, mapInBatches, type EnsembleClient } from "../../client/index.ts";
import { onAbort } from "../../system/index.ts";
import { joinPath } from "../../wire/index.ts";
import { KeptNode } from "../kept-node.ts";
import { childrenOf } from "../nodes.ts";
import { inAnySession, isRefusal, orNull, pauseBeforeRetry } from "../retry.ts";

/** A longer list is not published. */
const LIST_BYTES_MAX = 512 * 1024;
/** How long other members have to lock their items before one is reported as unowned. */
const GRACE_MS = 10_000;

export class Assignment {
  readonly #client: EnsembleClient;
  readonly #path: string;
  readonly #items: readonly string[];

  constructor(client: EnsembleClient, path: string, items: readonly string[]) {
    this.#client = client;
    this.#path = path;
    this.#items = [...new Set(items)].sort(byCodePoint);
  }

  lockOf(item: string): string {
    return joinPath(joinPath(this.#path, "locks"), item);
  }

  /** Returns null if the list cannot be published. The member is then treated like kazoo's. */
  async publish(member: string, signal: AbortSignal): Promise<KeptNode | null> {
    const list = Buffer.from(this.#items.join("/"));
    if (list.length > LIST_BYTES_MAX) return null;
    try {
      return await KeptNode.create(this.#client, this.#listOf(member), list, { signal });
    } catch (error) {
      if (isRefusal(this.#client, error) && !signal.aborted) return null;
      throw error;
    }
  }

  /**
   * Returns the items of `own` for this turn; null when it is not among the members.
   *
   * @param endTurn is called when a list comes or goes.
   */
  async shareOf(
    own: string,
    members: readonly string[],
    turn: AbortSignal,
    endTurn: () => void,
  ): Promise<string[] | null> {
    const sorted = members.toSorted(
      (one, other) => byCodePoint(idOf(one), idOf(other)) || byCodePoint(one, other),
    );
    if (!sorted.includes(own)) return null;
    const read = await mapInBatches(this.#client, sorted, (member) =>
      this.#read(member, turn, endTurn),
    );
    const lists = read.filter((list) => list !== null);
    if (lists.length < sorted.length) {
      // Such a member divides its own items by their position, whatever the others do.
      this.#reportUnowned(turn).catch(() => undefined);
      return this.#items.filter((_, at) => sorted[at % sorted.length] === own);
    }
    const all = [...new Set(lists.flatMap((list) => [...list]))].sort(byCodePoint);
    return all.filter((item, at) => {
      const candidates = sorted.filter((_, place) => lists[place]!.has(item));
      return candidates[at % candidates.length] === own;
    });
  }

  async #read(member: string, turn: AbortSignal, endTurn: () => void): Promise<Set<string> | null> {
    const client = this.#client;
    const path = this.#listOf(member);
    const watch = (): void => endTurn();
    const fetchOnce = async () => {
      const stat = await client.exists(path, { watch });
      return stat && (await client.getData(path));
    };
    try {
      const found = await inAnySession(client, turn, () => orNull(fetchOnce(), "noNode", "noAuth"));
      const text = found && (found.data?.toString() ?? "");
      return text === null ? null : new Set(text.split("/").filter((item) => item !== ""));
    } catch (error) {
      if (turn.aborted) return null;
      throw error;
    } finally {
      onAbort(turn, () => client.removeWatcher(path, watch));
    }
  }

  async #reportUnowned(turn: AbortSignal): Promise<void> {
    await pauseBeforeRetry(turn, GRACE_MS);
    const contenders = await mapInBatches(this.#client, this.#items, (item) => {
      const fetchOnce = () => childrenOf(this.#client, this.lockOf(item), {});
      return inAnySession(this.#client, turn, fetchOnce);
    });
    const left = this.#items.filter((_, at) => contenders[at]?.length === 0);
    if (left.length === 0 || turn.aborted) return;
    const context = { action: "share the items of", path: this.#path };
    const reason =
      `no member owns ${left.length} of them (${left.slice(0, 10).join(", ")}). A member that ` +
      "does not publish its items may have a different list, or still hold its previous share";
    const error = ZkError.because("badArguments", context.action, { path: this.#path, reason });
    this.#client.reportError(error, context);
  }

  #listOf(member: string): string {
    return joinPath(joinPath(this.#path, "items"), member);
  }
}

function idOf(name: string): string {
  return name.slice(name.indexOf("-") + 1);
}

/** Python's string order. */
function byCodePoint(one: string, other: string): number {
  return Buffer.compare(Buffer.from(one), Buffer.from(other));
}
