/**
 * Limits reply sizes. A multiRead can name one large node many times, and a ClickHouse Keeper
 * listing can include the data of all children. Such replies are checked while they are built. Any
 * other reply is no longer than one transaction, or is streamed.
 */
import { JuteReader, KeeperOpCode, OpCode, WireError, type JuteWriter } from "../../wire/index.ts";
import { withoutOwnerProbe } from "../../wire/index.ts";
import type { DataTree } from "../data-tree.ts";
import { PathKey } from "../nodes/path-key.ts";
import { idBytes } from "../writes/txn-size.ts";

/** A search is not split into turns, and must end well within an election timeout. */
const SEARCHED_NODES_MAX = 1_000_000;

/** A reply would be longer than its limit. */
export class ReplyLimitError extends Error {}

/** A reply would need too long a search, however much memory is free. */
export class SearchLimitError extends ReplyLimitError {}

/** The bytes that one reply may still take, and the nodes that may be searched for it. */
export class ReplyBudget {
  readonly #writer: JuteWriter;
  /** The writer length at which the budget is exhausted. */
  readonly #end: number;
  #searchedCount = 0;

  constructor(writer: JuteWriter, bytesMax = Infinity) {
    this.#writer = writer;
    this.#end = writer.length + bytesMax;
  }

  /** @throws ReplyLimitError unless the reply so far and `bytes` more fit. */
  need(bytes: number): void {
    if (this.#writer.length + bytes > this.#end) throw new ReplyLimitError();
  }

  /** @throws SearchLimitError unless so many more nodes may be looked at, one by one. */
  search(nodeCount: number): void {
    this.#searchedCount += nodeCount;
    if (this.#searchedCount > SEARCHED_NODES_MAX) throw new SearchLimitError();
  }
}

/** The client that sends the read. */
interface Requester {
  readonly sessionId: bigint;
  readonly identity: { readonly bytes: number };
}

/** Estimates the size of a read's reply, without its fixed fields. */
export class ReplySizeEstimator {
  readonly #tree: DataTree;
  readonly #reader = new JuteReader();
  readonly #path = new PathKey();

  constructor(tree: DataTree) {
    this.#tree = tree;
  }

  /**
   * Returns the bytes for the tree as it is now; Infinity if only the read itself can tell.
   *
   * @param writtenBytes the most that earlier writes, which are not applied yet, put into one node.
   */
  bytesOf(type: number, body: Buffer, requester: Requester, writtenBytes: number): number {
    const reader = this.#reader.reset(body, 0, body.length);
    try {
      switch (type) {
        case OpCode.multiRead:
          return this.#ofMulti(reader, writtenBytes);
        case OpCode.getACL: {
          const node = this.#tree.getNode(withoutOwnerProbe(reader.readString() ?? ""));
          const acl = node === undefined ? [] : this.#tree.aclOf(node);
          return acl.reduce((sum, { id }) => sum + idBytes(id), writtenBytes);
        }
        case OpCode.getEphemerals:
          return this.#tree.ephemeralBytesOf(requester.sessionId) + writtenBytes;
        case OpCode.whoAmI:
          return requester.identity.bytes;
        default:
          return this.#ofPart(type, reader, writtenBytes);
      }
    } catch (error) {
      if (error instanceof WireError) return 0;
      throw error;
    }
  }

  #ofMulti(reader: JuteReader, writtenBytes: number): number {
    let bytes = 0;
    while (bytes < Infinity) {
      const type = reader.readInt();
      if (reader.readBool()) break;
      reader.readInt();
      bytes += this.#ofPart(type, reader, writtenBytes);
    }
    return bytes;
  }

  #ofPart(type: number, reader: JuteReader, writtenBytes: number): number {
    switch (type) {
      case OpCode.exists:
      case OpCode.getData:
      case OpCode.getChildren:
      case OpCode.getChildren2:
      case KeeperOpCode.filteredList: {
        const node = this.#tree.table.find(reader.readStringInto(this.#path));
        reader.readBool();
        if (type === KeeperOpCode.filteredList) reader.readByte();
        if (type === OpCode.exists) return 0;
        if (node === undefined) return writtenBytes;
        if (type === OpCode.getData) return Math.max(node.dataLength, writtenBytes);
        return node.table.listings.bytesOf(node.row) + writtenBytes;
      }
      case KeeperOpCode.filteredListWithStatsAndData:
      case KeeperOpCode.listRecursive:
        return Infinity;
      default:
        return 0;
    }
  }
}
