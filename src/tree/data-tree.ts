/**
 * The replicated state: nodes, ACLs, global sessions and their ephemeral nodes (ZooKeeper 3.9
 * `DataTree`, and the session map of `ZKDatabase`). Only transactions change it, one at a
 * time in zxid order. Servers that applied the same transactions therefore have the same state, and
 * equal `digest`s show it. The one exception is `/zookeeper/config`, which each server writes by
 * itself (`setConfig`); the digest leaves it out.
 *
 * A tree is also a `SnapshotSource`: a snapshot can be written in slices while the tree changes.
 * Replaying the log from the first slice on over the snapshot then gives the current tree.
 */
import { assertDefined } from "../base/index.ts";
import { ErrorCode, JuteWriter, OpCode, TxnView, WireError } from "../wire/index.ts";
import { encodeData, isCreateOp, writeTxn } from "../wire/index.ts";
import type { Acl, Operation, Txn, TxnHeader } from "../wire/index.ts";
import type { SnapshotNode, SnapshotSink, SnapshotSource, TxnDigest } from "../wire/index.ts";
import { OPEN_ACL_INDEX, type AclTable } from "./access/acl-table.ts";
import type { FormerAcls } from "./access/former-acls.ts";
import { publicPerms, type OpenNodes } from "./access/open-nodes.ts";
import type { PastAcls } from "./access/past-acls.ts";
import { DIGEST_VERSION, type TreeDigest } from "./digest.ts";
import { rankParents, type BusyParent } from "./nodes/child-counter.ts";
import { NODE_BYTES } from "./nodes/footprint.ts";
import { nodeKind, type NodeKind } from "./nodes/node-kind.ts";
import { NodeRestorer } from "./nodes/node-restorer.ts";
import { NodeStore, type TreeListener } from "./nodes/node-store.ts";
import type { NodeTable } from "./nodes/node-table.ts";
import { PathKey } from "./nodes/path-key.ts";
import type { ChangeStamp } from "./nodes/stat-row.ts";
import type { ZNode } from "./nodes/znode.ts";
import type { Quotas } from "./quotas.ts";
import { ownerOf } from "./writes/create-mode.ts";
import type { Outcome, TxnReply } from "./writes/txn-reply.ts";
import { WriteResults } from "./writes/write-results.ts";

/** Path of the node that holds the text of the quorum configuration. */
export const CONFIG_PATH = "/zookeeper/config";

/** Everybody may read the configuration; changing it takes a reconfiguration. */
const configAcl: readonly Acl[] = [{ perms: 1, id: { scheme: "world", id: "anyone" } }];

const emptyStat = {
  czxid: 0n,
  mzxid: 0n,
  pzxid: 0n,
  ctimeMs: 0,
  mtimeMs: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: 0n,
};

const madeTxn = new TxnView();

/** The state of one server. */
export class DataTree implements SnapshotSource {
  /** Zxid of the last transaction applied, 0 at first. */
  lastProcessedZxid = 0n;
  /** Session timeouts in milliseconds by session id, as agreed when the sessions were created. */
  readonly globalSessions = new Map<bigint, number>();
  readonly results = new WriteResults();
  readonly #reads353: boolean;
  /** The path of the present operation. */
  readonly #path = new PathKey();
  #store: NodeStore;

  /**
   * Creates a tree that holds `/zookeeper`, `/zookeeper/quota` and `/zookeeper/config`.
   *
   * @param reads353 whether TTL nodes may have the format of ZooKeeper 3.5.3: see `nodeKind`.
   */
  constructor(listener?: TreeListener, reads353 = false) {
    this.#reads353 = reads353;
    this.#store = new NodeStore(reads353);
    this.#store.listener = listener;
    const root = this.#insertEmpty("/", null);
    const zookeeper = this.#insertEmpty("/zookeeper", root);
    this.#insertEmpty("/zookeeper/quota", zookeeper);
    this.#insertConfig(zookeeper);
  }

