/** Lays out the tables of a page for a terminal, which would wrap a wide row beyond recognition. */
import type { Paint } from "../shared/output/output.ts";

/** A heading, the rule below it, and rows. */
const TABLE = /^\|.*\n\|[-:| ]+$(?:\n\|.*)+/gmu;

/** Prints each row of a table that is wider than `columns` as a record of its own. */
export function fitTables(page: string, columns: number, paint: Paint): string {
  return page.replaceAll(TABLE, (table) => {
    const lines = table.split("\n");
    if (lines.every((line) => line.length <= columns)) return table;
    const [names = [], , ...rows] = lines.map(splitCells);
    const formatRow = (cells: readonly string[]): string =>
      cells
        .map((cell, at) => {
          const text = names[at] ? `${names[at]}: ${cell}` : cell;
          return at === 0 ? paint("strong", text) : cell && `  ${text}`;
        })
        .filter((line) => line !== "")
        .join("\n");
    return rows.map(formatRow).join("\n\n");
  });
}

function splitCells(line: string): string[] {
  const cells = line.split(/(?<!\\)\|/u).slice(1, -1);
  return cells.map((cell) => cell.trim().replaceAll("\\|", "|"));
}
