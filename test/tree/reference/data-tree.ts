/** The reference of `DataTree`: it applies decoded transactions, and returns objects. */
import { assertDefined } from "../../../src/base/index.ts";
import { ErrorCode, OpCode, WireError, parentPath } from "../../../src/wire/index.ts";
import type {
  Acl,
  CloseSessionTxn,
  MultiResult,
  MultiTxn,
  SetDataTxn,
  SingleTxn,
  SnapshotNode,
  SnapshotSink,
  SnapshotSource,
  Stat,
  Txn,
  TxnHeader,
} from "../../../src/wire/index.ts";
import { OPEN_ACL_INDEX } from "../../../src/tree/access/acl-table.ts";
import type { PastAcls } from "../../../src/tree/access/past-acls.ts";
import type { TreeDigest } from "../../../src/tree/digest.ts";
import { rankParents, type BusyParent } from "../../../src/tree/nodes/child-counter.ts";
import { NODE_BYTES } from "../../../src/tree/nodes/footprint.ts";
import { nodeKind, type NodeKind } from "../../../src/tree/nodes/node-kind.ts";
import { NodeStore, type TreeListener } from "./node-store.ts";
import type { NodeTable } from "../../../src/tree/nodes/node-table.ts";
import { statOf, type ZNode } from "../../../src/tree/nodes/znode.ts";
import type { Quotas } from "../../../src/tree/quotas.ts";
import { ownerOf, type AnyCreateTxn } from "./create-mode.ts";
import { keeperResults } from "./keeper-results.ts";
import { plain, done, emptyStat, type TxnResult } from "./txn-result.ts";

/** Path of the node that holds the text of the quorum configuration. */
export const CONFIG_PATH = "/zookeeper/config";

/** Everybody may read the configuration; changing it takes a reconfiguration. */
const configAcl: readonly Acl[] = [{ perms: 1, id: { scheme: "world", id: "anyone" } }];

/** The state of one server. */
export class DataTree implements SnapshotSource {
  /** Zxid of the last transaction applied, 0 at first. */
  lastProcessedZxid = 0n;
  /** Session timeouts in milliseconds by session id, as agreed when the sessions were created. */
  readonly globalSessions = new Map<bigint, number>();
  readonly #reads353: boolean;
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

  /** Returns how a node with this `ephemeralOwner` ends. */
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

  get pastAcls(): PastAcls {
    return this.#store.acls.past;
  }

  get ephemeralCount(): number {
    return this.#store.ephemerals.count;
  }

  get approximateDataBytes(): number {
    return this.#store.approximateBytes;
  }

  /** The memory that the nodes and their ACLs count as; see `footprint.ts`. */
  get footprintBytes(): number {
    const { approximateBytes, nodes, ephemerals, acls } = this.#store;
    const onHeap = ephemerals.footprintBytes + acls.footprintBytes;
    return approximateBytes + nodes.size * NODE_BYTES + nodes.spareBytes + onHeap;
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

  /** The running sum behind `digest`. */
  get digestSum(): TreeDigest {
    return this.#store.digest;
  }

  /** The nodes, for reading only. */
  get table(): NodeTable {
    return this.#store.nodes;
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
    return Array.from(this.#store.ephemerals.ofSession(sessionId));
  }

  /** Returns the bytes that the paths of a session's nodes take in its closeSession transaction. */
  ephemeralBytesOf(sessionId: bigint): number {
    return this.#store.ephemerals.pathBytesOf(sessionId);
  }

  /** Returns the sessions that own ephemeral nodes. */
  ephemeralOwners(): IterableIterator<bigint> {
    return this.#store.ephemerals.sessions();
  }

  /**
   * Applies a transaction to the state. It never throws for a transaction that cannot be applied,
   * but returns an error code in the result. The tree keeps no reference to the buffers in `txn`.
   *
   * @param wantsStats whether the results of a multi have the stat of each new node.
   */
  apply(header: TxnHeader, txn: Txn, wantsStats = false): TxnResult {
    const result =
      txn.type === OpCode.multi ? this.#multi(header, txn, wantsStats) : this.#single(header, txn);
    if (header.zxid > this.lastProcessedZxid) this.lastProcessedZxid = header.zxid;
    return result;
  }

  #single(header: TxnHeader, txn: SingleTxn): TxnResult {
    switch (txn.type) {
      case OpCode.create:
        return this.#create(header, txn);
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
        return this.#withStat(this.#create(header, txn));
      case OpCode.delete:
      case OpCode.deleteContainer:
        return plain(this.#store.delete(txn.path, header.zxid));
      case OpCode.setData:
        return this.#setData(header, txn);
      case OpCode.reconfig:
        return { ...this.#setData(header, txn), data: txn.data };
      case OpCode.setACL: {
        const err = this.#store.setAcl(txn.path, txn.acl, txn.version);
        if (err !== 0) this.#store.acls.recordSkipped(txn.acl);
        return err === 0 ? { err, stat: this.#statAt(txn.path) } : { err };
      }
      case OpCode.createSession:
        this.globalSessions.set(header.clientId, txn.timeoutMs);
        return done;
      case OpCode.closeSession:
        this.#closeSession(header, txn);
        return done;
      case OpCode.check:
        return done;
      case OpCode.error:
        return { err: txn.err };
    }
  }

  #setData(header: TxnHeader, { path, data, version }: SetDataTxn): TxnResult {
    const node = this.#store.setData(path, data, version, header);
    return node === undefined ? { err: ErrorCode.noNode } : { err: 0, stat: statOf(node) };
  }

  #create(header: TxnHeader, txn: AnyCreateTxn): { err: number; path: string } {
    const owner = ownerOf(txn, header.clientId);
    const err = this.#store.create(txn, owner, header);
    if (err !== 0) this.#store.acls.recordSkipped(txn.acl);
    return { err, path: txn.path };
  }

  #withStat(created: { err: number; path: string }): TxnResult {
    const { err, path } = created;
    return err === 0 ? { err, path, stat: this.#statAt(path) } : created;
  }

  #statAt(path: string): Stat {
    const node = this.getNode(path);
    return node === undefined ? { ...emptyStat, dataLength: 0, numChildren: 0 } : statOf(node);
  }

  /**
   * Deletes the nodes that the txn lists, and then all others that the session still owns, because
   * logs of ZooKeeper 3.5 list none.
   */
  #closeSession(header: TxnHeader, txn: CloseSessionTxn): void {
    for (const path of txn.paths ?? []) this.#store.delete(path, header.zxid);
    for (const path of this.ephemeralsOf(header.clientId)) this.#store.delete(path, header.zxid);
    this.globalSessions.delete(header.clientId);
  }