  /** Returns the node kind that this `ephemeralOwner` encodes. */
  kindOf(ephemeralOwner: bigint): NodeKind {
    return nodeKind(ephemeralOwner, this.#reads353);
  }

  /** Digest of all nodes that are not under `/zookeeper/`, unsigned 64 bits. */
  get digest(): bigint {
    return this.#store.digest.value;
  }

  /** Number of nodes as ZooKeeper counts them: the root counts twice. */
  get nodeCount(): number {
    return this.#store.nodes.size + 1;
  }

  /** The nodes that are open to everybody, without a walk through the tree. */
  get openNodes(): OpenNodes {
    const permsAt = (path: string): number => {
      const node = this.getNode(path);
      return node === undefined ? 0 : publicPerms(this.aclOf(node));
    };
    const { closedNodes } = this.#store.acls;
    return closedNodes.others(this.nodeCount - 1, permsAt("/"), permsAt(CONFIG_PATH));
  }

  get pastAcls(): PastAcls {
    return this.#store.acls.past;
  }

  get formerAcls(): FormerAcls {
    return this.#store.formerAcls;
  }

  get ephemeralCount(): number {
    return this.#store.ephemerals.count;
  }

  get approximateDataBytes(): number {
    return this.#store.approximateBytes;
  }

  /** The estimated memory use of nodes and ACLs; see `footprint.ts`. */
  get footprintBytes(): number {
    const { approximateBytes, nodes, ephemerals, acls } = this.#store;
    const onHeap = ephemerals.footprintBytes + acls.footprintBytes;
    return approximateBytes + nodes.size * NODE_BYTES + nodes.spareBytes + onHeap;
  }

  /** The estimated use of the JavaScript heap, which has a limit of its own. */
  get heapBytes(): number {
    const { ephemerals, acls, quotas } = this.#store;
    return ephemerals.heapBytes + acls.footprintBytes + quotas.heapBytes;
  }

  /** The number of nodes, ACLs and quotas that `heapBytes` counts. */
  get heapEntries(): number {
    const { ephemerals, acls, quotas } = this.#store;
    return ephemerals.count + ephemerals.reapable.size + acls.size + quotas.paths.size;
  }

  /** Paths of containers and TTL nodes, which the leader may delete without a client's request. */
  get reapablePaths(): ReadonlySet<string> {
    return this.#store.ephemerals.reapable;
  }

  /** The nodes that have had more than 16 million children, the highest counter first. */
  get busyParents(): BusyParent[] {
    return rankParents(
      Array.from(this.#store.busyParents, (path) => {
        return {
          path,
          counter: assertDefined(this.getNode(path), "A busy parent exists").cversion,
        };
      }),
    );
  }

  get hasBusyParents(): boolean {
    return this.#store.busyParents.size > 0;
  }

  /** The running sum behind `digest`. */
  get digestSum(): TreeDigest {
    return this.#store.digest;
  }

  /** The nodes, for reading only. */
  get table(): NodeTable {
    return this.#store.nodes;
  }

  get aclTable(): AclTable {
    return this.#store.acls;
  }

  /** Quotas, and how much of them is used. */
  get quotas(): Quotas {
    return this.#store.quotas;
  }

  setListener(listener: TreeListener | undefined): void {
    this.#store.listener = listener;
  }

  /** Returns the node at `path`; both "/" and "" mean the root. */
  getNode(path: string): ZNode | undefined {
    return this.#store.nodes.get(path);
  }

  aclOf(node: ZNode): readonly Acl[] {
    return this.#store.aclOf(node);
  }

  /** Whether a node has this ACL, which must not be the open one. */
  hasAcl(acl: readonly Acl[]): boolean {
    return this.#store.acls.has(acl);
  }

  /** Returns the paths of a session's ephemeral nodes, in order of creation. */
  ephemeralsOf(sessionId: bigint): readonly string[] {
    const { ephemerals, nodes } = this.#store;
    return Array.from(ephemerals.ofSession(sessionId), (row) => nodes.memory.pathOf(row));
  }

  /** Yields the same paths one by one. The tree may change between two of them. */
  *eachEphemeralOf(sessionId: bigint): Generator<string, void, undefined> {
    const { ephemerals, nodes } = this.#store;
    for (const row of ephemerals.ofSession(sessionId)) yield nodes.memory.pathOf(row);
  }

  /** Without the marks of a tenant's logins. */
  clientEphemeralCountOf(sessionId: bigint): number {
    return this.ephemeralCountOf(sessionId) - this.#store.ephemerals.markCountOf(sessionId);
  }

  ephemeralCountOf(sessionId: bigint): number {
    return this.#store.ephemerals.ofSession(sessionId).size;
  }

  /** Returns the bytes that the paths of a session's nodes take in its closeSession transaction. */
  ephemeralBytesOf(sessionId: bigint): number {
    return this.#store.ephemerals.pathBytesOf(sessionId);
  }

