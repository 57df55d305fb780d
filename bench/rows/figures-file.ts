/** The file of `--markdown`. A run replaces its section "Figures", and keeps all other text. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

const HEADING = "## Figures";
const SECTION = /^## Figures\r?\n.*?(?=\r?\n##? |$(?![^]))/msu;

/** Returns the file's text, or none if it is new. @throws Error if it cannot be read. */
export function readPage(file: string): string {
  try {
    return existsSync(file) ? readFileSync(file, "utf8") : "";
  } catch (cause) {
    const reason = (cause as Error).message;
    throw new Error(`Cannot read --markdown: "${file}" is not a file to write: ${reason}`, {
      cause,
    });
  }
}

export function writeFigures(file: string, figures: string): void {
  const [page, section] = [readPage(file), `${HEADING}\n\n${figures}\n`];
  const appended = page === "" ? section : `${page.trimEnd()}\n\n${section}`;
  mkdirSync(path.dirname(path.resolve(file)), { recursive: true });
  writeFileSync(file, SECTION.test(page) ? page.replace(SECTION, () => section) : appended);
}
