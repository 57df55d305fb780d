/** Searches a server's directories for data that is not encrypted, also where it was set aside. */
import type { Dirent } from "node:fs";
import { readdir, realpath, stat } from "node:fs/promises";
import path from "node:path";
import { errnoOf, messageOf } from "../../base/index.ts";
import { Folder } from "../folders/folder.ts";
import { nodeFiles } from "../folders/node-files.ts";
import { findIn } from "./needed-keys.ts";

/** Bounds the search, because a data directory may be the root of a disk. */
const FOLDERS_MAX = 1000;

const HISTORY_NAME = /(?:^|-)(?:log|snapshot)\.[0-9a-f]/u;
/** The default name, also of rotated files, ours and ZooKeeper's. */
const AUDIT_NAME = /^zookeeper_audit.*\.log/u;

/** Paths of the files that were found, in order. */
export interface PlainFiles {
  /** Logs and snapshots. */
  readonly history: readonly string[];
  readonly auditLogs: readonly string[];
  /** The reason why a part was not searched; null if all was. */
  readonly problem: string | null;
}

/** Reads only names and headers. Never rejects. */
export async function findPlainFiles(roots: readonly string[]): Promise<PlainFiles> {
  const history = new Set<string>();
  const auditLogs = new Set<string>();
  const seen = new Set<string>();
  const queue = roots.map((root) => path.resolve(root));
  let problem: string | null = null;
  for (const folder of queue) {
    if (seen.size === FOLDERS_MAX) {
      problem ??= `there are more than ${FOLDERS_MAX} directories`;
      break;
    }
    try {
      const real = await realpath(folder);
      if (seen.has(real)) continue;
      seen.add(real);
      const { folders, files } = await list(folder);
      queue.push(...folders.map((name) => path.join(folder, name)));
      for (const name of files) if (AUDIT_NAME.test(name)) auditLogs.add(path.join(folder, name));
      const isWanted = (name: string): boolean => files.has(name) && HISTORY_NAME.test(name);
      for (const { file, keyId } of await findIn([new Folder(nodeFiles, folder)], isWanted)) {
        if (keyId === null) history.add(file);
      }
    } catch (error) {
      if (!isGone(error)) problem ??= messageOf(error);
    }
  }
  return { history: [...history].sort(), auditLogs: [...auditLogs].sort(), problem };
}

async function list(folder: string): Promise<{ folders: string[]; files: Set<string> }> {
  const found = { folders: [] as string[], files: new Set<string>() };
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const kind = await follow(entry);
    if (kind?.isFile() === true) found.files.add(entry.name);
    // It belongs to the file system, and only root may read it.
    else if (kind?.isDirectory() === true && entry.name !== "lost+found") {
      found.folders.push(entry.name);
    }
  }
  return found;
}

/** Returns null for a link that leads nowhere. */
async function follow(entry: Dirent): Promise<Pick<Dirent, "isFile" | "isDirectory"> | null> {
  if (!entry.isSymbolicLink()) return entry;
  return stat(path.join(entry.parentPath, entry.name)).catch(() => null);
}

function isGone(error: unknown): boolean {
  return [error, error instanceof Error && error.cause].some((one) => errnoOf(one) === "ENOENT");
}
