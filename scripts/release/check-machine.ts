/** Finds what would make a release fail or differ from its commit, before any work begins. */
import { spawnSync } from "node:child_process";
import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { EnsembleError, formatBytes } from "../../src/base/index.ts";
import { manifest } from "../../src/system/installation.ts";
import { findStaleFiles } from "../generate/version-marks.ts";
import type { Architecture } from "./files.ts";

const PROGRAMS = ["git", "npm", "tar", "gzip", "unshare", "buildah", "mmdebstrap"];
const WORK_BYTES = 8e9;
const CHANGES_SHOWN = 10;

/** Flags of `unshare`. All mounts and processes of the image's build end with the first one. */
export const APART = ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];

function ask(program: string, ...args: string[]) {
  return spawnSync(program, args, { encoding: "utf8", maxBuffer: 2 ** 28 });
}

/** Returns the commit to release. @throws EnsembleError with all obstacles. */
export function checkMachine(architectures: readonly Architecture[]): string {
  const missing = PROGRAMS.filter((program) => ask(program, "--version").error !== undefined);
  const obstacles = missing.length > 0 ? [`These programs are missing: ${missing.join(", ")}`] : [];
  if (!missing.includes("git")) obstacles.push(...checkCheckout());
  if (!missing.includes("unshare") && ask("unshare", ...APART, "true").status !== 0) {
    obstacles.push("The image needs root, with the right to mount: 'unshare --mount' was refused");
  }
  const own = process.arch === "x64" ? "amd64" : process.arch;
  for (const name of architectures.filter((name) => name !== own)) {
    if (ask("arch-test", name).status === 0) continue;
    obstacles.push(
      `This machine cannot run programs for ${name}. Install arch-test, qemu-user-static and ` +
        `binfmt-support, and run 'update-binfmts --enable'. Or add --arch ${own}`,
    );
  }
  const stale = findStaleFiles(manifest.version);
  if (stale.length > 0) {
    obstacles.push(`The version of ${stale.join(", ")} is old. Run 'npm run generate'`);
  }
  const { bavail, bsize } = statfsSync(tmpdir());
  if (bavail * bsize < WORK_BYTES) {
    const room = `${formatBytes(bavail * bsize)} free, expected ${formatBytes(WORK_BYTES)}`;
    obstacles.push(`${tmpdir()} has ${room}. Name another folder in TMPDIR`);
  }
  if (obstacles.length > 0) {
    throw new EnsembleError("refused", ["Cannot make a release:", ...obstacles].join("\n- "));
  }
  return ask("git", "rev-parse", "HEAD").stdout.trim();
}

function checkCheckout(): string[] {
  const head = ask("git", "rev-parse", "--show-prefix", "--verify", "HEAD");
  const status = ask("git", "status", "--porcelain", "--untracked-files=normal");
  // The prefix is empty at the top of a checkout.
  if (head.status !== 0 || status.status !== 0 || !head.stdout.startsWith("\n")) {
    return [`Expected ${process.cwd()} to be a git checkout. ${status.stderr}`.trim()];
  }
  if (status.stdout === "") return [];
  const changes = status.stdout.trimEnd().split("\n");
  const heading = "The checkout has changes. Commit or remove them:";
  const more = changes.length > CHANGES_SHOWN ? ["…"] : [];
  return [[heading, ...changes.slice(0, CHANGES_SHOWN), ...more].join("\n    ")];
}
