/** Removes a test ensemble's directory. Any of its processes may be the last to exit. */
import { rmSync } from "node:fs";
import { errnoOf } from "../base/index.ts";

export function removeFolder(folder: string): void {
  try {
    // Another process may still write to it for a moment.
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  } catch (error) {
    // A file is in the place of its parent, so it was never created.
    if (errnoOf(error) !== "ENOTDIR") throw error;
  }
}
