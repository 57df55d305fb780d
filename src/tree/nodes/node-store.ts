/**
 * The nodes of the tree and the four operations that change them. Every operation is total and
 * idempotent, because servers replay the log over a fuzzy snapshot (ZooKeeper 3.9 `DataTree`).
 * During a replay, nodes may already exist, be gone, or be newer than the
 * transaction. After a replay of the whole log, the store equals the one that wrote the snapshot.
 * The store checks nothing: the leader did that when it prepared the transaction.
 *
 * Invariants: `digest` is the sum of the nodes' digests, each of which is up to date. The ACL table
 * counts as many uses of an index as there are nodes with it.
 */
import { ErrorCode, EventType, dataLengthOf, encodeData } from "../../wire/index.ts";
import type { Acl, EncodedData, EncodedNodes, Operation, SnapshotNode } from "../../wire/index.ts";
import { AclTable, OPEN_ACL_INDEX } from "../access/acl-table.ts";
import { FormerAcls } from "../access/former-acls.ts";
import { TreeDigest, UNCOUNTED, contentChecksum } from "../digest.ts";
import { Quotas } from "../quotas.ts";
import { isBusyCounter, nextCounter } from "./child-counter.ts";
import { EphemeralIndex } from "./ephemeral-index.ts";
import { NodeKind } from "./node-kind.ts";
import { NodeTable } from "./node-table.ts";
import { PathKey } from "./path-key.ts";
import type { ChangeStamp } from "./stat-row.ts";
import type { ZNode } from "./znode.ts";

/** Receives every change in order, during `apply`. */
export interface TreeListener {
  /**
   * Called when a node is created or deleted, or when its data or its list of children changes.
   * `acl` is the ACL of the node at `path`, or its last ACL if the node was deleted. Clients
   * without READ in it must not be notified.
   */
  changed(type: EventType, path: string, zxid: bigint, acl: readonly Acl[]): void;
  /** False if nobody needs this event type, which avoids decoding the path. */
  wants?(type: EventType): boolean;
  ttlNodeChanged?(change: "created" | "deleted"): void;
  aclChanged?(change: AclChange): void;
}

/** A transaction has replaced the ACL of a node. */
export interface AclChange {
  readonly path: string;
  readonly zxid: bigint;
  readonly before: readonly Acl[];
  readonly after: readonly Acl[];
}

/** The nodes by path, and everything that is derived from them. */
export class NodeStore {
  readonly nodes: NodeTable;
  readonly acls = new AclTable();
  readonly formerAcls = new FormerAcls();
  readonly ephemerals: EphemeralIndex;
  readonly digest = new TreeDigest();
  readonly quotas: Quotas;
  /** Paths of the nodes with a high counter of children. */
  readonly busyParents = new Set<string>();
  listener: TreeListener | undefined;
  readonly #parentPath = new PathKey();
  /** For paths that come as text. */
  readonly #otherPath = new PathKey();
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
   * Creates a node and returns it, or a code: `noNode` if the parent is missing, `nodeExists` if
   * replay finds a node from a later transaction. That node stays in place and gets the ACL.
   */
  create(path: PathKey, op: Operation, ephemeralOwner: bigint, stamp: ChangeStamp): ZNode | number {
    const parentPath = this.#parentPath.setParentOf(path);
    const parent = this.nodes.find(parentPath);
    if (parent === undefined) return ErrorCode.noNode;
    const aclIndex = this.acls.acquire(op.acl);
    const existing = this.nodes.find(path);
    this.#countCreation(parent, op.parentCVersion, stamp);
    if (existing !== undefined) {
      this.acls.release(existing.aclIndex);
      existing.aclIndex = aclIndex;
      return ErrorCode.nodeExists;
    }
    const created = this.nodes.addEncoded(path, parent, op);
    created.setNew(ephemeralOwner, stamp);
    created.aclIndex = aclIndex;
    this.#countIn(path, created, dataLengthOf(op));
    if (this.quotas.mayConcern(path)) this.quotas.created(path.text, dataLengthOf(op));
    this.#notify(EventType.nodeCreated, path, stamp, this.aclOf(created));
    this.#notify(EventType.nodeChildrenChanged, parentPath, stamp, this.aclOf(parent));
    return created;
  }

