/** In a container that starts as root: chowns the data, then drops root privileges. */
import { lchownSync, lstatSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { errnoOf, messageOf, type Logger } from "../base/index.ts";
import type { ServerConfig } from "../config/index.ts";
import { VERSION_FOLDER } from "../storage/index.ts";
import { OUTER_FOLDER_MODE, createFolder } from "../system/files/index.ts";

const USUAL_OWNER = { uid: 1000, gid: 1000 };

/**
 * The user is the owner of the data, so that the former image can still read it. Data of root goes
 * to the usual user. Of the directories' subdirectories, only the server's own changes its owner.
 *
 * @param written - further files that the server must read.
 */
export function dropRoot(
  { dataDir, dataLogDir }: ServerConfig,
  written: readonly string[],
  logger: Logger,
): void {
  if (process.getuid?.() !== 0) return;
  const folders = [...new Set([dataDir, dataLogDir])];
  for (const folder of folders) createFolder(folder, OUTER_FOLDER_MODE);
  const signs = [join(dataDir, VERSION_FOLDER), dataDir];
  const owners = signs.flatMap((path) => statSync(path, { throwIfNoEntry: false }) ?? []);
  const { uid, gid } = owners.find((one) => one.uid !== 0) ?? USUAL_OWNER;
  try {
    const paths = [...written, ...folders.flatMap(listOwn)];
    const foreign = paths.filter((path) => lstatSync(path).uid !== uid);
    // This fails if root may not become that user, and then nothing has changed.
    process.seteuid?.(uid);
    process.seteuid?.(0);
    for (const path of foreign) lchownSync(path, uid, gid);
    process.setgroups?.([]);
    process.setgid?.(gid);
    process.setuid?.(uid);
    logger.info("Dropped root privileges", { uid, gid, filesTakenOver: foreign.length });
  } catch (error) {
    if (errnoOf(error) !== "EPERM") throw error;
    logger.warn("Cannot drop root privileges: setuid or chown is not permitted", {
      reason: messageOf(error),
    });
  }
}

/** Follows no link, because a link may lead out of the volume. */
function listOwn(folder: string): string[] {
  const inside = (path: string, isOwn: boolean): string[] =>
    readdirSync(path, { withFileTypes: true }).flatMap((entry) => {
      const child = join(path, entry.name);
      if (!entry.isDirectory()) return child;
      return isOwn || entry.name === VERSION_FOLDER ? [child, ...inside(child, true)] : [];
    });
  return [folder, ...inside(folder, false)];
}
