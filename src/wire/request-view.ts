/** A write request, parsed in place. See `requests.ts`, `multi.ts` and `keeper-ops.ts`. */
import type { JuteReader } from "./jute-reader.ts";
import { KeeperOpCode } from "./keeper-ops.ts";
import { isCreateOp, notInMulti } from "./multi.ts";
import { isKeeperWrite } from "./op-table.ts";
import { Operations } from "./operations.ts";
import { OpCode } from "./protocol.ts";
import { readStat } from "./records.ts";

/** Valid until the next `read`, and while the bytes do not change. */
export class RequestView extends Operations {
  /**
   * Reads the body of a multi, or of a request that changes one node. The limit of a
   * removeRecursive is in `version`.
   *
   * @param withKeeperOps whether a multi may hold ClickHouse Keeper's operations.
   * @throws WireError if the body cannot be read.
   */
  read(type: number, body: Buffer, withKeeperOps: boolean): this {
    const reader = this.begin(body, 0, body.length);
    if (type !== OpCode.multi) {
      this.#readOperation(reader, type);
      return this;
    }
    for (;;) {
      const partType = reader.readInt();
      const done = reader.readBool();
      reader.skip(4);
      if (done) return this;
      if (!isMultiOp(partType) && !(withKeeperOps && isKeeperWrite(partType))) {
        throw notInMulti(partType);
      }
      this.#readOperation(reader, partType);
    }
  }

  #readOperation(reader: JuteReader, type: number): void {
    const op = this.add(type);
    op.pathAt = reader.skipField("string");
    if (type === OpCode.setData) {
      op.dataAt = reader.skipField("buffer");
      op.version = reader.readInt();
    } else if (isCreateOp(type) || type === KeeperOpCode.createIfNotExists) {
      op.dataAt = reader.skipField("buffer");
      op.acl = this.takeAcl(reader);
      op.flags = reader.readInt();
      op.ttlMs = type === OpCode.createTTL ? reader.readLongNumber() : -1;
    } else if (type !== OpCode.deleteContainer) {
      if (type === OpCode.setACL) op.acl = this.takeAcl(reader);
      op.version = reader.readInt();
      if (type === KeeperOpCode.checkStat) op.stat = readStat(reader);
    }
  }
}

function isMultiOp(type: number): boolean {
  return (
    type === OpCode.setData || type === OpCode.delete || type === OpCode.check || isCreateOp(type)
  );
}
