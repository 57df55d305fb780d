/**
 * Turns requests into transactions: the leader's half of every write (ZooKeeper 3.9
 * `PrepRequestProcessor`). The leader checks a request against the tree as it will be after all
 * earlier proposals. The transaction contains only what to do, or that the request failed, so that
 * all servers record the same outcome. The caller checks sessions, and who may send internal
 * operations (createSession, deleteContainer); if one of these checks fails, it calls `refuse`.
 *
 * A request is parsed in place, and its transaction is encoded directly.
 */
import { ErrorCode, JuteReader, OpCode, RequestView, WireError } from "../../wire/index.ts";
import { encodeData, formatQuorumConfig, isCreateOp, isKeeperWrite } from "../../wire/index.ts";
import { INVITATION_VERSION, readReconfigRequest } from "../../wire/index.ts";
import type { JuteWriter, Operation, QuorumConfig, ReconfigRequest } from "../../wire/index.ts";
import type { DataTree } from "../data-tree.ts";
import { hasKnownFlags, multiCreateType } from "./create-mode.ts";
import { prepareKeeperOp } from "./keeper-prepare.ts";
import { nextConfig } from "./next-config.ts";
import { NodeWrites } from "./node-writes.ts";
import type {
  AskedConfig,
  PrepareOptions,
  PrepareRequest,
  ReconfigGate,
} from "./prepare-request.ts";

/** Prepares requests one at a time, against the tree as it will be. */
export class Preparer {
  readonly #nodes: NodeWrites;
  readonly #reconfigGate: ReconfigGate | undefined;
  readonly #clickHouse: boolean;
  readonly #listsClosedNodes: boolean;
  readonly #multiCreate2: boolean;
  readonly #view = new RequestView();

  constructor(tree: DataTree, options: PrepareOptions) {
    this.#nodes = new NodeWrites(tree, options);
    this.#reconfigGate = options.reconfig;
    this.#clickHouse = options.clickHouse ?? false;
    this.#listsClosedNodes = options.listsClosedNodes ?? true;
    this.#multiCreate2 = options.multiCreate2 ?? true;
  }

  /** Number of node changes that are proposed but not applied yet. */
  get pendingCount(): number {
    return this.#nodes.changes.count;
  }

  /**
   * Appends the payload of the transaction for a request to `out`, and from then on expects it to
   * be applied. A request that fails, or cannot be decoded, becomes an error transaction and does
   * not throw.
   */
  prepare(request: PrepareRequest, out: JuteWriter): void {
    const { changes, memory, output } = this.#nodes;
    memory.begin(false);
    output.begin(out, request);
    const err = this.#readAndPrepare(request);
    if (err !== ErrorCode.ok) {
      output.fail(err);
      return;
    }
    memory.proposed(request.zxid);
    output.end(changes.digest);
  }

  /** Appends the error transaction for a request that fails for a reason outside the tree. */
  refuse(request: PrepareRequest, err: number, out: JuteWriter): void {
    this.#nodes.output.begin(out, request);
    this.#nodes.output.fail(err);
  }

