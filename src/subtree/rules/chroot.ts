/** Finds the path at which a client with a chroot sees the original place of a subtree. */
import { SubtreeError } from "../subtree-error.ts";
import { absolutePathOf, subpathIn, type SubtreeHeader } from "../subtree-format.ts";

/**
 * @param chroot that of the client that writes, or "".
 * @throws SubtreeError `usage` if that place is outside the chroot, or ambiguous.
 */
export function targetRootOf(subtree: SubtreeHeader, chroot: string): string {
  const absolute = absolutePathOf(subtree);
  const inside = subpathIn(chroot || "/", absolute ?? subtree.path);
  if (absolute !== null && inside !== null) return inside || "/";
  // Without its chroot, a file's path is relative, unless it begins like an absolute one.
  if (absolute === null && (chroot === "" || inside === null)) return subtree.path;
  const problem =
    absolute === null
      ? `the file does not say whether that path includes the chroot '${chroot}'`
      : `it is outside the chroot '${chroot}'`;
  const example = inside === null ? subtree.path : inside || "/";
  throw new SubtreeError("usage", `Cannot import '${absolute ?? subtree.path}': ${problem}`, {
    advice: `. Name the path below the chroot, as in --to ${example}`,
  });
}
