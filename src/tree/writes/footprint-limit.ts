/**
 * The leader's limit on the footprint of the tree (`footprint.ts`), with the changes that are
 * proposed but not applied yet. A request fails only if it grows the tree, and a multi counts as a
 * whole. Small changes may go on into a reserve above the limit, so that locks, elections and
 * counters keep working. So may a tenant within its share, whose unused part nobody else can take.
 *
 * What lives on the JavaScript heap must also fit the limits of the heap, in bytes and in entries.
 * In the footprint, the ACL of a new node counts from the moment when the node is applied.
 */
import { Fifo } from "../../base/index.ts";
import type { Acl } from "../../wire/index.ts";
import { isOpen } from "../access/acl-table.ts";
import type { DataTree } from "../data-tree.ts";
import { ENTRIES_MAX, EPHEMERAL_HEAP_BYTES, SPARE_ROW_BYTES } from "../nodes/footprint.ts";
import { aclFootprint, nodeFootprint, pathHeapBytes } from "../nodes/footprint.ts";
import { NodeKind } from "../nodes/node-kind.ts";
import { PathKey } from "../nodes/path-key.ts";
import { PendingSums } from "./pending-sums.ts";

export type TreeBytes = Pick<DataTree, "footprintBytes" | "heapBytes">;

/** The parts of the limit that are reserved for subtrees. */
export interface MemoryShares<Share extends { readonly path: string } = { readonly path: string }> {
  readonly isOn: boolean;
  readonly unusedBytes: number;
  above(path: string): Share | undefined;
  leftOf(share: Share): number;
}

export interface FootprintLimitOptions {
  /** The most that the footprint may grow to; it may change at any time. */
  readonly footprintBytesMax: number;
  /** The same for the tree's part of the heap. @default no limit, also on its entries */
  readonly heapBytesMax?: number;
  /** The part used by sessions and watches. It does not count against a small change. */
  readonly clientBytes?: number;
  /** The most that every voter can hold beside its own clients. It also limits small changes. */
  readonly treeBytesMax?: TreeBytes;
  /** @default none */
  readonly shares?: MemoryShares | undefined;
  /** Called for each refused request, with the first path that it would have grown. */
  refused(path: string, growthBytes: number, isOnHeap?: true): void;
}

/** The size of the reserve, as a share of the limit. */
const RESERVE_SHARE = 1 / 32;
/** What may use the reserve: the data of an ephemeral node, the growth of a value, a new ACL. */
const SMALL_DATA_BYTES = 1024;
const SMALL_GROWTH_BYTES = 16;
const SMALL_ACL_BYTES = 4096;
/** The same for a container's path on the heap. */
const SMALL_PATH_BYTES = 4096;

const unlimited: FootprintLimitOptions = { footprintBytesMax: Infinity, refused: () => undefined };

