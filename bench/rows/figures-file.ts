/** The file of `--markdown`. A run replaces its section "Figures", and keeps all other text. */
import { existsSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { makeFolder } from "../workspace.ts";

const HEADING = "## Figures";
const SECTION = /^## Figures\r?\n.*?(?=\r?\n##? |$(?![^]))/msu;
const LINE_OF_A_RUN =
  /^(?:\||- (?:Machine:|Load average |Data on:|Runtimes:|Command:|Sides:|Rounds:|!!! ))/u;

/** Returns the file's text, or none if it is new. @throws Error unless a run may write to it. */
export function readPage(file: string): string {
  if (!/\.(?:md|markdown)$/iu.test(file)) {
    throw new Error(`Cannot read --markdown: "${file}" is not a file to write: expected NAME.md`);
  }
  const isNew = !existsSync(file);
  let page: string;
  try {
    makeFolder(path.dirname(file));
    page = readFileSync(file, { encoding: "utf8", flag: "a+" });
    if (isNew) rmSync(realpathSync(file));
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
  const text = SECTION.test(page) ? page.replace(SECTION, () => section) : appended;
  writeFileSync(file, page.includes("\r\n") ? text.replaceAll(/\r?\n/gu, "\r\n") : text);
}

/** A run writes a list that begins with the machine, and a table. An empty section counts too. */
function isOfARun(section: string): boolean {
  const [, ...lines] = section.split("\n").filter((line) => line.trim() !== "");
  return lines.every((line, at) =>
    at === 0 ? line.startsWith("- Machine:") : LINE_OF_A_RUN.test(line),
  );
}
