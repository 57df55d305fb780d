/**
 * The four-letter words of ZooKeeper's client port, and the whitelist of those that a server
 * answers. `admin/four-letter-words.ts` produces the answers.
 */

/** Every four-letter word of ZooKeeper 3.9. */
export const FOUR_LETTER_WORDS: ReadonlySet<string> = new Set([
  "conf",
  "cons",
  "crst",
  "dirs",
  "dump",
  "envi",
  "gtmk",
  "hash",
  "isro",
  "mntr",
  "ruok",
  "srst",
  "srvr",
  "stat",
  "stmk",
  "wchc",
  "wchp",
  "wchs",
]);

/** Returns the entries of a whitelist that are not four-letter words, and so never answered. */
export function findUnknownWords(whitelist: string): string[] {
  const words = whitelist.split(",").map((word) => word.trim());
  return words.filter((word) => word !== "" && word !== "*" && !FOUR_LETTER_WORDS.has(word));
}

/**
 * Parses a whitelist such as `ruok, stat`; `*` means all words. `srvr` is always included, because
 * ZooKeeper's own scripts depend on it. With read-only mode enabled, `isro` is included too,
 * because clients use it to find a server that accepts writes.
 */
export function parseFourLetterWords(
  whitelist: string | null,
  isReadOnlyModeEnabled: boolean,
): ReadonlySet<string> {
  const always = isReadOnlyModeEnabled ? "srvr,isro" : "srvr";
  const words = `${whitelist ?? ""},${always}`
    .split(",")
    .map((word) => word.trim())
    .filter((word) => word !== "");
  return words.includes("*") ? FOUR_LETTER_WORDS : new Set(words);
}