export class FootprintLimit {
  readonly #tree: DataTree;
  readonly #options: FootprintLimitOptions;
  readonly #pending = new Fifo<{
    readonly zxid: bigint;
    readonly bytes: number;
    readonly nodes: number;
    readonly heapBytes: number;
    readonly entries: number;
    readonly freedInShares: number;
  }>();
  #pendingBytes = 0;
  #pendingNodes = 0;
  #pendingHeapBytes = 0;
  #pendingEntries = 0;
  /** It will be part of the unused shares, and so is not free for others. */
  #pendingFreedInShares = 0;
  readonly #pendingInShares = new PendingSums<string>();
  /** The request that is being prepared. */
  #growth = 0;
  #nodes = 0;
  #heapGrowth = 0;
  #entries = 0;
  #isSmall = true;
  #isHeapSmall = true;
  #isUnchecked = false;
  #hasGrown = false;
  readonly #grownPath = new PathKey();
  /** Undefined while there are none. */
  #shares: MemoryShares | undefined;
  /** The share that all its growth counts against, if there is one, and that growth. */
  #share: { readonly path: string } | undefined;
  #growthInShare = 0;
  /** What it frees in shares, and their one share, if there is only one. */
  #freedInShares = 0;
  #freeingShare: { readonly path: string } | undefined;
  /** The ACLs that it stores, if there are shares. */
  readonly #acls: (readonly Acl[])[] = [];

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
    this.#heapGrowth = 0;
    this.#entries = 0;
    this.#isSmall = true;
    this.#isHeapSmall = true;
    this.#isUnchecked = isMulti;
    this.#hasGrown = false;
    const { shares } = this.#options;
    this.#shares = shares?.isOn === true ? shares : undefined;
    this.#share = undefined;
    this.#growthInShare = 0;
    this.#freedInShares = 0;
    if (this.#acls.length > 0) this.#acls.length = 0;
  }

  /** Lets all `take…` of the present request succeed. A multi must still fit as a whole. */
  exempt(): void {
    this.#isUnchecked = true;
  }

  /** Counts a new node; returns false if there is no room. */
  takeNode(path: PathKey, dataLength: number, owner: bigint, acl: readonly Acl[]): boolean {
    const kind = this.#tree.kindOf(owner);
    const isShortLived = kind === NodeKind.ephemeral || kind === NodeKind.container;
    const bytes = nodeFootprint(path.units, dataLength, owner !== 0n);
    this.#nodes += 1;
    const heapBytes = nodeHeapBytes(path, kind);
    this.#countOnHeap(heapBytes, 1, isShortLived && heapBytes <= SMALL_PATH_BYTES);
    if (!isOpen(acl)) this.#countNewNodeAcl(acl, isShortLived);
    return this.#take(path, bytes, isShortLived && dataLength <= SMALL_DATA_BYTES);
  }

  /** Counts a value that grows by `bytes`; returns false if there is no room. */
  takeData(path: PathKey, bytes: number): boolean {
    return this.#take(path, bytes, bytes <= SMALL_GROWTH_BYTES);
  }

  /** Counts an ACL that no node has yet; returns false if there is no room. */
  takeAcl(path: PathKey, acl: readonly Acl[]): boolean {
    if (isOpen(acl) || this.#tree.hasAcl(acl)) return true;
    this.#noteAcl(acl);
    const bytes = aclFootprint(acl);
    this.#countOnHeap(bytes, 1, bytes <= SMALL_ACL_BYTES);
    return this.#take(path, bytes, bytes <= SMALL_ACL_BYTES);
  }

  freeNode(path: PathKey, dataLength: number, owner: bigint): void {
    this.#nodes -= 1;
    this.#free(path, nodeFootprint(path.units, dataLength, owner !== 0n));
    if (owner !== 0n) this.#countOnHeap(nodeHeapBytes(path, this.#tree.kindOf(owner)), -1, true);
  }

  /** Whether there is room for the present request. Reports it if not. */
  fits(): boolean {
    if (!this.#fitsHeap()) {
      this.#options.refused(this.#grownPath.text, this.#heapGrowth, true);
      return false;
    }
    const before = this.#footprintWith(0, 0);
    const after = this.#footprintWith(this.#growth, this.#nodes);
    if (after <= before) return true;
    if (this.#fitsMemory(after)) return true;
    this.#options.refused(this.#hasGrown ? this.#grownPath.text : "/", after - before);
    return false;
  }

  /** Ends a request that becomes the transaction `zxid`. */
  proposed(zxid: bigint): void {
    const heapBytes = this.#heapGrowth;
    const entries = this.#entries;
    if (this.#share !== undefined)
      this.#pendingInShares.add(zxid, this.#share.path, { count: 0, bytes: this.#growthInShare });
    if (this.#growth === 0 && this.#nodes === 0 && heapBytes === 0) return;
    // What the same request takes again does not become unused.
    const freedInShares = Math.max(0, Math.min(this.#freedInShares, -this.#growth));
    const bytes = this.#growth;
    this.#pending.push({ zxid, bytes, nodes: this.#nodes, heapBytes, entries, freedInShares });
    this.#pendingFreedInShares += freedInShares;
    if (freedInShares > 0 && this.#freeingShare !== undefined)
      this.#pendingInShares.add(zxid, this.#freeingShare.path, { count: 0, bytes: -freedInShares });
    this.#pendingHeapBytes += heapBytes;
    this.#pendingEntries += entries;
    this.#pendingBytes += this.#growth;
    this.#pendingNodes += this.#nodes;
  }

  /** Drops the pending bytes up to `zxid`, because the tree has applied them. */
  applied(zxid: bigint): void {
    this.#pendingInShares.applied(zxid);
    const pending = this.#pending;
    for (let next = pending.peek(); next && next.zxid <= zxid; next = pending.peek()) {
      this.#pendingBytes -= next.bytes;
      this.#pendingNodes -= next.nodes;
      this.#pendingHeapBytes -= next.heapBytes;
      this.#pendingEntries -= next.entries;
      this.#pendingFreedInShares -= next.freedInShares;
      pending.shift();
    }
  }

  #fitsMemory(bytes: number): boolean {
    const { footprintBytesMax: max, clientBytes = 0 } = this.#options;
    const limit = this.#isSmall ? this.#withReserve(max, "footprintBytes") : max - clientBytes;
    if (bytes <= limit - (this.#shares?.unusedBytes ?? 0) - this.#pendingFreedInShares) return true;
    return this.#isInShare() && bytes <= this.#withReserve(max, "footprintBytes", true);
  }

  /** ACLs are shared between subtrees, so no share pays for a new one. */
  #isInShare(): boolean {
    const share = this.#share;
    if (share === undefined || this.#acls.some((acl) => !this.#tree.hasAcl(acl))) return false;
    const growth = this.#pendingInShares.of(share.path).bytes + this.#growthInShare;
    return growth <= (this.#shares?.leftOf(share) ?? 0);
  }

  #noteAcl(acl: readonly Acl[]): void {
    if (this.#shares !== undefined && acl !== this.#acls.at(-1)) this.#acls.push(acl);
  }

  /** Returns the footprint after the pending changes and a further one. */
  #footprintWith(bytes: number, nodes: number): number {
    const { footprintBytes, table } = this.#tree;
    const takenRows = Math.min(table.spareRows, this.#pendingNodes + nodes);
    return footprintBytes + this.#pendingBytes + bytes - takenRows * SPARE_ROW_BYTES;
  }

  #fitsHeap(): boolean {
    if (this.#heapGrowth <= 0 && this.#entries <= 0) return true;
    const { heapBytesMax: max = Infinity, clientBytes = 0 } = this.#options;
    if (max === Infinity) return true;
    const bytes = this.#tree.heapBytes + this.#pendingHeapBytes + this.#heapGrowth;
    const entries = this.#tree.heapEntries + this.#pendingEntries + this.#entries;
    if (!this.#isHeapSmall && bytes + clientBytes <= max && entries <= ENTRIES_MAX) return true;
    if (entries > ENTRIES_MAX * (1 + RESERVE_SHARE)) return false;
    if (this.#isHeapSmall && bytes <= this.#withReserve(max, "heapBytes")) return true;
    return this.#isInShare() && bytes <= this.#withReserve(max, "heapBytes", true);
  }

  /** Returns the limit for small changes. Tenants within their shares have half the reserve. */
  #withReserve(max: number, kind: keyof TreeBytes, isInShare = false): number {
    if (max === Infinity) return max;
    const isHalved = !isInShare && this.#shares !== undefined;
    const reserveBytes = (max * RESERVE_SHARE) / (isHalved ? 2 : 1);
    return Math.min(max + reserveBytes, this.#options.treeBytesMax?.[kind] ?? Infinity);
  }

  /** Looking an ACL up is slow, so each one counts as new while the heap has ample room. */
  #countNewNodeAcl(acl: readonly Acl[], isShortLived: boolean): void {
    const { heapBytesMax = Infinity, clientBytes = 0 } = this.#options;
    const tree = this.#tree;
    this.#noteAcl(acl);
    const bytes = aclFootprint(acl);
    const pendingBytes = this.#pendingHeapBytes + this.#heapGrowth + bytes;
    const isAmple =
      tree.heapBytes + clientBytes + 8 * pendingBytes < heapBytesMax &&
      tree.heapEntries + this.#pendingEntries < ENTRIES_MAX / 2;
    const isSmall = isShortLived && bytes <= SMALL_ACL_BYTES;
    if (isAmple || !tree.hasAcl(acl)) this.#countOnHeap(bytes, 1, isSmall);
  }

  #countOnHeap(bytes: number, sign: 1 | -1, isSmall: boolean): void {
    if (bytes === 0) return;
    this.#heapGrowth += sign * bytes;
    this.#entries += sign;
    this.#isHeapSmall &&= isSmall;
  }

  #free(path: PathKey, bytes: number): void {
    this.#growth -= bytes;
    const share = this.#shares?.above(path.text);
    if (share === undefined) return;
    const isOnly = this.#freedInShares === 0 || share === this.#freeingShare;
    this.#freeingShare = isOnly ? share : undefined;
    this.#freedInShares += bytes;
  }

  #take(path: PathKey, bytes: number, isSmall: boolean): boolean {
    if (bytes < 0) this.#free(path, -bytes);
    if (bytes <= 0) return true;
    this.#growth += bytes;
    this.#isSmall &&= isSmall;
    if (!this.#hasGrown) this.#grownPath.setKey(path);
    const share = this.#shares?.above(path.text);
    this.#share = !this.#hasGrown || share === this.#share ? share : undefined;
    this.#growthInShare += bytes;
    this.#hasGrown = true;
    return this.#isUnchecked || this.fits();
  }
}

/** A persistent node is outside the heap, unless it may define a quota. */
function nodeHeapBytes(path: PathKey, kind: NodeKind): number {
  if (kind === NodeKind.ephemeral) return EPHEMERAL_HEAP_BYTES;
  return kind !== NodeKind.persistent || path.isSystem ? pathHeapBytes(path.text) : 0;
}
