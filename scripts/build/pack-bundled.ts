/**
 * Writes the package of a release to the folder that the argument names. It is that of `npm pack`,
 * but has all its dependencies inside. So it installs what was tested, and needs no registry.
 */
import { execFileSync } from "node:child_process";
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import main from "../../package.json" with { type: "json" };
import { REQUIRED_PACKAGES } from "./bundle-options.ts";
import { bundlePrograms } from "./bundle-package.ts";
import { formatNotices } from "./single/notices.ts";

interface Installed {
  readonly version: string;
  readonly dependencies?: Readonly<Record<string, string>>;
}

/** Code for browsers; then tests, source maps and manuals. */
const UNUSED = [
  /\/node-forge\/(?:dist|flash|lib\/(?:form|http|index\.all|socket|tlssocket|xhr)\.js)$/u,
  /\/tests\.js$|\.map$|\/(?:README|CHANGELOG|Porting-Buffer)\.md$/iu,
];

const DOC_COMMENT = /^[ \t]*\/\*\*.*?\*\/\n?/gmsu;

/** Removes the manual of Node.js, 2 MB, from its declarations. The index has their licence. */
function removeDocComments(folder: string): void {
  for (const name of globSync("**/*.d.ts", { cwd: folder, exclude: ["**/index.d.ts"] })) {
    const file = join(folder, name);
    writeFileSync(file, readFileSync(file, "utf8").replaceAll(DOC_COMMENT, ""));
  }
}

const readInstalled = (name: string): Installed =>
  JSON.parse(readFileSync(`node_modules/${name}/package.json`, "utf8")) as Installed;

const [target] = process.argv.slice(2);
if (target === undefined) throw new Error("Expected the folder to write to");

const work = mkdtempSync(join(tmpdir(), "ensemble-package-"));
try {
  const [name, staged] = [`${main.name}-${main.version}.tgz`, join(work, "package")];
  // The caller has built `dist`.
  execFileSync("npm", ["pack", "--ignore-scripts", "--loglevel=error", "--pack-destination", work]);
  execFileSync("tar", ["-xf", name], { cwd: work });
  rmSync(join(staged, "dist/main"), { recursive: true });
  const sources = await bundlePrograms(join(staged, "dist/main"), { hasPackages: true });

  // These stay packages, because TypeScript or `require` looks for them by name.
  const kept = [...REQUIRED_PACKAGES, "@types/node"];
  const all = new Set(kept);
  for (const one of all) {
    cpSync(`node_modules/${one}`, join(staged, "node_modules", one), {
      recursive: true,
      filter: (file) => !UNUSED.some((unused) => unused.test(file)),
    });
    for (const needed of Object.keys(readInstalled(one).dependencies ?? {})) all.add(needed);
  }
  removeDocComments(join(staged, "node_modules/@types/node"));
  // Some of them have their licence only in the README.
  const notices = formatNotices([
    ...sources,
    ...[...all].map((one) => resolve("node_modules", one)),
  ]);
  writeFileSync(join(staged, "NOTICES"), notices.replaceAll(/^\/\/ ?/gmu, ""));
  const dependencies = Object.fromEntries(kept.map((one) => [one, readInstalled(one).version]));
  const without = { scripts: undefined, devDependencies: undefined, allowScripts: undefined };
  const manifest = { ...main, ...without, dependencies, bundleDependencies: kept };
  writeFileSync(join(staged, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  const flags = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner"];
  execFileSync("tar", ["-czf", resolve(target, name), ...flags, "package"], { cwd: work });
} finally {
  rmSync(work, { recursive: true });
}
