/** Reads queue items. An unusable node is skipped, and does not block the queue. */
import { ZkError } from "../../client/index.ts";
import { isInSubtree, joinPath } from "../../wire/index.ts";
import { BadNodes } from "../bad-nodes.ts";
import { inAnySession, isRefusal, orNull, unlessAborted } from "../retry.ts";
import { decodeItem, type ItemNode, type QueueContext } from "./queue-item.ts";

/** The reader of one queue. */
export class ItemReader {
  readonly #place: QueueContext;
  readonly #bad: BadNodes;

  constructor(place: QueueContext) {
    this.#place = place;
    this.#bad = new BadNodes(place.client, "deliver");
  }

  /** Returns the children that are queue items. */
  itemsAmong(children: readonly string[]): string[] {
    const { layout, items, claims } = this.#place;
    this.#bad.keepOnly(items, children);
    return children.filter((name) => {
      if (name.startsWith(layout.prefix)) return true;
      const path = joinPath(items, name);
      if (this.#bad.problems.has(path) || isInSubtree(claims, path)) return false;
      const reason = `item names in this queue layout must start with '${layout.prefix}'`;
      this.#bad.add(path, ZkError.because("marshallingError", "take", { path, reason }));
      return false;
    });
  }

  /** Reads a node. One that was bad is read again, since it may have been repaired. */
  read(name: string, signal: AbortSignal | undefined): Promise<ItemNode | "gone" | "bad"> {
    const { client, items } = this.#place;
    const path = joinPath(items, name);
    const reading = inAnySession(client, signal, async () => {
      try {
        const found = await orNull(client.getData(path), "noNode");
        return found === null ? "gone" : decodeItem(this.#place, name, found);
      } catch (error) {
        if (!isRefusal(client, error)) throw error;
        this.#bad.add(path, error);
        return "bad";
      }
    });
    return unlessAborted(signal, reading);
  }
}
