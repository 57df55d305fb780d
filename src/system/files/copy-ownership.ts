/** Changes file ownership to the user who runs the server. */
import { lchown, stat } from "node:fs/promises";
import path from "node:path";
import { errnoOf } from "../../base/index.ts";
import { FileError } from "./file-error.ts";

/**
 * Gives `file` the owner of `model`, so that the server can use what another user has written.
 *
 * @throws FileError
 */
export async function copyOwnership(model: string, file: string): Promise<void> {
  const { uid, gid } = await stat(model);
  try {
    await lchown(file, uid, gid);
  } catch (error) {
    // Only the group could not be set, because the owner does not belong to it.
    if (errnoOf(error) === "EPERM" && (await stat(file)).uid === uid) return;
    throw FileError.from(
      error,
      `set uid ${uid} (the owner of '${model}') on the files in`,
      path.dirname(file),
    );
  }
}
