/** Reads files from Linux procfs. */
import { readFile } from "node:fs/promises";

/** Returns the text of a file below `/proc`; empty if the system lacks it or hides it. */
export function readProc(name: string): Promise<string> {
  return readFile(`/proc/${name}`, "utf8").catch(() => "");
}
