/** Resolves a page by its path or a path suffix. */
import { EnsembleError, nearestName } from "../../base/index.ts";

/**
 * Returns one of `names`. `given` may be written as in a link or a message, with `docs/` and `.md`.
 *
 * @param search - returns the sections that contain a word, for the error.
 * @throws EnsembleError `usage` if no page fits, or several do.
 */
export function findPage(
  given: string,
  names: readonly string[],
  search: (word: string) => readonly string[] = () => [],
): string {
  const wanted = normalise(given);
  const exact = names.find((name) => pathSuffixes(name)[0] === wanted);
  if (exact !== undefined) return exact;
  const ending = names.filter((name) => pathSuffixes(name).includes(wanted));
  const found = ending.length > 0 ? ending : names.filter((name) => name.startsWith(`${wanted}/`));
  if (found.length === 1) return found[0]!;
  if (found.length > 1) {
    const message = `Several pages match '${given}': expected one of ${found.join(", ")}`;
    throw new EnsembleError("usage", message);
  }
  const near = nearestName(wanted, names.flatMap(pathSuffixes));
  const meant = names.find((name) => near !== null && pathSuffixes(name).includes(near));
  const hint = meant === undefined ? "'ensemble docs' lists them" : `did you mean '${meant}'?`;
  const sections = search(given).map((section) => `\n  ${section}`);
  const more = sections.length === 0 ? "" : `\nThese sections mention it:${sections.join("")}`;
  throw new EnsembleError("usage", `No page is named '${given}': ${hint}${more}`);
}

function normalise(given: string): string {
  return given
    .toLowerCase()
    .replace(/^(?:\.{1,2}\/)*(?:docs\/)?/u, "")
    .replace(/(?:\.md|\/)$/u, "");
}

/** Returns the path and all its suffixes. A README also matches its directory. */
function pathSuffixes(name: string): string[] {
  const paths = [name.replace(/\/README$/u, ""), name].map((path) => path.toLowerCase().split("/"));
  return paths.flatMap((parts) => parts.map((_, index) => parts.slice(index).join("/")));
}
