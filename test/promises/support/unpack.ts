/** Unpacks a commit of this repository, so that its program can run. */
import { execFileSync } from "node:child_process";
import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { runProcess, type Version } from "./version.ts";

const CLONE = join(import.meta.dirname, "../../..");
/** The packages that only check a commit's style. Installing all others again takes minutes. */
const STYLE_CHECKERS = /eslint|prettier|ts-api-utils/u;

function git(...args: string[]): string {
  return execFileSync("git", args, { cwd: CLONE, encoding: "utf8" }).trim();
}

/** Unpacks the commit into the empty folder `root`. */
export function unpack(commit: string, root: string): Version {
  const archive = join(root, "release.tar");
  git("archive", "--output", archive, commit);
  execFileSync("tar", ["-xf", archive], { cwd: root });
  const installed = new Set(lockedPackages(CLONE).all);
  const { all, production } = lockedPackages(root);
  // A version that bundles its packages lists them all for development.
  const [needed, flags] = production.length > 0 ? [production, ["--omit=dev"]] : [all, []];
  if (needed.every((one) => installed.has(one) || STYLE_CHECKERS.test(one))) {
    symlinkSync(join(CLONE, "node_modules"), join(root, "node_modules"));
  } else {
    execFileSync("npm", ["ci", ...flags, "--ignore-scripts"], { cwd: root, stdio: "inherit" });
  }
  const entry = join(root, "src/main/ensemble.ts");
  return { root, entry, run: (args, options) => runProcess(entry, args, options) };
}

/** Builds the program with the release's own bundler. It starts faster than the sources. */
export function bundle(sources: Version): Version {
  const script = 'import("./scripts/build/bundle-package.ts").then((m) => m.bundlePackage("dist"))';
  for (const args of [["-e", script], ["scripts/build/bundle-page.ts"]]) {
    execFileSync(process.execPath, args, { cwd: sources.root, stdio: "inherit" });
  }
  const entry = join(sources.root, "dist/main/ensemble.js");
  return { ...sources, entry, run: (args, options) => runProcess(entry, args, options) };
}

/** Returns place and version of each package. */
function lockedPackages(root: string): { all: string[]; production: string[] } {
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8")) as {
    packages: Record<string, { version?: string; dev?: boolean }>;
  };
  const places = Object.keys(packages).filter((place) => place !== "");
  const describe = (place: string): string => `${place}@${packages[place]?.version}`;
  const production = places.filter((place) => packages[place]?.dev !== true);
  return { all: places.map(describe), production: production.map(describe) };
}
