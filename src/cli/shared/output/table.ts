/** Lays out rows of text in columns, for people. */
import { stripVTControlCharacters } from "node:util";

/**
 * Returns the lines of a table: the heading, then the rows. Columns are two spaces apart. Cells may
 * have colours.
 */
export function formatTable(
  heading: readonly string[],
  rows: readonly (readonly string[])[],
): string[] {
  return [...tableLines(heading, () => rows)];
}

/** Yields the same lines without holding the rows, which it reads twice. */
export function* tableLines(
  heading: readonly string[],
  rows: () => Iterable<readonly string[]>,
): Generator<string> {
  let widths = heading.map(widthOf);
  for (const row of rows()) widths = widths.map((max, at) => Math.max(max, widthOf(row[at] ?? "")));
  const pad = (cell: string, column: number): string =>
    cell + " ".repeat(Math.max(0, (widths[column] ?? 0) - widthOf(cell)));
  for (const part of [[heading], rows()]) {
    for (const row of part) yield row.map(pad).join("  ").trimEnd();
  }
}

function widthOf(cell: string): number {
  return stripVTControlCharacters(cell).length;
}
