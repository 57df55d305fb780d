/**
 * The tree as it will be after all proposals have been applied (ZooKeeper 3.9 `ChangeRecord`s in
 * `PrepRequestProcessor`). The leader checks each request against this future tree: against the
 * newest pending record of a path, or against the tree if the path has none. A record is dropped
 * when its transaction has been applied, because the tree then has the change itself. The digest of
 * the future tree is kept as well, because proposals carry it.
 *
 * Invariant: if there are no records, the future digest is the tree's.
 */
import { dataLengthOf, type Acl, type EncodedData } from "../../wire/index.ts";
import type { DataTree } from "../data-tree.ts";
import { TreeDigest, contentChecksum } from "../digest.ts";
import type { NodeTable } from "../nodes/node-table.ts";
import { PathKey } from "../nodes/path-key.ts";
import { NO_ROW } from "../nodes/stat-pages.ts";
import { STAT_ROW_BYTES, type ChangeStamp } from "../nodes/stat-row.ts";
import { PendingCreations } from "./pending-creations.ts";
import { PendingNode } from "./pending-node.ts";
import { PendingRecords } from "./pending-records.ts";

/** The pending changes between the tree and the future tree. */
export class PendingChanges {
  readonly #tree: DataTree;
  readonly #table: NodeTable;
  readonly #records = new PendingRecords();
  readonly #creations = new PendingCreations(this.#records);
  readonly #digest = new TreeDigest();
  readonly #root = new PathKey().setText("/");
  readonly #parentPath = new PathKey();
  readonly #unchangedNode = this.#unchanged();
  readonly #unchangedParent = this.#unchanged();
  /** The state at `begin`. */
  readonly #digestBefore = new TreeDigest();
  #lastRowBefore = NO_ROW;

  constructor(tree: DataTree) {
    this.#tree = tree;
    this.#table = tree.table;
  }

  /** Number of records whose transaction has not been applied yet. */
  get count(): number {
    return this.#records.count;
  }

  /** Digest of the future tree. */
  get digest(): TreeDigest {
    this.#sync();
    return this.#digest;
  }

  /**
   * Returns the node at `path` in the future tree, or undefined. It is valid until the next `get`,
   * and while `path` stays as it is. The caller must not change it; only the methods below do.
   */
  get(path: PathKey): PendingNode | undefined {
    return this.#future(path.length === 0 ? this.#root : path, this.#unchangedNode);
  }

  /** Returns the ACL of the node at `path` in the future tree. The result of `get` stays valid. */
  aclAt(path: PathKey): readonly Acl[] | undefined {
    const pending = this.#records.find(this.#table.hashOf(path), path);
    if (pending !== undefined) return pending.exists ? pending.acl : undefined;
    const node = this.#table.find(path);
    return node && this.#tree.aclOf(node);
  }

  /** Like `get`, for the parent of `path`. It is valid until the next `parentOf`. */
  parentOf(path: PathKey): PendingNode | undefined {
    return this.#future(this.#parentPath.setParentOf(path), this.#unchangedParent);
  }

  /** Records that `parent` will get a child; `create` must follow. */
  countCreation(parent: PendingNode, parentCVersion: number, zxid: bigint): void {
    const above = this.#change(parent, zxid);
    above.childCount += 1;
    // As in the tree, a creation leaves the parent's stat alone once the counter is saturated.
    if (parentCVersion <= above.cversion) return;
    above.cversion = parentCVersion;
    above.pzxid = zxid;
    this.#refreshDigest(above);
  }

  /** Records that a node will be created. The caller sets the ACL of the result. */
  create(path: PathKey, data: EncodedData, owner: bigint, stamp: ChangeStamp): PendingNode {
    const hash = this.#table.hashOf(path);
    const deletedRow = this.#records.find(hash, path)?.row ?? NO_ROW;
    const created = this.#records.push(path, hash, deletedRow, stamp.zxid);
    created.setNew(owner, stamp);
    created.childCount = 0;
    created.dataLength = dataLengthOf(data);
    created.pathCrc = path.checksum();
    created.contentCrc = contentChecksum(path, created.pathCrc, data);
    this.#refreshDigest(created);
    return created;
  }

  /** Records that a node will be deleted. */
  delete(parent: PendingNode, node: PendingNode, zxid: bigint): void {
    const above = this.#change(parent, zxid);
    above.childCount -= 1;
    if (above.pzxid !== zxid) {
      above.pzxid = zxid;
      this.#refreshDigest(above);
    }
    const gone = this.#change(node, zxid);
    gone.exists = false;
    this.#digest.replace(gone.digest, 0);
  }

  /** Records that a node's data will change; `version` is the new version. */
  setData(node: PendingNode, data: EncodedData, version: number, stamp: ChangeStamp): void {
    const changed = this.#change(node, stamp.zxid);
    changed.dataLength = dataLengthOf(data);
    changed.contentCrc = contentChecksum(node.key, changed.pathCrc, data);
    changed.setModified(version, stamp);
    this.#refreshDigest(changed);
  }

