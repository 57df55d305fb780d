/** Reads the manual installed with the program. The single-file build replaces this module. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { readTextIfExists } from "../../system/files/index.ts";
import { manualFolder } from "../../system/installation.ts";

/** The Markdown of each page, by a name such as `tools/doctor`. */
export type Manual = Readonly<Record<string, string>>;

export function readManual(): Manual {
  const folder = manualFolder();
  const all = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: "utf8" }) : [];
  const files = all.filter((file) => file.endsWith(".md")).toSorted();
  if (files.length === 0) throw new Error(`The manual is missing: expected it in '${folder}'`);
  return Object.fromEntries(
    files.map((file) => [
      file.replace(/\.md$/u, "").replaceAll("\\", "/"),
      readTextIfExists(join(folder, file)) ?? "",
    ]),
  );
}
