/** Collects the licences and notices of Ensemble and of all bundled packages, as one comment. */
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { packageFolderOf } from "../module-ids.ts";
import { readTextIfExists } from "../../../src/system/files/index.ts";

interface Package {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly author?: string | { readonly name: string };
}

const NOTICE_FILE = /^(?:licen[cs]e|copying|notice)/iu;
const README_SECTION = /^#+ Licen[cs].*\n[^#]*/gimu;

/** @param files the bundled files. Packages with the same text share one copy of it. */
export function formatNotices(files: readonly string[]): string {
  const folders = new Set(files.flatMap((file) => packageFolderOf(file) ?? []));
  const titlesByText = new Map<string, Set<string>>();
  for (const folder of [".", ...[...folders].sort()]) {
    const found = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as Package;
    const text = noticeOf(folder, found);
    const title = `${found.name} ${found.version} (${found.license ?? "see below"})`;
    titlesByText.set(text, (titlesByText.get(text) ?? new Set<string>()).add(title));
  }
  const blocks = [...titlesByText].map(([text, titles]) =>
    ["=".repeat(80), ...titles, "", text].join("\n"),
  );
  const all = ["Ensemble and the packages that it uses, under these licences:", ...blocks];
  return withPlainPunctuation(all.join("\n\n"))
    .split(/\r\n|[\n\r\u2028\u2029]/u)
    .map((line) => `// ${line}`.trimEnd())
    .join("\n");
}

function noticeOf(folder: string, { name, license, author }: Package): string {
  const texts = readdirSync(folder)
    .filter((file) => NOTICE_FILE.test(file))
    .map((file) => readFileSync(join(folder, file), "utf8").trim());
  if (texts.length > 0) return texts.join("\n\n");
  const readme = readTextIfExists(join(folder, "README.md")) ?? "";
  const section = (readme.match(README_SECTION) ?? []).join("").trim();
  if (section.includes("Copyright")) return section;
  if (license === undefined) throw new Error(`Expected the package ${name} to name its licence`);
  const by = typeof author === "object" ? author.name : (author ?? "its authors");
  return `By ${by}. The package names the licence ${license}, and has no file with its text.`;
}

/** One character outside Latin-1 makes V8 keep the whole file in twice the memory. */
function withPlainPunctuation(text: string): string {
  return text.replace(/[“”]/gu, '"').replace(/[‘’]/gu, "'").replace(/[–—]/gu, "-");
}
