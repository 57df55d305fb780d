/** Lists what a data directory has, without reading it. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { errnoOf } from "../base/index.ts";
import { VERSION_FOLDER, parseLogNames, parseSnapshotNames } from "../storage/index.ts";

export interface StoredFiles {
  /** The zxids in the files' names, oldest first. */
  readonly snapshots: readonly bigint[];
  readonly logs: readonly bigint[];
}

export function storedFiles(folder: string): StoredFiles {
  const names = namesIn(join(folder, VERSION_FOLDER));
  return {
    snapshots: parseSnapshotNames(names).map(({ zxid }) => zxid),
    logs: parseLogNames(names).map(({ zxid }) => zxid),
  };
}

/** Empty if the directory is missing or unreadable. The server reports that for its own. */
export function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    if (errnoOf(error) === undefined) throw error;
    return [];
  }
}
