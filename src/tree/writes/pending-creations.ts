/**
 * Finds the nodes that pending transactions create, by owner or by parent. Few requests ask, so the
 * index catches up with the records only then. It may also name nodes that are gone.
 */
import { parentPath } from "../../wire/index.ts";
import type { PendingRecords } from "./pending-records.ts";

/** The index is built again when it has so many more paths than twice the records. */
const SPARE_PATHS_MAX = 1000;

export class PendingCreations {
  readonly #records: PendingRecords;
  readonly #paths = new Map<bigint | string, Set<string>>();
  #count = 0;

  constructor(records: PendingRecords) {
    this.#records = records;
  }

  /** @param key a session's id, or a parent's path. */
  of(key: bigint | string): Iterable<string> {
    if (this.#count > 2 * this.#records.count + SPARE_PATHS_MAX) this.clear();
    for (const record of this.#records.takeUnseen(this.#count === 0)) {
      this.#count += 1;
      if (!record.exists || record.czxid !== record.zxid) continue;
      const path = this.#records.pathOf(record);
      this.#add(parentPath(path), path);
      if (record.hasOwner) this.#add(record.ephemeralOwner, path);
    }
    return this.#paths.get(key) ?? [];
  }

  clear(): void {
    if (this.#count > 0) this.#paths.clear();
    this.#count = 0;
  }

  #add(key: bigint | string, path: string): void {
    this.#paths.set(key, (this.#paths.get(key) ?? new Set<string>()).add(path));
  }
}
