/** The download for Linux that needs no installed Node.js: the package, and the image's runtime. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { FILES, STANDALONE, STANDALONE_FOLDER, type Architecture } from "./files.ts";
import { packFolder, runProgram } from "./run-program.ts";

export interface StandaloneJob {
  /** The checkout. */
  readonly sources: string;
  /** Has the package of `npm pack`, and gets the result. */
  readonly draft: string;
  readonly work: string;
  readonly signal: AbortSignal;
}

interface Lock {
  readonly packages: { readonly "node_modules/node": { readonly version: string } };
}

const NODE_ARCH = { amd64: "x64", arm64: "arm64" } as const;

export async function writeStandalone(
  architecture: Architecture,
  { sources, draft, work, signal }: StandaloneJob,
): Promise<void> {
  const staged = mkdtempSync(join(work, "standalone-"));
  const root = join(staged, STANDALONE_FOLDER);
  const unpack = (tarball: string, folder: string, ...names: string[]): Promise<void> => {
    mkdirSync(folder);
    const flags = ["--strip-components=1", "--no-same-owner"];
    return runProgram(["tar", "-xzf", tarball, ...flags, ...names], folder, signal);
  };
  await unpack(join(draft, FILES.package), root);

  const lock = JSON.parse(readFileSync(join(sources, "package-lock.json"), "utf8")) as Lock;
  const { version } = lock.packages["node_modules/node"];
  const runtime = `node-linux-${NODE_ARCH[architecture]}`;
  await runProgram(["npm", "pack", "--loglevel=error", `${runtime}@${version}`], staged, signal);
  const tarball = join(staged, `${runtime}-${version}.tgz`);
  await unpack(tarball, join(root, "runtime"), "package/bin/node", "package/LICENSE");

  // Two copies, because krew refuses a tarball that has a link.
  for (const name of ["ensemble", "kubectl-ensemble"]) {
    copyFileSync(join(sources, "scripts/release/launcher.sh"), join(root, "bin", name));
  }
  await packFolder(join(draft, STANDALONE[architecture]), staged, [STANDALONE_FOLDER], signal);
  rmSync(staged, { recursive: true });
}
