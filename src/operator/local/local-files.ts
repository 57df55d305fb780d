/** The files on this machine that the settings of members name. */
import { isAbsolute } from "node:path";
import { decodeLossy } from "../../base/index.ts";
import { readUserBytes, readFailureReason } from "../../system/files/index.ts";
import type { Ensemble } from "../api/index.ts";
import { findFileProblems, needsOf, type MemberFile } from "../member-file-problems.ts";

export function findLocalFile(path: string): MemberFile {
  if (!isAbsolute(path)) {
    return { kind: "missing", why: `expected an absolute path, found '${path}'` };
  }
  try {
    // A keytab is binary, but only has to exist.
    return { kind: "found", text: decodeLossy(readUserBytes(path)) };
  } catch (error) {
    return { kind: "missing", why: `${path} cannot be read (${readFailureReason(error)})` };
  }
}

/** Returns a sentence for each file that keeps even new members from starting. */
export function findUnusableFiles({ spec }: Ensemble): string[] {
  return findFileProblems(spec.config, needsOf(0, []), findLocalFile);
}
