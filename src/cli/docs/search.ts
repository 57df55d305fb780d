/** Finds the sections of the manual that contain a word. */
import { listHeadings } from "./headings.ts";
import type { Manual } from "./read-manual.ts";

const SECTIONS_MAX = 15;

/** Returns `page#anchor` of each: those with the word in their title first, then by its count. */
export function findSections(word: string, manual: Manual): string[] {
  const wanted = word.toLowerCase();
  if (wanted === "") return [];
  const found = Object.entries(manual).flatMap(([page, text]) => {
    const lines = text.toLowerCase().split("\n");
    return listHeadings(text).flatMap(({ anchor, title, line }, at, headings) => {
      const section = lines.slice(line, headings[at + 1]?.line).join("\n");
      const count = section.split(wanted).length - 1;
      const isTitle = Number(title.toLowerCase().includes(wanted));
      return count === 0 ? [] : { name: `${page}#${anchor}`, isTitle, count };
    });
  });
  found.sort((left, right) => right.isTitle - left.isTitle || right.count - left.count);
  return found.slice(0, SECTIONS_MAX).map(({ name }) => name);
}
