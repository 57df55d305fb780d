/**
 * The rules for container and TTL znodes, whose kinds only an exclusive mirror copies. Each side
 * removes them by itself and at its own time, so the copy of a spent original may be missing.
 */
import { withStoredOwner } from "../../client/index.ts";
import { NodeKind, isDue, nodeKind } from "../../tree/index.ts";
import { CONTAINER_OWNER, counterOf, type Stat } from "../../wire/index.ts";
import { tellsKinds } from "../read-subtree.ts";
import { MirrorError } from "./mirror-error.ts";
import type { Sides } from "./mirror-options.ts";

export interface KindAndStat {
  readonly stat: Stat;
  /** Marks a container or a TTL. 0 for a persistent znode, or if the kind was not asked for. */
  readonly storedOwner: bigint;
}

/** Returns the options of a `getAcl` that tells the kind. A tenant cannot replace its root. */
export function kindOptions(subpath: string): object {
  return subpath === "" ? {} : withStoredOwner;
}

/** Call it for each connection: on a server that hides kinds, all znodes would seem missing. */
export async function requireKinds(sides: Sides): Promise<void> {
  for (const name of ["source", "target"] as const) {
    if (await tellsKinds(sides[name].client, "/")) continue;
    const expected = "expected a release of Ensemble after 0.6.0";
    throw new MirrorError("usage", `The ${name} hides container and TTL types: ${expected}`);
  }
}

/** Whether the servers remove a znode once it has no children. */
export function isSpent({ stat, storedOwner }: KindAndStat, nowMs: number): boolean {
  const emptied = { cversion: counterOf(stat), mtimeMs: stat.mtimeMs, childCount: 0 };
  return isDue({ ...emptied, ephemeralOwner: storedOwner }, nowMs, 0);
}

/** A container that has had a child is no copy of one that has not, which the servers keep. */
export function hasSameKind(original: KindAndStat, copy: KindAndStat): boolean {
  if (original.storedOwner !== copy.storedOwner) return false;
  const isUnused = original.storedOwner === CONTAINER_OWNER && counterOf(original.stat) === 0;
  return !isUnused || counterOf(copy.stat) === 0;
}

/**
 * Returns the least version of a copy. One with a TTL must be written after its original, even if
 * its data and version suffice, or it would expire first.
 */
export function leastVersion(
  { version, mtimeMs }: Pick<Stat, "version" | "mtimeMs">,
  copy: KindAndStat | null,
): number {
  if (copy === null || nodeKind(copy.storedOwner) !== NodeKind.ttl) return version;
  return copy.stat.mtimeMs < mtimeMs ? Math.max(version, copy.stat.version + 1) : version;
}
