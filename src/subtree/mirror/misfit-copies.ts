/**
 * The copies that have another kind than their originals. No request changes a kind, so until such
 * a copy is gone, it and all below it count as having no original, and are deleted like any other.
 */
import { parentSubpath } from "../subtree-table.ts";
import { hasSameKind } from "./kinds.ts";
import type { SeenPair } from "./pair-reader.ts";

export function isMisfit({ original, copy }: SeenPair): boolean {
  return original !== null && copy?.stat.ephemeralOwner === 0n && !hasSameKind(original, copy);
}

export class MisfitCopies {
  readonly #subpaths = new Set<string>();

  /** Returns whether a copy has begun or ceased to be a misfit, which concerns all below it. */
  note(subpath: string, pair: SeenPair): boolean {
    if (!isMisfit(pair)) return this.#subpaths.delete(subpath);
    const isNew = !this.#subpaths.has(subpath);
    this.#subpaths.add(subpath);
    return isNew;
  }

  /** Whether a relative path is that of a misfit, or below one. */
  covers(subpath: string): boolean {
    if (this.#subpaths.size === 0) return false;
    for (let at = subpath; at !== ""; at = parentSubpath(at)) {
      if (this.#subpaths.has(at)) return true;
    }
    return false;
  }
}
