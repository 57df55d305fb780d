/** Runtime files that last as long as the container, even on a read-only root file system. */
import { accessSync, constants, rmSync } from "node:fs";
import { join } from "node:path";
import { errnoOf } from "../base/index.ts";
import { PUBLIC_FILE_MODE, writeAtomically } from "../system/files/index.ts";

/** `bin/image/commands.sh` looks in the same directories. */
const FOLDERS = ["tmp", "dev/shm"];

/** Returns the system's reason why a directory cannot be written; null if it can. */
export function whyUnwritable(folder: string): string | null {
  try {
    accessSync(folder, constants.W_OK);
    return null;
  } catch (error) {
    return errnoOf(error) ?? "EIO";
  }
}

export function findRunFolder(root: string): string | undefined {
  return FOLDERS.map((name) => join(root, name)).find((one) => whyUnwritable(one) === null);
}

/**
 * Tells the health checks in `bin/image/commands.sh` where to ask. Without the note they start
 * Node.js, which takes far more CPU time.
 */
export function notePort(
  root: string,
  file: string,
  own: { readonly host: string; readonly port: number; readonly hasTls: boolean } | null,
): void {
  const folder = findRunFolder(root);
  if (folder === undefined) return;
  const note = join(folder, "ensemble-port");
  try {
    rmSync(note, { force: true });
    if (own?.hasTls === false)
      writeAtomically(note, `${own.host} ${own.port} ${file}\n`, PUBLIC_FILE_MODE);
  } catch {
    // The note is optional, so a full /tmp must not prevent the start.
  }
}
