/**
 * Memory for the numbers of nodes: rows of bytes in pages outside the JavaScript heap. As fields of
 * an object, the same numbers would take twice the memory, because each 64-bit number is an object
 * of its own. Every garbage collection would also have to visit them. A row never moves. Rows that
 * are given back are reused; pages live as long as the `StatPages` object.
 */
import { PageSource } from "./page-source.ts";

export const NO_ROW = 0;

const PAGE_BITS = 10;
const ROWS_PER_PAGE = 1 << PAGE_BITS;
/**
 * Pages are allocated together. Single ones would lie between the pages of records, and cut the
 * memory that those leave into pieces too small for a long value.
 */
const PAGES_AT_ONCE_MAX = 64;

/** Rows of one size, by number. */
export class StatPages {
  readonly #rowBytes: number;
  readonly #source: PageSource;
  readonly #pages: DataView[] = [];
  /** The highest row that has been handed out. */
  #lastRow = NO_ROW;
  /** The row given back last. Its first bytes hold the number of the row given back before it. */
  #firstFree = NO_ROW;

  constructor(rowBytes: number, source = new PageSource()) {
    this.#source = source;
    this.#rowBytes = rowBytes;
  }

  /** Hands out a row and returns its number. The content of the row is undefined. */
  take(): number {
    const row = this.#firstFree;
    if (row !== NO_ROW) {
      this.#firstFree = this.pageOf(row).getInt32(this.offsetOf(row));
      return row;
    }
    this.#lastRow += 1;
    if (this.#lastRow >> PAGE_BITS === this.#pages.length) this.#addPages();
    return this.#lastRow;
  }

  /** Takes back a row, and overwrites its first four bytes. */
  giveBack(row: number): void {
    this.pageOf(row).setInt32(this.offsetOf(row), this.#firstFree);
    this.#firstFree = row;
  }

  /** Returns the page of a row that has been handed out. */
  pageOf(row: number): DataView {
    return this.#pages[row >> PAGE_BITS]!;
  }

  /** Returns the offset of a row in its page. */
  offsetOf(row: number): number {
    return (row & (ROWS_PER_PAGE - 1)) * this.#rowBytes;
  }

  #addPages(): void {
    const count = Math.min(Math.max(1, this.#pages.length), PAGES_AT_ONCE_MAX);
    const pageBytes = ROWS_PER_PAGE * this.#rowBytes;
    const buffer = this.#source.take(count * pageBytes);
    for (let at = 0; at < buffer.byteLength; at += pageBytes) {
      this.#pages.push(new DataView(buffer, at, pageBytes));
    }
  }
}
