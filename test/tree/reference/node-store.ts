/**
 * The nodes of the tree and the four operations that change them. Every operation is total and
 * idempotent, because servers replay the log over a fuzzy snapshot (ZooKeeper 3.9 `DataTree`).
 * During a replay, nodes may already exist, be gone, or come from a later moment than the
 * transaction. After a replay of the whole log, the store equals the one that wrote the snapshot.
 * The store checks nothing: the leader did that when it prepared the transaction.
 *
 * Invariants: `digest` is the sum of the nodes' digests, each of which is up to date. The ACL table
 * counts as many uses of an index as there are nodes with it.
 */
import { ErrorCode, EventType, encodeData, parentPath } from "../../../src/wire/index.ts";
import type { Acl, SnapshotNode } from "../../../src/wire/index.ts";
import { AclTable } from "../../../src/tree/access/acl-table.ts";
import { TreeDigest, UNCOUNTED } from "../../../src/tree/digest.ts";
import { Quotas } from "../../../src/tree/quotas.ts";
import { isBusyCounter, nextCounter } from "../../../src/tree/nodes/child-counter.ts";
import { isSystemPath } from "./checksums.ts";
import { EphemeralIndex } from "./ephemeral-index.ts";
import { NodeTable } from "../../../src/tree/nodes/node-table.ts";
import type { ChangeStamp } from "../../../src/tree/nodes/stat-row.ts";
import type { ZNode } from "../../../src/tree/nodes/znode.ts";

/** Receives every change in order, during `apply`. */
export interface TreeListener {
  /**
   * Called when a node is created or deleted, or when its data or its list of children changes.
   * `acl` is the ACL of the node at `path`, or its last ACL if the node was deleted. Clients
   * without READ in it must not be notified.
   */
  changed(type: EventType, path: string, zxid: bigint, acl: readonly Acl[]): void;
}

/** A node to be created. */
export interface NewNode {
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly Acl[] | null;
  /** The parent's stored cversion after the creation; -1 means the current one plus one. */
  readonly parentCVersion: number;
}

/** The nodes by path, and everything that is derived from them. */
export class NodeStore {
  readonly nodes: NodeTable;
  readonly acls = new AclTable();
  readonly ephemerals: EphemeralIndex;
  readonly digest = new TreeDigest();
  readonly quotas: Quotas;
  /** Paths of the nodes with a high counter of children. */
  readonly busyParents = new Set<string>();
  listener: TreeListener | undefined;
  #bytes = 0;

  /** @param reads353 see `nodeKind`. */
  constructor(reads353 = false) {
    this.nodes = new NodeTable(reads353);
    this.ephemerals = new EphemeralIndex(reads353);
    this.quotas = new Quotas({
      nodes: this.nodes,
      rewrite: (node, data) => {
        this.#bytes += this.nodes.setData(node.row, encodeData(data));
      },
    });
  }

  /** Sum of the lengths of all paths (in UTF-16 units) and values (in bytes). */
  get approximateBytes(): number {
    return this.#bytes;
  }

  aclOf(node: ZNode): readonly Acl[] {
    return this.acls.get(node.aclIndex);
  }

  /**
   * Creates a node and returns an error code: `noNode` if the parent is missing, `nodeExists` if
   * replay finds a node from a later moment. That node stays in place and gets the ACL.
   */
  create(node: NewNode, ephemeralOwner: bigint, stamp: ChangeStamp): number {
    const { path, data } = node;
    const parentName = parentPath(path);
    const parent = this.nodes.get(parentName);
    if (parent === undefined) return ErrorCode.noNode;
    const aclIndex = this.acls.acquire(node.acl);
    const existing = this.nodes.get(path);
    this.#countCreation(parentName, parent, node.parentCVersion, stamp.zxid);
    if (existing !== undefined) {
      this.acls.release(existing.aclIndex);
      existing.aclIndex = aclIndex;
      return ErrorCode.nodeExists;
    }
    const created = this.nodes.add(path, parent, data);
    created.setNew(ephemeralOwner, stamp);
    created.aclIndex = aclIndex;
    this.#countIn(path, created, data);
    this.quotas.created(path, data?.length ?? 0);
    if (this.listener !== undefined) {
      const parentAcl = this.aclOf(parent);
      this.listener.changed(EventType.nodeCreated, path, stamp.zxid, this.aclOf(created));
      this.listener.changed(EventType.nodeChildrenChanged, parentName, stamp.zxid, parentAcl);
    }
    return ErrorCode.ok;
  }