  /** Returns the sessions that own ephemeral nodes. */
  ephemeralOwners(): IterableIterator<bigint> {
    return this.#store.ephemerals.sessions();
  }

  /** Returns the number of nodes below `path`, at any depth. */
  descendantCount(path: string): number {
    return Math.max(0, this.table.sizeOf(path).count - 1);
  }

  /** Returns the usage of a tenant's subtree. Unlike in ZooKeeper's quotas, its paths count too. */
  usageOf(path: string): { count: number; bytes: number; ownedBytes: number } {
    const { count, pathBytes, dataBytes, ownedBytes } = this.table.sizeOf(path);
    return { count, bytes: pathBytes + dataBytes, ownedBytes };
  }

  /**
   * Whether the tree has the digest that the leader predicted. Call it after `apply`, with the
   * digest of the transaction. `DigestCheck` also knows the errors of other leaders.
   */
  matchesDigest(digest: TxnDigest | null): boolean {
    if (digest === null || digest.version !== DIGEST_VERSION) return true;
    return digest.treeDigest === this.digest;
  }

  /** Writes the quorum configuration in effect into the tree of this server only. */
  setConfig(text: Buffer, stamp: ChangeStamp): void {
    if (this.getNode(CONFIG_PATH) === undefined) {
      const zookeeper = this.getNode("/zookeeper");
      if (zookeeper === undefined) return;
      this.#insertConfig(zookeeper);
    }
    this.#store.setData(this.#path.setText(CONFIG_PATH), encodeData(text), -1, stamp);
  }

  /** Like `applyView`, for a transaction that has no bytes yet. */
  apply(header: TxnHeader, txn: Txn): number {
    const writer = new JuteWriter();
    writeTxn(writer, { ...header, type: txn.type }, txn, null);
    const payload = writer.takeCopy();
    return this.applyView(madeTxn.read(payload, 0, payload.length));
  }

  /**
   * Applies a transaction to the state, and keeps no reference to its bytes. It never throws for a
   * transaction that cannot be applied.
   *
   * @param reply gets the outcome, if a client here waits for it.
   * @returns 0 if all has taken effect. Else the logged error, or why replay found nothing to do.
   */
  applyView(txn: TxnView, reply?: TxnReply): number {
    const isRecorded = txn.isKeyed && txn.cxid > 0;
    const out = isRecorded ? (reply ?? this.results.begin(txn)) : reply;
    const err = txn.type === OpCode.multi ? this.#multi(txn, out) : this.#single(txn, out);
    if (isRecorded && out !== undefined && this.globalSessions.has(txn.clientId)) {
      this.results.record(txn, out, err);
    }
    const { zxid } = txn;
    if (zxid > this.lastProcessedZxid) this.lastProcessedZxid = zxid;
    return err;
  }

