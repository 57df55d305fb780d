/**
 * Copies the packages that cannot be bundled, because TypeScript or `require` looks for them by name.
 * They go to `dist/node_modules`, which npm packs like any other folder.
 */
import { cpSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { REQUIRED_PACKAGES } from "./bundle-options.ts";
import { ROOT, withSlashes } from "./module-ids.ts";

interface Installed {
  readonly dependencies?: Readonly<Record<string, string>>;
}

/** Code for browsers; then tests, source maps and manuals. */
const UNUSED = [
  /\/node-forge\/(?:dist|flash|lib\/(?:form|http|index\.all|socket|tlssocket|xhr)\.js)$/u,
  /\/tests\.js$|\.map$|\/(?:README|CHANGELOG|Porting-Buffer)\.md$/iu,
];

const DOC_COMMENT = /^[ \t]*\/\*\*.*?\*\/\n?/gmsu;

const folderOf = (name: string): string => join(ROOT, "node_modules", name);

/** Returns their folders in the checkout. */
export function findCopiedPackages(): string[] {
  const folders = new Set([...REQUIRED_PACKAGES, "@types/node"].map(folderOf));
  for (const folder of folders) {
    const installed = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as Installed;
    for (const name of Object.keys(installed.dependencies ?? {})) folders.add(folderOf(name));
  }
  return [...folders];
}

export function copyPackages(dist: string): void {
  for (const folder of findCopiedPackages()) {
    cpSync(folder, join(dist, relative(ROOT, folder)), {
      recursive: true,
      filter: (file) => !UNUSED.some((unused) => unused.test(withSlashes(file))),
    });
  }
  removeDocComments(join(dist, "node_modules/@types/node"));
}

/** Removes the manual of Node.js, 2 MB, from its declarations. The index has their licence. */
function removeDocComments(folder: string): void {
  for (const name of globSync("**/*.d.ts", { cwd: folder, exclude: ["**/index.d.ts"] })) {
    const file = join(folder, name);
    writeFileSync(file, readFileSync(file, "utf8").replaceAll(DOC_COMMENT, ""));
  }
}
