/** A deletion as `blame` understands it: related znodes that one session has removed in one go. */
import { parentPath, type DecodedTxn, type TxnHeader } from "../../wire/index.ts";
import { isWithin } from "./filter-txn.ts";

/** A longer pause between two requests of a session separates two deletions. */
const PAUSE_MS_MAX = 60_000;

export type Cause =
  /** A client asked for it. */
  | "request"
  /** The nodes were ephemeral, and the client closed its session. */
  | "sessionClosed"
  /** The nodes were ephemeral, and the servers ended the session. */
  | "sessionExpired"
  /** The servers removed empty containers, or nodes whose TTL had passed. */
  | "nodeExpired";

/** What the history has told of a session so far. */
export interface Session {
  readonly id: bigint;
  began?: { readonly timeMs: number; readonly timeoutMs: number };
  endedMs?: number;
}

/** A znode that a transaction has deleted. */
export interface DeletedNode {
  readonly path: string;
  readonly decoded: DecodedTxn;
  /** A transient znode was created by the same transaction, so no client has seen it. */
  readonly kind: "persistent" | "ephemeral" | "transient";
}

/** All znodes that a session has deleted at and below one path, from `first` to `last`. */
export class Tally {
  readonly first: TxnHeader;
  last: TxnHeader;
  lastNode: DeletedNode;
  /** The lowest node that is at or above all deleted nodes. */
  root: string;
  isRootDeleted = false;
  count = 0;
  ephemeralCount = 0;
  /** The znodes that an undo returns. */
  persistentCount = 0;

  /** The node is not counted until it is added. */
  constructor(node: DeletedNode) {
    this.first = node.decoded.header;
    this.last = this.first;
    this.lastNode = node;
    this.root = node.path;
  }

  add(node: DeletedNode): void {
    const { path, decoded, kind } = node;
    this.root = commonAncestor(this.root, path);
    this.isRootDeleted = path === this.root;
    this.last = decoded.header;
    this.lastNode = node;
    this.count += 1;
    if (kind === "ephemeral") this.ephemeralCount += 1;
    if (kind === "persistent") this.persistentCount += 1;
  }
}

export interface Deletion {
  readonly cause: Cause;
  readonly session: Session;
  /** Some ephemeral nodes that the session had then. Their names often tell who it was. */
  readonly owned: readonly string[];
  /** The nodes at and below the path in question. */
  readonly tally: Tally;
  /** All nodes, if the session went on to delete a node above that path. */
  whole?: Tally;
}

/** Whether a transaction follows another soon enough to be a part of the same deletion. */
export function isSoonAfter(earlier: TxnHeader, later: TxnHeader): boolean {
  return later.timeMs - earlier.timeMs <= PAUSE_MS_MAX;
}

/** Returns the lowest znode that is at or above both. */
export function commonAncestor(left: string, right: string): string {
  let ancestor = left;
  while (!isWithin(right, ancestor)) ancestor = parentPath(ancestor);
  return ancestor;
}