  /** Deletes a node; returns `noNode` if the node or its parent does not exist. */
  delete(path: string, zxid: bigint): number {
    if (path === "/" || path === "") return ErrorCode.noNode;
    const parentName = parentPath(path);
    const parent = this.nodes.get(parentName);
    if (parent === undefined) return ErrorCode.noNode;
    // Needed even if the node is gone: a snapshot may have the parent from before the deletion, but
    // not the child.
    if (zxid > parent.pzxid) {
      parent.pzxid = zxid;
      this.#refreshDigest(parent);
    }
    const node = this.nodes.get(path);
    if (node === undefined) return ErrorCode.noNode;
    const acl = this.aclOf(node);
    if (node.childCount > 0) this.#removeBelow(path);
    this.#remove(path, parent, node);
    if (this.listener !== undefined) {
      this.listener.changed(EventType.nodeDeleted, path, zxid, acl);
      const parentAcl = this.aclOf(parent);
      this.listener.changed(EventType.nodeChildrenChanged, parentName, zxid, parentAcl);
    }
    return ErrorCode.ok;
  }

  /** Replaces a node's data; `version` is the new version. Returns the node, if it exists. */
  setData(
    path: string,
    data: Buffer | null,
    version: number,
    stamp: ChangeStamp,
  ): ZNode | undefined {
    const node = this.nodes.get(path);
    if (node === undefined) return undefined;
    const growth = this.nodes.setData(node.row, encodeData(data));
    this.#refreshChecksum(path, node);
    this.#bytes += growth;
    this.quotas.grew(path, growth);
    node.mtimeMs = stamp.timeMs;
    node.mzxid = stamp.zxid;
    node.version = version;
    this.#refreshDigest(node);
    this.listener?.changed(EventType.nodeDataChanged, path, stamp.zxid, this.aclOf(node));
    return node;
  }

  /** Replaces a node's ACL; `version` is the new aversion. Returns `noNode` if there is no node. */
  setAcl(path: string, acl: readonly Acl[] | null, version: number): number {
    const node = this.nodes.get(path);
    if (node === undefined) return ErrorCode.noNode;
    const aclIndex = this.acls.acquire(acl);
    this.acls.release(node.aclIndex);
    node.aclIndex = aclIndex;
    node.aversion = version;
    this.#refreshDigest(node);
    return ErrorCode.ok;
  }

  /** Puts a node at a free path unchanged, without touching its parent's stat. */
  insert(parent: ZNode | null, { path, data, aclIndex, stat }: SnapshotNode): ZNode {
    const node = this.nodes.add(path, parent, data);
    node.setStat(stat);
    node.aclIndex = this.acls.reuse(aclIndex);
    if (isBusyCounter(node.cversion)) this.busyParents.add(path || "/");
    this.#countIn(parent === null ? "/" : path, node, data);
    return node;
  }

  /**
   * Updates the parent's stat for a new child. A replayed creation that is older than the stat
   * changes nothing, and neither does a creation at the counter's end.
   */
  #countCreation(path: string, parent: ZNode, parentCVersion: number, zxid: bigint): void {
    const before = parent.cversion;
    const cversion = parentCVersion === -1 ? nextCounter(before) : parentCVersion;
    if (cversion <= before) return;
    if (isBusyCounter(cversion) !== isBusyCounter(before)) {
      if (isBusyCounter(cversion)) this.busyParents.add(path);
      else this.busyParents.delete(path);
    }
    parent.cversion = cversion;
    parent.pzxid = zxid;
    this.#refreshDigest(parent);
  }

  #countIn(path: string, node: ZNode, data: Buffer | null): void {
    if (node.hasOwner && path !== "/") this.ephemerals.add(path, node.ephemeralOwner);
    this.#bytes += path.length + (data?.length ?? 0);
    this.#refreshChecksum(path, node);
    this.#refreshDigest(node);
  }

  /**
   * Removes everything below a node. Only replay deletes a node that still has children. They come
   * from a later moment, and the log will create them again. If they stayed, no parent would ever
   * list them.
   */
  #removeBelow(path: string): void {
    for (const parent of Array.from(this.nodes.walk(path)).reverse()) {
      for (const child of parent.children) this.#remove(child.path, parent, child);
    }
  }

  #remove(path: string, parent: ZNode, node: ZNode): void {
    const { dataLength } = node;
    this.acls.release(node.aclIndex);
    if (node.hasOwner) this.ephemerals.remove(path, node.ephemeralOwner);
    if (isBusyCounter(node.cversion)) this.busyParents.delete(path);
    this.#bytes -= path.length + dataLength;
    this.digest.replace(node.digest, 0);
    this.nodes.remove(parent, node);
    this.quotas.deleted(path, dataLength);
  }

  #refreshChecksum(path: string, node: ZNode): void {
    node.contentCrc = isSystemPath(path) ? UNCOUNTED : this.nodes.memory.checksumOf(node.row);
  }

  #refreshDigest(node: ZNode): void {
    const before = node.digest;
    this.digest.replace(before, node.refreshDigest());
  }
}
