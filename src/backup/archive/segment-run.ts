/** Transactions that become one segment: they follow each other, and their times never go back. */
import { BackupError } from "../backup-error.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import { segmentName, type Segment } from "../names/object-names-format.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { encodeLog, lastPointOf, pointOfTxn } from "./log-content.ts";

/** Largest content of a segment, in bytes before its compression. */
const SEGMENT_BYTES_MAX = 8 * 1024 * 1024;

export class SegmentRun {
  readonly payloads: Buffer[] = [];
  readonly previous: bigint;
  #last: RecoveryPoint | null = null;
  #bytes = 0;

  /** @param previous zxid of the transaction before the first one. */
  constructor(previous: bigint) {
    this.previous = previous;
  }

  /** Zxid of the last transaction, or the one before the first. */
  get end(): bigint {
    return this.#last?.zxid ?? this.previous;
  }

  /** Before the compression. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Adds the next transactions, or none if they do not all fit. Their times must not go back. */
  add(payloads: readonly Buffer[]): boolean {
    const [first] = payloads;
    if (first === undefined) return true;
    const bytes = payloads.reduce((sum, { length }) => sum + length, this.#bytes);
    const last = this.#last;
    if (last !== null && (bytes > SEGMENT_BYTES_MAX || pointOfTxn(first).timeMs < last.timeMs)) {
      return false;
    }
    for (const payload of payloads) this.payloads.push(payload);
    this.#last = lastPointOf(payloads);
    this.#bytes = bytes;
    return true;
  }

  /**
   * Writes the segment, which must not be empty. `isNew` is false if its name was taken: another
   * writer has the same transactions.
   *
   * @param damaged the names of segments that it may replace. It also replaces a truncated one.
   */
  async write(
    store: ArchiveStore,
    ensemble: string,
    damaged?: ReadonlySet<string>,
  ): Promise<Segment & { isNew: boolean }> {
    const { payloads, previous } = this;
    const content = await encodeLog(payloads);
    const first = pointOfTxn(payloads[0]!);
    const last = lastPointOf(payloads);
    const segment = { first, last, previous, bytes: content.length };
    const name = segmentName(ensemble, segment);
    const create = (): Promise<boolean> => store.create(name, [content], last);
    const isReported = damaged?.has(name) === true;
    let isNew = await create().catch(nullIfTruncated);
    if (isNew === null || (!isNew && isReported)) {
      await store.remove(name).catch(() => undefined);
      // If known corruption cannot be deleted, the next restore test triggers a new base backup.
      isNew = await (isReported ? create().catch(nullIfTruncated) : create());
    }
    return { name, ...segment, isNew: isNew === true };
  }
}

function nullIfTruncated(error: unknown): null {
  if (error instanceof BackupError && error.code === "damaged") return null;
  throw error;
}
