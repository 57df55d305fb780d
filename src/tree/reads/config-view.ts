/** Shows a client other data in `/zookeeper/config` than the tree has. */
import type { JuteWriter } from "../../wire/index.ts";
import { CONFIG_PATH } from "../data-tree.ts";
import { ZNode } from "../nodes/znode.ts";

export interface ConfigView {
  data(stored: Buffer): Buffer;
}

/** Returns a node as a client sees it, with its view if it has one. */
export function seenThrough(view: ConfigView | undefined, node: ZNode): ZNode {
  if (view === undefined) return node;
  const stored = node.path === CONFIG_PATH ? node.data : null;
  return stored === null ? node : new ShownNode(node, view.data(stored));
}

class ShownNode extends ZNode {
  readonly #data: Buffer;

  constructor({ table, row }: ZNode, data: Buffer) {
    super(table, row);
    this.#data = data;
  }

  override get dataLength(): number {
    return this.#data.length;
  }

  override writeData(writer: JuteWriter): number {
    writer.writeBuffer(this.#data);
    return this.#data.length;
  }
}
