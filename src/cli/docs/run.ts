/** Prints the list of the manual's pages, a page, or one of its sections. */
import { EnsembleError, nearestName } from "../../base/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags, type Paint } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";
import { findPage } from "./find-page.ts";
import { fitTables } from "./fit-tables.ts";
import { listHeadings } from "./headings.ts";
import { readManual, type Manual } from "./read-manual.ts";
import { findSections } from "./search.ts";

/** @throws EnsembleError `usage` for an unknown page or anchor. */
export function runDocs(given: string | undefined, flags: OutputFlags, deps: CommandDeps): void {
  const output = new Output(flags, deps);
  const manual = readManual();
  if (given === undefined) {
    listPages(manual, output);
    return;
  }
  const [name = "", anchor = ""] = given.split(/#(.*)/su);
  const page = findPage(name, Object.keys(manual), (word) => findSections(word, manual));
  const whole = manual[page] ?? "";
  const text = anchor === "" ? whole : cutSection(page, whole, anchor);
  const { isTTY, columns } = deps.stdout;
  const shown = isTTY === true ? fitTables(text, columns || 80, output.paint) : text;
  output.result({ page, text }, (_, paint) => formatPage(shown, paint));
}

function listPages(manual: Manual, output: Output): void {
  const pages = Object.entries(manual).map(([page, text]) => {
    return { page, title: listHeadings(text)[0]?.title ?? "" };
  });
  const rows = pages.map(({ page, title }) => [page, title]);
  output.result({ pages }, () => formatTable(["PAGE", "TITLE"], rows));
  if (!output.isJson) output.remark("Next: 'ensemble docs README' prints the table of contents");
}

/** A section ends before the next heading that is not below its own. */
function cutSection(page: string, text: string, anchor: string): string {
  const headings = listHeadings(text);
  const first = headings.find((heading) => heading.anchor === anchor);
  if (first === undefined) {
    const anchors = headings.map((heading) => heading.anchor);
    const meant = nearestName(anchor, anchors);
    const hint =
      meant === null ? `expected one of ${anchors.join(", ")}` : `did you mean '${meant}'?`;
    throw new EnsembleError("usage", `The page ${page} has no section '${anchor}': ${hint}`);
  }
  const next = headings.find(({ line, level }) => line > first.line && level <= first.level);
  return text.split("\n").slice(first.line, next?.line).join("\n");
}

function formatPage(text: string, paint: Paint): string[] {
  const headings = new Set(listHeadings(text).map(({ line }) => line));
  const lines = text.trimEnd().split(/\r?\n/u);
  return lines.map((line, index) => (headings.has(index) ? paint("strong", line) : line));
}
