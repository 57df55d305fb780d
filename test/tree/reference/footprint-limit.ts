/**
 * The leader's limit on the footprint of the tree (`footprint.ts`), with the changes that are
 * proposed but not applied yet. A request fails only if it grows the tree, and a multi counts as a
 * whole. Small changes may go on into a reserve above the limit, so that locks, elections and
 * counters keep working.
 *
 * The ACL of a new node counts from the moment when the node is applied.
 */
import { Fifo } from "../../../src/base/index.ts";
import type { Acl } from "../../../src/wire/index.ts";
import { isOpen } from "../../../src/tree/access/acl-table.ts";
import type { DataTree } from "./data-tree.ts";
import { SPARE_ROW_BYTES, aclFootprint, nodeFootprint } from "../../../src/tree/nodes/footprint.ts";
import { NodeKind } from "../../../src/tree/nodes/node-kind.ts";
import type { PendingNode } from "./pending-node.ts";

export interface MemoryRoomOptions {
  /** The most that the footprint may grow to; it may change at any time. */
  readonly footprintBytesMax: number;
  /** The part of that which sessions and watches take. They never keep out a small change. */
  readonly clientBytes?: number;
  /** Called for each refused request, with the first path that it would have grown. */
  refused(path: string, growthBytes: number): void;
}

/** The size of the reserve, as a share of the limit. */
const RESERVE_SHARE = 1 / 32;
/** What may use the reserve: the data of an ephemeral node, the growth of a value, a new ACL. */
const SMALL_DATA_BYTES = 1024;
const SMALL_GROWTH_BYTES = 16;
const SMALL_ACL_BYTES = 4096;

const unlimited: MemoryRoomOptions = { footprintBytesMax: Infinity, refused: () => undefined };

export class MemoryRoom {
  readonly #tree: DataTree;
  readonly #options: MemoryRoomOptions;
  readonly #pending = new Fifo<{
    readonly zxid: bigint;
    readonly bytes: number;
    readonly nodes: number;
  }>();
  #pendingBytes = 0;
  #pendingNodes = 0;
  /** The request that is being prepared. */
  #growth = 0;
  #nodes = 0;
  #isSmall = true;
  #isMulti = false;
  #grownPath: string | undefined;

  constructor(tree: DataTree, options = unlimited) {
    this.#tree = tree;
    this.#options = options;
  }

  /** Whether an operation of the present request has grown the tree. */
  get hasGrown(): boolean {
    return this.#grownPath !== undefined;
  }

  /** Begins a request. For a multi, all `take…` succeed, and the caller asks `fits` at its end. */
  begin(isMulti: boolean): void {
    this.#growth = 0;
    this.#nodes = 0;
    this.#isSmall = true;
    this.#isMulti = isMulti;
    this.#grownPath = undefined;
  }

  /** Counts a new node; returns false if there is no room. */
  takeNode(path: string, dataLength: number, owner: bigint): boolean {
    const kind = this.#tree.kindOf(owner);
    const isPassing = kind === NodeKind.ephemeral || kind === NodeKind.container;
    const bytes = nodeFootprint(path.length, dataLength, owner !== 0n);
    this.#nodes += 1;
    return this.#take(path, bytes, isPassing && dataLength <= SMALL_DATA_BYTES);
  }

  /** Counts the growth of a value, which may be negative; returns false if there is no room. */
  takeData({ path }: Pick<PendingNode, "path">, bytes: number): boolean {
    return this.#take(path, bytes, bytes <= SMALL_GROWTH_BYTES);
  }

  /** Counts an ACL that no node has yet; returns false if there is no room. */
  takeAcl(path: string, acl: readonly Acl[]): boolean {
    if (isOpen(acl) || this.#tree.hasAcl(acl)) return true;
    const bytes = aclFootprint(acl);
    return this.#take(path, bytes, bytes <= SMALL_ACL_BYTES);
  }

  freeNode(path: string, dataLength: number, owner: bigint): void {
    this.#nodes -= 1;
    this.#growth -= nodeFootprint(path.length, dataLength, owner !== 0n);
  }

  /** Whether there is room for the present request. Reports it if not. */
  fits(): boolean {
    const before = this.#footprintWith(0, 0);
    const after = this.#footprintWith(this.#growth, this.#nodes);
    if (after <= before) return true;
    const { footprintBytesMax: max, clientBytes = 0 } = this.#options;
    if (after <= (this.#isSmall ? max * (1 + RESERVE_SHARE) : max - clientBytes)) return true;
    this.#options.refused(this.#grownPath ?? "/", after - before);
    return false;
  }

  /** Ends a request that becomes the transaction `zxid`. */
  proposed(zxid: bigint): void {
    if (this.#growth === 0 && this.#nodes === 0) return;
    this.#pending.push({ zxid, bytes: this.#growth, nodes: this.#nodes });
    this.#pendingBytes += this.#growth;
    this.#pendingNodes += this.#nodes;
  }

  /** Drops the pending bytes up to `zxid`, because the tree has applied them. */
  applied(zxid: bigint): void {
    const pending = this.#pending;
    for (let next = pending.peek(); next && next.zxid <= zxid; next = pending.peek()) {
      this.#pendingBytes -= next.bytes;
      this.#pendingNodes -= next.nodes;
      pending.shift();
    }
  }

  /** Returns the footprint after the pending changes and a further one. */
  #footprintWith(bytes: number, nodes: number): number {
    const { footprintBytes, table } = this.#tree;
    const takenRows = Math.min(table.spareRows, this.#pendingNodes + nodes);
    return footprintBytes + this.#pendingBytes + bytes - takenRows * SPARE_ROW_BYTES;
  }

  #take(path: string, bytes: number, isSmall: boolean): boolean {
    this.#growth += bytes;
    if (bytes <= 0) return true;
    this.#isSmall &&= isSmall;
    this.#grownPath ??= path;
    return this.#isMulti || this.fits();
  }
}
