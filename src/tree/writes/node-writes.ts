/**
 * The checks of each operation on a node (ZooKeeper 3.9 `PrepRequestProcessor`). Their order is
 * ZooKeeper's, because it decides which error a client sees. Each method returns an error code, and
 * has then changed nothing. Or it returns 0, and has recorded the change and written the operation.
 */
import { ErrorCode, OpCode, Perms, dataLengthOf, openAcl } from "../../wire/index.ts";
import { isInSubtree, parentPath } from "../../wire/index.ts";
import type { Acl, CreateOp, EncodedData, Operation } from "../../wire/index.ts";
import { defaultAclSchemes, fixAcl, isAllowed, isSuper } from "../access/acl.ts";
import { TENANCY_PATH } from "../access/tenant-acls.ts";
import { CONFIG_PATH, type DataTree } from "../data-tree.ts";
import { nextCounter } from "../nodes/child-counter.ts";
import { NodeKind } from "../nodes/node-kind.ts";
import { PathKey } from "../nodes/path-key.ts";
import { createModeProblem, isEphemeral, isSequential, ownerOf } from "./create-mode.ts";
import { isDue } from "./due-nodes.ts";
import { Limits, noLimits } from "./limits.ts";
import { FootprintLimit } from "./footprint-limit.ts";
import { PendingChanges } from "./pending-changes.ts";
import type { PendingNode } from "./pending-node.ts";
import type { PrepareOptions, PrepareRequest } from "./prepare-request.ts";
import { isKeeperKey, isPermanentKey, isValidKey, hasParentPath } from "./request-checks.ts";
import { isVersion, nextVersion } from "./request-checks.ts";
import { TenantChroots } from "./tenant-chroots.ts";
import { TenantRules } from "./tenant-rules.ts";
import { TxnOutput } from "./txn-output.ts";

export class NodeWrites {
  readonly changes: PendingChanges;
  readonly limits: Limits;
  readonly memory: FootprintLimit;
  readonly output = new TxnOutput();
  /** The path of the present operation. */
  readonly path = new PathKey();
  readonly #tree: DataTree;
  readonly #clickHouse: boolean;
  readonly #skipAcl: boolean;
  readonly #extendedTypesEnabled: boolean;
  readonly #aclSchemes: Readonly<
    Record<"plain" | "withTenants" | "ofServers", ReadonlySet<string>>
  >;
  readonly #inheritingPaths: () => readonly string[];
  readonly #tenants: TenantRules | undefined;
  readonly #chroots: TenantChroots | undefined;

