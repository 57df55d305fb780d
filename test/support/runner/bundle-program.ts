/**
 * Bundles the sources once for a run of the tests, as the package has them. The bundle starts in a
 * quarter of the time that the sources take. It lies outside the checkout, so `dist/` is untouched,
 * and a test never runs an outdated build.
 */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildPage } from "../../../scripts/build/build-page.ts";
import { bundlePackage } from "../../../scripts/build/bundle-package.ts";

/** Vitest calls this function for each suite before its tests. */
export async function setup(): Promise<void> {
  if (process.env["ENSEMBLE_TEST_PROGRAM"] !== undefined) return;
  process.env["ENSEMBLE_TEST_PROGRAM"] = await bundleProgram();
}

/** Returns the entry point of a new bundle, which is removed when this process ends. */
export async function bundleProgram(): Promise<string> {
  const root = mkdtempSync(join(tmpdir(), "ensemble-program-"));
  // A server that drops root loads its modules as another user.
  chmodSync(root, 0o755);
  process.once("exit", () => rmSync(root, { recursive: true, force: true, maxRetries: 3 }));
  for (const name of ["package.json", "node_modules", "manifests", "docs"]) {
    symlinkSync(resolve(name), join(root, name));
  }
  await bundlePackage(join(root, "dist"));
  mkdirSync(join(root, "dist/console"));
  writeFileSync(join(root, "dist/console/page.json"), JSON.stringify(await buildPage()));
  const plugin = `#!${process.execPath}\nimport "./ensemble.js";\n`;
  writeFileSync(join(root, "dist/main/kubectl-ensemble"), plugin, { mode: 0o755 });
  // Saves each start the compilation of the bundle and of its packages.
  process.env["NODE_COMPILE_CACHE"] = join(root, "compiled");
  return join(root, "dist/main/ensemble.js");
}
