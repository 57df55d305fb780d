/** Deletes objects, and continues past those that the store protects. Other failures are thrown. */
import { toError } from "../../base/index.ts";
import type { Segment } from "../names/object-names-format.ts";
import { inBatches } from "../stores/in-batches.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { unpack } from "./segment-packs.ts";
import { isRefusal } from "./store-failures.ts";

/** If so many objects from all over a group are protected, the others are not tried. */
const SAMPLE_COUNT = 16;
const NAMED_MAX = 100;

export class Removal {
  removedCount = 0;
  /** Includes the objects that were not tried. */
  keptCount = 0;
  /** The first few. Each names its object. */
  readonly refusals: Error[] = [];
  /** The names of the objects and packs that `remove` could not delete. */
  readonly kept = new Set<string>();
  readonly #store: ArchiveStore;

  constructor(store: ArchiveStore) {
    this.#store = store;
  }

  /** @param packs by their names. */
  async remove(names: readonly string[], packs?: ReadonlyMap<string, Segment>): Promise<void> {
    await inBatches(
      names.filter((name) => packs?.has(name) !== true),
      async (name) => {
        if (!(await this.#try(name))) this.kept.add(name);
      },
    );
    for (const pack of names.flatMap((name) => packs?.get(name) ?? [])) {
      const { keptCount } = this;
      await this.removeGroup(unpack(pack).map(({ name }) => name));
      if (this.keptCount > keptCount) this.kept.add(pack.name);
    }
  }

  /**
   * Deletes objects of about one age. Under a retention policy, that costs only a sample.
   * Returns the first refusal so far if all of them stay.
   */
  async removeGroup(names: readonly string[]): Promise<Error | undefined> {
    const step = (names.length - 1) / (SAMPLE_COUNT - 1);
    const sample = new Set(
      Array.from({ length: SAMPLE_COUNT }, (_, at) => names[Math.round(at * step)] ?? []).flat(),
    );
    const rest = names.filter((name) => !sample.has(name));
    const { removedCount } = this;
    await inBatches([...sample], (name) => this.#try(name));
    const isProtected = sample.size > 0 && this.removedCount === removedCount;
    if (isProtected) this.keptCount += rest.length;
    else await inBatches(rest, (name) => this.#try(name));
    return isProtected ? this.refusals[0] : undefined;
  }

  async #try(name: string): Promise<boolean> {
    try {
      await this.#store.remove(name);
      this.removedCount += 1;
      return true;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.keptCount += 1;
      if (this.refusals.length < NAMED_MAX) this.refusals.push(toError(error));
      return false;
    }
  }
}
