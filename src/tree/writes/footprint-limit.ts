/**
 * The leader's limit on the footprint of the tree (`footprint.ts`), with the changes that are
 * proposed but not applied yet. A request fails only if it grows the tree, and a multi counts as a
 * whole. Small changes may go on into a reserve above the limit, so that locks, elections and
 * counters keep working.
 *
 * The ACL of a new node counts from the moment when the node is applied.
 */
import { Fifo } from "../../base/index.ts";
import type { Acl } from "../../wire/index.ts";
import { isOpen } from "../access/acl-table.ts";
import type { DataTree } from "../data-tree.ts";
import { SPARE_ROW_BYTES, aclFootprint, nodeFootprint } from "../nodes/footprint.ts";
import { NodeKind } from "../nodes/node-kind.ts";
import { PathKey } from "../nodes/path-key.ts";

export interface FootprintLimitOptions {
  /** The most that the footprint may grow to; it may change at any time. */
  readonly footprintBytesMax: number;
  /** The part used by sessions and watches. It never blocks a small change. */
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

const unlimited: FootprintLimitOptions = { footprintBytesMax: Infinity, refused: () => undefined };

export class FootprintLimit {
  readonly #tree: DataTree;
  readonly #options: FootprintLimitOptions;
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
  #hasGrown = false;
  readonly #grownPath = new PathKey();

  constructor(tree: DataTree, options = unlimited) {
    this.#tree = tree;
    this.#options = options;
  }

  /** Whether an operation of the present request has grown the tree. */
  get hasGrown(): boolean {
    return this.#hasGrown;
  }

  /** Begins a request. For a multi, all `take…` succeed, and the caller asks `fits` at its end. */
  begin(isMulti: boolean): void {
    this.#growth = 0;
    this.#nodes = 0;
    this.#isSmall = true;
    this.#isMulti = isMulti;
    this.#hasGrown = false;
  }

  /** Counts a new node; returns false if there is no room. */
  takeNode(path: PathKey, dataLength: number, owner: bigint): boolean {
    const kind = this.#tree.kindOf(owner);
    const isShortLived = kind === NodeKind.ephemeral || kind === NodeKind.container;
    const bytes = nodeFootprint(path.units, dataLength, owner !== 0n);
    this.#nodes += 1;
    return this.#take(path, bytes, isShortLived && dataLength <= SMALL_DATA_BYTES);
  }

  /** Counts a value that grows by `bytes`; returns false if there is no room. */
  takeData(path: PathKey, bytes: number): boolean {
    return this.#take(path, bytes, bytes <= SMALL_GROWTH_BYTES);
  }

  /** Counts an ACL that no node has yet; returns false if there is no room. */
  takeAcl(path: PathKey, acl: readonly Acl[]): boolean {
    if (isOpen(acl) || this.#tree.hasAcl(acl)) return true;
    const bytes = aclFootprint(acl);
    return this.#take(path, bytes, bytes <= SMALL_ACL_BYTES);
  }

  freeNode(path: PathKey, dataLength: number, hasOwner: boolean): void {
    this.#nodes -= 1;
    this.#growth -= nodeFootprint(path.units, dataLength, hasOwner);
  }

  /** Whether there is room for the present request. Reports it if not. */
  fits(): boolean {
    const before = this.#footprintWith(0, 0);
    const after = this.#footprintWith(this.#growth, this.#nodes);
    if (after <= before) return true;
    const { footprintBytesMax: max, clientBytes = 0 } = this.#options;
    if (after <= (this.#isSmall ? max * (1 + RESERVE_SHARE) : max - clientBytes)) return true;
    this.#options.refused(this.#hasGrown ? this.#grownPath.text : "/", after - before);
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

  #take(path: PathKey, bytes: number, isSmall: boolean): boolean {
    this.#growth += bytes;
    if (bytes <= 0) return true;
    this.#isSmall &&= isSmall;
    if (!this.#hasGrown) this.#grownPath.setKey(path);
    this.#hasGrown = true;
    return this.#isMulti || this.fits();
  }
}
