/**
 * The queue of pending records, and the newest one of each path. Records and the memory for their
 * paths are used again, so a steady load allocates nothing.
 *
 * Invariants: records are queued in zxid order, and so are their paths in `#paths`. `#newest` holds
 * the last queued record of each path that has one.
 */
import { HashIndex, type KeyedRows } from "../nodes/hash-index.ts";
import { PathKey } from "../nodes/path-key.ts";
import { NO_ROW, StatPages } from "../nodes/stat-pages.ts";
import { STAT_ROW_BYTES } from "../nodes/stat-row.ts";
import { PendingNode } from "./pending-node.ts";

const PATH_BYTES_MIN = 32 * 1024;
/** What `PathKey` may read or write behind a path. */
const SLACK_BYTES = 4;
/** After a burst, more memory than this is given up. */
const KEPT_RECORDS_MAX = 16 * 1024;
const KEPT_PATH_BYTES_MAX = 1024 * 1024;

export class PendingRecords implements KeyedRows<PathKey> {
  count = 0;
  #newest = new HashIndex<PathKey>(this);
  readonly #key = new PathKey();
  #rows = new StatPages(STAT_ROW_BYTES);
  #byRow: (PendingNode | undefined)[] = [undefined];
  #firstRow = NO_ROW;
  #lastRow = NO_ROW;
  #freeRow = NO_ROW;
  #unseenRow = NO_ROW;
  #paths = new DataView(new ArrayBuffer(0));
  #pathsCapacity = 0;
  #pathsEnd = 0;

  /** The newest record of all. */
  get lastRow(): number {
    return this.#lastRow;
  }

  hasKey(row: number, path: PathKey): boolean {
    return path.isAt(this.#paths, this.#byRow[row]!.pathAt);
  }

  /** Returns the newest record of a path. */
  find(hash: number, path: PathKey): PendingNode | undefined {
    return this.#byRow[this.#newest.find(hash, path)];
  }

  pathOf(record: PendingNode): string {
    return this.#key.setField(this.#paths, record.pathAt).text;
  }

  /** Yields the records that were queued since the last call, or all of them; oldest first. */
  *takeUnseen(isAll: boolean): Generator<PendingNode> {
    let one = this.#byRow[isAll ? this.#firstRow : this.#unseenRow];
    this.#unseenRow = NO_ROW;
    for (; one !== undefined; one = this.#byRow[one.nextRow]) yield one;
  }

  /**
   * Queues a record as the newest of its path. Its stat is undefined.
   *
   * @param replacedRow the record that is the newest so far, or `NO_ROW`.
   */
  push(path: PathKey, hash: number, replacedRow: number, zxid: bigint): PendingNode {
    const pathBytes = 4 + path.length;
    if (this.#pathsEnd + pathBytes + SLACK_BYTES > this.#pathsCapacity) this.#makeRoom(pathBytes);
    const record = this.#byRow[this.#freeRow] ?? this.#newRecord();
    const { row } = record;
    this.#freeRow = record.nextRow;
    record.pathAt = this.#pathsEnd;
    path.writeTo(this.#paths, this.#pathsEnd);
    this.#pathsEnd += pathBytes;
    record.hash = hash;
    record.zxid = zxid;
    record.exists = true;
    record.isNewest = true;
    record.replacedRow = replacedRow;
    record.nextRow = NO_ROW;
    if (replacedRow !== NO_ROW) {
      this.#byRow[replacedRow]!.isNewest = false;
      this.#newest.remove(hash, replacedRow);
    }
    this.#newest.add(hash, row);
    if (this.count++ === 0) this.#firstRow = row;
    else this.#byRow[this.#lastRow]!.nextRow = row;
    this.#lastRow = row;
    if (this.#unseenRow === NO_ROW) this.#unseenRow = row;
    return record;
  }

  /** Drops the records of the transactions up to `zxid`. */
  dropUpTo(zxid: bigint): void {
    for (let first = this.#byRow[this.#firstRow]; first !== undefined;) {
      if (first.zxid > zxid) return;
      this.#firstRow = first.nextRow;
      if (this.#unseenRow === first.row) this.#unseenRow = first.nextRow;
      this.#free(first);
      first = this.#byRow[this.#firstRow];
    }
    this.#emptied();
  }

  /** Undoes all that was pushed after `lastRow`, which must be of one transaction. */
  dropAfter(lastRow: number): void {
    const kept = this.#byRow[lastRow];
    const dropped: PendingNode[] = [];
    let one = this.#byRow[kept === undefined ? this.#firstRow : kept.nextRow];
    for (; one !== undefined; one = this.#byRow[one.nextRow]) dropped.push(one);
    for (const record of dropped.reverse()) {
      this.#free(record);
      if (this.#unseenRow === record.row) this.#unseenRow = NO_ROW;
      this.#pathsEnd = record.pathAt;
      const replaced = this.#byRow[record.replacedRow];
      if (replaced === undefined) continue;
      replaced.isNewest = true;
      this.#newest.add(replaced.hash, replaced.row);
    }
    this.#lastRow = lastRow;
    if (kept === undefined) this.#emptied();
    else kept.nextRow = NO_ROW;
  }

  #newRecord(): PendingNode {
    const row = this.#rows.take();
    const record = new PendingNode(
      this.#rows.pageOf(row),
      this.#rows.offsetOf(row),
      row,
      this.#key,
    );
    this.#byRow.push(record);
    return record;
  }

  #free(record: PendingNode): void {
    if (record.isNewest) this.#newest.remove(record.hash, record.row);
    record.nextRow = this.#freeRow;
    this.#freeRow = record.row;
    this.count -= 1;
  }

  #emptied(): void {
    this.#firstRow = NO_ROW;
    this.#lastRow = NO_ROW;
    this.#pathsEnd = 0;
    if (this.#pathsCapacity > KEPT_PATH_BYTES_MAX) this.#makeRoom(0);
    if (this.#byRow.length <= KEPT_RECORDS_MAX) return;
    this.#rows = new StatPages(STAT_ROW_BYTES);
    this.#newest = new HashIndex<PathKey>(this);
    this.#byRow = [undefined];
    this.#freeRow = NO_ROW;
  }

  /** Compacts the queued paths to the start of a buffer that is then at most half full. */
  #makeRoom(moreBytes: number): void {
    const first = this.#byRow[this.#firstRow];
    const from = first?.pathAt ?? this.#pathsEnd;
    const used = new Uint8Array(this.#paths.buffer, from, this.#pathsEnd - from);
    const wanted = Math.max(PATH_BYTES_MIN, 2 * (used.length + moreBytes + SLACK_BYTES));
    if (wanted > this.#pathsCapacity || first === undefined) {
      this.#paths = new DataView(new ArrayBuffer(wanted));
      this.#pathsCapacity = wanted;
    }
    new Uint8Array(this.#paths.buffer).set(used);
    this.#pathsEnd = used.length;
    for (let one = first; one !== undefined; one = this.#byRow[one.nextRow]) one.pathAt -= from;
  }
}
