/**
 * An internal option of `getAcl` and `changes`, for tools that copy znodes. It asks for the owner
 * as servers store it, which also marks a container or a TTL. Ordinary reads report 0 for those.
 *
 * `getAcl` has it in the stat, and fails with `noNode` on a server without the extension.
 * `changes` has it in the `storedOwner` of a creation, which such a server leaves out.
 */
const key = Symbol("withStoredOwner");

/** Spread it into the options. */
export const withStoredOwner: object = { [key]: true };

export function wantsStoredOwner(options: object): boolean {
  return key in options;
}