  constructor(tree: DataTree, options: PrepareOptions) {
    this.#tree = tree;
    this.changes = new PendingChanges(tree);
    this.#tenants = options.tenancy && new TenantRules(this.changes, options.tenancy);
    this.#chroots = options.tenancy && new TenantChroots(options.tenancy);
    this.limits = new Limits(tree, options.limits ?? noLimits, this.#tenants);
    this.memory = new FootprintLimit(tree, options.memory);
    this.#clickHouse = options.clickHouse ?? false;
    this.#skipAcl = options.skipAcl;
    this.#extendedTypesEnabled = options.extendedTypesEnabled ?? false;
    const plain = options.aclSchemes ?? defaultAclSchemes;
    const withTenants = new Set([...plain, "sasl"]);
    this.#aclSchemes = { plain, withTenants, ofServers: new Set([...withTenants, "super"]) };
    this.#inheritingPaths = options.inheritingPaths ?? (() => []);
  }

  /** Sets `path` to that of `op`, and returns it. */
  pathOf(op: Operation): PathKey {
    return this.path.setField(op.view, op.pathAt);
  }

  create(request: PrepareRequest, type: CreateOp, op: Operation): number {
    const modeProblem = createModeProblem(type, op, this.#extendedTypesEnabled);
    if (modeProblem !== 0) return modeProblem;
    const { ephemeralErr = 0 } = request;
    const ephemeral = isEphemeral(op.flags);
    if (ephemeralErr !== 0 && ephemeral) return ephemeralErr;
    const path = this.pathOf(op);
    if (!hasParentPath(path)) return ErrorCode.badArguments;
    if (this.#clickHouse && isKeeperKey(path)) return ErrorCode.badArguments;
    const asked = fixAcl(op.acl, request.authInfo, this.#schemesFor(request));
    if (asked === null) return ErrorCode.invalidAcl;
    const parent = this.changes.parentOf(path);
    if (parent === undefined) return ErrorCode.noNode;
    if (isSequential(op.flags)) path.appendSequence(parent.cversion);
    if (!this.mayDo(parent, Perms.create, request)) {
      // Kafka creates its chroot at each start, and some clients each znode above it too.
      const isChroot =
        this.#tenants !== undefined &&
        (this.#tenants.ownerOf(path)?.path === path.text ||
          this.#chroots?.liesBelow(path.text, request.authInfo) === true);
      return isChroot && this.changes.get(path) ? ErrorCode.nodeExists : ErrorCode.noAuth;
    }
    const acl = this.#granted(asked === openAcl && this.#inherits(parent) ? parent.acl : asked);
    if (acl === null) return ErrorCode.invalidAcl;
    if (!isValidKey(path)) return ErrorCode.badArguments;
    if (this.changes.get(path) !== undefined) return ErrorCode.nodeExists;
    if (parent.hasOwner && this.#tree.kindOf(parent.ephemeralOwner) === NodeKind.ephemeral) {
      return ErrorCode.noChildrenForEphemerals;
    }
    const length = dataLengthOf(op);
    if (!this.limits.allowsLength(path, length, acl)) return ErrorCode.badArguments;
    const owner = ownerOf(type, op.ttlMs, ephemeral ? request.sessionId : 0n);
    if (!this.limits.allowsNode(path, length, owner)) return ErrorCode.quotaExceeded;
    this.#exemptTenancy(request);
    if (!this.memory.takeNode(path, length, owner, acl)) return ErrorCode.quotaExceeded;
    this.limits.created(request.zxid, path, length, owner);
    const parentCVersion = nextCounter(parent.cversion);
    this.changes.countCreation(parent, parentCVersion, request.zxid);
    this.changes.create(path, op, owner, request).acl = acl;
    this.output.create(path, op, { type, acl, parentCVersion });
    return ErrorCode.ok;
  }

  delete(request: PrepareRequest, op: Operation): number {
    const path = this.pathOf(op);
    if (!hasParentPath(path) || isPermanentKey(path)) return ErrorCode.badArguments;
    const parent = this.changes.parentOf(path);
    if (parent === undefined) return ErrorCode.noNode;
    if (!this.mayDo(parent, Perms.delete, request)) return ErrorCode.noAuth;
    const node = this.changes.get(path);
    if (node === undefined) return ErrorCode.noNode;
    if (!isVersion(op.version, node.version)) return ErrorCode.badVersion;
    if (node.childCount > 0) return ErrorCode.notEmpty;
    this.#remove(parent, node, request.zxid);
    this.output.delete(OpCode.delete, path);
    return ErrorCode.ok;
  }

  /** Prepares the leader's own request to delete a container or TTL node; refuses other nodes. */
  deleteContainer(request: PrepareRequest, op: Operation): number {
    const path = this.pathOf(op);
    if (!hasParentPath(path) || isPermanentKey(path)) return ErrorCode.badArguments;
    const node = this.changes.get(path);
    if (node === undefined) return ErrorCode.noNode;
    if (node.childCount > 0) return ErrorCode.notEmpty;
    const kind = this.#tree.kindOf(node.ephemeralOwner);
    if (kind !== NodeKind.container && kind !== NodeKind.ttl) return ErrorCode.badVersion;
    // A proposal changed the node after it was found to be due, so its time starts again.
    if (kind === NodeKind.ttl && !isDue(node, request.timeMs, 0, kind)) return ErrorCode.badVersion;
    const parent = this.changes.parentOf(path);
    if (parent === undefined) return ErrorCode.noNode;
    this.#remove(parent, node, request.zxid);
    this.output.delete(OpCode.deleteContainer, path);
    return ErrorCode.ok;
  }

  /** Deletes a node without checks, and writes nothing. Sets `path`; false if there is no node. */
  removeUnchecked(path: string, zxid: bigint): boolean {
    const node = this.changes.get(this.path.setText(path));
    const parent = this.changes.parentOf(this.path);
    if (node === undefined || parent === undefined) return false;
    this.#remove(parent, node, zxid);
    return true;
  }

  setData(request: PrepareRequest, op: Operation): number {
    const path = this.pathOf(op);
    const node = this.#checked(Perms.write, request);
    if (typeof node === "number") return node;
    const length = dataLengthOf(op);
    const growth = length - node.dataLength;
    if (!this.limits.allowsGrowth(path, growth)) return ErrorCode.quotaExceeded;
    if (!isVersion(op.version, node.version)) return ErrorCode.badVersion;
    const version = nextVersion(node.version);
    if (!this.limits.allowsLength(path, length, null)) return ErrorCode.badArguments;
    this.#exemptTenancy(request);
    if (!this.memory.takeData(path, growth)) return ErrorCode.quotaExceeded;
    this.limits.grew(request.zxid, path, growth);
    this.changes.setData(node, op, version, request);
    this.output.setData(OpCode.setData, path, op, version);
    return ErrorCode.ok;
  }

  /** Prepares the last step of a reconfiguration, which writes the new configuration. */
  setConfig(request: PrepareRequest, text: EncodedData): number {
    const path = this.path.setText(CONFIG_PATH);
    const node = this.#checked(Perms.write, request);
    if (typeof node === "number") return node;
    this.changes.setData(node, text, -1, request);
    this.output.setData(OpCode.reconfig, path, text, -1);
    return ErrorCode.ok;
  }

  mayReconfigure(request: PrepareRequest): boolean {
    this.path.setText(CONFIG_PATH);
    return typeof this.#checked(Perms.write, request) !== "number";
  }

  setAcl(request: PrepareRequest, op: Operation): number {
    const path = this.pathOf(op);
    if (!isValidKey(path)) return ErrorCode.badArguments;
    const asked = fixAcl(op.acl, request.authInfo, this.#schemesFor(request));
    const acl = asked && this.#granted(asked, isSuper(request.authInfo));
    if (acl === null) return ErrorCode.invalidAcl;
    const node = this.#checked(Perms.admin, request);
    if (typeof node === "number") return node;
    if (this.#tenants?.adopts(path, acl) === true && !isSuper(request.authInfo))
      return ErrorCode.noAuth;
    if (!isVersion(op.version, node.aversion)) return ErrorCode.badVersion;
    const version = nextVersion(node.aversion);
    if (!this.limits.allowsLength(path, 0, acl)) return ErrorCode.badArguments;
    this.#exemptTenancy(request);
    if (!this.memory.takeAcl(path, acl)) return ErrorCode.quotaExceeded;
    this.changes.setAcl(node, acl, version, request.zxid);
    this.output.setAcl(path, acl, version);
    return ErrorCode.ok;
  }

  check(request: PrepareRequest, op: Operation): number {
    const path = this.pathOf(op);
    const node = this.#checked(Perms.read, request);
    if (typeof node === "number") return node;
    if (!isVersion(op.version, node.version)) return ErrorCode.badVersion;
    this.output.check(path, nextVersion(node.version));
    return ErrorCode.ok;
  }

  /** @param node - the node at `path`, or its parent. */
  mayDo(node: PendingNode, perms: number, { authInfo }: PrepareRequest): boolean {
    if (this.#tenants?.forbids(this.path, perms, authInfo) === true) return false;
    return this.#skipAcl || node.acl === openAcl || isAllowed(node.acl, perms, authInfo);
  }

  #granted(asked: readonly Acl[], mayRelease = false): readonly Acl[] | null {
    return this.#tenants === undefined ? asked : this.#tenants.grant(this.path, asked, mayRelease);
  }

  /** Session 0 belongs to no client. */
  #schemesFor({ sessionId }: PrepareRequest): ReadonlySet<string> {
    if (this.#tenants === undefined) return this.#aclSchemes.plain;
    if (sessionId === 0n) return this.#aclSchemes.ofServers;
    return this.#tenants.isOn ? this.#aclSchemes.withTenants : this.#aclSchemes.plain;
  }

  /** A full server must still be able to add and close a tenant, and to revoke one. */
  #exemptTenancy({ sessionId, authInfo }: PrepareRequest): void {
    const { path } = this;
    const isTenancy = sessionId === 0n || (path.isSystem && isInSubtree(path.text, TENANCY_PATH));
    if (isTenancy && isSuper(authInfo)) this.memory.exempt();
  }

  /** Whether the new node at `path` takes its parent's ACL in the place of the open one. */
  #inherits(parent: PendingNode): boolean {
    if (parent.acl === openAcl) return false;
    return this.#inheritingPaths().some((top) => isInSubtree(parentPath(this.path.text), top));
  }

  #remove(parent: PendingNode, node: PendingNode, zxid: bigint): void {
    const { dataLength } = node;
    const owner = node.hasOwner ? node.ephemeralOwner : 0n;
    this.limits.deleted(zxid, this.path, dataLength, owner);
    this.memory.freeNode(this.path, dataLength, owner);
    this.changes.delete(parent, node, zxid);
  }

  /** Returns the node at `path` if the client has one of `perms` there, else an error code. */
  #checked(perms: number, request: PrepareRequest): PendingNode | number {
    const { path } = this;
    const node = path.length === 0 ? undefined : this.changes.get(path);
    if (node === undefined) return isValidKey(path) ? ErrorCode.noNode : ErrorCode.badArguments;
    return this.mayDo(node, perms, request) ? node : ErrorCode.noAuth;
  }
}
