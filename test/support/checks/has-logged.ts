/** Looks for a write in the transaction logs of a server, which may be running. */
import { readFile, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { MemberLayout } from "../ensemble/member-layout.ts";

export async function hasLogged({ dataFolder }: MemberLayout, path: string): Promise<boolean> {
  const folder = join(dataFolder, "version-2");
  for (const file of await readdir(folder)) {
    if (file.startsWith("log.") && (await readFile(join(folder, file))).includes(path)) return true;
  }
  return false;
}
