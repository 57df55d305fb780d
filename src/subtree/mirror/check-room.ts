/**
 * Refuses a one-time copy, or a mirror's first, if its result would exceed a quota. A mirror that
 * has caught up before copies what fits and reports the rest, so that one large znode does not stop
 * the replication of all others.
 */
import { walkSubtree } from "../../client/walk-subtree.ts";
import { counterOf } from "../../wire/index.ts";
import { checkResult, type Growth } from "../rules/index.ts";
import { SubtreeError } from "../subtree-error.ts";
import { pathAt } from "../subtree-format.ts";
import type { CopierParts } from "./copier.ts";
import { MirrorError } from "./mirror-error.ts";
import type { Side } from "./mirror-options.ts";
import { statOf } from "./origin.ts";
import { isProven } from "./plan-step.ts";
import { missingParents } from "./prepare-target.ts";

/** A relative path, and whether the target may have it. */
interface Place {
  readonly subpath: string;
  readonly mayExist: boolean;
}

type RoomParts = Pick<CopierParts, "target" | "reader" | "options" | "ending">;

/**
 * Returns a leaf to copy after the counters have risen, if they need its room.
 *
 * @throws MirrorError `conflict`
 */
export async function checkRoom(source: Side, parts: RoomParts): Promise<string | null> {
  const estimate = new Estimate(source, parts);
  try {
    return (await checkResult(parts.target, estimate.growth())) ? estimate.largestLeaf : null;
  } catch (cause) {
    if (!(cause instanceof SubtreeError)) throw cause;
    throw new MirrorError("conflict", cause.message, { cause });
  }
}

/** Compares the stats of both sides. In doubt it counts too little, which refuses no copy. */
class Estimate {
  /** Of the new leaves that have no counter to raise. */
  largestLeaf: string | null = null;
  #largestBytes = 0;
  readonly #found: Growth[] = [];
  readonly #source: Side;
  readonly #parts: RoomParts;

  constructor(source: Side, parts: RoomParts) {
    this.#source = source;
    this.#parts = parts;
  }

  async *growth(): AsyncGenerator<Growth[]> {
    const parents = await missingParents(this.#parts.target);
    yield parents.map((path) => ({ path, znodes: 1, bytes: 0 }));
    const root: Place = { subpath: "", mayExist: true };
    const walk = walkSubtree([root], (place) => this.#visit(place), { order: "depthFirst" });
    while ((await walk.next()).done !== true) {
      this.#parts.ending.signal.throwIfAborted();
      yield this.#found.splice(0);
    }
  }

  async #visit({ subpath, mayExist }: Place): Promise<Place[]> {
    const { target, reader, options } = this.#parts;
    if (!reader.covers(subpath)) return [];
    const [stat, found] = await Promise.all([
      statOf(this.#source.client, pathAt(this.#source.root, subpath)),
      mayExist ? reader.readCopy(subpath, { withData: false }) : { copy: null, receipt: null },
    ]);
    if (typeof found === "string") return [];
    const original = stat?.ephemeralOwner === 0n ? { stat } : null;
    const { copy } = found;
    if (copy === null || options.onConflict === "overwrite" || isProven(found)) {
      const znodes = Number(original !== null) - Number(copy !== null);
      const bytes = (original?.stat.dataLength ?? 0) - (copy?.stat.dataLength ?? 0);
      this.#found.push({ path: pathAt(target.root, subpath), znodes, bytes });
    }
    if (original !== null && copy === null && subpath !== "" && counterOf(original.stat) === 0) {
      const bytes = subpath.length + original.stat.dataLength;
      if (bytes > this.#largestBytes) [this.largestLeaf, this.#largestBytes] = [subpath, bytes];
    }
    const names = await reader.childNames(subpath, { original, copy });
    return names.map((name) => ({ subpath: `${subpath}/${name}`, mayExist: copy !== null }));
  }
}
