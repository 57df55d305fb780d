/** Resolves a page by its path, a path suffix, or its former name. */
import { EnsembleError, nearestName } from "../../base/index.ts";

/** Page names that 0.1.0 prints in messages and alerts. Other pages kept their base name. */
const FORMER_NAMES = new Map([
  ["backup", "operate/backup"],
  ["client", "develop/typescript"],
  ["configuration", "reference/configuration"],
  ["console", "tools/console"],
  ["identities", "security/authentication"],
  ["kubectl", "kubernetes/plugin"],
  ["kubernetes", "kubernetes/tasks"],
  ["kubernetes-tls", "kubernetes/tls"],
  ["packages", "start/install"],
  ["quorum-sasl", "security/kerberos"],
  ["safety", "security/report"],
  ["tls", "security/tls"],
]);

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
  const path = FORMER_NAMES.get(wanted) ?? findDecision(wanted, names) ?? wanted;
  const exact = names.find((name) => pathSuffixes(name)[0] === path);
  if (exact !== undefined) return exact;
  const ending = names.filter((name) => pathSuffixes(name).includes(path));
  const found = ending.length > 0 ? ending : names.filter((name) => name.startsWith(`${path}/`));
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

/** Returns the pages other than `found` whose path also ends with `given`. */
export function findOtherMatches(given: string, found: string, names: readonly string[]): string[] {
  const wanted = normalise(given);
  // A full path is not ambiguous.
  if (pathSuffixes(found)[0] === wanted) return [];
  return names.filter((name) => name !== found && pathSuffixes(name).includes(wanted));
}

/** A decision record keeps its number when it is renamed, so the number identifies it. */
function findDecision(wanted: string, names: readonly string[]): string | undefined {
  const [, number, title] = /^(?:(?:internals\/)?decisions\/)?(\d{4})(-[^/]+)$/u.exec(wanted) ?? [];
  // With a current title, a wrong number is a typo.
  if (title === undefined || names.some((name) => name.split(/\d{4}/u)[1] === title))
    return undefined;
  return names.find((name) => name.startsWith(`internals/decisions/${number}-`));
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
