/**
 * Answers requests that change nothing (ZooKeeper 3.9 `FinalRequestProcessor`). Replies go straight
 * from the tree into the connection's output, without an object for each reply. The caller decides
 * which server answers, and after which write. A watch is set together with the answer, so that no
 * change can fall between the two.
 */
import {
  ErrorCode,
  EventType,
  JuteWriter,
  OpCode,
  Perms,
  WireError,
  isKeeperRead,
  withoutOwnerProbe,
  writeAcl,
} from "../../wire/index.ts";
import type { Acl, Id, JuteReader, SetWatches } from "../../wire/index.ts";
import { PROTECTION_PROBE, isInSubtree, parentPath, writeMultiHeader } from "../../wire/index.ts";
import { OPEN_ACL_INDEX } from "../access/acl-table.ts";
import { isAllowed, withoutHashes } from "../access/acl.ts";
import { isClientsOwn, type TreeTenancy } from "../access/tenant-acls.ts";
import { CONFIG_PATH, type DataTree } from "../data-tree.ts";
import type { NamespaceLoad } from "../namespace-load.ts";
import { isCounterExhausted } from "../nodes/child-counter.ts";
import type { NodeTable } from "../nodes/node-table.ts";
import { PathKey } from "../nodes/path-key.ts";
import { writeNodeStat, type ZNode } from "../nodes/znode.ts";
import { seenThrough, type ConfigView } from "./config-view.ts";
import { keeperNodes, serveKeeperRead } from "./keeper-reads.ts";
import type { KeeperOptions, WriteEnding } from "./keeper-reads.ts";
import type { ReplyRest } from "./listings.ts";
import { ReplySizeEstimator, ReplyBudget } from "./reply-budget.ts";
import { TenantQuotas } from "./tenant-quotas.ts";
import { WatchMode, WatcherType, type WatchTable, type Watcher } from "./watches.ts";

/** The client that sent a read. */
export interface ReadContext {
  readonly sessionId: bigint;
  readonly authInfo: readonly Id[];
  /** Those of `authInfo` that count for a change. @default all */
  readonly writeIds?: readonly Id[];
  /** @default false */
  readonly isClickHouse?: boolean;
  /** @default the client sees the stored membership */
  readonly view?: ConfigView | undefined;
  /** Receives the events of the watches that the request sets. */
  readonly watcher: Watcher;
  /**
   * Null if the caller can send a reply in pieces. `serve` then leaves the rest of a long listing
   * here, and the caller must take it.
   */
  replyRest?: ReplyRest | null;
  /** Most bytes of a reply that is made of many nodes. @default no limit */
  readonly replyBytesMax?: number;
}

/** Settings of a `ReadService`. */
export interface ReadOptions extends KeeperOptions {
  /** Whether everybody may read everything, whatever the ACLs are. */
  readonly skipAcl: boolean;
  /** Whether ClickHouse Keeper's reads and nodes are available. @default false */
  readonly clickHouse?: boolean;
  /** Counts the reads. @default they are not counted */
  readonly namespaces?: NamespaceLoad;
  /** The paths of `ensemble.acl.inherit`. @default none */
  readonly inheritingPaths?: () => readonly string[];
  /** @default no tenants */
  readonly tenancy?: () => TreeTenancy | undefined;
}

/** The client's identities, and its watcher; null if the read must not set watches. */
interface Reading extends Omit<ReadContext, "sessionId" | "watcher"> {
  readonly watcher: Watcher | null;
  /** The reply budget of the enclosing multiRead. */
  readonly room?: ReplyBudget;
}

/** Zxid of events that replace those that a client missed. */
const MISSED_ZXID = -1n;

const noAcl: readonly Acl[] = [];