  #multi(header: TxnHeader, txn: MultiTxn, wantsStats: boolean): TxnResult {
    const firstError = txn.txns.findIndex((part) => part.type === OpCode.error);
    if (firstError === -1) {
      const parts = txn.txns.map((part) => this.#part(header, part, wantsStats));
      return { err: 0, results: keeperResults(txn, parts) };
    }
    // ZooKeeper leaders log the operations before the failing one unchanged; their result is 0.
    const results = txn.txns.map((part, index): MultiResult => {
      if ("acl" in part) this.#store.acls.recordSkipped(part.acl);
      const skipped = index > firstError ? ErrorCode.runtimeInconsistency : ErrorCode.ok;
      return { type: OpCode.error, err: part.type === OpCode.error ? part.err : skipped };
    });
    return { err: 0, results };
  }

  #part(header: TxnHeader, txn: SingleTxn, wantsStats: boolean): MultiResult {
    const { err, path, stat } = this.#single(header, txn);
    if (err !== 0) return { type: OpCode.error, err };
    if (path !== undefined) {
      if (stat === undefined && !wantsStats) return { type: OpCode.create, path };
      return { type: OpCode.create2, path, stat: stat ?? this.#statAt(path) };
    }
    if (stat !== undefined) return { type: OpCode.setData, stat };
    return { type: txn.type === OpCode.check ? OpCode.check : OpCode.delete };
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

  /**
   * Builds a tree from a snapshot: feed `sink`, then call `finish` with the zxid at which writing
   * the snapshot began. Both throw `WireError` if the nodes do not form a tree.
   */
  static restore(reads353 = false): {
    sink: SnapshotSink;
    finish(lastProcessedZxid: bigint): DataTree;
  } {
    const tree = new DataTree(undefined, reads353);
    const store = new NodeStore(reads353);
    const sink: SnapshotSink = {
      session: (sessionId, timeoutMs) => {
        tree.globalSessions.set(sessionId, timeoutMs);
      },
      acl: (index, acl) => {
        store.acls.define(index, acl);
      },
      node: (node) => {
        store.insert(node.path === "" ? null : store.nodes.get(parentPath(node.path))!, node);
      },
    };
    const finish = (lastProcessedZxid: bigint): DataTree => {
      if (store.nodes.size === 0) {
        throw new WireError("bad-value", "Cannot restore snapshot: it has no root node");
      }
      store.acls.past.beginAt(lastProcessedZxid);
      store.acls.purgeUnused();
      store.quotas.restore();
      tree.#store = store;
      tree.lastProcessedZxid = lastProcessedZxid;
      return tree;
    };
    return { sink, finish };
  }

  #insertEmpty(path: string, parent: ZNode | null): ZNode {
    const data = Buffer.alloc(0);
    return this.#store.insert(parent, { path, data, aclIndex: OPEN_ACL_INDEX, stat: emptyStat });
  }

  #insertConfig(zookeeper: ZNode): void {
    this.#insertEmpty(CONFIG_PATH, zookeeper);
    this.#store.setAcl(CONFIG_PATH, configAcl, -1);
  }
}
