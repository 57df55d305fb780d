/**
 * The body of the reply to a write, made from the result of its transaction (ZooKeeper 3.9
 * `FinalRequestProcessor`). A failed request has no body. A failed multi is the exception: its
 * reply is successful, and its results are errors.
 */
import { assert, assertDefined } from "../../../src/base/index.ts";
import type { WaitingRequest } from "../../../src/tree/index.ts";
import {
  ErrorCode,
  KeeperOpCode,
  OpCode,
  writeStat,
  type JuteWriter,
  type MultiResult,
} from "../../../src/wire/index.ts";
import { writeMultiResponse } from "../../support/reference-codecs.ts";
import type { TxnResult } from "./txn-result.ts";

/** Returns the `err` field of the reply header. */
export function replyError(type: number, result: TxnResult): number {
  return type === OpCode.multi && result.results !== undefined ? ErrorCode.ok : result.err;
}

/** Appends the reply's body for a request. */
export function writeTxnReply(
  writer: JuteWriter,
  { type, plainCreates }: WaitingRequest,
  result: TxnResult,
): void {
  if (replyError(type, result) !== ErrorCode.ok) return;
  switch (type) {
    case OpCode.create:
      writer.writeString(assertDefined(result.path, "a creation yields a path"));
      break;
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      writer.writeString(assertDefined(result.path, "a creation yields a path"));
      writeStat(writer, assertDefined(result.stat, "a creation yields a stat"));
      break;
    case OpCode.setData:
    case OpCode.setACL:
      writeStat(writer, assertDefined(result.stat, "a change yields a stat"));
      break;
    case OpCode.reconfig:
      writer.writeBuffer(assertDefined(result.data, "a reconfiguration yields its text"));
      writeStat(writer, assertDefined(result.stat, "a change yields a stat"));
      break;
    case OpCode.multi: {
      const results = assertDefined(result.results, "a multi yields results");
      writeMultiResponse(writer, plainCreates === null ? results : asAsked(results, plainCreates));
      break;
    }
    case KeeperOpCode.createIfNotExists: {
      const [created] = assertDefined(result.results, "it is a multi of one operation");
      assert(created?.type === OpCode.create, "a creation yields a path");
      writer.writeString(created.path);
      break;
    }
    default:
      break;
  }
}

/** Returns the results without the stats of `plainCreates`. */
function asAsked(
  results: readonly MultiResult[],
  plainCreates: ReadonlySet<number>,
): MultiResult[] {
  return results.map((result, index) =>
    result.type === OpCode.create2 && plainCreates.has(index)
      ? { type: OpCode.create, path: result.path }
      : result,
  );
}
