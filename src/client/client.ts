/**
 * The client: ZooKeeper's operations as typed promises, over one session that changes servers by
 * itself (ZooKeeper 3.9 client protocol). Requests are carried out in the order in which they are
 * made, even if the caller awaits none of them. When a connection is lost, the writes that were
 * sent on it fail with `connectionLoss`; the other requests wait for the next server. An expired
 * session is followed by a new one. Watches survive both.
 */
import { toError } from "../base/index.ts";
import { OpCode, readMultiResponse, readStat, writeCreateRequest } from "../wire/index.ts";
import { writeMultiRequest, writePathVersionRequest, writeReadRequest } from "../wire/index.ts";
import { writeReconfigRequest, writeSetAclRequest, writeSetDataRequest } from "../wire/index.ts";
import { STORED_OWNER_PROBE } from "../wire/index.ts";
import type { Acl, JuteReader, JuteWriter, Stat } from "../wire/index.ts";
import { addWatch } from "./add-watch.ts";
import * as rules from "./argument-rules.ts";
import { checkArgument, checkOptions, is } from "./arguments.ts";
import { readChildren } from "./bulk-reads.ts";
import type { CallParts } from "./call.ts";
import { Caller } from "./caller.ts";
import { createOrSet, createProtected, createWithParents } from "./protected-create.ts";
import { ensurePath, needsSeveralRequests } from "./protected-create.ts";
import { followChanges, type ChangeSet } from "./changes/follow-changes.ts";
import type { AddWatchOptions, ClientOptions, CreateOptions } from "./client-options.ts";
import type { CreateOrSetOptions, DeleteSubtreeOptions, ReadOptions } from "./client-options.ts";
import type { EnsurePathOptions, ReconfigureOptions } from "./client-options.ts";
import type { ChangesOptions, RequestOptions, WatchOptions } from "./client-options.ts";
import { ClientSession } from "./client-session.ts";
import { deleteSubtree } from "./delete-subtree.ts";
import { textOf, toJson, valueOf, type TextAndStat, type ValueAndStat } from "./node-values.ts";
import { CONFIG_PATH, encodeChange, readEnsembleConfig } from "./reconfiguration.ts";
import type { EnsembleConfig, MembershipChange } from "./reconfiguration.ts";
import { readAclAndStat, readChildrenAndStat, readDataAndStat } from "./replies.ts";
import { readIdentities, readNothing, readPaths } from "./replies.ts";
import type { AclAndStat, ChildrenAndStat, ClientIdentity, DataAndStat } from "./replies.ts";
import type { WatchEvent, WatchRegistration, Watcher } from "./session/watch-table.ts";
import { wantsStoredOwner } from "./stored-owner.ts";
import { watchEvents } from "./streams.ts";
import { Transaction } from "./transaction-builder.ts";
import { checkPath, decodeTransaction, encodeCreate } from "./transaction.ts";
import { copyData, encodeData, encodeTransaction } from "./transaction.ts";
import type { NodeData, TransactionOp, TransactionResult } from "./transaction.ts";
import { isRemovable, removalOf, type RemovableWatches } from "./watch-removal.ts";
import { ZkError } from "./zk-error.ts";

/**
 * Makes a client and waits until it has a session.
 *
 * @param connectString `host:port,host:port/chroot`.
 * @throws ZkError `connectionLoss` when no server accepts one within `firstConnectTimeoutMs`;
 *     `authFailed` when the credentials are refused; `badArguments` for a malformed connection
 *     string or a wrong option. The reason of `signal`, which ends only this wait.
 */
export async function connect(
  connectString: string,
  options: ClientOptions & RequestOptions = {},
): Promise<EnsembleClient> {
  checkOptions("connect", options, { ...rules.clientRules, ...rules.requestRules, tls: is.object });
  const { signal, ...clientOptions } = options;
  const client = new EnsembleClient(connectString, clientOptions);
  await client.whenConnected(signal === undefined ? {} : { signal });
  return client;
}

/** A client of an ensemble. Its methods reject with `ZkError`, or with their signal's reason. */
export class EnsembleClient extends ClientSession {
  readonly #caller: Caller;

