/**
 * The tree as it will be after all proposals have been applied (ZooKeeper 3.9 `ChangeRecord`s in
 * `PrepRequestProcessor`). The leader checks each request against this future tree: against the
 * newest pending record of a path, or against the tree if the path has none. A record is dropped
 * when its transaction has been applied, because the tree then has the change itself. The digest of
 * the future tree is kept as well, because proposals carry it.
 *
 * Invariants: records are queued in zxid order. `#newest` holds the last queued record of each path
 * that has one. If the queue is empty, the future digest is the tree's.
 */
import { assert, assertDefined } from "../../../src/base/index.ts";
import { parentPath, type Acl } from "../../../src/wire/index.ts";
import type { DataTree } from "./data-tree.ts";
import { TreeDigest } from "../../../src/tree/digest.ts";
import { contentChecksum } from "./checksums.ts";
import type { NewNode } from "./node-store.ts";
import { StatPages } from "../../../src/tree/nodes/stat-pages.ts";
import { STAT_ROW_BYTES, type ChangeStamp } from "../../../src/tree/nodes/stat-row.ts";
import type { ZNode } from "../../../src/tree/nodes/znode.ts";
import { PendingNode } from "./pending-node.ts";

/** Number of applied records that the queue may keep before it is shortened. */
const DEAD_RECORDS_MAX = 256;

/** The pending changes between the tree and the future tree. */
export class PendingChanges {
  readonly #tree: DataTree;
  readonly #rows = new StatPages(STAT_ROW_BYTES);
  readonly #newest = new Map<string, PendingNode>();
  readonly #digest = new TreeDigest();
  #queue: PendingNode[] = [];
  #head = 0;
  /** The previous records of the paths that the current multi has changed; null outside a multi. */
  #undo: (PendingNode | undefined)[] | null = null;
  readonly #digestBefore = new TreeDigest();

  constructor(tree: DataTree) {
    this.#tree = tree;
  }

  /** Number of records whose transaction has not been applied yet. */
  get count(): number {
    return this.#queue.length - this.#head;
  }

  /** Digest of the future tree, unsigned 64 bits. */
  get digest(): bigint {
    this.#sync();
    return this.#digest.value;
  }

  /**
   * Returns the node at `path` in the future tree, or undefined. The caller must not change the
   * record; only the methods below do.
   */
  get(path: string): PendingNode | undefined {
    return this.#future(path === "" ? "/" : path, this.#tree.table.get(path));
  }

