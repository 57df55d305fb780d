/** Fatal mirror errors, and the interruption after which a mirror restarts its run. */
import { CodedError, countOf } from "../../base/index.ts";
import { pathAt } from "../subtree-format.ts";

const LISTED_MAX = 20;

export type MirrorErrorCode =
  /** An option is wrong, or two subtrees overlap. */
  | "usage"
  /** The source is missing, unreadable, or not the one that was copied before. */
  | "source"
  /** The state at the target is missing, unreadable or corrupt. */
  | "state"
  /** A one-time copy could not begin or was cut short, or a stop was not clean. */
  | "unfinished"
  /** Some nodes are not copied, or not from one point in time. */
  | "conflict";

/** A failure that only the user can solve. */
export class MirrorError extends CodedError<MirrorErrorCode> {
  override readonly name = "MirrorError";
}

/** The failure of a stop that leaves these relative paths unlocked. */
export function interimAclsError(root: string, subpaths: readonly string[]): MirrorError {
  const count = countOf(subpaths.length, "znode");
  const paths = subpaths.map((subpath) => pathAt(root, subpath));
  const lines = [
    `The mirror into '${root}' is stopped, but ${count} may still have an interim ACL:`,
    ...listLines(paths, paths.length),
    "Run the mirror until it has caught up, or set the ACLs with 'ensemble shell setAcl'",
  ];
  return new MirrorError("unfinished", lines.join("\n"));
}

/** Returns indented lines for the first of `count` items. */
export function listLines(items: readonly string[], count: number): string[] {
  const listed = items.slice(0, LISTED_MAX);
  const rest = count > listed.length ? [`and ${count - listed.length} more`] : [];
  return [...listed, ...rest].map((line) => `  ${line}`);
}

/** Ends a run. The next run checks everything again. */
export class Interruption extends Error {
  override readonly name = "Interruption";
}
