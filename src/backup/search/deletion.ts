/** A deletion as `blame` understands it: related znodes that one session has removed in one go. */
import { OpCode, parentPath, type DecodedTxn, type TxnHeader } from "../../wire/index.ts";
import { isWithin } from "./filter-txn.ts";

/** A longer pause between two requests of a session separates two deletions. */
const PAUSE_MS_MAX = 60_000;
/** A program sends its next request within this time, and a person takes longer. */
const PROMPT_MS_MAX = 2000;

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

/** How a session has been deleting. It tells whether the next transaction goes on with that. */
export class Pace {
  last: TxnHeader;
  /** The most operations in one transaction. */
  #batchMax = 0;

  constructor(last: TxnHeader) {
    this.last = last;
  }

  add({ decoded }: DeletedNode): void {
    this.last = decoded.header;
    this.#batchMax = Math.max(this.#batchMax, batchOf(decoded));
  }

  /**
   * A pause alone may be a failover or a rate limit. But a recursive deletion begins with its
   * largest batch, so a much larger batch after a pause is another command.
   */
  isContinuedBy({ decoded }: DeletedNode): boolean {
    const { timeMs } = decoded.header;
    if (timeMs - this.last.timeMs <= PROMPT_MS_MAX) return true;
    return isSoonAfter(this.last.timeMs, timeMs) && batchOf(decoded) < 2 * this.#batchMax;
  }
}

/** All znodes that a session has deleted at and below one path, from `first` to `last`. */
export class Tally extends Pace {
  readonly first: TxnHeader;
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
    super(node.decoded.header);
    this.first = node.decoded.header;
    this.lastNode = node;
    this.root = node.path;
  }

  override add(node: DeletedNode): void {
    super.add(node);
    const { path, kind } = node;
    this.root = commonAncestor(this.root, path);
    this.isRootDeleted = path === this.root;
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

/** Whether transactions at these times are close enough to be parts of one deletion. */
export function isSoonAfter(earlierMs: number, laterMs: number): boolean {
  return laterMs - earlierMs <= PAUSE_MS_MAX;
}

function batchOf({ txn }: DecodedTxn): number {
  return txn.type === OpCode.multi ? txn.txns.length : 1;
}

/** Returns the lowest znode that is at or above both. */
export function commonAncestor(left: string, right: string): string {
  let ancestor = left;
  while (!isWithin(right, ancestor)) ancestor = parentPath(ancestor);
  return ancestor;
}