  #single(txn: TxnView, reply: TxnReply | undefined): number {
    const outcome = this.#operate(txn, txn.at(0));
    reply?.single(txn.at(0), outcome);
    return typeof outcome === "number" ? outcome : ErrorCode.ok;
  }

  #multi(txn: TxnView, reply: TxnReply | undefined): number {
    const { firstError } = txn;
    let err: number = ErrorCode.ok;
    for (let index = 0; index < txn.count; index++) {
      const op = txn.at(index);
      if (firstError === -1) {
        const outcome = this.#operate(txn, op);
        reply?.part(op, outcome);
        if (typeof outcome === "number") err ||= outcome;
        continue;
      }
      // ZooKeeper leaders log the operations before the failing one unchanged; their result is 0.
      if (isCreateOp(op.type) || op.type === OpCode.setACL) this.#store.acls.recordSkipped(op.acl);
      const skipped = index > firstError ? ErrorCode.runtimeInconsistency : ErrorCode.ok;
      reply?.failedPart(op.type === OpCode.error ? op.err : skipped);
      if (op.type === OpCode.error) err ||= op.err;
    }
    reply?.endMulti();
    return firstError === -1 ? err : err || ErrorCode.runtimeInconsistency;
  }

  #operate(txn: TxnView, op: Operation): Outcome {
    const store = this.#store;
    switch (op.type) {
      case OpCode.setData:
      case OpCode.reconfig:
        return store.setData(this.#pathOf(op), op, op.version, txn);
      case OpCode.create:
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL: {
        const owner = ownerOf(op.type, op.ttlMs, op.ephemeral ? txn.clientId : 0n);
        return this.#notingAcl(op, store.create(this.#pathOf(op), op, owner, txn));
      }
      case OpCode.delete:
      case OpCode.deleteContainer:
        return store.delete(this.#pathOf(op), txn);
      case OpCode.setACL:
        return this.#notingAcl(op, store.setAcl(this.#pathOf(op), op.acl, op.version, txn.zxid));
      case OpCode.createSession:
        this.globalSessions.set(txn.clientId, op.timeoutMs);
        return ErrorCode.ok;
      case OpCode.closeSession:
        this.#closeSession(txn, op.paths ?? []);
        return ErrorCode.ok;
      default:
        return op.type === OpCode.error ? op.err : ErrorCode.ok;
    }
  }

  #pathOf(op: Operation): PathKey {
    return this.#path.setField(op.view, op.pathAt);
  }

  /** The ACL of an operation that found nothing to do is in the log anyway. */
  #notingAcl(op: Operation, outcome: Outcome): Outcome {
    if (typeof outcome === "number") this.#store.acls.recordSkipped(op.acl);
    return outcome;
  }

  /**
   * Deletes the nodes that the txn lists, and then all others that the session still owns, because
   * logs of ZooKeeper 3.5 list none.
   */
  #closeSession(txn: TxnView, listed: readonly string[]): void {
    const { clientId } = txn;
    const key = this.#path;
    for (const path of listed) this.#store.delete(key.setText(path), txn);
    for (const path of this.ephemeralsOf(clientId)) this.#store.delete(key.setText(path), txn);
    this.globalSessions.delete(clientId);
    this.results.forget(clientId);
  }

  /** Part of `SnapshotSource`. */
  sessions(): readonly (readonly [sessionId: bigint, timeoutMs: number])[] {
    return Array.from(this.globalSessions);
  }

  /** Part of `SnapshotSource`. */
  acls(): readonly (readonly [index: number, acl: readonly Acl[]])[] {
    return this.#store.acls.list();
  }

  /**
   * Part of `SnapshotSource`. The tree may change between two steps. The iteration visits the
   * children that a node had when it was visited itself, except those deleted before their turn.
   * The caller must write each node down before it takes the next step.
   */
  *nodes(): IterableIterator<SnapshotNode> {
    for (const node of this.table.walk("/")) {
      yield { path: node.path, data: node.data, aclIndex: node.aclIndex, stat: node };
    }
  }

  /** Part of `SnapshotSource`. */
  encodableNodes(): Iterable<ZNode> {
    return this.table.walk("/");
  }

  /**
   * Builds a tree from a snapshot: feed `sink`, then call `finish` with the zxid at which writing
   * the snapshot began. Both throw `WireError` if the nodes do not form a tree.
   */
  static restore(reads353 = false): {
    sink: SnapshotSink;
    finish(lastProcessedZxid: bigint): DataTree;
    release: () => void;
  } {
    const tree = new DataTree(undefined, reads353);
    const store = new NodeStore(reads353);
    const nodes = new NodeRestorer(store);
    const sink: SnapshotSink = {
      session: (sessionId, timeoutMs) => {
        tree.globalSessions.set(sessionId, timeoutMs);
      },
      acl: (index, acl) => {
        store.acls.define(index, acl);
      },
      node: (node) => {
        nodes.restore(node);
      },
      takeEncoded: (encoded) => {
        nodes.restoreEncoded(encoded);
      },
    };
    const finish = (lastProcessedZxid: bigint): DataTree => {
      if (store.nodes.size === 0) {
        throw new WireError("bad-value", "Cannot restore snapshot: it has no root node");
      }
      store.acls.past.beginAt(lastProcessedZxid);
      store.formerAcls.knownFromZxid = lastProcessedZxid;
      store.acls.purgeUnused();
      store.quotas.restore();
      tree.#store = store;
      tree.results.knownAfterZxid = lastProcessedZxid;
      tree.lastProcessedZxid = lastProcessedZxid;
      return tree;
    };
    return { sink, finish, release: () => store.nodes.memory.release() };
  }

  #insertEmpty(path: string, parent: ZNode | null): ZNode {
    const data = Buffer.alloc(0);
    return this.#store.insert(parent, { path, data, aclIndex: OPEN_ACL_INDEX, stat: emptyStat });
  }

  #insertConfig(zookeeper: ZNode): void {
    this.#insertEmpty(CONFIG_PATH, zookeeper);
    this.#store.setAcl(this.#path.setText(CONFIG_PATH), configAcl, -1);
  }
}