  /** Returns what a reconfiguration asks for; undefined if it is invalid or not permitted. */
  authorisedConfig(request: PrepareRequest): AskedConfig | undefined {
    if (!this.#nodes.mayReconfigure(request)) return undefined;
    try {
      const change = readReconfigRequest(new JuteReader(request.body));
      const isInvitation = change.fromVersion === INVITATION_VERSION;
      const fromVersion = isInvitation ? -1n : change.fromVersion;
      const next = this.#nextConfig({ ...change, fromVersion }, request);
      return typeof next === "number" ? undefined : { next, isInvitation };
    } catch (error) {
      if (error instanceof WireError) return undefined;
      throw error;
    }
  }

  /** Drops the pending changes up to `zxid`, because the tree has applied them. */
  applied(zxid: bigint): void {
    const { changes, limits, memory } = this.#nodes;
    // Limits and memory count only what also changes a node.
    if (changes.count === 0) return;
    changes.applied(zxid);
    limits.applied(zxid);
    memory.applied(zxid);
  }

  #readAndPrepare(request: PrepareRequest): number {
    const { type } = request;
    const nodes = this.#nodes;
    try {
      if (isCreateOp(type)) return nodes.create(request, type, this.#read(request).at(0));
      switch (type) {
        case OpCode.setData:
          return nodes.setData(request, this.#read(request).at(0));
        case OpCode.delete:
          return nodes.delete(request, this.#read(request).at(0));
        case OpCode.multi:
          return this.#multi(request, this.#read(request));
        case OpCode.deleteContainer:
          return nodes.deleteContainer(request, this.#read(request).at(0));
        case OpCode.setACL:
          return nodes.setAcl(request, this.#read(request).at(0));
        case OpCode.createSession:
          nodes.output.createSession(new JuteReader(request.body).readInt());
          return ErrorCode.ok;
        case OpCode.closeSession:
          return this.#closeSession(request);
        case OpCode.reconfig:
          return this.#reconfig(request);
        default:
          if (!this.#takesKeeperOps(request) || !isKeeperWrite(type))
            return ErrorCode.unimplemented;
          return this.#multi(request, this.#read(request));
      }
    } catch (error) {
      if (error instanceof WireError) return ErrorCode.marshallingError;
      throw error;
    }
  }

  #read(request: PrepareRequest): RequestView {
    return this.#view.read(request.type, request.body, this.#takesKeeperOps(request));
  }

  #takesKeeperOps({ hasKeeperOps = false }: PrepareRequest): boolean {
    return hasKeeperOps || this.#clickHouse;
  }

  /** Checks the ACL last: a client without permission first learns what else is wrong. */
  #reconfig(request: PrepareRequest): number {
    const next = this.#nextConfig(readReconfigRequest(new JuteReader(request.body)), request);
    if (typeof next === "number") return next;
    const refusal = this.#reconfigGate?.refusal(next) ?? ErrorCode.ok;
    if (refusal !== ErrorCode.ok) return refusal;
    return this.#nodes.setConfig(request, encodeData(Buffer.from(formatQuorumConfig(next))));
  }

  #nextConfig(change: ReconfigRequest, { zxid }: PrepareRequest): QuorumConfig | number {
    const gate = this.#reconfigGate;
    if (gate === undefined) return ErrorCode.reconfigDisabled;
    const problem = gate.problem();
    if (problem !== ErrorCode.ok) return problem;
    const { votersMin } = gate;
    return nextConfig(change, { current: gate.current(), version: zxid, votersMin });
  }

  /** Prepares all operations or none: a failure undoes the pending changes of the whole multi. */
  #multi(request: PrepareRequest, ops: RequestView): number {
    for (let index = 0; index < ops.count; index++) {
      if (!hasKnownFlags(ops.at(index))) return ErrorCode.marshallingError;
    }
    const { changes, limits, memory, output } = this.#nodes;
    let growingIndex = 0;
    changes.begin();
    memory.begin(true);
    output.beginMulti(limits.txnBytesMax);
    for (let index = 0; index < ops.count; index++) {
      if (!memory.hasGrown) growingIndex = index;
      const err = this.#multiOp(request, ops.at(index));
      if (err !== ErrorCode.ok) output.countFailure();
      if (output.room < 0) return this.#failMulti(request, index, ErrorCode.badArguments);
      if (err !== ErrorCode.ok) return this.#failMulti(request, index, err);
    }
    if (memory.fits()) return ErrorCode.ok;
    return this.#failMulti(request, growingIndex, ErrorCode.quotaExceeded);
  }

  /** An operation that the server, not the client, put into a multi fails with a plain error. */
  #failMulti({ type, zxid }: PrepareRequest, index: number, err: number): number {
    const { changes, limits, memory, output } = this.#nodes;
    changes.rollBack();
    limits.rollBack(zxid);
    memory.begin(false);
    if (type !== OpCode.multi) return err;
    output.failMulti(this.#view.count, index, err);
    return ErrorCode.ok;
  }

  #multiOp(request: PrepareRequest, op: Operation): number {
    const nodes = this.#nodes;
    const { type } = op;
    if (type === OpCode.setData) return nodes.setData(request, op);
    if (type === OpCode.delete) return nodes.delete(request, op);
    if (type === OpCode.check) return nodes.check(request, op);
    if (!isCreateOp(type)) return prepareKeeperOp(nodes, request, op);
    return nodes.create(request, multiCreateType(type, op.flags, this.#multiCreate2), op);
  }

  #closeSession({ sessionId, zxid }: PrepareRequest): number {
    const nodes = this.#nodes;
    const paths = nodes.changes.ephemeralsOf(sessionId, nodes.limits.changesNodesOf(sessionId));
    for (const path of paths) nodes.removeUnchecked(path, zxid);
    nodes.output.closeSession(this.#listsClosedNodes ? paths : null);
    return ErrorCode.ok;
  }
}
