/**
 * A run is a batch of consecutive transactions, in plain log format. Replication proposes,
 * logs, acknowledges, commits and delivers whole runs (decision 0031).
 *
 * Invariants, which `readRun` checks in bytes from another server:
 * 1. A run has at least one record. Each record is whole, and has the right checksum.
 * 2. The zxids belong to one epoch, and follow each other without a gap.
 * 3. A reconfiguration is a run of its own.
 * 4. A run of several records has at most `RUN_BYTES_MAX` bytes.
 */
import { assert } from "../base/index.ts";
import { signedAdler32 } from "./adler32.ts";
import { intAt, longAt } from "./big-endian.ts";
import { JuteWriter, viewOf } from "./jute-writer.ts";
import {
  END_OF_RECORD,
  PAYLOAD_BYTES_MIN,
  RECORD_HEAD_BYTES,
  RECORD_OVERHEAD_BYTES,
  completeRecord,
  encodeRecord,
  payloadEnd,
} from "./log-record.ts";
import { OpCode } from "./protocol.ts";
import { TYPE_OFFSET, isReconfigAt } from "./reconfig-txn.ts";
import { payloadZxid } from "./txn.ts";
import { WireError } from "./wire-error.ts";
import { formatHex, zxidCounter, zxidEpoch } from "./zxid.ts";

export interface Run {
  readonly first: bigint;
  readonly last: bigint;
  /** The number of transactions. */
  readonly count: number;
  /** Whole log records. They never change. */
  readonly bytes: Buffer;
}

/** Every server accepts a packet of this size, whatever its `jute.maxbuffer` is. */
export const RUN_BYTES_MAX = 64 * 1024;

/** Offset of the zxid in a record. */
const ZXID_OFFSET = RECORD_HEAD_BYTES + 12;

/** Returns the run of one transaction. @throws WireError when the payload has no header. */
export function runOf(payload: Buffer): Run {
  const zxid = payloadZxid(payload);
  const bytes = Buffer.allocUnsafe(payload.length + RECORD_OVERHEAD_BYTES);
  encodeRecord(bytes, 0, payload);
  return { first: zxid, last: zxid, count: 1, bytes };
}

/** Batches transactions, which must be in order. */
export function* runsOf(payloads: readonly Buffer[]): Generator<Run, void, undefined> {
  const writer = new RunWriter();
  let last = 0n;
  for (const payload of payloads) {
    const zxid = payloadZxid(payload);
    const isNext = zxid === last + 1n && zxidCounter(zxid) !== 0;
    if (!isNext && writer.count > 0) yield writer.take(last);
    const fits = writer.add((out) => out.writeRaw(payload));
    if (!fits) yield* cutRun(writer.take(zxid), last).filter((run) => run !== undefined);
    last = zxid;
  }
  if (writer.count > 0) yield writer.take(last);
}

/** Returns the payloads of a run's transactions, as views. */
export function payloadsOf({ bytes }: Run): Buffer[] {
  const payloads: Buffer[] = [];
  for (let at = 0; at < bytes.length; at = payloadEnd(bytes, at) + 1) {
    payloads.push(bytes.subarray(at + RECORD_HEAD_BYTES, payloadEnd(bytes, at)));
  }
  return payloads;
}

/** Returns the payload of a run that is a reconfiguration; undefined for any other run. */
export function reconfigOf(run: Run): Buffer | undefined {
  return isReconfigAt(run.bytes, RECORD_HEAD_BYTES) ? payloadsOf(run)[0] : undefined;
}

/** False for what a server logs by itself, or for clients that change nothing. */
export function isClientWrite(type: number): boolean {
  const isSession = type === OpCode.createSession || type === OpCode.closeSession;
  return !isSession && type !== OpCode.deleteContainer && type !== OpCode.error;
}

export function hasClientWrite({ bytes }: Run): boolean {
  for (let at = 0; at < bytes.length; at = payloadEnd(bytes, at) + 1) {
    if (isClientWrite(intAt(bytes, at + RECORD_HEAD_BYTES + TYPE_OFFSET))) return true;
  }
  return false;
}

