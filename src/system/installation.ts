/**
 * Locates the program's own files in a clone or an installed package. The single-file executable
 * substitutes a module with the same exports. An old Node.js must be able to load this file.
 */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

/** The fields of package.json that the program reads. */
export interface Manifest {
  readonly version: string;
  readonly engines: { readonly node: string };
}

export const manifest = JSON.parse(readFileSync(pathOf("../../package.json"), "utf8")) as Manifest;

/** Returns the command line that starts a program of `main/`. */
export function commandOf(
  program: "ensemble" | "watchdog" | "testing-supervisor" | "testing-server",
  nodeFlags: readonly string[] = [],
): [string, ...string[]] {
  const file = `../main/${program}.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`;
  return [process.execPath, ...nodeFlags, pathOf(file)];
}

/** Returns the file that `ensemble up` runs when the user names none. */
export function quickstartFile(): string {
  return pathOf("../../manifests/quickstart.yaml");
}

/** Returns the directory with the pages of the manual. */
export function manualFolder(): string {
  return pathOf("../../docs");
}

function pathOf(relative: string): string {
  return fileURLToPath(new URL(relative, import.meta.url));
}
