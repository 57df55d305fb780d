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
import { PendingNode } from "./pending-node.ts";
import { PendingRecords } from "./pending-records.ts";

/** The pending changes between the tree and the future tree. */
export class PendingChanges {
  readonly #tree: DataTree;
  readonly #table: NodeTable;
  readonly #records = new PendingRecords();
  /** For each owner of a node that is not created yet: the newest such zxid, oldest first. */
  readonly #newOwners = new Map<bigint, bigint>();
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

  /** Like `get`, for the parent of `path`. It is valid until the next `parentOf`. */
  parentOf(path: PathKey): PendingNode | undefined {
    return this.#future(this.#parentPath.setParentOf(path), this.#unchangedParent);
  }

  /** Records that `parent` will get a child; `create` must follow. */
  countCreation(parent: PendingNode, parentCVersion: number, zxid: bigint): void {
    const above = this.#change(parent, zxid);
    above.childCount += 1;
    // As in the tree, a creation at the counter's end leaves the parent's stat alone.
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
    if (owner !== 0n) {
      this.#newOwners.delete(owner);
      this.#newOwners.set(owner, stamp.zxid);
    }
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

  /** Returns the paths of the nodes that a session will own. */
  ephemeralsOf(sessionId: bigint): string[] {
    const isOwned = (node: PendingNode | undefined): boolean =>
      node?.exists === true && node.ephemeralOwner === sessionId;
    const key = this.#parentPath;
    const present = this.#tree.ephemeralsOf(sessionId);
    const paths = new Set(present.filter((path) => isOwned(this.get(key.setText(path)))));
    for (const node of this.#newOwners.has(sessionId) ? this.#records.newest() : []) {
      if (isOwned(node)) paths.add(this.#records.pathOf(node));
    }
    return Array.from(paths);
  }

  /** Returns the paths of the nodes that will be at and below `path`, in no particular order. */
  subtree(path: string): string[] {
    const paths = new Set<string>();
    for (const node of this.#table.walk(path)) paths.add(node.path);
    for (const node of this.#records.newest()) {
      const changed = this.#records.pathOf(node);
      if (!node.exists) paths.delete(changed);
      else if (changed === path || changed.startsWith(`${path}/`)) paths.add(changed);
    }
    return Array.from(paths);
  }

  /** Drops the changes of transactions up to `zxid`, because the tree has applied them. */
  applied(zxid: bigint): void {
    this.#records.dropUpTo(zxid);
    if (this.#newOwners.size === 0) return;
    for (const [owner, newest] of this.#newOwners) {
      if (newest > zxid) return;
      this.#newOwners.delete(owner);
    }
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