/** Returns the part of a run up to and including `zxid`, and the part after it, as views. */
export function cutRun(run: Run, zxid: bigint): [upTo: Run | undefined, after: Run | undefined] {
  const { first, last, bytes } = run;
  if (zxid < first) return [undefined, run];
  if (zxid >= last) return [run, undefined];
  const count = Number(zxid - first) + 1;
  let at = 0;
  for (let passed = 0; passed < count; passed++) at = payloadEnd(bytes, at) + 1;
  return [
    { first, last: zxid, count, bytes: bytes.subarray(0, at) },
    { first: zxid + 1n, last, count: run.count - count, bytes: bytes.subarray(at) },
  ];
}

/**
 * Checks the bytes that another server has sent as the run up to `last`. They go into the log as
 * they are, so this accepts no record that the log's reader would refuse.
 *
 * @throws WireError when they break an invariant of runs.
 */
export function readRun(last: bigint, bytes: Buffer): Run {
  const refuse = (problem: string): WireError =>
    new WireError("bad-value", `Invalid transaction batch up to ${formatHex(last)}: ${problem}`);
  const epoch = zxidEpoch(last);
  const view = viewOf(bytes);
  let count = 0;
  let counter = 0;
  let hasReconfig = false;
  for (let at = 0; at < bytes.length; at = payloadEnd(bytes, at) + 1) {
    const problem = recordProblem(bytes, view, at);
    if (problem !== undefined) throw refuse(`the record at byte ${at} ${problem}`);
    const next = view.getUint32(at + ZXID_OFFSET + 4);
    if (view.getInt32(at + ZXID_OFFSET) !== epoch || (count > 0 && next !== counter + 1)) {
      throw refuse(`${formatHex(longAt(bytes, at + ZXID_OFFSET))} is out of sequence`);
    }
    hasReconfig ||= isReconfigAt(bytes, at + RECORD_HEAD_BYTES);
    counter = next;
    count += 1;
  }
  if (count === 0 || counter !== zxidCounter(last)) throw refuse("its last zxid differs");
  if (count > 1 && hasReconfig) throw refuse("a reconfiguration cannot be batched");
  if (count > 1 && bytes.length > RUN_BYTES_MAX) {
    throw refuse(`it has ${bytes.length} bytes, at most ${RUN_BYTES_MAX} are allowed`);
  }
  return { first: longAt(bytes, ZXID_OFFSET), last, count, bytes };
}

function recordProblem(bytes: Buffer, view: DataView, at: number): string | undefined {
  const start = at + RECORD_HEAD_BYTES;
  const end = start > bytes.length ? start : payloadEnd(bytes, at);
  if (end - start < PAYLOAD_BYTES_MIN || bytes[end] !== END_OF_RECORD) return "is incomplete";
  const isRight = view.getInt32(at + 4) === signedAdler32(view, start, end);
  return isRight && view.getInt32(at) === 0 ? undefined : "has a wrong checksum";
}

/** Gathers transactions, and makes a run of them. */
export class RunWriter {
  readonly #writer = new JuteWriter(4096);
  #count = 0;

  /** The number of transactions since the last `take`. */
  get count(): number {
    return this.#count;
  }

  /**
   * Adds the transaction whose payload `write` appends. Returns false if a run of several records
   * cannot have it: the caller must then `take`, and cut it off.
   */
  add(write: (out: JuteWriter) => void): boolean {
    const writer = this.#writer;
    const start = writer.length + RECORD_HEAD_BYTES;
    writer.reserve(RECORD_HEAD_BYTES);
    write(writer);
    assert(writer.length - start >= PAYLOAD_BYTES_MIN, "a payload has a header");
    writer.patchLength(start - 4);
    writer.reserve(1);
    this.#count += 1;
    return writer.length <= RUN_BYTES_MAX && !isReconfigAt(writer.bytes, start);
  }

  /** Returns the transactions since the last call, which must be those up to `last`. */
  take(last: bigint): Run {
    const count = this.#count;
    const first = last - BigInt(count - 1);
    const bytes = this.#writer.takeCopy();
    const view = viewOf(bytes);
    this.#writer.shrink();
    this.#count = 0;
    assert(count > 0 && longAt(bytes, ZXID_OFFSET) === first, "zxids are given out in order");
    for (let at = 0, counter = zxidCounter(first); at < bytes.length; counter++) {
      assert(view.getUint32(at + ZXID_OFFSET + 4) === counter, "a run has no gaps");
      at = completeRecord(view, at);
    }
    return { first, last, count, bytes };
  }
}
