/** Packs this checkout as a user does. That builds the program again, so it is done in a copy. */
import { cpSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { runCommand } from "../../support/processes/run-command.ts";

const ROOT = resolve(import.meta.dirname, "../../..");

/** Writes the package to `folder`, and returns the built copy, which is in there too. */
export async function packCheckout(folder: string, timeoutMs: number): Promise<string> {
  const copy = join(folder, "checkout");
  const leftOut = [".git", "node_modules", "dist", "data", "test"].map((name) => join(ROOT, name));
  cpSync(ROOT, copy, { recursive: true, filter: (path) => !leftOut.includes(path) });
  symlinkSync(join(ROOT, "node_modules"), join(copy, "node_modules"));
  await runCommand("npm", ["pack", "--pack-destination", folder], { cwd: copy, timeoutMs });
  return copy;
}
