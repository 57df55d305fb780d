/** The content of a log object: a log file of ZooKeeper, compressed with zstd. */
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { constants, createZstdDecompress, zstdCompress, zstdDecompressSync } from "node:zlib";
import { errnoOf, formatLimit } from "../../base/index.ts";
import {
  LOG_HEADER_BYTES,
  checkLogHeader,
  decodeRecord,
  encodeLogHeader,
  isNextZxid,
} from "../../storage/index.ts";
import {
  RECORD_OVERHEAD_BYTES,
  encodeRecord,
  JuteReader,
  WireError,
  formatHex,
  payloadZxid,
  readTxnHeader,
} from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { Segment } from "../names/object-names-format.ts";
import { OBJECT_BYTES_MAX, corruptObject, readWhole, type ArchiveStore } from "../stores/store.ts";

const compress = promisify(zstdCompress);

/** Encodes transactions, in order. */
export function encodeLog(payloads: readonly Buffer[]): Promise<Buffer> {
  const bytes = payloads.reduce(
    (sum, payload) => sum + payload.length + RECORD_OVERHEAD_BYTES,
    LOG_HEADER_BYTES,
  );
  const log = Buffer.allocUnsafe(bytes);
  let offset = encodeLogHeader().copy(log);
  for (const payload of payloads) offset = encodeRecord(log, offset, payload);
  return compress(log, { params: { [constants.ZSTD_c_checksumFlag]: 1 } });
}

/** Returns the transactions of a segment. @throws BackupError `damaged` or `not-found`. */
export async function readLog(store: ArchiveStore, name: string): Promise<Buffer[]> {
  return decodeLog(store, name, await fetchLog(store, name));
}

/** Returns the compressed content of a log object. */
export function fetchLog(store: ArchiveStore, name: string): Promise<Buffer> {
  return readWhole(store, name, OBJECT_BYTES_MAX);
}

function decodeLog(store: ArchiveStore, name: string, content: Buffer): Buffer[] {
  try {
    // The thread pool would need a round trip for each 16 KiB, and keep memory in each thread.
    const log = zstdDecompressSync(content, { maxOutputLength: OBJECT_BYTES_MAX });
    const { payloads } = splitRecords(log, 0, true);
    if (payloads.length > 0) return payloads;
  } catch (error) {
    const tooLong = `its uncompressed size exceeds the limit of ${formatLimit(OBJECT_BYTES_MAX)}`;
    throw corruptObject(store, name, errnoOf(error) === "ERR_BUFFER_TOO_LARGE" ? tooLong : error);
  }
  throw corruptObject(store, name, "it has no transaction");
}

/** Returns the whole records in the bytes from a log's `offset`, their end, and the next length. */
function splitRecords(bytes: Buffer, offset: number, isLast: boolean) {
  if (offset === 0) checkLogHeader(bytes);
  const payloads: Buffer[] = [];
  let end = offset === 0 ? LOG_HEADER_BYTES : 0;
  while (end < bytes.length) {
    const verdict = decodeRecord(bytes, end, bytes.length);
    if (verdict.kind === "incomplete" && !isLast) return { payloads, end, next: verdict.bytes };
    if (verdict.kind !== "record") {
      throw new WireError("bad-value", `no record at offset ${offset + end}`);
    }
    payloads.push(verdict.payload);
    ({ end } = verdict);
  }
  return { payloads, end, next: 0 };
}

/** Yields the transactions of a base backup's log in batches, because it may be huge. */
export async function* streamLog(store: ArchiveStore, name: string): AsyncGenerator<Buffer[]> {
  const unpacked = createZstdDecompress({ chunkSize: 256 * 1024 });
  const feeding = pipeline(store.read(name), unpacked);
  feeding.catch(() => undefined);
  let rest: Buffer[] = [];
  let offset = 0;
  let missing = LOG_HEADER_BYTES;
  try {
    for await (const chunk of unpacked.iterator({ destroyOnReturn: false })) {
      rest.push(chunk as Buffer);
      if ((missing -= (chunk as Buffer).length) > 0) continue;
      const bytes = Buffer.concat(rest);
      const { payloads, end, next } = splitRecords(bytes, offset, false);
      [rest, offset, missing] = [[bytes.subarray(end)], offset + end, end + next - bytes.length];
      if (payloads.length > 0) yield payloads;
    }
    await feeding;
    splitRecords(Buffer.concat(rest), offset, true);
  } catch (error) {
    const isContent = error instanceof WireError || /^Z(STD)?_/u.test(errnoOf(error) ?? "");
    throw isContent ? corruptObject(store, name, error) : error;
  } finally {
    unpacked.destroy();
  }
}

/** Reads a base backup's log to its end. Returns its first and last transaction. */
export async function scanLog(
  store: ArchiveStore,
  name: string,
  visit?: (payload: Buffer) => void,
): Promise<Pick<Segment, "first" | "last">> {
  let ends: Pick<Segment, "first" | "last"> | undefined;
  for await (const payloads of streamLog(store, name)) {
    for (const payload of payloads) visit?.(payload);
    ends = { first: ends?.first ?? pointOfTxn(payloads[0]!), last: lastPointOf(payloads) };
  }
  if (ends === undefined) throw corruptObject(store, name, "it has no transaction");
  return ends;
}

/** Returns a segment's transactions, after checking them against its name. */
export function decodeSegment(store: ArchiveStore, segment: Segment, content: Buffer): Buffer[] {
  const { name, first, last, old } = segment;
  const payloads = decodeLog(store, name, content);
  const isSame = (payload: Buffer | undefined, { zxid, timeMs }: RecoveryPoint): boolean => {
    const found = payload === undefined ? null : pointOfTxn(payload);
    return found?.zxid === zxid && found.timeMs === timeMs;
  };
  const isNamed =
    isSame(payloads[0], first) && (old !== undefined || isSame(payloads.at(-1), last));
  if (!isNamed) throw misplaced(store, name);
  const zxids = payloads.map(payloadZxid);
  const at = zxids.findIndex((zxid, index) => index > 0 && !isNextZxid(zxids[index - 1]!, zxid));
  if (at === -1) return payloads;
  throw corruptObject(store, name, `it lacks the transactions before ${formatHex(zxids[at]!)}`);
}

export function pointOfTxn(payload: Buffer): RecoveryPoint {
  const { zxid, timeMs } = readTxnHeader(new JuteReader(payload));
  return { zxid, timeMs };
}

/** @param payloads one at least. */
export function lastPointOf(payloads: readonly Buffer[]): RecoveryPoint {
  return pointOfTxn(payloads[payloads.length - 1]!);
}

/** Returns the transactions on both sides of each place where the clock went back. */
export function findClockSteps(points: readonly RecoveryPoint[]): RecoveryPoint[] {
  return points.flatMap((point, index) => {
    const before = points[index - 1];
    return before !== undefined && before.timeMs > point.timeMs ? [before, point] : [];
  });
}

/** Whether a read has failed only because the reader has no key for the object. */
export function isKeyMissing(error: unknown): boolean {
  return error instanceof BackupError && error.code === "usage";
}

export function misplaced(store: ArchiveStore, name: string): BackupError {
  return corruptObject(store, name, "its transactions do not match its name");
}
