/** Reads the archived transactions of a history, once and in order, past holes and corruption. */
import { toError } from "../../base/index.ts";
import { payloadZxid } from "../../wire/index.ts";
import { compareZxids } from "../names/recovery-point.ts";
import type { Segment } from "../names/object-names-format.ts";
import type { ArchiveReader } from "./archive-reader.ts";
import type { Archive } from "./archive.ts";
import { isKeyMissing, scanLog } from "./log-content.ts";
import { readSegments } from "./read-logs.ts";
import { chainFrom } from "./recovery-ranges.ts";
import { objectsBetween } from "./segment-packs.ts";

export interface ArchivedTxn {
  readonly payload: Buffer;
  /** Zxid of the transaction before it, which may be missing. */
  readonly previous: bigint;
}

/**
 * Yields the transactions after `zxid`. The reader notes the objects that fail.
 *
 * @param upTo no object after this transaction is read.
 */
export async function* readTransactions(
  reader: ArchiveReader,
  zxid = 0n,
  upTo?: bigint,
): AsyncGenerator<ArchivedTxn> {
  let reached = zxid;
  for (let isDone = false; !isDone;) {
    isDone = true;
    const logs = await withBaseLogs(reader, reached, upTo);
    reader.requireAvailable(reached + 1n);
    const wanted = objectsBetween(chainFrom(logs, reached, true), reached, upTo);
    for await (const read of readSegments(reader.store, wanted)) {
      const { segment, payloads, error } = read;
      if (error !== null) {
        await reader.reject({ name: segment.name, zxid: segment.first.zxid, error });
        reader.requireAvailable(segment.first.zxid);
        // Without the key, the others would fail too.
        isDone = isKeyMissing(error);
        break;
      }
      let { previous } = segment;
      for (const payload of payloads) {
        const next = payloadZxid(payload);
        if (next > reached) {
          reached = next;
          yield { payload, previous };
        }
        previous = next;
      }
    }
  }
}

/** Returns the archive with the logs of its bases among its segments, where no segment has them. */
async function withBaseLogs(reader: ArchiveReader, zxid: bigint, upTo?: bigint): Promise<Archive> {
  const logs: Segment[] = [];
  const chain = chainFrom(reader.archive, zxid, true);
  for (const { log, zxid: previous, exactFrom } of reader.archive.bases) {
    if (log === null || exactFrom <= zxid || reader.archive.damage.has(log.name)) continue;
    if (previous >= (upTo ?? Infinity)) continue;
    if (chain.some((each) => each.previous <= previous && exactFrom <= each.last.zxid)) continue;
    const { name, bytes } = log;
    try {
      logs.push({ name, bytes, previous, ...(await scanLog(reader.store, name)) });
    } catch (error) {
      await reader.reject({ name, zxid: exactFrom, error: toError(error) });
    }
  }
  const segments = [...reader.archive.segments, ...logs];
  segments.sort((left, right) => compareZxids(left.previous, right.previous));
  return { ...reader.archive, segments };
}