  /** Deletes a node; returns `noNode` if the node or its parent does not exist. */
  delete(path: PathKey, stamp: ChangeStamp): number {
    if (path.isRoot) return ErrorCode.noNode;
    const parentPath = this.#parentPath.setParentOf(path);
    const parent = this.nodes.find(parentPath);
    const node = this.nodes.find(path);
    this.#noteDeletion(path, node, stamp);
    if (parent === undefined) return ErrorCode.noNode;
    // Needed even if the node is gone: a snapshot may have the parent from before the deletion, but
    // not the child.
    if (stamp.zxid > parent.pzxid) {
      parent.pzxid = stamp.zxid;
      this.#refreshDigest(parent);
    }
    if (node === undefined) return ErrorCode.noNode;
    const acl = this.aclOf(node);
    if (node.childCount > 0) this.#removeBelow(path.text);
    this.#remove(path, parent, node);
    this.#notify(EventType.nodeDeleted, path, stamp, acl);
    this.#notify(EventType.nodeChildrenChanged, parentPath, stamp, this.aclOf(parent));
    return ErrorCode.ok;
  }

  /** Replaces a node's data; `version` is the new version. Returns the node, or `noNode`. */
  setData(path: PathKey, data: EncodedData, version: number, stamp: ChangeStamp): ZNode | number {
    const node = this.nodes.find(path);
    if (node === undefined) return ErrorCode.noNode;
    const growth = this.nodes.setData(node.row, data);
    node.contentCrc = contentChecksum(path, node.pathCrc, data);
    this.#bytes += growth;
    if (this.quotas.mayConcern(path)) this.quotas.grew(path.text, growth);
    node.setModified(version, stamp);
    this.#refreshDigest(node);
    this.#notify(EventType.nodeDataChanged, path, stamp, this.aclOf(node));
    return node;
  }

  /** Replaces a node's ACL; `version` is the new aversion. Returns the node, or `noNode`. */
  setAcl(path: PathKey, acl: readonly Acl[] | null, version: number, zxid = 0n): ZNode | number {
    const node = this.nodes.find(path);
    const predatesTxn = node !== undefined && node.czxid <= zxid && node.aversion === version - 1;
    this.#noteFormerAcl(path, predatesTxn ? node : undefined, zxid, false);
    if (node === undefined) return ErrorCode.noNode;
    const before = this.aclOf(node);
    const aclIndex = this.acls.acquire(acl);
    this.acls.release(node.aclIndex);
    node.aclIndex = aclIndex;
    node.aversion = version;
    this.#refreshDigest(node);
    this.listener?.aclChanged?.({ path: path.text, zxid, before, after: this.aclOf(node) });
    return node;
  }

  /** Puts a node at a free path unchanged, without touching its parent's stat. */
  insert(parent: ZNode | null, { path, data, aclIndex, stat }: SnapshotNode): ZNode {
    const node = this.nodes.add(path, parent, data);
    node.setStat(stat);
    node.aclIndex = this.acls.reuse(aclIndex);
    if (isBusyCounter(node.cversion)) this.busyParents.add(path || "/");
    this.#countIn(this.#otherPath.setText(parent === null ? "/" : path), node, data?.length ?? 0);
    return node;
  }

  /** Like `insert`, from the bytes of a snapshot; see `NodeTable.load`. */
  insertEncoded(parent: ZNode, path: PathKey, encoded: EncodedNodes): void {
    const node = this.nodes.load(path, parent, encoded);
    node.readPersisted(encoded.view, encoded.statAt);
    node.aclIndex = this.acls.reuse(encoded.aclIndex);
    if (isBusyCounter(node.cversion)) this.busyParents.add(path.text);
    this.#countIn(path, node, dataLengthOf(encoded));
  }

