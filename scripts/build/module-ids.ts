/** Classifies the bundler's module ids. On Windows, they have a drive letter and backslashes. */
import { resolve } from "node:path";

/** The checkout. */
export const ROOT = resolve(import.meta.dirname, "../..");

export function withSlashes(id: string): string {
  return id.replaceAll("\\", "/");
}

export function isPackageFile(id: string): boolean {
  return withSlashes(id).includes("/node_modules/");
}

/** Returns the folder of the innermost package that has this file. */
export function packageFolderOf(id: string): string | undefined {
  return /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/u.exec(withSlashes(id))?.[0];
}
