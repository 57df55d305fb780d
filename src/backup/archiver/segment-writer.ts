/**
 * Writes committed transactions to an archive, segment after segment. Several archivers may follow
 * one ensemble without knowing of each other. Their segments overlap, and readers take either.
 */
import { SegmentRun } from "../archive/segment-run.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { RecentSegments } from "./recent-segments.ts";

export class SegmentWriter {
  readonly recent: RecentSegments;
  /** Bytes that are not in the archive yet. */
  waitingBytes = 0;
  readonly #store: ArchiveStore;
  readonly #ensemble: string;
  readonly #damaged: ReadonlySet<string>;
  /** New transactions go to the last run, unless it is being written. */
  readonly #runs: SegmentRun[] = [];
  #writing: SegmentRun | undefined;
  #archivedTo: bigint;
  #archived: RecoveryPoint | null = null;

  /**
   * @param archivedTo zxid of the last transaction that the archive has.
   * @param damaged the names of segments that a new one may replace.
   */
  constructor(
    store: ArchiveStore,
    ensemble: string,
    archivedTo: bigint,
    damaged: ReadonlySet<string> = new Set(),
  ) {
    this.#store = store;
    this.#ensemble = ensemble;
    this.#archivedTo = archivedTo;
    this.#damaged = damaged;
    this.recent = new RecentSegments(store, ensemble);
  }

  get archivedTo(): bigint {
    return this.#archivedTo;
  }

  /** The last transaction that was added and is in the archive; null before the first. */
  get archived(): RecoveryPoint | null {
    return this.#archived;
  }

  add(payload: Buffer): void {
    this.waitingBytes += payload.length;
    const last = this.#runs.at(-1);
    if (last !== this.#writing && last?.add([payload]) === true) return;
    const run = new SegmentRun(last?.end ?? this.#archivedTo);
    run.add([payload]);
    this.#runs.push(run);
  }

  /** Writes all that was added before the call. Calls must not overlap. */
  async flush(): Promise<void> {
    for (const run of [...this.#runs]) {
      this.#writing = run;
      const segment = await run.write(this.#store, this.#ensemble, this.#damaged);
      this.#runs.shift();
      this.waitingBytes -= run.bytes;
      this.#archivedTo = segment.last.zxid;
      this.#archived = segment.last;
      this.recent.add(segment, run);
    }
  }
}
