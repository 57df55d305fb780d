/** The reference of `Preparer`: it decodes each request, and returns its transaction as objects. */
import {
  ErrorCode,
  JuteReader,
  OpCode,
  Perms,
  WireError,
  formatQuorumConfig,
  isCreateOp,
  isKeeperWrite,
  isValidPath,
  openAcl,
  readCreateRequest,
  readKeeperOp,
  readMultiRequest,
  readPathRequest,
  readPathVersionRequest,
  readReconfigRequest,
  readSetAclRequest,
  readSetDataRequest,
  isPermanent,
  type CreateOp,
  type CreateRequest,
  type DecodedTxn,
  type ErrorTxn,
  type KeeperOp,
  type MultiOp,
  type MultiTxn,
  type PathVersionRequest,
  type ReconfigRequest,
  type SetAclRequest,
  type SetDataRequest,
  type SingleTxn,
  type Txn,
} from "../../../src/wire/index.ts";
import { defaultAclSchemes, fixAcl, isAllowed } from "../../../src/tree/access/acl.ts";
import { CONFIG_PATH, type DataTree } from "./data-tree.ts";
import { DIGEST_VERSION } from "../../../src/tree/digest.ts";
import { nextCounter } from "../../../src/tree/nodes/child-counter.ts";
import { NodeKind } from "../../../src/tree/nodes/node-kind.ts";
import {
  createModeProblem,
  createTxn,
  formatSequence,
  hasKnownFlags,
  isEphemeral,
  isSequential,
  multiCreateType,
  ownerOf,
} from "./create-mode.ts";
import { isDue } from "../../../src/tree/writes/due-nodes.ts";
import { failedMulti, failure, firstError } from "./failures.ts";
import { isKeeperPath, prepareKeeperOp, type PlainPreparer } from "./keeper-prepare.ts";
import { Limits, noLimits } from "./limits.ts";
import { MemoryRoom } from "./footprint-limit.ts";
import { nextConfig } from "../../../src/tree/writes/next-config.ts";
import { PendingChanges } from "./pending-changes.ts";
import type { PendingNode } from "./pending-node.ts";
import type {
  PrepareOptions,
  PrepareRequest,
  ReconfigGate,
} from "../../../src/tree/writes/prepare-request.ts";
import { hasParentPath, isKeeperOp, isVersion, nextVersion } from "./request-checks.ts";
import { roomAfter } from "./txn-size.ts";

/** The fields of a request that its checks need besides type and body. */
type RequestContext = Omit<PrepareRequest, "type" | "body">;

/** Prepares requests one at a time, against the tree as it will be. */
export class Preparer {
  readonly #tree: DataTree;
  readonly #changes: PendingChanges;
  readonly #limits: Limits;
  readonly #memory: MemoryRoom;
  readonly #reconfigGate: ReconfigGate | undefined;
  readonly #clickHouse: boolean;
  readonly #listsClosedNodes: boolean;
  readonly #multiCreate2: boolean;
  readonly #skipAcl: boolean;
  readonly #extendedTypesEnabled: boolean;
  readonly #aclSchemes: ReadonlySet<string>;
  readonly #reader = new JuteReader();

  constructor(tree: DataTree, options: PrepareOptions) {
    this.#tree = tree;
    this.#changes = new PendingChanges(tree);
    this.#limits = new Limits(tree, options.limits ?? noLimits);
    this.#memory = new MemoryRoom(tree, options.memory);
    this.#skipAcl = options.skipAcl;
    this.#extendedTypesEnabled = options.extendedTypesEnabled ?? false;
    this.#reconfigGate = options.reconfig;
    this.#clickHouse = options.clickHouse ?? false;
    this.#listsClosedNodes = options.listsClosedNodes ?? true;
    this.#multiCreate2 = options.multiCreate2 ?? true;
    this.#aclSchemes = options.aclSchemes ?? defaultAclSchemes;
  }

  /** Number of node changes that are proposed but not applied yet. */
  get pendingCount(): number {
    return this.#changes.count;
  }

