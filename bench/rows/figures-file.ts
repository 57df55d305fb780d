/** The file of `--markdown`. A run replaces its section "Figures", and keeps all other text. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { makeFolder } from "../workspace.ts";

const HEADING = "## Figures";
const SECTION = /^## Figures\r?\n.*?(?=\r?\n##? |$(?![^]))/msu;

/** Returns the file's text, or none if it is new. @throws Error unless a run may write to it. */
export function readPage(file: string): string {
  const isNew = !existsSync(file);
  let page: string;
  try {
    makeFolder(path.dirname(file));
    page = readFileSync(file, { encoding: "utf8", flag: "a+" });
    if (isNew) rmSync(file);
  } catch (cause) {
    const reason = (cause as Error).message;
    throw new Error(`Cannot read --markdown: "${file}" is not a file to write: ${reason}`, {
      cause,
    });
  }
  const section = SECTION.exec(page)?.[0];
  if (section === undefined || isOfARun(section)) return page;
  throw new Error(
    `Cannot use --markdown: the section "Figures" of "${file}" has text that no run wrote. ` +
      "Move that text to another section, or name another file",
  );
}

export function writeFigures(file: string, figures: string): void {
  const [page, section] = [readPage(file), `${HEADING}\n\n${figures}\n`];
  const appended = page === "" ? section : `${page.trimEnd()}\n\n${section}`;
  writeFileSync(file, SECTION.test(page) ? page.replace(SECTION, () => section) : appended);
}

/** A run writes a list that begins with the machine, and a table. An empty section counts too. */
function isOfARun(section: string): boolean {
  const [, ...lines] = section.split("\n").filter((line) => line.trim() !== "");
  const firstSigns = lines.map((line) => line[0]).join("");
  return (
    lines[0] === undefined || (lines[0].startsWith("- Machine: ") && /^-+\|+$/u.test(firstSigns))
  );
}
