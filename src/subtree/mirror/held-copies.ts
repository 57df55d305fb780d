/**
 * The read-only copies that keep an interim ACL, because their children or counters are being
 * written. After a restart, the comparison finds them by that ACL.
 */
import { counterOf } from "../../wire/index.ts";
import { FILL_PERMS, type Identity } from "../rules/index.ts";
import type { SeenPair } from "./pair-reader.ts";

export class HeldCopies {
  readonly #writer: Identity;
  readonly #held = new Set<string>();
  readonly #releasing = new Set<string>();

  constructor(writer: Identity) {
    this.#writer = writer;
  }

  get paths(): string[] {
    return [...this.#held];
  }

  has(subpath: string): boolean {
    return this.#held.has(subpath);
  }

  /** Holds a copy after a refused write below it. */
  hold(subpath: string): void {
    this.#held.add(subpath);
  }

  /** Whether a copy stays open. A parent is held before its ACL can lock the mirror out. */
  keepsOpen(subpath: string, { original, copy }: SeenPair): boolean {
    const locksOut =
      original !== null &&
      (counterOf(original.stat) > 0 || (copy?.stat.numChildren ?? 0) > 0) &&
      !this.#releasing.has(subpath) &&
      !this.#writer.may(original.acl, FILL_PERMS) &&
      (copy === null || !this.#writer.isStoredAs(original.acl, copy.acl));
    if (locksOut) this.#held.add(subpath);
    return this.#held.has(subpath);
  }

  /** @param visit gives the copies their own ACLs. */
  async release(subpaths: readonly string[], visit: () => Promise<void>): Promise<void> {
    for (const subpath of subpaths) {
      this.#held.delete(subpath);
      this.#releasing.add(subpath);
    }
    await visit();
    this.#releasing.clear();
  }
}
