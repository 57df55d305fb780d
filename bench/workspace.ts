/**
 * Creates the temporary folder of a benchmark, on a disk rather than in memory where possible.
 * Leaves nothing behind: when the program ends, fails, or is interrupted, it kills the servers by
 * pid and removes the folder.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { cacheFolder } from "../test/support/installs/cache.ts";
import { killAllServers } from "../test/support/processes/server-process.ts";

/** A folder to work in. */
export interface Workspace {
  readonly folder: string;
  /** Type of its file system as the kernel names it, for example "ext4". */
  readonly fileSystem: string;
}

const MEMORY_FILE_SYSTEMS = new Set(["tmpfs", "ramfs"]);
const EXIT_INTERRUPTED = 130;

/**
 * Creates the folder and installs the handlers that clean up. The folder is below `parent`, by
 * default the system's temporary folder, or the cache folder if the temporary folder is in memory.
 */
export function openWorkspace(parent?: string): Workspace {
  const base = parent ?? chooseParent();
  makeFolder(base);
  const folder = mkdtempSync(path.join(path.resolve(base), "ensemble-bench-"));
  process.on("exit", () => {
    killAllServers();
    // Retries, because killed servers may still be writing for an instant.
    rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    // With `once`, a second signal would end the process before it has cleaned up.
    process.on(signal, () => process.exit(EXIT_INTERRUPTED));
  }
  return { folder, fileSystem: fileSystemOf(folder) };
}

/** Creates a folder unless it exists. @throws Error if the path cannot be one. */
export function makeFolder(folder: string): void {
  try {
    mkdirSync(folder, { recursive: true });
  } catch (cause) {
    throw new Error(`Expected a folder at "${folder}": ${(cause as Error).message}`, { cause });
  }
}

/** Returns the type of the file system that holds `folder`, from the kernel's table of mounts. */
function fileSystemOf(folder: string): string {
  return parseFileSystem(readFileSync("/proc/self/mounts", "utf8"), path.resolve(folder));
}

/**
 * Returns the type of the mount with the longest path that contains `folder`. If several mounts
 * have this path, the last one counts.
 */
export function parseFileSystem(mounts: string, folder: string): string {
  let found = { mountPoint: "", type: "unknown" };
  for (const line of mounts.split("\n")) {
    const [, mountPoint = "", type = "unknown"] = line.split(" ");
    const prefix = mountPoint.endsWith("/") ? mountPoint : `${mountPoint}/`;
    const isInside = mountPoint !== "" && `${folder}/`.startsWith(prefix);
    if (isInside && mountPoint.length >= found.mountPoint.length) {
      found = { mountPoint, type };
    }
  }
  return found.type;
}

function chooseParent(): string {
  return MEMORY_FILE_SYSTEMS.has(fileSystemOf(tmpdir())) ? cacheFolder() : tmpdir();
}
