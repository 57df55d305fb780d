/** Checks whether a path exists, where a wrong "no" could lose data. */
import { statSync } from "node:fs";
import { errnoOf } from "../../base/index.ts";
import { FileError } from "./file-error.ts";

/** Such a path cannot be written or removed either, and that error explains the cause. */
const UNREACHABLE = new Set<string | undefined>(["ENOTDIR", "EACCES", "ELOOP", "ENAMETOOLONG"]);

/** Unlike `existsSync`, does not take an I/O error for absence. @throws FileError */
export function pathExists(path: string | Buffer): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    if (UNREACHABLE.has(errnoOf(error))) return false;
    throw FileError.from(error, "read", path.toString());
  }
}
