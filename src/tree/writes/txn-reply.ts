/**
 * The reply to a write, written from the rows of its nodes while its transaction is applied
 * (ZooKeeper 3.9 `FinalRequestProcessor`). A failed request has no body. A failed multi is the
 * exception: its reply is successful, and its results are errors.
 */
import { ErrorCode, JuteWriter, KeeperOpCode, OpCode, isCreateOp } from "../../wire/index.ts";
import { writeMultiHeader, type Operation } from "../../wire/index.ts";
import { ZNode, writeNodeStat } from "../nodes/znode.ts";

/**
 * Versions of `check` parts that mark how to read the results of ClickHouse Keeper's operations.
 * Nodes never reach these versions, because theirs count up from 0.
 */
export const KeeperMark = {
  /** The operation found a node at this path and created none; its result is the path. */
  present: -0x7fff_0001,
  /** The deletes from here to `endOfRemoval` are one operation with one result. */
  removal: -0x7fff_0002,
  endOfRemoval: -0x7fff_0003,
} as const;

/** The node that an operation has created or changed, else 0 or an error code. */
export type Outcome = ZNode | number;

/** The request that waits for a transaction. */
export interface WaitingRequest {
  readonly type: number;
  /**
   * For a multi with a create2, the positions of the creations that want no stat; all others get
   * one, however they are logged. Otherwise null.
   */
  readonly plainCreates: ReadonlySet<number> | null;
}

/** Serves one request after the other. */
export class TxnReply {
  /** The code for the reply's header. */
  err = 0;
  /** Watch events go to the client while the body is written, so it has a buffer of its own. */
  readonly #body = new JuteWriter();
  #type = 0;
  #plainCreates: ReadonlySet<number> | null = null;
  #resultCount = 0;
  #isInRemoval = false;

  begin({ type, plainCreates }: WaitingRequest): this {
    this.err = ErrorCode.ok;
    this.#body.rewind(0);
    this.#body.shrink();
    this.#type = type;
    this.#plainCreates = plainCreates;
    this.#resultCount = 0;
    this.#isInRemoval = false;
    return this;
  }

  /** Appends the body. */
  writeTo(out: JuteWriter): void {
    out.writeBytesOf(this.#body.reserve(0), 0, this.#body.length);
  }

  toLatin1(): string {
    return this.#body.peek().toString("latin1");
  }

  /** Takes the outcome of a transaction that is no multi. */
  single(op: Operation, outcome: Outcome): void {
    if (!(outcome instanceof ZNode)) {
      this.err = outcome;
      return;
    }
    if (isCreateOp(op.type)) this.#writeField(op.view, op.pathAt);
    else if (op.type === OpCode.reconfig) this.#writeField(op.view, op.dataAt);
    if (op.type !== OpCode.create) writeNodeStat(this.#body, outcome);
  }

  /** Takes the outcome of the next part of a multi. Marked parts make one result of several. */
  part(op: Operation, outcome: Outcome): void {
    const mark = op.type === OpCode.check ? op.version : 0;
    if (mark === KeeperMark.removal) this.#isInRemoval = true;
    else if (mark === KeeperMark.endOfRemoval) this.#isInRemoval = false;
    if (this.#isInRemoval) return;
    if (this.#type === OpCode.multi) this.#writeResult(op, outcome, mark === KeeperMark.present);
    else if (typeof outcome === "number" && outcome !== ErrorCode.ok) this.err = outcome;
    else if (this.#type === KeeperOpCode.createIfNotExists) this.#writeField(op.view, op.pathAt);
    this.#resultCount += 1;
  }

  /** Takes the code of the next part of a multi that has failed. */
  failedPart(err: number): void {
    if (this.#type === OpCode.multi) this.#writeError(err);
  }

  endMulti(): void {
    if (this.#type === OpCode.multi) writeMultiHeader(this.#body, -1, true, -1);
  }

  #writeResult(op: Operation, outcome: Outcome, isPresent: boolean): void {
    const body = this.#body;
    if (!(outcome instanceof ZNode)) {
      if (outcome !== ErrorCode.ok) this.#writeError(outcome);
      else if (isPresent) this.#writeCreated(OpCode.create, op);
      else writeMultiHeader(body, op.type === OpCode.check ? op.type : OpCode.delete, false, 0);
      return;
    }
    if (isCreateOp(op.type)) {
      const isPlain = this.#plainCreates?.has(this.#resultCount) ?? op.type === OpCode.create;
      this.#writeCreated(isPlain ? OpCode.create : OpCode.create2, op);
      if (isPlain) return;
    } else writeMultiHeader(body, OpCode.setData, false, 0);
    writeNodeStat(body, outcome);
  }

  #writeCreated(type: number, op: Operation): void {
    writeMultiHeader(this.#body, type, false, 0);
    this.#writeField(op.view, op.pathAt);
  }

  #writeError(err: number): void {
    writeMultiHeader(this.#body, OpCode.error, false, err);
    this.#body.writeInt(err);
  }

  #writeField(view: DataView, at: number): void {
    this.#body.writeBytesOf(view, at, at + 4 + Math.max(0, view.getInt32(at)));
  }
}
