/** Explains a permission error: who owns the file, and how to fix it. */
import { accessSync, constants, existsSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { errnoOf } from "../../base/index.ts";

/** Returns no lines if neither `error` nor one of its causes is such a refusal. */
export function explainDenial(error: unknown): string[] {
  if (!(error instanceof Error)) return [];
  const isDenial = errnoOf(error) === "EACCES" || errnoOf(error) === "EPERM";
  if (!isDenial || !("path" in error)) return explainDenial(error.cause);
  const path = findObstacle(resolve(String(error.path)));
  const user = process.geteuid?.();
  const group = process.getegid?.();
  if (path === null || user === undefined) return [];
  const { uid, gid, mode } = statSync(path);
  const facts =
    `'${path}' belongs to ${uid}:${gid} with mode ${(mode & 0o777).toString(8)}, ` +
    `and this process runs as ${user}:${group ?? ""}`;
  if (uid === user) return [`${facts}. Give its owner access, with 'chmod u+rwX'`];
  const chown = `give user ${user} access to it, for example with chown`;
  return [`${facts}. Run as user ${uid}, or ${chown}`];
}

/** Returns the nearest existing path or its parent, whichever denies access. */
function findObstacle(path: string): string | null {
  let found = path;
  while (!existsSync(found)) found = dirname(found);
  const denies = (one: string): boolean => {
    const search = statSync(one).isDirectory() ? constants.X_OK : 0;
    try {
      accessSync(one, constants.R_OK | constants.W_OK | search);
      return false;
    } catch {
      return true;
    }
  };
  return [found, dirname(found)].find(denies) ?? null;
}
