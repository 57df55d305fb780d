/**
 * Finds the files that a slice's result depends on. Every slice depends on all code, rigs and
 * configuration. Only test files, pages and workflows are attributed to single slices, and any
 * mention outside a comment counts, so that a mistake repeats a slice instead of skipping it.
 */
import { posix } from "node:path";

const ATTRIBUTED = /\.test\.ts$|^docs\/|^\.github\/|^[^/]*\.md$|^test\/.*\/README\.md$/u;
const COMMENT = /^ *(?:\/\/|\* |\/\*(?!.*\*\/.)).*/gmu;
/** The group is the constant start of a path. The command `docs` matches too, and reads all pages. */
const DIRECTORY = /((?:\bdocs|\.github)\b(?:\/[\w/-]*)?)[\w./*${}-]*/gu;

const isTest = (file: string): boolean => file.endsWith(".test.ts");

/** Returns a function from the words of a slice's command to its inputs among `files`. */
export function createInputFinder(files: readonly string[], read: (file: string) => string) {
  const attributed = new Set(files.filter((file) => ATTRIBUTED.test(file)));
  const rigs = new Set(files.filter((file) => /^(?:test|bench|scripts)\/.*\.ts$/u.test(file)));
  const known = new Map<string, string[]>();
  const below = (start: string) => [...attributed].filter((file) => file.startsWith(start));

  function findMentions(file: string): string[] {
    // Tests run the commands of pages.
    if (file.endsWith(".md"))
      return /^[^`\n]*ensemble docs/mu.test(read(file)) ? below("docs") : [];
    if (!rigs.has(file)) return [];
    const code = read(file).replaceAll(COMMENT, "");
    const words = code.replaceAll(DIRECTORY, "").split(/[^\w./-]/u);
    const names = words.filter((word) => word.endsWith(".md") || isTest(word));
    return [
      ...[...code.matchAll(DIRECTORY)].flatMap(([, start = ""]) => below(start)),
      ...names.flatMap((name) => below("").filter((one) => one.endsWith(posix.basename(name)))),
      ...words
        .filter((word) => word.endsWith(".ts"))
        .flatMap((word) => [word, posix.join(posix.dirname(file), word)]),
    ];
  }

  return (words: readonly string[]): readonly string[] => {
    const filters = words.filter((word) => word.startsWith("test/"));
    const workflows = words.filter((word) => word.startsWith(".github/")).flatMap(below);
    const own = new Set([...filters.flatMap(below).filter(isTest), ...workflows]);
    // Nothing is known about what another kind of command reads.
    if (own.size === 0) return files;
    for (const file of own) {
      const mentions = known.get(file) ?? findMentions(file);
      known.set(file, mentions);
      for (const mention of mentions) own.add(mention);
    }
    const shipsPages = words.includes("RELEASE");
    return files.filter(
      (file) => !attributed.has(file) || own.has(file) || (shipsPages && !isTest(file)),
    );
  };
}