  /**
   * Updates the parent's stat for a new child. A replayed creation that is older than the stat
   * changes nothing, and neither does one after the counter has saturated.
   */
  #countCreation(parent: ZNode, parentCVersion: number, stamp: ChangeStamp): void {
    const before = parent.cversion;
    const cversion = parentCVersion === -1 ? nextCounter(before) : parentCVersion;
    if (cversion <= before) return;
    if (isBusyCounter(cversion) !== isBusyCounter(before)) {
      const path = this.#parentPath.text;
      if (isBusyCounter(cversion)) this.busyParents.add(path);
      else this.busyParents.delete(path);
    }
    parent.cversion = cversion;
    parent.pzxid = stamp.zxid;
    this.#refreshDigest(parent);
  }

  #noteDeletion(path: PathKey, node: ZNode | undefined, stamp: ChangeStamp): void {
    const predatesTxn = node !== undefined && node.czxid <= stamp.zxid;
    if (predatesTxn && node.aclIndex === OPEN_ACL_INDEX && node.aversion === 0) return;
    this.#noteFormerAcl(path, predatesTxn ? node : undefined, stamp.zxid + 1n, true);
  }

  /** @param node undefined if replay finds none, or one from a later transaction. */
  #noteFormerAcl(key: PathKey, node: ZNode | undefined, untilZxid: bigint, isLast: boolean): void {
    const { formerAcls } = this;
    const path = key.text;
    if (node === undefined) formerAcls.summarise(path, null, untilZxid);
    else formerAcls.add({ path, czxid: node.czxid, acl: this.aclOf(node), untilZxid, isLast });
  }

  #countIn(path: PathKey, node: ZNode, dataLength: number): void {
    if (node.hasOwner) {
      if (!path.isRoot) this.ephemerals.add(path, node);
      this.#countOwned(path, node, 1);
    }
    this.#bytes += path.units + dataLength;
    node.contentCrc = path.isSystem ? UNCOUNTED : this.nodes.memory.checksumOf(node.row);
    this.#refreshDigest(node);
  }

  #countOwned(path: PathKey, node: ZNode, count: 1 | -1): void {
    this.nodes.sizes.countOwner(node.row, count, path.units);
    if (node.kind === NodeKind.ttl)
      this.listener?.ttlNodeChanged?.(count === 1 ? "created" : "deleted");
  }

  /**
   * Removes everything below a node. Only replay deletes a node that still has children. They come
   * from a later transaction, and the log will create them again. If they stayed, no parent would
   * list them.
   */
  #removeBelow(path: string): void {
    for (const parent of Array.from(this.nodes.walk(path)).reverse()) {
      for (const child of parent.children) {
        this.#remove(this.#otherPath.setText(child.path), parent, child);
      }
    }
  }

  #remove(path: PathKey, parent: ZNode, node: ZNode): void {
    const { dataLength } = node;
    this.acls.release(node.aclIndex);
    if (node.hasOwner) {
      this.ephemerals.remove(path, node);
      this.#countOwned(path, node, -1);
    }
    if (isBusyCounter(node.cversion)) this.busyParents.delete(path.text);
    this.#bytes -= path.units + dataLength;
    this.digest.replace(node.digest, 0);
    this.nodes.remove(parent, node);
    if (this.quotas.mayConcern(path)) this.quotas.deleted(path.text, dataLength);
  }

  #notify(type: EventType, path: PathKey, stamp: ChangeStamp, acl: readonly Acl[]): void {
    const { listener } = this;
    if (listener === undefined || listener.wants?.(type) === false) return;
    listener.changed(type, path.text, stamp.zxid, acl);
  }

  #refreshDigest(node: ZNode): void {
    const before = node.digest;
    this.digest.replace(before, node.refreshDigest());
  }
}
