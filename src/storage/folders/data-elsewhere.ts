/**
 * Finds data outside a server's own directories when those hold little or nothing. If this can only
 * be a mistake, the start is refused. It may also be intended: somebody moved `version-2` away to
 * begin without data, or restored only a snapshot. In that case a warning names the data that is
 * not used.
 */
import path from "node:path";
import type { Logger } from "../../base/index.ts";
import { StorageError } from "../storage-error.ts";
import { parseLogNames, parseSnapshotNames, VERSION_FOLDER } from "./file-names.ts";
import type { FileOps } from "./file-ops.ts";
import type { Folder } from "./folder.ts";

/**
 * Looks for the data of a `dataDir` or `dataLogDir` that has no `version-2`. The data may be one
 * directory further down, as after a copy into an existing directory. The directory may also be
 * there with capital letters in its name.
 *
 * @param given - the directories in the server's settings.
 * @throws StorageError `misplaced-files`
 */
export async function refuseDataBelow(
  files: FileOps,
  folder: string,
  given: ReadonlySet<string>,
): Promise<void> {
  const names = await namesIn(files, folder);
  const renamed = names.find((name) => name.toLowerCase() === VERSION_FOLDER);
  if (renamed !== undefined && (await holdsHistory(files, path.join(folder, renamed)))) {
    const file = path.join(folder, renamed);
    const message = `Cannot start: the data is in '${file}'; rename it to ${VERSION_FOLDER}`;
    throw new StorageError("misplaced-files", message, { file });
  }
  for (const name of new Set(["data", path.basename(folder)])) {
    const below = path.join(folder, name);
    if (!names.includes(name) || given.has(below)) continue;
    if (!(await holdsHistory(files, path.join(below, VERSION_FOLDER)))) continue;
    throw new StorageError(
      "misplaced-files",
      `Cannot start: '${folder}' has no data, but '${below}' does. Check the ` +
        "dataDir and dataLogDir settings. To start without data, create " +
        `'${path.join(folder, VERSION_FOLDER)}'`,
      { file: below },
    );
  }
}

/** Warns of data that a start from the `version-2` directories in `searched` may have missed. */
export async function warnOfDataElsewhere(
  searched: readonly Folder[],
  found: {
    readonly lastZxid: bigint;
    readonly snapshotZxid: bigint;
    readonly logCount: number;
  },
  { logger }: { readonly logger: Logger },
): Promise<void> {
  if (searched.length > 0 && found.snapshotZxid > 0n && found.logCount === 0) {
    const folder = searched.at(-1)?.path;
    logger.warn("Found a snapshot but no transaction log: check dataLogDir", { folder });
  }
  if (found.snapshotZxid >= 0n || found.lastZxid > 0n) return;
  for (const { files, path: versioned } of searched) {
    const folder = path.dirname(versioned);
    const others = (await namesIn(files, folder)).filter(
      (name) => name !== VERSION_FOLDER && name.toLowerCase().startsWith(VERSION_FOLDER),
    );
    if (others.length === 0) continue;
    logger.warn("Starting with no data, but a sibling directory may contain some", {
      folder: versioned,
      others: others.join(", "),
    });
    return;
  }
}

/** Whether a `version-2` directory has a log or a snapshot. */
export async function holdsHistory(files: FileOps, folder: string): Promise<boolean> {
  const names = await namesIn(files, folder);
  return parseLogNames(names).length + parseSnapshotNames(names).length > 0;
}

/** Returns the names in a directory; none when it does not exist. */
async function namesIn(files: FileOps, folder: string): Promise<string[]> {
  return files.list(folder).catch(() => []);
}