  /** Records that a node's ACL will change; `aversion` is the new aversion. */
  setAcl(node: PendingNode, acl: readonly Acl[], aversion: number, zxid: bigint): void {
    const changed = this.#change(node, zxid);
    changed.acl = acl;
    changed.aversion = aversion;
    this.#refreshDigest(changed);
  }

  /**
   * Returns the paths of the nodes that a session will own.
   *
   * @param mayGainNodes false if no pending change creates one, which saves a search.
   */
  ephemeralsOf(sessionId: bigint, mayGainNodes: boolean): string[] {
    const isOwned = (path: string): boolean => this.#at(path)?.ephemeralOwner === sessionId;
    const present = this.#tree.ephemeralsOf(sessionId).filter(isOwned);
    if (!mayGainNodes) return present;
    const created = Array.from(this.#creations.of(sessionId)).filter(isOwned);
    return Array.from(new Set(present.concat(this.#inQueueOrder(created))));
  }

  /** Yields the paths that will be at and below `path`. Nothing may change meanwhile. */
  *subtree(path: string): Generator<string> {
    const top = this.#at(path);
    if (top === undefined) return;
    const hasChildren = top.childCount > 0;
    const paths = new Set([path]);
    yield path;
    if (!hasChildren) return;
    const isNext = (each: string): boolean => !paths.has(each) && this.#at(each) !== undefined;
    for (const { path: each } of this.#table.walk(path)) {
      if (!isNext(each)) continue;
      paths.add(each);
      yield each;
    }
    const presentCount = paths.size;
    for (const parent of paths) {
      for (const child of this.#creations.of(parent)) if (isNext(child)) paths.add(child);
    }
    yield* this.#inQueueOrder(Array.from(paths).slice(presentCount));
  }

  /** Drops the changes of transactions up to `zxid`, because the tree has applied them. */
  applied(zxid: bigint): void {
    this.#records.dropUpTo(zxid);
    if (this.#records.count === 0) this.#creations.clear();
  }

  /** Starts a transaction whose changes `rollBack` can undo. */
  begin(): void {
    this.#digestBefore.copyFrom(this.digest);
    this.#lastRowBefore = this.#records.lastRow;
  }

  /** Undoes the changes since `begin`. Nothing may have been applied meanwhile. */
  rollBack(): void {
    this.#records.dropAfter(this.#lastRowBefore);
    this.#digest.copyFrom(this.#digestBefore);
  }

  #at(path: string): PendingNode | undefined {
    return this.get(this.#parentPath.setText(path));
  }

  /** Sorts paths that have records by the age of their newest ones. */
  #inQueueOrder(paths: readonly string[]): string[] {
    const placed = paths.map((path) => ({ path, at: this.#at(path)?.pathAt ?? 0 }));
    return placed.sort((left, right) => left.at - right.at).map(({ path }) => path);
  }

  #future(path: PathKey, unchanged: PendingNode): PendingNode | undefined {
    const pending = this.#records.find(this.#table.hashOf(path), path);
    if (pending !== undefined) pending.key = path;
    if (pending !== undefined) return pending.exists ? pending : undefined;
    const node = this.#table.find(path);
    if (node === undefined) return undefined;
    unchanged.showRow(node);
    unchanged.key = path;
    unchanged.hash = this.#table.hashOf(path);
    unchanged.childCount = node.childCount;
    unchanged.dataLength = node.dataLength;
    unchanged.pathCrc = node.pathCrc;
    unchanged.acl = this.#tree.aclOf(node);
    return unchanged;
  }

  #unchanged(): PendingNode {
    return new PendingNode(new DataView(new ArrayBuffer(STAT_ROW_BYTES)), 0, NO_ROW, this.#root);
  }

  /** Returns the queued record that takes the changes of transaction `zxid` to a node. */
  #change(node: PendingNode, zxid: bigint): PendingNode {
    if (node.zxid === zxid) return node;
    this.#sync();
    const copy = this.#records.push(node.key, node.hash, node.row, zxid);
    copy.copyFrom(node);
    copy.childCount = node.childCount;
    copy.dataLength = node.dataLength;
    copy.pathCrc = node.pathCrc;
    copy.acl = node.acl;
    return copy;
  }

  /** Updates a node's digest, and with it the digest of the future tree. */
  #refreshDigest(node: PendingNode): void {
    const before = node.digest;
    this.#digest.replace(before, node.refreshDigest());
  }

  /** Resets the future digest to the tree's if there are no pending changes. */
  #sync(): void {
    if (this.#records.count === 0) this.#digest.copyFrom(this.#tree.digestSum);
  }
}