/** Serves reads from one server's tree and sets watches in its table. */
export class ReadService {
  readonly forecast: ReplySizeEstimator;
  /** The features advertised to ClickHouse clients; undefined if disabled. */
  keeperOffer: KeeperOptions | undefined;
  readonly #tree: DataTree;
  readonly #watches: WatchTable;
  readonly #skipAcl: boolean;
  readonly #inheritingPaths: () => readonly string[];
  readonly #quotas: TenantQuotas;
  readonly #namespaces: NamespaceLoad | undefined;
  /** Nodes outside the tree; null unless ClickHouse clients are served. */
  #keeperNodes: NodeTable | null = null;
  /** The path of the request. Most reads never need it as a string. */
  readonly #path = new PathKey();

  constructor(tree: DataTree, watches: WatchTable, options: ReadOptions) {
    this.forecast = new ReplySizeEstimator(tree);
    this.#tree = tree;
    this.#watches = watches;
    this.#skipAcl = options.skipAcl;
    this.#inheritingPaths = options.inheritingPaths ?? (() => []);
    this.#quotas = new TenantQuotas(tree, options.tenancy ?? (() => undefined));
    this.#namespaces = options.namespaces;
    if (options.clickHouse === true) this.offerKeeper(options);
  }

  offerKeeper(offer: KeeperOptions): void {
    this.keeperOffer = offer;
    this.#keeperNodes = keeperNodes(offer);
  }

