/**
 * A tree's ACL table: it stores each distinct ACL once, under a number (ZooKeeper 3.9
 * `ReferenceCountedACLCache`). Number -1 is the open ACL and is never stored. Other numbers are
 * positive. They are never reused, because a snapshot writes the table and the nodes at different
 * moments. An ACL leaves the table with the last node that uses it.
 */
import { assertDefined } from "../../base/index.ts";
import { openAcl, type Acl, type Id } from "../../wire/index.ts";
import { aclFootprint } from "../nodes/footprint.ts";
import { ClosedNodes, publicPerms } from "./open-nodes.ts";
import { PastAcls } from "./past-acls.ts";

/** The number of the ACL that lets everybody do everything. */
export const OPEN_ACL_INDEX = -1;

/** An ACL that lets nobody do anything. */
const closedAcl: readonly Acl[] = [{ perms: 0, id: { scheme: "world", id: "anyone" } }];

/** Most ACL entries that a denied request may cause to be searched. */
const SEARCHED_MAX = 2000;

interface Entry {
  readonly acl: readonly Acl[];
  readonly key: string;
  readonly publicPerms: number;
  uses: number;
}

/** A table of shared ACLs with reference counts. */
export class AclTable {
  /** Follows the uses of the ACLs. */
  readonly closedNodes = new ClosedNodes();
  readonly past = new PastAcls();
  readonly #entries = new Map<number, Entry>();
  readonly #indexes = new Map<string, number>();
  #lastIndex = 0;
  #footprintBytes = 0;

  get footprintBytes(): number {
    return this.#footprintBytes;
  }

  get size(): number {
    return this.#entries.size;
  }

  has(acl: readonly Acl[]): boolean {
    return this.#indexes.has(keyOf(acl));
  }

  /** Whether all ACLs pass a test. That of the number `skipped` need not, if one node has it. */
  every(test: (acl: readonly Acl[]) => boolean, skipped?: number): boolean {
    for (const [index, { acl, uses }] of this.#entries) {
      const isSkipped = index === skipped && uses === 1;
      if (!isSkipped && !test(acl)) return false;
    }
    return true;
  }

  /** Whether ACLs name the last digest user of `ids`, but only with other passwords. */
  hasOtherDigest(ids: readonly Id[]): boolean {
    const own = ids.findLast(({ scheme }) => scheme === "digest")?.id;
    if (own === undefined) return false;
    const user = own.slice(0, own.indexOf(":") + 1);
    let isNamed = false;
    let searched = 0;
    for (const { acl } of this.#entries.values()) {
      if (acl.some(({ id }) => id.id === own)) return false;
      isNamed ||= acl.some(({ id }) => id.id.startsWith(user));
      if ((searched += acl.length) > SEARCHED_MAX) break;
    }
    return isNamed;
  }

  /** Returns the ACL with this number, which must be in use. */
  get(index: number): readonly Acl[] {
    if (index === OPEN_ACL_INDEX) return openAcl;
    return assertDefined(this.#entries.get(index), "A node's ACL is in the table").acl;
  }

  /** Returns the number of `acl` and counts one more use of it; null means the open ACL. */
  acquire(acl: readonly Acl[] | null): number {
    if (acl === null || isOpen(acl)) return OPEN_ACL_INDEX;
    const key = keyOf(acl);
    let index = this.#indexes.get(key);
    if (index === undefined) {
      index = this.#lastIndex + 1;
      this.define(index, acl);
    }
    this.#use(index);
    return index;
  }

  /** Drops one use of an ACL; removes the ACL from the table if no use is left. */
  release(index: number): void {
    if (index === OPEN_ACL_INDEX) return;
    const entry = assertDefined(this.#entries.get(index), "A released ACL is in the table");
    entry.uses -= 1;
    this.closedNodes.add(entry.publicPerms, -1);
    if (entry.uses <= 0) this.#forget(index, entry);
  }

  /** Adds an ACL under the number that a snapshot gives it, without any use yet. */
  define(index: number, acl: readonly Acl[]): void {
    const key = keyOf(acl);
    this.#entries.set(index, { acl, key, publicPerms: publicPerms(acl), uses: 0 });
    this.#indexes.set(key, index);
    this.#footprintBytes += aclFootprint(acl);
    if (index > this.#lastIndex) this.#lastIndex = index;
  }

  /**
   * Counts a use by a node of a snapshot, and returns the number that the node must keep. A number
   * that is not in the table belongs to an ACL created while the snapshot was written. The log that
   * follows sets that ACL again; until then, nobody may use the node.
   */
  reuse(index: number): number {
    if (index === OPEN_ACL_INDEX) return index;
    if (!this.#entries.has(index)) return this.acquire(closedAcl);
    this.#use(index);
    return index;
  }

  /** Removes the ACLs that no node of a snapshot uses. */
  purgeUnused(): void {
    for (const [index, entry] of this.#entries) {
      if (entry.uses <= 0) this.#forget(index, entry);
    }
  }

  /** Notes the ACL of a logged operation that has left no trace in the tree. */
  recordSkipped(acl: readonly Acl[] | null): void {
    if (acl !== null && !isOpen(acl)) this.past.add(keyOf(acl), acl);
  }

  /** Returns a copy of the table, for a snapshot. */
  list(): (readonly [index: number, acl: readonly Acl[]])[] {
    return Array.from(this.#entries, ([index, entry]) => [index, entry.acl] as const);
  }

  #use(index: number): void {
    const entry = assertDefined(this.#entries.get(index), "A used ACL is in the table");
    entry.uses += 1;
    this.closedNodes.add(entry.publicPerms, 1);
  }

  #forget(index: number, entry: Entry): void {
    this.#entries.delete(index);
    this.#footprintBytes -= aclFootprint(entry.acl);
    this.past.add(entry.key, entry.acl);
    if (this.#indexes.get(entry.key) === index) this.#indexes.delete(entry.key);
  }
}

export function isOpen(acl: readonly Acl[]): boolean {
  if (acl === openAcl) return true;
  if (acl.length !== 1) return false;
  const { perms, id } = acl[0]!;
  return perms === 31 && id.scheme === "world" && id.id === "anyone";
}

function keyOf(acl: readonly Acl[]): string {
  let key = "";
  // The lengths keep different lists from sharing a key, whatever characters the names contain.
  for (const { perms, id } of acl) {
    key += `${perms},${id.scheme.length},${id.id.length},${id.scheme}${id.id}`;
  }
  return key;
}
