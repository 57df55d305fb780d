/**
 * Memory for the numbers of nodes: rows of bytes in pages outside the JavaScript heap. As fields of
 * an object, the same numbers would take twice the memory, because each 64-bit number is an object
 * of its own. Every garbage collection would also have to visit them. A row never moves. Rows that
 * are given back are reused, those of the first blocks first, so that later blocks can empty.
 */
import { SPARE_BYTES } from "../../wire/index.ts";
import { MAPPED_BYTES, SMALL_BYTES } from "./page-allocator.ts";

export const NO_ROW = 0;

const PAGE_BITS = 10;
const ROWS_PER_PAGE = 1 << PAGE_BITS;

/** Pages that share a buffer. */
interface Block {
  readonly firstRow: number;
  readonly endRow: number;
  /** The first row that was never handed out. */
  freshRow: number;
  /** The row given back last. Its first bytes hold the number of the row given back before it. */
  firstFree: number;
  usedRows: number;
}

/** Rows of one size, by number. */
export class StatPages {
  /** Rows that were given back, and still take memory. */
  spareRows = 0;
  /** The sum of all memory that was left to the garbage collector. */
  droppedBytes = 0;
  readonly #rowBytes: number;
  readonly #pages: DataView[] = [];
  readonly #blocks: Block[] = [];
  /** The blocks before this one are full. */
  #open = 0;

  constructor(rowBytes: number) {
    this.#rowBytes = rowBytes;
  }

  /** Allocates a row and returns its number. Its content is undefined. */
  take(): number {
    for (; ; this.#open++) {
      const block = this.#blocks[this.#open] ?? this.#addBlock();
      const row = block.firstFree;
      if (row === NO_ROW && block.freshRow === block.endRow) continue;
      block.usedRows += 1;
      if (row === NO_ROW) return block.freshRow++;
      block.firstFree = this.pageOf(row).getInt32(this.offsetOf(row));
      this.spareRows -= 1;
      return row;
    }
  }

  /** Frees a row, and overwrites its first four bytes. The whole row may be zeroed. */
  free(row: number): void {
    let index = this.#blocks.length - 1;
    while (this.#blocks[index]!.firstRow > row) index -= 1;
    const block = this.#blocks[index]!;
    this.pageOf(row).setInt32(this.offsetOf(row), block.firstFree);
    block.firstFree = row;
    this.#open = Math.min(this.#open, index);
    this.spareRows += 1;
    const touchedRows = block.freshRow - block.firstRow;
    if (--block.usedRows > 0 || touchedRows * this.#rowBytes < SMALL_BYTES) return;
    this.spareRows -= touchedRows;
    this.droppedBytes += touchedRows * this.#rowBytes;
    this.#blocks[index] = this.#makeBlock(block.firstRow, block.endRow);
  }

  /** The rows before this one can be read, even if they are not in use. */
  get endRow(): number {
    return this.#pages.length * ROWS_PER_PAGE;
  }

  get buffers(): ArrayBuffer[] {
    return this.#blocks.map(({ firstRow }) => this.pageOf(firstRow).buffer as ArrayBuffer);
  }

  /** Returns the page of a row that has been handed out. */
  pageOf(row: number): DataView {
    return this.#pages[row >> PAGE_BITS]!;
  }

  /** Returns the offset of a row in its page. */
  offsetOf(row: number): number {
    return (row & (ROWS_PER_PAGE - 1)) * this.#rowBytes;
  }

  #addBlock(): Block {
    const firstRow = this.#pages.length * ROWS_PER_PAGE;
    const isSmall = 2 * firstRow * this.#rowBytes <= SMALL_BYTES;
    const rows = isSmall ? Math.max(1, firstRow) : MAPPED_BYTES / this.#rowBytes;
    const endRow = firstRow + Math.ceil(rows / ROWS_PER_PAGE) * ROWS_PER_PAGE;
    const block = this.#makeBlock(firstRow, endRow);
    this.#blocks.push(block);
    return block;
  }

  /** Gives these rows a new buffer. A large one takes no memory until it is written to. */
  #makeBlock(firstRow: number, endRow: number): Block {
    const pageBytes = ROWS_PER_PAGE * this.#rowBytes;
    const bytes = (endRow - firstRow) * this.#rowBytes;
    const buffer = new ArrayBuffer(bytes + SPARE_BYTES);
    for (let at = 0, page = firstRow >> PAGE_BITS; at < bytes; at += pageBytes) {
      this.#pages[page++] = new DataView(buffer, at, pageBytes + SPARE_BYTES);
    }
    return { firstRow, endRow, freshRow: Math.max(1, firstRow), firstFree: NO_ROW, usedRows: 0 };
  }
}
