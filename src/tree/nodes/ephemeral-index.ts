/**
 * An index of the nodes that can end without a client's request: the ephemeral nodes of each
 * session, and the paths of containers and TTL nodes, which the leader checks from time to time.
 * The tree updates the index whenever it adds or removes a node.
 */
import { SessionMap } from "../../base/index.ts";
import { isClientsOwn } from "../access/tenant-acls.ts";
import { EPHEMERAL_HEAP_BYTES, ownedFootprint, pathHeapBytes } from "./footprint.ts";
import { NodeKind, nodeKind } from "./node-kind.ts";
import type { PathKey } from "./path-key.ts";
import type { ZNode } from "./znode.ts";

const noRows: ReadonlySet<number> = new Set<number>();

/** The ephemeral nodes of one session. */
interface OwnedNodes {
  /** In order of creation. */
  readonly rows: Set<number>;
  /** Bytes that the paths take in a transaction. */
  pathBytes: number;
  /** How many of them are marks of a tenant's logins. */
  markCount: number;
}

/** Indexes ephemeral, container and TTL nodes. */
export class EphemeralIndex {
  readonly #bySession = new SessionMap<OwnedNodes>();
  readonly #reapable = new Set<string>();
  readonly #reads353: boolean;
  #count = 0;
  #footprintBytes = 0;
  #reapableBytes = 0;

  /** @param reads353 see `nodeKind`. */
  constructor(reads353 = false) {
    this.#reads353 = reads353;
  }

  /** Number of ephemeral nodes. */
  get count(): number {
    return this.#count;
  }

  get footprintBytes(): number {
    return this.#footprintBytes;
  }

  get heapBytes(): number {
    return this.#reapableBytes + this.#count * EPHEMERAL_HEAP_BYTES;
  }

  /** Paths of all containers and TTL nodes. */
  get reapable(): ReadonlySet<string> {
    return this.#reapable;
  }

  /** Returns the sessions that own ephemeral nodes. */
  sessions(): IterableIterator<bigint> {
    return this.#bySession.keys();
  }

  /** Returns the rows of a session's ephemeral nodes, as a set that reflects later changes. */
  ofSession(sessionId: bigint): ReadonlySet<number> {
    return this.#bySession.get(sessionId)?.rows ?? noRows;
  }

  /** Returns the bytes that the paths of a session's nodes take in a transaction. */
  pathBytesOf(sessionId: bigint): number {
    return this.#bySession.get(sessionId)?.pathBytes ?? 0;
  }

  markCountOf(sessionId: bigint): number {
    return this.#bySession.get(sessionId)?.markCount ?? 0;
  }

  add(path: PathKey, { row, ephemeralOwner }: ZNode): void {
    const kind = nodeKind(ephemeralOwner, this.#reads353);
    if (kind === NodeKind.persistent) return;
    this.#footprintBytes += ownedFootprint(path.units);
    if (kind !== NodeKind.ephemeral) {
      this.#reapable.add(path.text);
      this.#reapableBytes += pathHeapBytes(path.text);
      return;
    }
    let owned = this.#bySession.get(ephemeralOwner);
    if (owned === undefined) {
      owned = { rows: new Set(), pathBytes: 0, markCount: 0 };
      this.#bySession.set(ephemeralOwner, owned);
    }
    owned.rows.add(row);
    owned.pathBytes += 4 + path.length;
    if (isMark(path)) owned.markCount += 1;
    this.#count += 1;
  }

  remove(path: PathKey, { row, ephemeralOwner }: ZNode): void {
    const kind = nodeKind(ephemeralOwner, this.#reads353);
    if (kind === NodeKind.persistent) return;
    this.#footprintBytes -= ownedFootprint(path.units);
    if (kind !== NodeKind.ephemeral) {
      if (this.#reapable.delete(path.text)) this.#reapableBytes -= pathHeapBytes(path.text);
      return;
    }
    const owned = this.#bySession.get(ephemeralOwner);
    if (owned === undefined || !owned.rows.delete(row)) return;
    owned.pathBytes -= 4 + path.length;
    if (isMark(path)) owned.markCount -= 1;
    this.#count -= 1;
    if (owned.rows.size === 0) this.#bySession.delete(ephemeralOwner);
  }
}

function isMark(path: PathKey): boolean {
  return path.isSystem && !isClientsOwn(path.text);
}
