/**
 * Finds the packages that Ensemble ships with: any that users install, and those that the build puts
 * into the programs and the console's page, which the lock file marks as development tools.
 */
import { readFileSync } from "node:fs";
import { findPageSources } from "../build/build-page.ts";
import { findProgramSources } from "../build/bundle-package.ts";
import { packageFolderOf } from "../build/module-ids.ts";

interface Locked {
  readonly name?: string;
  readonly version: string;
  readonly dev?: boolean;
  /** A development tool that a shipped package could use, but does not install. */
  readonly devOptional?: boolean;
}

interface Lock {
  readonly packages: Readonly<Record<string, Locked>>;
}

/** Returns `name@version` of each package, by its folder in the lock file. */
export async function findShippedPackages(): Promise<Map<string, string>> {
  const { packages } = JSON.parse(readFileSync("package-lock.json", "utf8")) as Lock;
  const sources = [...(await findPageSources()), ...(await findProgramSources())];
  const bundled = new Set(
    sources.map((file) => packageFolderOf(file)?.replace(/^.*?\/(?=node_modules\/)/u, "")),
  );
  return new Map(
    Object.entries(packages)
      .filter(
        ([folder, { dev, devOptional }]) => (dev ?? devOptional) !== true || bundled.has(folder),
      )
      .map(([folder, { name = folder.replace(/.*node_modules\//u, ""), version }]) => {
        return [folder, `${name}@${version}`];
      }),
  );
}
