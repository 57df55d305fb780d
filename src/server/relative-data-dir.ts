/**
 * A relative `dataDir` depends on the working directory, as in ZooKeeper. A server that is started
 * from another one than before would begin a second, empty tree there.
 */
import { existsSync } from "node:fs";
import { dirname, isAbsolute, join, resolve } from "node:path";
import type { ServerConfig } from "../config/index.ts";
import { StorageError, VERSION_FOLDER, holdsHistory, nodeFiles } from "../storage/index.ts";

/** The usual working directories, as seen from that of the configuration file. */
const USUAL_PLACES = [".", "..", "../bin"];

/** @throws StorageError `misplaced-files` if the data is where an earlier start has left it. */
export async function refuseOtherWorkingDirectory({ dataDir, file }: ServerConfig): Promise<void> {
  const own = resolve(dataDir, VERSION_FOLDER);
  if (isAbsolute(dataDir) || existsSync(own)) return;
  for (const place of USUAL_PLACES) {
    const other = resolve(dirname(file), place, dataDir);
    if (!(await holdsHistory(nodeFiles, join(other, VERSION_FOLDER)))) continue;
    const message =
      `Cannot start: dataDir is relative to the working directory, and '${dirname(own)}' has no ` +
      `data, but '${other}' does. Set dataDir to that path. To start without data, create '${own}'`;
    throw new StorageError("misplaced-files", message, { file: other });
  }
}
