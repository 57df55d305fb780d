/**
 * The ACLs that nodes had before a setACL or deletion, to decide who could read a past change.
 * Memory is bounded: older entries are reduced to the subtrees of their ACLs, and eventually
 * dropped.
 */
import { Fifo, assertDefined } from "../../base/index.ts";
import type { Acl } from "../../wire/index.ts";
import { aclFootprint } from "../nodes/footprint.ts";
import { ForgottenAcls, scopeOf, type ForgottenAcl, type Scope } from "./forgotten-acls.ts";

const ENTRIES_BYTES_MAX = 4 * 1024 * 1024;
/** An entry besides its path and its ACL. */
const ENTRY_BYTES = 200;

export interface FormerAcl {
  readonly path: string;
  /** Tells the nodes of one path apart. */
  readonly czxid: bigint;
  readonly acl: readonly Acl[];
  /** The ACL was in force for the transactions before this one. */
  readonly untilZxid: bigint;
  /** Whether the node was deleted with it. */
  readonly isLast: boolean;
}

type AnyAcl = ForgottenAcl["acl"];

export class FormerAcls {
  /** Of the time before this transaction, nothing is known. */
  knownFromZxid = 0n;
  readonly #entries = new Fifo<FormerAcl>();
  readonly #byPath = new Map<string, FormerAcl[]>();
  readonly #forgotten = new ForgottenAcls();
  /** Most entries share their ACL with others. */
  readonly #uses = new Map<readonly Acl[], number>();
  #entriesBytes = 0;

  /** Returns the end of each former ACL in each subtree, for `summarise`. */
  summary(): ForgottenAcl[] {
    const all = new ForgottenAcls();
    for (const entry of this.#forgotten.all()) all.add(entry);
    for (const { path, acl, untilZxid } of this.#entries.slice())
      all.add({ scope: scopeOf(path), acl, untilZxid });
    return all.all();
  }

  add(entry: FormerAcl): void {
    this.#count(entry, 1);
    this.#entries.push(entry);
    const ofPath = this.#byPath.get(entry.path);
    if (ofPath === undefined) this.#byPath.set(entry.path, [entry]);
    else ofPath.push(entry);
    while (this.#entriesBytes > ENTRIES_BYTES_MAX) this.#forgetOldest();
  }

  /** Notes that some node at or below `path` had `acl`. */
  summarise(path: string | Scope, acl: AnyAcl, untilZxid: bigint): void {
    this.#forgotten.add({ scope: typeof path === "string" ? scopeOf(path) : path, acl, untilZxid });
    const unknownUntil = this.#forgotten.shrink();
    if (unknownUntil > this.knownFromZxid) this.knownFromZxid = unknownUntil;
  }

  /**
   * Returns what is known of the node that transaction `zxid` has changed at `path`: its ACL at
   * that time, and its last one. An ACL that it still has, or that was always open, is missing.
   */
  of(path: string, zxid: bigint): (readonly Acl[])[] {
    const entries = this.#byPath.get(path) ?? [];
    const end = firstWith(entries, ({ czxid }) => czxid > zxid);
    const found: FormerAcl[] = [];
    // A multi may delete several nodes of one path, and create one more.
    for (let at = firstWith(entries, ({ untilZxid }) => untilZxid > zxid); at < end; at++) {
      found.push(entries[at]!);
      if (!entries[at]!.isLast) break;
    }
    if (found.length > 0 && entries[end - 1]!.isLast) found.push(entries[end - 1]!);
    return found.map(({ acl }) => acl);
  }

  get isEmpty(): boolean {
    return this.#byPath.size === 0;
  }

  /** Returns the ACL with which the last node at `path` was deleted, unless it was open. */
  lastOf(path: string): readonly Acl[] | undefined {
    const entry = this.#byPath.get(path)?.at(-1);
    return entry?.isLast === true ? entry.acl : undefined;
  }

  /** Returns the ACLs that `of` may miss for nodes at or below `path`, from `zxid` on. */
  missedFrom(path: string, zxid: bigint): AnyAcl[] {
    if (zxid < this.knownFromZxid) return [null];
    return this.#forgotten
      .at(path)
      .flatMap(({ acl, untilZxid }) => (untilZxid > zxid ? [acl] : []));
  }

  #count({ path, acl }: FormerAcl, change: 1 | -1): void {
    const before = this.#uses.get(acl) ?? 0;
    const isOnly = before === 0 || before + change === 0;
    this.#entriesBytes += change * (ENTRY_BYTES + path.length + (isOnly ? aclFootprint(acl) : 0));
    if (before + change === 0) this.#uses.delete(acl);
    else this.#uses.set(acl, before + change);
  }

  #forgetOldest(): void {
    const oldest = assertDefined(this.#entries.shift(), "the bytes belong to entries");
    this.#count(oldest, -1);
    const ofPath = this.#byPath.get(oldest.path) ?? [];
    if (ofPath.length === 1) this.#byPath.delete(oldest.path);
    else ofPath.shift();
    this.summarise(oldest.path, oldest.acl, oldest.untilZxid);
  }
}

/** Binary search for the first entry that satisfies a monotonic predicate. */
function firstWith(entries: readonly FormerAcl[], passes: (entry: FormerAcl) => boolean): number {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (passes(entries[middle]!)) high = middle;
    else low = middle + 1;
  }
  return low;
}
