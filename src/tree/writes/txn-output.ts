/** Writes the payload of one transaction after the other (`wire/txn.ts` has the format). */
import { JuteWriter, OPEN_ACL_VIEW, OpCode, ErrorCode, openAcl } from "../../wire/index.ts";
import { copyData, dataLengthOf, writeAcl } from "../../wire/index.ts";
import type { Acl, CreateOp, EncodedData, Operation } from "../../wire/index.ts";
import { DIGEST_VERSION, type TreeDigest } from "../digest.ts";
import type { PathKey } from "../nodes/path-key.ts";
import { isEphemeral } from "./create-mode.ts";
import type { PrepareRequest } from "./prepare-request.ts";
import { OPERATION_BYTES, bytesLeftAfter } from "./txn-size.ts";

const HEADER_BYTES = 32;

/** What the leader has decided about a new node. */
export interface Creation {
  readonly type: CreateOp;
  readonly acl: readonly Acl[];
  /** The parent's stored cversion after the creation. */
  readonly parentCVersion: number;
}

export class TxnOutput {
  /** What the operations of a multi have left of its limit, in bytes. */
  room = 0;
  #out = new JuteWriter();
  /** Offset of the header's last field, the type. */
  #typeAt = 0;
  /** The operations of a multi so far; -1 outside a multi. */
  #count = -1;
  #lengthAt = 0;

  /** Begins the transaction for `request` at the end of `out`. */
  begin(out: JuteWriter, request: PrepareRequest): void {
    if (out !== this.#out) this.#out = out;
    this.#count = -1;
    this.room = 0;
    const at = out.length;
    const view = out.reserve(20);
    view.setBigInt64(at, request.sessionId);
    view.setInt32(at + 8, request.cxid);
    view.setBigInt64(at + 12, request.zxid);
    out.writeLongNumber(request.timeMs);
    out.reserveInt();
    this.#typeAt = at + HEADER_BYTES - 4;
  }

  beginMulti(room: number): void {
    this.#restart(OpCode.multi);
    this.#out.writeInt(0);
    this.#count = 0;
    this.room = room;
  }

  /** Ends a transaction that is no error. */
  end(digest: TreeDigest): void {
    if (this.#count > 0) this.#out.patchInt(this.#typeAt + 4, this.#count);
    this.#out.writeInt(DIGEST_VERSION);
    digest.writeTo(this.#out);
  }

  /** Ends the transaction as an error, whatever was written. */
  fail(err: number): void {
    this.#restart(OpCode.error);
    this.#out.writeInt(err);
  }

  /**
   * Replaces the parts of a multi by errors. Operations before the failing one get the code 0.
   * Those after it get `runtimeInconsistency`, because they were never tried.
   */
  failMulti(count: number, failedIndex: number, err: number): void {
    this.beginMulti(0);
    for (let index = 0; index < count; index++) {
      const other = index < failedIndex ? ErrorCode.ok : ErrorCode.runtimeInconsistency;
      this.#open(OpCode.error).writeInt(index === failedIndex ? err : other);
      this.#close();
    }
  }

  /** Counts an operation that fails, which needs room as well. */
  countFailure(): void {
    this.room -= OPERATION_BYTES;
  }

  create(path: PathKey, op: Operation, { type, acl, parentCVersion }: Creation): void {
    const out = this.#open(type);
    path.appendTo(out);
    this.#writeData(op);
    this.#writeAcl(acl);
    if (type === OpCode.create || type === OpCode.create2) out.writeBool(isEphemeral(op.flags));
    out.writeInt(parentCVersion);
    if (type === OpCode.createTTL) out.writeLongNumber(op.ttlMs);
    this.#closeNode(path, dataLengthOf(op), acl);
  }

  /** @param type delete or deleteContainer. */
  delete(type: number, path: PathKey): void {
    path.appendTo(this.#open(type));
    this.#closeNode(path, 0, null);
  }

  /** @param type setData or reconfig. */
  setData(type: number, path: PathKey, data: EncodedData, version: number): void {
    const out = this.#open(type);
    path.appendTo(out);
    this.#writeData(data);
    out.writeInt(version);
    this.#closeNode(path, dataLengthOf(data), null);
  }

  setAcl(path: PathKey, acl: readonly Acl[], version: number): void {
    const out = this.#open(OpCode.setACL);
    path.appendTo(out);
    this.#writeAcl(acl);
    out.writeInt(version);
    this.#closeNode(path, 0, acl);
  }

  check(path: PathKey, version: number): void {
    const out = this.#open(OpCode.check);
    path.appendTo(out);
    out.writeInt(version);
    this.#closeNode(path, 0, null);
  }

  createSession(timeoutMs: number): void {
    this.#open(OpCode.createSession).writeInt(timeoutMs);
  }

  closeSession(paths: readonly string[] | null): void {
    const out = this.#open(OpCode.closeSession);
    if (paths === null) return;
    out.writeInt(paths.length);
    for (const path of paths) out.writeString(path);
  }

  #restart(type: number): void {
    this.#out.rewind(this.#typeAt);
    this.#out.writeInt(type);
  }

  #open(type: number): JuteWriter {
    const out = this.#out;
    if (this.#count === -1) {
      out.patchInt(this.#typeAt, type);
      return out;
    }
    this.#count += 1;
    out.writeInt(type);
    this.#lengthAt = out.reserveInt();
    return out;
  }

  #close(): void {
    this.#out.patchLength(this.#lengthAt);
  }

  #closeNode(path: PathKey, dataLength: number, acl: readonly Acl[] | null): void {
    if (this.#count === -1) return;
    this.#close();
    this.room = bytesLeftAfter(this.room - dataLength, path, acl);
  }

  #writeData(data: EncodedData): void {
    const at = this.#out.length;
    copyData(data, this.#out.reserve(4 + dataLengthOf(data)), at);
  }

  #writeAcl(acl: readonly Acl[]): void {
    if (acl === openAcl) this.#out.writeBytesOf(OPEN_ACL_VIEW, 0, OPEN_ACL_VIEW.byteLength);
    else writeAcl(this.#out, acl);
  }
}
