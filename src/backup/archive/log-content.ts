/** The content of a log object: a log file of ZooKeeper, compressed with zstd. */
import { promisify } from "node:util";
import { constants, zstdCompress, zstdDecompressSync } from "node:zlib";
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
import { parseBaseName, type Segment } from "../names/object-names-format.ts";
import { OBJECT_BYTES_MAX, corruptObject, readWhole, type ArchiveStore } from "../stores/store.ts";

const compress = promisify(zstdCompress);

/** A base backup's log holds all transactions committed during the snapshot transfer. */
const BASE_LOG_BYTES_MAX = 2 * 1024 * 1024 * 1024;

/** Encodes transactions, in order. @throws RangeError if they exceed the size limit of readers. */
export function encodeLog(payloads: readonly Buffer[]): Promise<Buffer> {
  const bytes = payloads.reduce(
    (sum, payload) => sum + payload.length + RECORD_OVERHEAD_BYTES,
    LOG_HEADER_BYTES,
  );
  if (bytes > BASE_LOG_BYTES_MAX) {
    throw new RangeError(`Writes during the base backup exceed ${formatLimit(BASE_LOG_BYTES_MAX)}`);
  }
  const log = Buffer.allocUnsafe(bytes);
  let offset = encodeLogHeader().copy(log);
  for (const payload of payloads) offset = encodeRecord(log, offset, payload);
  return compress(log, { params: { [constants.ZSTD_c_checksumFlag]: 1 } });
}

/** Returns the transactions of a log object. @throws BackupError `damaged` or `not-found`. */
export async function readLog(store: ArchiveStore, name: string): Promise<Buffer[]> {
  return decodeLog(store, name, await fetchLog(store, name));
}

/** Returns the compressed content of a log object. */
export function fetchLog(store: ArchiveStore, name: string): Promise<Buffer> {
  return readWhole(store, name, bytesMaxOf(name));
}

function bytesMaxOf(name: string): number {
  return parseBaseName(name) === null ? OBJECT_BYTES_MAX : BASE_LOG_BYTES_MAX;
}

function decodeLog(store: ArchiveStore, name: string, content: Buffer): Buffer[] {
  const bytesMax = bytesMaxOf(name);
  let log: Buffer;
  try {
    // The thread pool would need a round trip for each 16 KiB, and keep memory in each thread.
    log = zstdDecompressSync(content, { maxOutputLength: bytesMax });
    checkLogHeader(log);
  } catch (error) {
    const tooLong = `its uncompressed size exceeds the limit of ${formatLimit(bytesMax)}`;
    throw corruptObject(store, name, errnoOf(error) === "ERR_BUFFER_TOO_LARGE" ? tooLong : error);
  }
  const payloads: Buffer[] = [];
  for (let offset = LOG_HEADER_BYTES; offset < log.length;) {
    const verdict = decodeRecord(log, offset, log.length);
    if (verdict.kind !== "record") {
      throw corruptObject(store, name, new WireError("bad-value", `no record at offset ${offset}`));
    }
    payloads.push(verdict.payload);
    offset = verdict.end;
  }
  if (payloads.length > 0) return payloads;
  throw corruptObject(store, name, new WireError("bad-value", "it has no transaction"));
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
