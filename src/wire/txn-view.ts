/** A transaction, parsed in place. `txn.ts` has the format. */
import { KEYED_MARK } from "./exactly-once.ts";
import { JuteReader } from "./jute-reader.ts";
import { Operations, type Operation } from "./operations.ts";
import { OpCode } from "./protocol.ts";
import { DIGEST_BYTES, ERROR_BYTES, decodeTxn, readClosedPaths, unknownTxn } from "./txn.ts";
import type { DecodedTxn, TxnHeader } from "./txn.ts";
import { WireError } from "./wire-error.ts";

/** Valid until the next `read`, and while the bytes do not change. */
export class TxnView extends Operations implements TxnHeader {
  type = 0;
  /** Index of the first operation that is an error, or -1. If there is one, none takes effect. */
  firstError = -1;
  /** Offset of the `TxnDigest`, or -1. */
  digestAt = -1;
  readonly #partReader = new JuteReader();
  #start = 0;
  #end = 0;

  get clientId(): bigint {
    return this.view.getBigInt64(this.#start);
  }

  /** `isKeyedSession(clientId)`, without allocating a bigint. */
  get isKeyed(): boolean {
    return this.view.getUint8(this.#start + 1) >> 5 === KEYED_MARK;
  }

  get cxid(): number {
    return this.view.getInt32(this.#start + 8);
  }

  get zxid(): bigint {
    return this.view.getBigInt64(this.#start + 12);
  }

  get timeMs(): number {
    const at = this.#start + 20;
    return this.view.getInt32(at) * 4294967296 + this.view.getUint32(at + 4);
  }

  /**
   * Reads the payload `[start, end)` of `bytes`.
   *
   * @throws WireError if `decodeTxn` would.
   */
  read(bytes: Buffer, start: number, end: number): this {
    const reader = this.begin(bytes, start, end);
    this.#start = start;
    this.#end = end;
    this.firstError = -1;
    reader.skip(28);
    this.type = reader.readInt();
    if (this.type === OpCode.multi) this.#readParts(reader);
    else this.#readOperation(reader, this.add(this.type));
    this.digestAt = reader.remaining >= DIGEST_BYTES ? reader.offset : -1;
    return this;
  }

  get payloadBytes(): number {
    return this.#end - this.#start;
  }

  /** Returns a copy of the payload. */
  payload(): Buffer {
    return Buffer.from(this.bytes.subarray(this.#start, this.#end));
  }

  /** Returns it as objects, which stay valid. A closeSession has its present `paths`. */
  decode(): DecodedTxn {
    const decoded = decodeTxn(this.payload());
    if (decoded.txn.type !== OpCode.closeSession) return decoded;
    return { ...decoded, txn: { ...decoded.txn, paths: this.at(0).paths } };
  }

  #readParts(reader: JuteReader): void {
    for (let left = reader.readCount(8); left > 0; left--) {
      const op = this.add(reader.readInt());
      const from = reader.skipField("buffer") + 4;
      if (op.type === OpCode.error && reader.offset - from > ERROR_BYTES) this.#fail(op, 0);
      else this.#readOperation(this.#partReader.reset(this.bytes, from, reader.offset), op);
    }
  }

  #readOperation(reader: JuteReader, op: Operation): void {
    switch (op.type) {
      case OpCode.setData:
      case OpCode.reconfig:
        op.pathAt = this.#skipPath(reader);
        op.dataAt = reader.skipField("buffer");
        op.version = reader.readInt();
        break;
      case OpCode.create:
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
        this.#readCreation(reader, op);
        break;
      case OpCode.delete:
      case OpCode.deleteContainer:
        op.pathAt = this.#skipPath(reader);
        break;
      case OpCode.setACL:
      case OpCode.check:
        op.pathAt = this.#skipPath(reader);
        if (op.type === OpCode.setACL) op.acl = this.takeAcl(reader);
        op.version = reader.readInt();
        break;
      case OpCode.createSession:
        op.timeoutMs = reader.readInt();
        break;
      case OpCode.closeSession:
        op.paths = readClosedPaths(reader);
        break;
      case OpCode.error:
        this.#fail(op, reader.readInt());
        break;
      default:
        throw unknownTxn(op.type);
    }
  }

  #readCreation(reader: JuteReader, op: Operation): void {
    const isPlain = op.type === OpCode.create || op.type === OpCode.create2;
    op.pathAt = this.#skipPath(reader);
    op.dataAt = reader.skipField("buffer");
    op.acl = this.takeAcl(reader);
    op.ephemeral = isPlain && reader.readBool();
    op.parentCVersion = isPlain && reader.remaining < 4 ? -1 : reader.readInt();
    op.ttlMs = op.type === OpCode.createTTL ? reader.readLongNumber() : -1;
  }

  #skipPath(reader: JuteReader): number {
    const at = reader.skipField("string");
    if (this.view.getInt32(at) >= 0) return at;
    throw new WireError("bad-value", "Cannot decode transaction path: it is null");
  }

  #fail(op: Operation, err: number): void {
    op.err = err;
    if (this.firstError === -1) this.firstError = this.count - 1;
  }
}