  /**
   * Returns the transaction for a request, and from then on expects it to be applied. A request
   * that fails, or cannot be decoded, becomes an error transaction and does not throw.
   */
  prepare(request: PrepareRequest): DecodedTxn {
    this.#memory.begin(false);
    const txn = this.#decodeAndPrepare(request);
    if (txn.type === OpCode.error) return this.refuse(request, txn.err);
    const { sessionId, cxid, zxid, timeMs } = request;
    this.#memory.proposed(zxid);
    return {
      header: { clientId: sessionId, cxid, zxid, timeMs, type: txn.type },
      txn,
      digest: { version: DIGEST_VERSION, treeDigest: this.#changes.digest },
    };
  }

  /** Returns the error transaction for a request that fails for a reason outside the tree. */
  refuse(request: PrepareRequest, err: number): DecodedTxn {
    const { sessionId, cxid, zxid, timeMs } = request;
    return {
      header: { clientId: sessionId, cxid, zxid, timeMs, type: OpCode.error },
      txn: failure(err),
      digest: null,
    };
  }

  /** Drops the pending changes up to `zxid`, because the tree has applied them. */
  applied(zxid: bigint): void {
    this.#changes.applied(zxid);
    this.#limits.applied(zxid);
    this.#memory.applied(zxid);
  }

  #decodeAndPrepare(request: PrepareRequest): Txn {
    const { type, body } = request;
    const clickHouse = this.#clickHouse;
    const reader = this.#reader.reset(body, 0, body.length);
    try {
      if (isCreateOp(type)) {
        const create = readCreateRequest(reader, type === OpCode.createTTL);
        return this.#create(request, type, create);
      }
      switch (type) {
        case OpCode.delete:
          return this.#delete(request, readPathVersionRequest(reader));
        case OpCode.deleteContainer:
          return this.#deleteContainer(request, readPathRequest(reader));
        case OpCode.setData:
          return this.#setData(request, readSetDataRequest(reader));
        case OpCode.setACL:
          return this.#setAcl(request, readSetAclRequest(reader));
        case OpCode.multi:
          return this.#multi(request, readMultiRequest(reader, clickHouse));
        case OpCode.createSession:
          return { type, timeoutMs: reader.readInt() };
        case OpCode.closeSession:
          return this.#closeSession(request);
        case OpCode.reconfig:
          return this.#reconfig(request, readReconfigRequest(reader));
        default:
          if (!clickHouse || !isKeeperWrite(type)) return failure(ErrorCode.unimplemented);
          return firstError(this.#multi(request, [readKeeperOp(reader, type)]));
      }
    } catch (error) {
      if (error instanceof WireError) return failure(ErrorCode.marshallingError);
      throw error;
    }
  }

  #create(context: RequestContext, type: CreateOp, request: CreateRequest): SingleTxn {
    const { flags, data } = request;
    const modeProblem = createModeProblem(type, request, this.#extendedTypesEnabled);
    if (modeProblem !== 0) return failure(modeProblem);
    const { ephemeralErr = 0 } = context;
    if (ephemeralErr !== 0 && isEphemeral(flags)) return failure(ephemeralErr);
    if (!hasParentPath(request.path)) return failure(ErrorCode.badArguments);
    if (this.#clickHouse && isKeeperPath(request.path)) return failure(ErrorCode.badArguments);
    const acl = fixAcl(request.acl, context.authInfo, this.#aclSchemes);
    if (acl === null) return failure(ErrorCode.invalidAcl);
    const parent = this.#changes.parentOf(request.path);
    if (parent === undefined) return failure(ErrorCode.noNode);
    if (!this.#mayDo(parent, Perms.create, context)) return failure(ErrorCode.noAuth);
    const path = isSequential(flags)
      ? request.path + formatSequence(parent.cversion)
      : request.path;
    if (!isValidPath(path)) return failure(ErrorCode.badArguments);
    if (this.#changes.get(path) !== undefined) return failure(ErrorCode.nodeExists);
    if (this.#tree.kindOf(parent.ephemeralOwner) === NodeKind.ephemeral) {
      return failure(ErrorCode.noChildrenForEphemerals);
    }
    const node = { path, data, acl, parentCVersion: nextCounter(parent.cversion) };
    const txn = createTxn(type, node, request);
    if (!this.#limits.allowsLength(txn)) return failure(ErrorCode.badArguments);
    const owner = ownerOf(txn, context.sessionId);
    const length = data === null ? 0 : data.length;
    if (!this.#limits.allowsNode(path, length, owner)) return failure(ErrorCode.quotaExceeded);
    if (!this.#memory.takeNode(path, length, owner)) return failure(ErrorCode.quotaExceeded);
    this.#limits.created(context.zxid, path, length, owner);
    this.#changes.create(parent, txn, owner, context);
    return txn;
  }

  #delete(context: RequestContext, request: PathVersionRequest): SingleTxn {
    const { path } = request;
    if (!hasParentPath(path) || isPermanent(path)) return failure(ErrorCode.badArguments);
    const parent = this.#changes.parentOf(path);
    if (parent === undefined) return failure(ErrorCode.noNode);
    if (!this.#mayDo(parent, Perms.delete, context)) return failure(ErrorCode.noAuth);
    const node = this.#changes.get(path);
    if (node === undefined) return failure(ErrorCode.noNode);
    if (!isVersion(request.version, node.version)) return failure(ErrorCode.badVersion);
    if (node.childCount > 0) return failure(ErrorCode.notEmpty);
    this.#remove(parent, node, context.zxid);
    return { type: OpCode.delete, path };
  }

  /** Prepares the leader's own request to delete a container or TTL node; refuses other nodes. */
  #deleteContainer(context: RequestContext, path: string): SingleTxn {
    if (!hasParentPath(path) || isPermanent(path)) return failure(ErrorCode.badArguments);
    const node = this.#changes.get(path);
    if (node === undefined) return failure(ErrorCode.noNode);
    if (node.childCount > 0) return failure(ErrorCode.notEmpty);
    const kind = this.#tree.kindOf(node.ephemeralOwner);
    if (kind !== NodeKind.container && kind !== NodeKind.ttl) return failure(ErrorCode.badVersion);
    // A proposal changed the node after it was found to be due, so its time starts again.
    if (kind === NodeKind.ttl && !isDue(node, context.timeMs, 0, kind)) {
      return failure(ErrorCode.badVersion);
    }
    const parent = this.#changes.parentOf(path);
    if (parent === undefined) return failure(ErrorCode.noNode);
    this.#remove(parent, node, context.zxid);
    return { type: OpCode.deleteContainer, path };
  }

  #setData(context: RequestContext, request: SetDataRequest): SingleTxn {
    const { path, data } = request;
    const node = this.#checked(path, Perms.write, context);
    if (typeof node === "number") return failure(node);
    const growth = (data === null ? 0 : data.length) - node.dataLength;
    if (!this.#limits.allowsGrowth(path, growth)) return failure(ErrorCode.quotaExceeded);
    if (!isVersion(request.version, node.version)) return failure(ErrorCode.badVersion);
    const version = nextVersion(node.version);
    const txn = { type: OpCode.setData, path, data, version } as const;
    if (!this.#limits.allowsLength(txn)) return failure(ErrorCode.badArguments);
    if (!this.#memory.takeData(node, growth)) return failure(ErrorCode.quotaExceeded);
    this.#limits.grew(context.zxid, path, growth);
    this.#changes.setData(node, data, version, context);
    return txn;
  }

  #setAcl(context: RequestContext, request: SetAclRequest): SingleTxn {
    const { path } = request;
    if (!isValidPath(path)) return failure(ErrorCode.badArguments);
    const acl = fixAcl(request.acl, context.authInfo, this.#aclSchemes);
    if (acl === null) return failure(ErrorCode.invalidAcl);
    const node = this.#checked(path, Perms.admin, context);
    if (typeof node === "number") return failure(node);
    if (!isVersion(request.version, node.aversion)) return failure(ErrorCode.badVersion);
    const version = nextVersion(node.aversion);
    const txn = { type: OpCode.setACL, path, acl, version } as const;
    if (!this.#limits.allowsLength(txn)) return failure(ErrorCode.badArguments);
    if (!this.#memory.takeAcl(path, acl)) return failure(ErrorCode.quotaExceeded);
    this.#changes.setAcl(node, acl, version, context.zxid);
    return txn;
  }

  #check(context: RequestContext, request: PathVersionRequest): SingleTxn {
    const { path } = request;
    const node = this.#checked(path, Perms.read, context);
    if (typeof node === "number") return failure(node);
    if (!isVersion(request.version, node.version)) return failure(ErrorCode.badVersion);
    return { type: OpCode.check, path, version: nextVersion(node.version) };
  }

  /** Checks the ACL last: a client without permission first learns what else is wrong. */
  #reconfig(context: RequestContext, request: ReconfigRequest): SingleTxn {
    const gate = this.#reconfigGate;
    if (gate === undefined) return failure(ErrorCode.reconfigDisabled);
    const problem = gate.problem();
    if (problem !== ErrorCode.ok) return failure(problem);
    const { votersMin } = gate;
    const next = nextConfig(request, { current: gate.current(), version: context.zxid, votersMin });
    if (typeof next === "number") return failure(next);
    const refusal = gate.refusal(next);
    if (refusal !== ErrorCode.ok) return failure(refusal);
    const node = this.#checked(CONFIG_PATH, Perms.write, context);
    if (typeof node === "number") return failure(node);
    const data = Buffer.from(formatQuorumConfig(next), "utf8");
    this.#changes.setData(node, data, -1, context);
    return { type: OpCode.reconfig, path: CONFIG_PATH, data, version: -1 };
  }

  /** Prepares all operations or none: a failure undoes the pending changes of the whole multi. */
  #multi(context: RequestContext, ops: readonly (MultiOp | KeeperOp)[]): MultiTxn | ErrorTxn {
    if (!ops.every(hasKnownFlags)) return failure(ErrorCode.marshallingError);
    const txns: SingleTxn[] = [];
    let room = this.#limits.txnBytesMax;
    let growingIndex = 0;
    this.#changes.begin();
    this.#memory.begin(true);
    for (let index = 0; index < ops.length; index++) {
      const op = ops[index]!;
      if (!this.#memory.hasGrown) growingIndex = index;
      const made = isKeeperOp(op)
        ? prepareKeeperOp(this.#preparerFor(context), op)
        : this.#multiOp(context, op);
      const parts = Array.isArray(made) ? made : [made];
      for (const part of parts) room = roomAfter(part, room);
      const first = room < 0 ? failure(ErrorCode.badArguments) : parts[0];
      if (first?.type === OpCode.error) return this.#failMulti(context, ops.length, index, first);
      for (const part of parts) txns.push(part);
    }
    if (!this.#memory.fits()) {
      return this.#failMulti(context, ops.length, growingIndex, failure(ErrorCode.quotaExceeded));
    }
    this.#changes.commit();
    return { type: OpCode.multi, txns };
  }

  #failMulti(context: RequestContext, count: number, index: number, error: ErrorTxn): MultiTxn {
    this.#changes.rollback();
    this.#limits.rollBack(context.zxid);
    this.#memory.begin(false);
    return { type: OpCode.multi, txns: failedMulti(count, index, error) };
  }

  #multiOp(context: RequestContext, op: MultiOp): SingleTxn {
    switch (op.type) {
      case OpCode.delete:
        return this.#delete(context, op.request);
      case OpCode.check:
        return this.#check(context, op.request);
      case OpCode.setData:
        return this.#setData(context, op.request);
      default:
        return this.#create(context, multiCreateType(op, this.#multiCreate2), op.request);
    }
  }

  #closeSession(context: RequestContext): SingleTxn {
    const paths = this.#changes.ephemeralsOf(context.sessionId);
    for (const path of paths) {
      const node = this.#changes.get(path);
      const parent = this.#changes.parentOf(path);
      if (node === undefined || parent === undefined) continue;
      this.#remove(parent, node, context.zxid);
    }
    return { type: OpCode.closeSession, paths: this.#listsClosedNodes ? paths : null };
  }

  /** Returns the functions that ClickHouse Keeper's operations use, bound to one request. */
  #preparerFor(context: RequestContext): PlainPreparer {
    return {
      get: (path) => this.#changes.get(path),
      subtree: (path) => this.#changes.subtree(path),
      mayDo: (node, perms) => this.#mayDo(node, perms, context),
      create: (request) => this.#create(context, OpCode.create, request),
      delete: (request) => this.#delete(context, request),
      remove: (parent, node) => {
        this.#remove(parent, node, context.zxid);
      },
      isPermanent,
    };
  }

  #remove(parent: PendingNode, node: PendingNode, zxid: bigint): void {
    this.#limits.deleted(zxid, node);
    this.#memory.freeNode(node.path, node.dataLength, node.ephemeralOwner);
    this.#changes.delete(parent, node, zxid);
  }

  /** Returns the node at `path` if the client has one of `perms` there, else an error code. */
  #checked(path: string, perms: number, context: RequestContext): PendingNode | number {
    const node = path === "" ? undefined : this.#changes.get(path);
    if (node === undefined) return isValidPath(path) ? ErrorCode.noNode : ErrorCode.badArguments;
    return this.#mayDo(node, perms, context) ? node : ErrorCode.noAuth;
  }

  #mayDo(node: PendingNode, perms: number, context: RequestContext): boolean {
    return this.#skipAcl || node.acl === openAcl || isAllowed(node.acl, perms, context.authInfo);
  }
}