  /**
   * Begins to look for a server at once. The caller may make requests before a server is found.
   *
   * @param connectString `host:port,host:port/chroot`.
   * @throws ZkError `badArguments` for a malformed connection string or a wrong option.
   */
  constructor(connectString: string, options: ClientOptions = {}) {
    checkOptions("connect", options, rules.clientRules);
    const caller = new Caller(connectString, options);
    super(caller);
    this.#caller = caller;
    if (options.followMembers !== false) {
      this.#caller.followMembers((readOptions) => this.getConfig(readOptions));
    }
  }

  /** Creates a node; resolves with its path, to which a sequential mode has appended a number. */
  async create(path: string, data: NodeData = "", options: CreateOptions = {}): Promise<string> {
    rules.checkWrite("create", path, data);
    checkOptions("create", options, rules.createRules);
    if (needsSeveralRequests(options)) return (await this.createWithStat(path, data, options)).path;
    return (await this.#create(path, { data, options, wantsStat: false })).path;
  }

  /** Creates a node as `create` does, and also resolves with the node's Stat. */
  async createWithStat(
    path: string,
    data: NodeData = "",
    options: CreateOptions = {},
  ): Promise<{ readonly path: string; readonly stat: Stat }> {
    rules.checkWrite("create", path, data);
    checkOptions("create", options, rules.createRules);
    if (options.protected === true) {
      return createProtected(this, path, copyData(data), { ...options, protected: false });
    }
    if (options.parents !== undefined) {
      return createWithParents(this, path, copyData(data), options);
    }
    const made = await this.#create(path, { data, options, wantsStat: true });
    if (made.stat !== null) return { path: made.path, stat: made.stat };
    const reason = "the reply has no stat";
    throw ZkError.because("marshallingError", "create", { path, reason });
  }

  /** Creates a persistent node without data, and its parents, unless they exist. */
  async ensurePath(path: string, options: EnsurePathOptions = {}): Promise<void> {
    checkOptions("create", options, rules.ensurePathRules);
    await ensurePath(this, path, options);
  }

  /**
   * Replaces the node's data, or creates it as a persistent node with this data. A node that exists
   * keeps its ACL.
   */
  async createOrSet(path: string, data: NodeData, options: CreateOrSetOptions = {}): Promise<Stat> {
    checkOptions("create or set", options, rules.createOrSetRules);
    return await createOrSet(this, path, copyData(data), options);
  }

  /**
   * Deletes a node without children.
   *
   * @param version -1 matches any. May be omitted before the options.
   */
  async delete(
    path: string,
    version: number | RequestOptions = -1,
    options?: RequestOptions,
  ): Promise<void> {
    const parts = { op: OpCode.delete, action: "delete", path, read: readNothing };
    const given = rules.versionAndOptions(parts.action, version, options);
    await this.#callPath(parts, given.options, (writer, serverPath) => {
      writePathVersionRequest(writer, { path: serverPath, version: given.version });
    });
  }

  /**
   * Deletes a node and all its descendants; resolves too if there is no such node. It takes several
   * transactions, so a failure may leave a part. Others may write in the subtree meanwhile.
   *
   * @throws ZkError `notEmpty` when others keep creating nodes there for a session timeout.
   */
  async deleteSubtree(path: string, options: DeleteSubtreeOptions = {}): Promise<void> {
    checkPath("delete the subtree", path);
    checkOptions("delete the subtree", options, rules.deleteSubtreeRules);
    await deleteSubtree(this, path, options, this.#caller.batchMax);
  }

  /**
   * Returns the node's Stat, or null when it does not exist; a watch then fires at its creation.
   */
  exists(path: string, options?: ReadOptions): Promise<Stat | null> {
    const recover = (failure: ZkError): null | undefined =>
      failure.code === "noNode" ? null : undefined;
    const parts = { op: OpCode.exists, action: "look for", path, read: readStat, recover };
    return this.#read<Stat | null>(parts, options, "data");
  }

  /**
   * Returns the node's data and Stat; a watch fires when the data changes or the node is deleted.
   */
  getData(path: string, options?: ReadOptions): Promise<DataAndStat> {
    const parts = { op: OpCode.getData, action: "get data of", path, read: readDataAndStat };
    return this.#read(parts, options, "data");
  }

  /** Reads as `getData` does. @throws ZkError `marshallingError` unless the data is UTF-8. */
  async getText(path: string, options: ReadOptions = {}): Promise<TextAndStat> {
    const { data, stat } = await this.getData(path, options);
    return { text: textOf(path, data), stat };
  }

  /**
   * Reads as `getData` does. Nothing checks that the value is a `T`.
   *
   * @throws ZkError `marshallingError` unless the data is JSON.
   */
  async getJson<T = unknown>(path: string, options: ReadOptions = {}): Promise<ValueAndStat<T>> {
    const { text, stat } = await this.getText(path, options);
    return { value: valueOf(path, text) as T, stat };
  }

  /**
   * Replaces the node's data.
   *
   * @param version -1 matches any. May be omitted before the options.
   */
  setData(
    path: string,
    data: NodeData,
    version: number | RequestOptions = -1,
    options?: RequestOptions,
  ): Promise<Stat> {
    const parts = { op: OpCode.setData, action: "set data of", path, read: readStat };
    // As in `#read`, an async function would cost too much.
    try {
      rules.checkWrite("set data", path, data);
      const given = rules.versionAndOptions("set data", version, options);
      return this.#callPath(parts, given.options, (writer, serverPath) => {
        const request = { path: serverPath, data: encodeData(data), version: given.version };
        writeSetDataRequest(writer, request);
      });
    } catch (error) {
      return Promise.reject(toError(error));
    }
  }

  /** Replaces the node's data by `toJson(value)`, as `setData` does. */
  async setJson(
    path: string,
    value: unknown,
    version: number | RequestOptions = -1,
    options?: RequestOptions,
  ): Promise<Stat> {
    return await this.setData(path, toJson(value), version, options);
  }

  /**
   * Returns the node's children and Stat. A watch fires when a child is created or deleted, or when
   * the node itself is deleted.
   */
  getChildren(path: string, options?: ReadOptions): Promise<ChildrenAndStat> {
    const action = "list children of";
    const parts = { op: OpCode.getChildren2, action, path, read: readChildrenAndStat };
    return this.#read(parts, options, "child");
  }

  /**
   * Returns the data and Stat of each child, by its name. Each child is read by itself, and one
   * that is deleted meanwhile is left out. A watch is that of `getChildren`.
   */
  async getChildrenWithData(
    path: string,
    options: ReadOptions = {},
  ): Promise<Map<string, DataAndStat>> {
    const listed = await this.getChildren(path, options);
    return readChildren(this, path, listed, options);
  }

  /** Returns the number of nodes below a node, at any depth. */
  async countDescendants(path: string, options: RequestOptions = {}): Promise<number> {
    const action = "count the nodes below";
    const read = (reader: JuteReader): number => reader.readInt();
    const parts = { op: OpCode.getAllChildrenNumber, action, path, read };
    return await this.#callPath(parts, options, (writer, serverPath) => {
      writer.writeString(serverPath);
    });
  }

  /**
   * Returns this session's ephemeral nodes whose paths begin with `prefix`, in no particular order.
   */
  async getEphemerals(prefix = "/", options: RequestOptions = {}): Promise<string[]> {
    const parts = { op: OpCode.getEphemerals, action: "list ephemeral nodes below", path: prefix };
    const { chroot } = this.#caller;
    const read = (reader: JuteReader): string[] =>
      readPaths(reader).map((path) => chroot.toClient(path));
    return await this.#callPath({ ...parts, read }, options, (writer) => {
      writer.writeString(chroot.toServerPrefix(prefix));
    });
  }

  /**
   * Iterates over the changes of a node and of its list of children; with `recursive`, over the
   * changes of the node and of all descendants. The first event is `watchSet`: read what you need
   * after it. It comes again after each new connection, because changes meanwhile had no events,
   * and when an ACL change takes or grants the permission to read a watched node.
   * Events that the reader has not taken yet are merged: one for each path. The loop ends with the
   * client, and `state` then tells why.
   */
  watch(path: string, options: WatchOptions = {}): AsyncGenerator<WatchEvent, void, undefined> {
    checkOptions("watch", options, rules.watchRules);
    return watchEvents(this, path, options);
  }

  /**
   * Iterates over the committed transactions at and below `path`: each once, in order, with its
   * values, whichever servers fail. It shows what this client may read. The loop ends when the
   * client is closed. It needs Ensemble's servers.
   *
   * @throws ZkError `tooOld` or `otherHistory` when it cannot resume without a gap.
   */
  changes(path: string, options: ChangesOptions = {}): AsyncGenerator<ChangeSet, void, undefined> {
    return followChanges({ client: this, caller: this.#caller, path }, options);
  }

  /**
   * Sets a persistent watch. `watcher` is called for each change of the node or of its list of
   * children. With `recursive` it is called for each change of the node or of any descendant.
   */
  async addWatch(path: string, watcher: Watcher, options: AddWatchOptions = {}): Promise<void> {
    checkArgument("watch", "watcher", watcher, is.function);
    checkOptions("watch", options, rules.watchRules);
    checkPath("watch", path);
    await addWatch(this.#caller, path, watcher, options);
  }

  /**
   * Makes sure that `watcher` is not called again for watches of `path`, also for those that are
   * still being set. The server forgets the watches that have no other watcher.
   */
  removeWatcher(path: string, watcher: Watcher): void {
    checkArgument("remove a watcher", "path", path, is.text);
    checkArgument("remove a watcher", "watcher", watcher, is.function);
    this.#caller.sweeper.removeWatcher(this.#caller.chroot.toServer(path), watcher);
  }

  /**
   * Removes this client's watches of one node; their watchers are not called again. Recipes set
   * theirs again.
   *
   * @throws ZkError `noWatcher` when the node has no watch of that kind.
   */
  async removeWatches(
    path: string,
    which: RemovableWatches = "any",
    options: RequestOptions = {},
  ): Promise<void> {
    checkArgument("remove watches", "which", which, isRemovable);
    const { type, removes } = removalOf(which);
    const action = "remove watches of";
    const watch = { removes, path: this.#serverPath(action, path) };
    const parts = { op: OpCode.removeWatches, action, path, watch, read: readNothing };
    await this.#callPath(parts, options, (writer, serverPath) => {
      writer.writeString(serverPath);
      writer.writeInt(type);
    });
  }

  /** Returns the access control list of a node, and its stat. */
  async getAcl(path: string, options: RequestOptions = {}): Promise<AclAndStat> {
    const parts = { op: OpCode.getACL, action: "get the ACL of", path, read: readAclAndStat };
    return await this.#callPath(parts, options, (writer, serverPath) => {
      writer.writeString(wantsStoredOwner(options) ? serverPath + STORED_OWNER_PROBE : serverPath);
    });
  }

  /**
   * Replaces the access control list.
   *
   * @param version the `aversion` expected; -1 matches any. May be omitted before the options.
   */
  async setAcl(
    path: string,
    acl: readonly Acl[],
    version: number | RequestOptions = -1,
    options?: RequestOptions,
  ): Promise<Stat> {
    const parts = { op: OpCode.setACL, action: "set the ACL of", path, read: readStat };
    checkArgument("set an ACL", "acl", acl, rules.isAcl);
    const given = rules.versionAndOptions("set an ACL", version, options);
    return await this.#callPath(parts, given.options, (writer, serverPath) => {
      writeSetAclRequest(writer, { path: serverPath, acl, version: given.version });
    });
  }

  /**
   * Applies all operations atomically.
   *
   * @throws MultiError with a code per operation when one of them fails.
   */
  async multi(
    ops: readonly TransactionOp[],
    options: RequestOptions = {},
  ): Promise<TransactionResult[]> {
    checkArgument("commit multi", "ops", ops, rules.isOps);
    checkOptions("commit multi", options, rules.requestRules);
    const encoded = encodeTransaction(ops, this.#caller);
    const parts = {
      op: OpCode.multi,
      action: "commit multi",
      ops: ops.map(({ type, path }) => ({ type, path })),
      read: readMultiResponse,
    };
    const results = await this.#caller.call(parts, options, (writer) => {
      writeMultiRequest(writer, encoded);
    });
    return decodeTransaction(ops, results, this.#caller.chroot);
  }

  /** Begins a transaction, which is built operation by operation. */
  transaction(): Transaction {
    return new Transaction((ops, options) => this.multi(ops, options));
  }

  /**
   * Resolves when this client's server has applied all writes that were committed before the call.
   */
  async sync(path = "/", options: RequestOptions = {}): Promise<void> {
    const parts = { op: OpCode.sync, action: "sync", path, read: readNothing };
    await this.#callPath(parts, options, (writer, serverPath) => {
      writer.writeString(serverPath);
    });
  }

  /** Returns the ensemble's active configuration; a watch fires when it changes. */
  async getConfig(options: ReadOptions = {}): Promise<EnsembleConfig> {
    checkOptions("get the configuration", options, rules.readRules);
    const { watch: watcher } = options;
    const path = CONFIG_PATH;
    const watch = watcher === undefined ? undefined : { kind: "data" as const, path, watcher };
    const action = "get the configuration";
    const parts = { op: OpCode.getData, action, watch, read: readEnsembleConfig };
    return await this.#caller.call(parts, options, (writer) => {
      writeReadRequest(writer, { path, watch: watch !== undefined });
    });
  }

  /**
   * Changes the members of the ensemble; resolves with the configuration that is then in force. The
   * servers must have `reconfigEnabled=true`, and this client needs write access to
   * `/zookeeper/config`, which `super` has.
   *
   * @throws ZkError `badArguments`, `badVersion`, `newConfigNoQuorum`, `reconfigInProgress`,
   *     `reconfigDisabled` or `noAuth`; nothing has changed then.
   */
  async reconfigure(
    change: MembershipChange,
    options: ReconfigureOptions = {},
  ): Promise<EnsembleConfig> {
    checkArgument("reconfigure", "change", change, rules.isMembershipChange);
    checkOptions("reconfigure", options, rules.reconfigureRules);
    const request = encodeChange(change, options.fromVersion ?? -1n);
    const parts = { op: OpCode.reconfig, action: "reconfigure", read: readEnsembleConfig };
    return await this.#caller.call(parts, options, (writer) => {
      writeReconfigRequest(writer, request);
    });
  }

  /** Returns the identities by which the server knows this client. */
  async whoAmI(options: RequestOptions = {}): Promise<ClientIdentity[]> {
    const parts = { op: OpCode.whoAmI, action: "ask for identities", read: readIdentities };
    checkOptions(parts.action, options, rules.requestRules);
    return await this.#caller.call(parts, options, () => undefined);
  }

  #create(
    path: string,
    { data, options, wantsStat }: { data: NodeData; options: CreateOptions; wantsStat: boolean },
  ): Promise<{ path: string; stat: Stat | null }> {
    const { chroot } = this.#caller;
    const node = { ...options, type: "create" as const, path, data };
    const { type, request } = encodeCreate(node, this.#caller, wantsStat);
    const read = (reader: JuteReader): { path: string; stat: Stat | null } => {
      const made = chroot.toClient(reader.readRequiredString("created path"));
      return { path: made, stat: type === OpCode.create ? null : readStat(reader) };
    };
    return this.#caller.call({ op: type, action: "create", path, read }, options, (writer) => {
      writeCreateRequest(writer, request);
    });
  }

  /** Rejects instead of throwing. An async function would add 10% to the cost of a read. */
  #read<T>(parts: PathCall<T>, options: ReadOptions | undefined, kind: WatchKind): Promise<T> {
    try {
      const path = this.#serverPath(parts.action, parts.path);
      checkOptions(parts.action, options, rules.readRules, parts.path);
      const watcher = options?.watch;
      const all = watcher === undefined ? parts : { ...parts, watch: { kind, path, watcher } };
      return this.#caller.call(all, options, (writer) => {
        writeReadRequest(writer, { path, watch: watcher !== undefined });
      });
    } catch (error) {
      return Promise.reject(toError(error));
    }
  }

  #callPath<T>(
    parts: PathCall<T>,
    options: RequestOptions | undefined,
    write: (writer: JuteWriter, serverPath: string) => void,
  ): Promise<T> {
    const serverPath = this.#serverPath(parts.action, parts.path);
    checkOptions(parts.action, options, rules.requestRules, parts.path);
    return this.#caller.call(parts, options, (writer) => write(writer, serverPath));
  }

  #serverPath(action: string, path: string): string {
    checkPath(action, path);
    return this.#caller.chroot.toServer(path);
  }
}

type WatchKind = WatchRegistration["kind"];
type PathCall<T> = CallParts<T> & { readonly path: string };
