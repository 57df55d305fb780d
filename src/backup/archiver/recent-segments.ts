/**
 * Merges the segments that an archiver has written, from its memory. So it needs no private key,
 * and the number of objects grows with the data and not with the time.
 */
import { Removal } from "../archive/removal.ts";
import { SegmentRun } from "../archive/segment-run.ts";
import type { Segment } from "../names/object-names-format.ts";
import type { ArchiveStore } from "../stores/store.ts";

/** Number of segments merged into one, at each level. */
const MERGE_COUNT = 60;
/** A segment with this many bytes before its compression is not worth being written again. */
const LARGE_BYTES = 4 * 1024 * 1024;

interface Piece {
  readonly name: string;
  readonly run: SegmentRun;
  /** How often its transactions were merged. */
  readonly level: number;
}

export class RecentSegments {
  readonly #store: ArchiveStore;
  readonly #ensemble: string;
  #added: Piece[] = [];
  /** Pieces that fit into one segment, in their order. Their levels never rise. */
  #open: Piece[] = [];
  /** All transactions of the open pieces. */
  #all: SegmentRun | undefined;
  /** Segments superseded by a merge. Deletion is delayed for readers that already listed them. */
  #replaced: string[] = [];
  #due: string[] = [];

  constructor(store: ArchiveStore, ensemble: string) {
    this.#store = store;
    this.#ensemble = ensemble;
  }

  add({ name }: Segment, run: SegmentRun): void {
    this.#added.push({ name, run, level: 0 });
  }

  /** Merges what is due. After a failure, the segments so far stay as they are. */
  async merge(): Promise<void> {
    try {
      for (const piece of this.#added) await this.#take(piece);
      this.#added = [];
    } catch (error) {
      this.forget();
      throw error;
    }
  }

  /** Removes the segments that were replaced before the last call. */
  async removeReplaced(): Promise<void> {
    // Those with a hold are left to `prune`.
    const refusal = await new Removal(this.#store).removeGroup(this.#due);
    if (refusal !== undefined) throw refusal;
    this.#due = this.#replaced;
    this.#replaced = [];
  }

  /** Leaves the segments so far as they are, and frees their memory. */
  forget(): void {
    this.#added = [];
    this.#open = [];
    this.#all = undefined;
  }

  async #take(piece: Piece): Promise<void> {
    const { run } = piece;
    const isLarge = run.bytes >= LARGE_BYTES;
    if (isLarge || this.#all?.add(run.payloads) !== true) {
      await this.#mergeLast(this.#open.length);
      this.#open = [];
      this.#all = isLarge ? undefined : joinRuns([run]);
      if (isLarge) return;
    }
    this.#open.push(piece);
    while (this.#open.at(-MERGE_COUNT)?.level === this.#open.at(-1)?.level) {
      await this.#mergeLast(MERGE_COUNT);
    }
  }

  async #mergeLast(count: number): Promise<void> {
    if (count < 2) return;
    const parts = this.#open.slice(-count);
    const run = joinRuns(parts.map((part) => part.run));
    const { name, isNew } = await run.write(this.#store, this.#ensemble);
    // What another writer wrote under that name is not known to be whole.
    if (isNew) this.#replaced.push(...parts.map((part) => part.name));
    this.#open.splice(-count, count, { name, run, level: parts[0]!.level + 1 });
  }
}

/** @param runs one at least; all fit into one segment. */
function joinRuns(runs: readonly SegmentRun[]): SegmentRun {
  const joined = new SegmentRun(runs[0]!.previous);
  for (const { payloads } of runs) joined.add(payloads);
  return joined;
}
