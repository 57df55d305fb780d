/**
 * Checks that the generated files of the checkout are up to date. Runs each generator into a
 * temporary folder, and compares the files by name and content. Needs no git, and does not change
 * the checkout.
 */

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";

/**
 * Programs that write files into the folder of their argument, with the folder where these files
 * are checked in. `isAlone` is true if that folder holds only generated files.
 */
const GENERATORS = [
  { program: "scripts/generate/version.ts", folder: ".", isAlone: false },
  { program: "scripts/generate/crds.ts", folder: "crds", isAlone: true },
  { program: "scripts/generate/charts.ts", folder: "charts", isAlone: false },
  { program: "scripts/generate/install.ts", folder: "manifests", isAlone: false },
  { program: "scripts/generate/docs.ts", folder: "docs/reference", isAlone: false },
  { program: "scripts/generate/monitoring.ts", folder: ".", isAlone: false },
];

/** Whether a file is in only one of the folders, or differs between them. */
function differs(left: string, right: string, name: string): boolean {
  const [ours, theirs] = [join(left, name), join(right, name)];
  if (!existsSync(ours) || !existsSync(theirs)) return true;
  return !readFileSync(ours).equals(readFileSync(theirs));
}

/** Returns the names of all files below a folder, relative to it. */
function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)));
}

let isStale = false;
for (const { program, folder, isAlone } of GENERATORS) {
  const fresh = mkdtempSync(join(tmpdir(), "ensemble-generated-"));
  try {
    execFileSync(process.execPath, [program, fresh], { stdio: "inherit" });
    const written = filesIn(fresh);
    if (written.length === 0) {
      throw new Error(`Cannot check: ${program} wrote nothing into the folder of its argument`);
    }
    // In a folder of only generated files, a file that the generator no longer writes is stale too.
    const names = new Set([...written, ...(isAlone ? filesIn(folder) : [])]);
    for (const name of [...names].sort()) {
      if (!differs(folder, fresh, name)) continue;
      console.error(`${folder}/${name} is not what ${program} writes`);
      isStale = true;
    }
  } finally {
    rmSync(fresh, { recursive: true });
  }
}
if (isStale) {
  console.error("Run 'npm run generate', review the changes, and commit them.");
  process.exitCode = 1;
}