  /**
   * Decodes a request's body and appends the reply's body. Returns the error code; after an error,
   * nothing has been appended. `type` must be a read operation.
   *
   * @throws WireError if the body cannot be decoded; nothing has been appended then either.
   * @throws ReplyLimitError if the reply is too long; the caller must drop what was appended.
   */
  serve(type: number, reader: JuteReader, writer: JuteWriter, context: ReadContext): number {
    switch (type) {
      case OpCode.getData:
        return this.#getData(reader, writer, context);
      case OpCode.exists:
        return this.#exists(reader, writer, context);
      case OpCode.getChildren:
        return this.#getChildren(reader, writer, context, false);
      case OpCode.getChildren2:
        return this.#getChildren(reader, writer, context, true);
      case OpCode.getACL:
        return this.#getAcl(reader, writer, context);
      case OpCode.multiRead:
        return this.#multiRead(reader, writer, context);
      case OpCode.getEphemerals:
        return this.#getEphemerals(reader, writer, context);
      case OpCode.getAllChildrenNumber:
        return this.#getAllChildrenNumber(reader, writer, context);
      case OpCode.whoAmI:
        return whoAmI(writer, context.authInfo);
      case OpCode.checkWatches:
      case OpCode.removeWatches:
        return this.#checkOrRemoveWatches(type, reader, context.watcher);
      case OpCode.addWatch:
        return this.#addWatch(reader, writer, context.watcher);
      default:
        if (this.#keeperNodes === null) return ErrorCode.unimplemented;
        return this.#keeperRead(type, reader, writer, context);
    }
  }

  /**
   * Restores the watches of a client that has reconnected. A watch fires at once if the client
   * missed its change, unless the client may not read the node (as in ZooKeeper 3.9.7).
   */
  setWatches(watches: SetWatches, context: ReadContext): void {
    const { watcher } = context;
    const { relativeZxid } = watches;
    const notify = (type: EventType, path: string, node?: ZNode): void => {
      watcher.process(type, path, MISSED_ZXID, node ? this.#tree.aclOf(node) : noAcl);
    };
    for (const path of watches.dataWatches) {
      const node = this.#tree.getNode(path);
      if (node === undefined) notify(EventType.nodeDeleted, path);
      else if (node.mzxid > relativeZxid) notify(EventType.nodeDataChanged, path, node);
      else this.#watches.addData(path, watcher);
    }
    for (const path of watches.existWatches) {
      const node = this.#tree.getNode(path);
      if (node !== undefined) notify(EventType.nodeCreated, path, node);
      else this.#watches.addData(path, watcher);
    }
    for (const path of watches.childWatches) {
      const node = this.#tree.getNode(path);
      if (node === undefined) notify(EventType.nodeDeleted, path);
      // A creation does not advance `pzxid` once the counter has run out.
      else if (node.pzxid > relativeZxid || isCounterExhausted(node.cversion))
        notify(EventType.nodeChildrenChanged, path, node);
      else this.#watches.addChild(path, watcher);
    }
    // Persistent watches do not fire for missed changes: their owners know that they reconnected.
    for (const path of watches.persistentWatches) this.#watches.addPersistent(path, watcher);
    for (const path of watches.persistentRecursiveWatches)
      this.#watches.addRecursive(path, watcher);
  }

  /** Fires a client's data watch on `/zookeeper/config`, because its view has changed. */
  viewChanged(watcher: Watcher): void {
    const node = this.#tree.getNode(CONFIG_PATH);
    if (node === undefined || !this.#watches.remove(CONFIG_PATH, WatcherType.data, watcher)) return;
    watcher.process(EventType.nodeDataChanged, CONFIG_PATH, MISSED_ZXID, this.#tree.aclOf(node));
  }

  #mayRead(node: ZNode, perms: number, authInfo: readonly Id[]): boolean {
    if (this.#skipAcl || node.aclIndex === OPEN_ACL_INDEX) return true;
    return isAllowed(this.#tree.aclOf(node), perms, authInfo);
  }

  /** Sets a watch, if the read may set any. Returns false if the client has too many. */
  #watch(path: string, type: number, { watcher }: Reading): boolean {
    return watcher === null || this.#watches.request(path, type, watcher);
  }

  #nodeAt(path: PathKey, { view }: Reading): ZNode | undefined {
    const node = this.#tree.table.find(path) ?? this.#keeperNodes?.find(path);
    return node && seenThrough(view, node);
  }

  #getData(reader: JuteReader, writer: JuteWriter, context: Reading): number {
    const path = reader.readStringInto(this.#path);
    const watch = reader.readBool();
    const node = this.#nodeAt(path, context);
    // After a success, the client would wait for an event that never comes.
    if (node === undefined) return watch ? ErrorCode.noNode : this.#getQuota(path, writer, context);
    if (!this.#mayRead(node, Perms.read, context.authInfo)) return ErrorCode.noAuth;
    if (watch && !this.#watch(path.text, WatcherType.data, context)) return ErrorCode.quotaExceeded;
    const dataLength = node.writeData(writer);
    writeNodeStat(writer, node, dataLength);
    this.#namespaces?.read(path, dataLength);
    return ErrorCode.ok;
  }

  /** To a client that cannot read a tenant's root, its quota is as missing as any other znode. */
  #getQuota(path: PathKey, writer: JuteWriter, { authInfo }: Reading): number {
    const found = this.#quotas.find(path);
    if (found === undefined || !this.#mayRead(found.root, Perms.read, authInfo))
      return ErrorCode.noNode;
    this.#quotas.write(found.tenant, writer);
    return ErrorCode.ok;
  }

  #exists(reader: JuteReader, writer: JuteWriter, context: Reading): number {
    const path = reader.readStringInto(this.#path);
    const watch = reader.readBool();
    const node = this.#nodeAt(path, context);
    if (node === undefined && path.text.includes("\0")) return ErrorCode.badArguments;
    if (node !== undefined && !this.#mayRead(node, Perms.read, context.authInfo)) {
      return ErrorCode.noAuth;
    }
    if (watch && !this.#watch(path.text, WatcherType.data, context)) return ErrorCode.quotaExceeded;
    if (node === undefined) return ErrorCode.noNode;
    writeNodeStat(writer, node);
    this.#namespaces?.read(path, 0);
    return ErrorCode.ok;
  }

  #getChildren(
    reader: JuteReader,
    writer: JuteWriter,
    context: Reading,
    withStat: boolean,
  ): number {
    const path = reader.readStringInto(this.#path);
    const watch = reader.readBool();
    const node = this.#nodeAt(path, context);
    if (node === undefined) return ErrorCode.noNode;
    if (!this.#mayRead(node, Perms.read, context.authInfo)) return ErrorCode.noAuth;
    if (watch && !this.#watch(path.text, WatcherType.children, context))
      return ErrorCode.quotaExceeded;
    writeChildren(node, writer, context, withStat ? writeNodeStat : undefined);
    this.#namespaces?.read(path, node.table.listings.bytesOf(node.row) - 4 * node.childCount);
    return ErrorCode.ok;
  }

  #getAcl(reader: JuteReader, writer: JuteWriter, context: ReadContext): number {
    const asked = reader.readString() ?? "";
    const path = withoutOwnerProbe(asked);
    if (asked.endsWith(`/${PROTECTION_PROBE}`)) {
      const parent = parentPath(path);
      const overlaps = (top: string) => isInSubtree(parent, top) || isInSubtree(top, parent);
      if (this.#inheritingPaths().some(overlaps)) return ErrorCode.invalidAcl;
    }
    const node = this.#tree.getNode(path);
    if (node === undefined) return ErrorCode.noNode;
    const { authInfo } = context;
    if (!this.#mayRead(node, Perms.read | Perms.admin, authInfo)) return ErrorCode.noAuth;
    // Clients that may not change the ACL do not see the hashes of passwords.
    const isAdmin = this.#mayRead(node, Perms.admin, context.writeIds ?? authInfo);
    const acl = this.#tree.aclOf(node);
    writeAcl(writer, isAdmin ? acl : withoutHashes(acl));
    const seen = seenThrough(context.view, node);
    const owner = asked === path ? seen.visibleOwner : seen.storedOwner;
    seen.writeStat(writer, owner, seen.dataLength, seen.childCount);
    return ErrorCode.ok;
  }

  /**
   * Serves several reads. Each succeeds or fails by itself; none sets a watch, even if asked to.
   */
  #multiRead(reader: JuteReader, writer: JuteWriter, context: ReadContext): number {
    const start = writer.length;
    const room = new ReplyBudget(writer, context.replyBytesMax);
    const { authInfo, view } = context;
    const unwatched = { authInfo, view, watcher: null, room };
    const isKeepers = context.isClickHouse === true && this.#keeperNodes !== null;
    try {
      for (;;) {
        const type = reader.readInt();
        const isDone = reader.readBool();
        reader.readInt();
        if (isDone) break;
        const at = writer.length;
        const err = this.#multiReadOp(type, reader, writer, unwatched);
        room.need(0);
        if (err === ErrorCode.ok) continue;
        writer.rewind(at);
        // ClickHouse clients cannot read ZooKeeper's error format, and ZooKeeper clients not
        // Keeper's.
        writeMultiHeader(writer, isKeepers ? type : OpCode.error, false, err);
        if (!isKeepers) writer.writeInt(err);
      }
    } catch (error) {
      writer.rewind(start);
      throw error;
    }
    writeMultiHeader(writer, -1, true, -1);
    return ErrorCode.ok;
  }

  #multiReadOp(type: number, reader: JuteReader, writer: JuteWriter, context: Reading): number {
    const isExtended = this.#keeperNodes !== null && isKeeperMultiRead(type);
    if (type !== OpCode.getData && type !== OpCode.getChildren && !isExtended) {
      throw new WireError(
        "unknown-type",
        `Cannot decode multiRead: operation ${type} is not allowed in it`,
      );
    }
    writeMultiHeader(writer, type, false, ErrorCode.ok);
    switch (type) {
      case OpCode.getData:
        return this.#getData(reader, writer, context);
      case OpCode.exists:
        return this.#exists(reader, writer, context);
      case OpCode.getChildren:
      case OpCode.getChildren2:
        return this.#getChildren(reader, writer, context, type === OpCode.getChildren2);
      default:
        return this.#keeperRead(type, reader, writer, context);
    }
  }

  #keeperRead(type: number, reader: JuteReader, writer: JuteWriter, context: Reading): number {
    const { room = new ReplyBudget(writer, context.replyBytesMax) } = context;
    return serveKeeperRead(type, reader, writer, {
      nodeAt: (path) => this.#nodeAt(this.#path.setText(path), context),
      view: context.view,
      room,
      listed: (path, bytes) => this.#namespaces?.read(this.#path.setText(path), bytes),
      mayRead: (node, perms) => this.#mayRead(node, perms, context.authInfo),
      watchChildren: (path) => this.#watch(path, WatcherType.children, context),
      writeChildren: (node, out, writeEnding) => writeChildren(node, out, context, writeEnding),
    });
  }

  /** Appends the session's own ephemeral nodes whose path starts with the prefix. */
  #getEphemerals(reader: JuteReader, writer: JuteWriter, context: ReadContext): number {
    const prefix = reader.readString() ?? "";
    const trimmed = prefix.trim();
    const all = this.#tree.ephemeralsOf(context.sessionId);
    const isAll = trimmed === "" || trimmed === "/";
    const paths = all.filter((path) => (isAll || path.startsWith(prefix)) && isClientsOwn(path));
    writer.writeInt(paths.length);
    for (const path of paths) writer.writeString(path);
    return ErrorCode.ok;
  }

  #getAllChildrenNumber(reader: JuteReader, writer: JuteWriter, context: ReadContext): number {
    const path = reader.readString() ?? "";
    const node = this.#tree.getNode(path);
    if (node === undefined) return ErrorCode.noNode;
    if (!this.#mayRead(node, Perms.read, context.authInfo)) return ErrorCode.noAuth;
    writer.writeInt(this.#tree.descendantCount(path));
    return ErrorCode.ok;
  }

  #checkOrRemoveWatches(type: number, reader: JuteReader, watcher: Watcher): number {
    const path = reader.readString() ?? "";
    const watcherType = reader.readInt();
    if (watcherType < WatcherType.children || watcherType > WatcherType.persistentRecursive) {
      throw new WireError("bad-value", `Cannot decode request: watcher type ${watcherType}`);
    }
    const found =
      type === OpCode.checkWatches
        ? this.#watches.has(path, watcherType, watcher)
        : this.#watches.remove(path, watcherType, watcher);
    return found ? ErrorCode.ok : ErrorCode.noWatcher;
  }

  /** Adds a watch. The node is not checked and need not exist; its ACL filters the events. */
  #addWatch(reader: JuteReader, writer: JuteWriter, watcher: Watcher): number {
    const path = reader.readString() ?? "";
    const mode = reader.readInt();
    let type: number;
    if (mode === WatchMode.persistent) type = WatcherType.persistent;
    else if (mode === WatchMode.persistentRecursive) type = WatcherType.persistentRecursive;
    else throw new WireError("bad-value", `Cannot decode request: watch mode ${mode}`);
    if (!this.#watches.request(path, type, watcher)) return ErrorCode.quotaExceeded;
    // The body is an ErrorResponse.
    writer.writeInt(ErrorCode.ok);
    return ErrorCode.ok;
  }
}

/** Appends the names of a node's children. A long list goes in pieces, if the caller allows. */
function writeChildren(
  node: ZNode,
  writer: JuteWriter,
  context: Reading,
  writeEnding?: WriteEnding,
): void {
  const { listings } = node.table;
  writer.writeInt(node.childCount);
  context.room?.need(listings.bytesOf(node.row));
  if (context.replyRest === null && listings.isLong(node.row)) {
    const ending = new JuteWriter();
    writeEnding?.(ending, node);
    context.replyRest = listings.open(node.row, ending.takeCopy());
  } else {
    listings.write(node.row, writer);
    writeEnding?.(writer, node);
  }
}

/** Whether ClickHouse Keeper allows this operation in a multiRead although ZooKeeper does not. */
function isKeeperMultiRead(type: number): boolean {
  return type === OpCode.exists || type === OpCode.getChildren2 || isKeeperRead(type);
}

/** Appends the client's identities; of a digest identity, only the user's name. */
function whoAmI(writer: JuteWriter, authInfo: readonly Id[]): number {
  writer.writeInt(authInfo.length);
  for (const { scheme, id } of authInfo) {
    writer.writeString(scheme);
    writer.writeString(scheme === "digest" ? id.replace(/:.*/s, "") : id);
  }
  return ErrorCode.ok;
}
