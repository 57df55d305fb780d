/**
 * The cache folder outside the checkout. The real peers (Apache ZooKeeper's jars, a Python
 * environment with kazoo) are installed there once, and later runs find them again. An entry is
 * built in a separate folder and then renamed, so an entry that exists is complete. Of two processes
 * that want the same entry, one builds it and the other waits.
 */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { homedir } from "node:os";
import path from "node:path";
import { exclusively } from "../processes/claim.ts";

/** Returns `$ENSEMBLE_CACHE`, else `$XDG_CACHE_HOME/ensemble`, else `~/.cache/ensemble`. */
export function cacheFolder(): string {
  const own = process.env["ENSEMBLE_CACHE"];
  if (own !== undefined && own !== "") {
    return path.resolve(own);
  }
  const xdg = process.env["XDG_CACHE_HOME"];
  const base = xdg !== undefined && xdg !== "" ? xdg : path.join(homedir(), ".cache");
  return path.resolve(base, "ensemble");
}

/** Returns the path of the cache entry `name`, which need not exist. */
export function cachedPath(name: string): string {
  return path.join(cacheFolder(), name);
}

/** Whether the cache entry `name` has been built. */
export function isCached(name: string): boolean {
  return existsSync(cachedPath(name));
}

/**
 * Returns the folder of cache entry `name`, calling `build` to fill it when it does not exist.
 * `build` gets an empty folder that is renamed afterwards, so what it writes must be relocatable.
 * An error of `build` is passed on, and leaves nothing behind.
 */
export async function installOnce(
  name: string,
  build: (folder: string) => Promise<void>,
): Promise<string> {
  const target = cachedPath(name);
  if (existsSync(target)) return target;
  await exclusively(target, async () => {
    if (existsSync(target)) return;
    await mkdir(cacheFolder(), { recursive: true });
    const building = await mkdtemp(path.join(cacheFolder(), `.building-${name}-`));
    try {
      await build(building);
      await rename(building, target);
    } catch (error) {
      await rm(building, { recursive: true, force: true });
      // A process that does not see our lock may have finished first. Its folder is as good.
      if (!isTargetTaken(error) || !existsSync(target)) throw error;
    }
  });
  return target;
}

function isTargetTaken(error: unknown): boolean {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  return code === "ENOTEMPTY" || code === "EEXIST";
}
