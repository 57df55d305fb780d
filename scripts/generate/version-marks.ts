/**
 * The version is defined in package.json. Charts, manifests and pages repeat it in one of the forms
 * below, which `npm run generate` rewrites.
 */
import { globSync, readFileSync } from "node:fs";

const FILES = [
  "{README.md,Dockerfile}",
  "charts/*/Chart.yaml",
  "manifests/**/*.yaml",
  "docs/**/*.md",
];

/** Three numbers that are no part of an address. */
const NUMBER = String.raw`\d+\.\d+\.\d+(?!\.?\d)`;

/** What stands before the version. */
const MARKS = [
  // The image, and the files of a release
  String.raw`\bensemble:`,
  String.raw`\bensemble(?:-[a-z]+)*-`,
  String.raw`\bimage\.tag=`,
  String.raw`"spec":\{"version":"`,
  // Charts, and what Helm makes of them
  String.raw`^(?:version|appVersion): `,
  String.raw`\bapp\.kubernetes\.io/version: "`,
  // The README, and the output of `kubectl ensemble status`
  String.raw`\bState: `,
  String.raw`\bmembers have version `,
  String.raw`^Version: Ensemble `,
];

const MARKED = new RegExp(`(?<=${MARKS.join("|")})${NUMBER}`, "gmu");

/** Returns the files that may repeat the version. */
export function findMarkedFiles(): string[] {
  // The changelog speaks of former versions.
  return globSync(FILES, { exclude: ["docs/changelog.md"] }).sort();
}

/** Returns the files that have another version after a mark. */
export function findStaleFiles(version: string): string[] {
  return findMarkedFiles().filter((file) => {
    const text = readFileSync(file, "utf8");
    return withVersion(text, version) !== text;
  });
}

/** Puts `version` after each mark. */
export function withVersion(text: string, version: string): string {
  return text.replace(MARKED, version);
}