  #future(path: string, node: ZNode | undefined): PendingNode | undefined {
    const pending = this.#newest.get(path);
    if (pending !== undefined) return pending.exists ? pending : undefined;
    if (node === undefined) return undefined;
    const unchanged = new PendingNode(node.view, node.at, path);
    unchanged.childCount = node.childCount;
    unchanged.dataLength = node.dataLength;
    unchanged.acl = this.#tree.aclOf(node);
    return unchanged;
  }

  /** Records that a node will be created under `parent`. */
  create(parent: PendingNode, node: NewNode, ephemeralOwner: bigint, stamp: ChangeStamp): void {
    const { path, data, acl, parentCVersion } = node;
    const above = this.#change(parent, stamp.zxid);
    above.childCount += 1;
    // As in the tree, a creation at the counter's end leaves the parent's stat alone.
    if (parentCVersion > above.cversion) {
      above.cversion = parentCVersion;
      above.pzxid = stamp.zxid;
      this.#refreshDigest(above);
    }
    const created = this.#put(path, stamp.zxid);
    created.setNew(ephemeralOwner, stamp);
    created.acl = acl ?? [];
    created.dataLength = data === null ? 0 : data.length;
    created.contentCrc = contentChecksum(path, data);
    this.#refreshDigest(created);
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
  setData(node: PendingNode, data: Buffer | null, version: number, stamp: ChangeStamp): void {
    const changed = this.#change(node, stamp.zxid);
    changed.dataLength = data === null ? 0 : data.length;
    changed.contentCrc = contentChecksum(changed.path, data);
    changed.version = version;
    changed.mzxid = stamp.zxid;
    changed.mtimeMs = stamp.timeMs;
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
    const paths = new Set(this.#tree.ephemeralsOf(sessionId));
    for (const node of this.#newestRecords()) {
      const { path } = node;
      if (node.exists && node.ephemeralOwner === sessionId) paths.add(path);
      else paths.delete(path);
    }
    return Array.from(paths);
  }

  /** Returns the paths of the nodes that will be at and below `path`, in no particular order. */
  subtree(path: string): string[] {
    const paths = new Set<string>();
    for (const node of this.#tree.table.walk(path)) paths.add(node.path);
    for (const { path: changed, exists } of this.#newestRecords()) {
      if (!exists) paths.delete(changed);
      else if (changed === path || changed.startsWith(`${path}/`)) paths.add(changed);
    }
    return Array.from(paths);
  }

  /** Returns the record of the parent of `path`, or undefined. */
  parentOf(path: string): PendingNode | undefined {
    return this.get(parentPath(path));
  }

  /** Drops the changes of transactions up to `zxid`, because the tree has applied them. */
  applied(zxid: bigint): void {
    let head = this.#head;
    for (; head < this.#queue.length; head++) {
      const record = this.#queue[head]!;
      if (record.zxid > zxid) break;
      this.#drop(record);
    }
    this.#head = head;
    if (head === 0) return;
    if (this.count === 0 || (head > DEAD_RECORDS_MAX && head > this.count)) {
      this.#queue = this.#queue.slice(head);
      this.#head = 0;
    }
  }

  /** Starts a group of changes, which `commit` keeps and `rollback` undoes. */
  begin(): void {
    assert(this.#undo === null, "Multis do not nest");
    this.#sync();
    this.#digestBefore.copyFrom(this.#digest);
    this.#undo = [];
  }

  /** Keeps the changes since `begin`. */
  commit(): void {
    assert(this.#undo !== null, "A commit ends what has begun");
    this.#undo = null;
  }

  /** Undoes the changes since `begin`. */
  rollback(): void {
    const undo = this.#undo;
    assert(undo !== null, "A rollback ends what has begun");
    for (const before of undo.reverse()) {
      this.#drop(assertDefined(this.#queue.pop(), "Each change of a multi is queued"));
      if (before === undefined) continue;
      before.isNewest = true;
      this.#newest.set(before.path, before);
    }
    this.#undo = null;
    this.#digest.copyFrom(this.#digestBefore);
  }

  /** Returns the queued record that takes the changes of transaction `zxid` to a node. */
  #change(node: PendingNode, zxid: bigint): PendingNode {
    if (node.zxid === zxid) return node;
    const copy = this.#put(node.path, zxid);
    copy.copyFrom(node);
    copy.childCount = node.childCount;
    copy.dataLength = node.dataLength;
    copy.acl = node.acl;
    return copy;
  }

  /** Queues a record as the newest of its path. Its stat is undefined. */
  #put(path: string, zxid: bigint): PendingNode {
    this.#sync();
    const before = this.#newest.get(path);
    this.#undo?.push(before);
    if (before !== undefined) before.isNewest = false;
    const row = this.#rows.take();
    const record = new PendingNode(this.#rows.pageOf(row), this.#rows.offsetOf(row), path);
    record.row = row;
    record.zxid = zxid;
    this.#newest.set(path, record);
    this.#queue.push(record);
    return record;
  }

  #drop({ path, row, isNewest }: PendingNode): void {
    if (isNewest) this.#newest.delete(path);
    this.#rows.free(row);
  }

  #newestRecords(): PendingNode[] {
    return this.#queue.slice(this.#head).filter(({ isNewest }) => isNewest);
  }

  /** Updates a node's digest, and with it the digest of the future tree. */
  #refreshDigest(node: PendingNode): void {
    const before = node.digest;
    this.#digest.replace(before, node.refreshDigest());
  }

  /** Resets the future digest to the tree's if there are no pending changes. */
  #sync(): void {
    if (this.count === 0) this.#digest.copyFrom(this.#tree.digestSum);
  }
}
