/**
 * Maps between a scroll position and rows. Browsers limit the height of an element, so a very long
 * list gets less than a row's height for each row.
 */
export const ROW_PX = 30;
const HEIGHT_PX_MAX = 8_000_000;

export class Scrolling {
  readonly heightPx: number;
  /** The number of rows that fit, with a fraction. */
  readonly visible: number;
  readonly #pxPerRow: number;

  constructor(total: number, viewPx: number) {
    this.heightPx = Math.min(total * ROW_PX, HEIGHT_PX_MAX);
    this.visible = viewPx / ROW_PX;
    const hidden = total - this.visible;
    this.#pxPerRow = hidden > 0 ? (this.heightPx - viewPx) / hidden : ROW_PX;
  }

  /** Returns the row at the upper edge, with a fraction. */
  rowAt(scrollPx: number): number {
    return scrollPx / this.#pxPerRow;
  }

  /** Returns the nearest position at which a row is visible. A row far away comes to the middle. */
  reveal(row: number, scrollPx: number): number {
    const top = this.rowAt(scrollPx);
    const wanted = Math.min(row, Math.max(top, row + 1 - this.visible));
    const isFar = Math.abs(wanted - top) > this.visible;
    return Math.max(0, isFar ? row - this.visible / 2 : wanted) * this.#pxPerRow;
  }
}
