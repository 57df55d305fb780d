/** Measures the files of a directory, for the reports. */
import { readdir, stat } from "node:fs/promises";
import path from "node:path";

/** Returns the total length of the files in `folder`, in bytes; 0 if the folder does not exist. */
export async function folderBytes(folder: string): Promise<number> {
  const names = await readdir(folder).catch(() => []);
  let bytes = 0;
  for (const name of names) {
    // A purge may remove a file during this loop.
    const found = await stat(path.join(folder, name)).catch(() => null);
    if (found?.isFile() === true) bytes += found.size;
  }
  return bytes;
}
