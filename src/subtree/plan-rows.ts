/**
 * What a plan knows about each znode: a few numbers, and no value of the ensemble. Extra znodes get
 * rows in the subtree's table, so a plan needs about the memory that a server needs to execute it.
 */
import type { Acl } from "../wire/index.ts";
import { pathAt, subpathIn } from "./subtree-format.ts";
import { Column, type NodeList, type SubtreeTable } from "./subtree-table.ts";

/** The steps that a row needs, and what else is known about it. */
export const Flag = {
  create: 1,
  raise: 2,
  setData: 4,
  setAcl: 8,
  delete: 16,
  wanted: 32,
  present: 64,
  ephemeral: 128,
  /** It is ephemeral or above an ephemeral znode, and so cannot be deleted. */
  pinned: 256,
  exposed: 512,
  differing: 1024,
  gainsChild: 2048,
  losesChild: 4096,
} as const;

export class PlanRows {
  readonly table: SubtreeTable;
  /** The rows of the subtree, parents first. */
  readonly wanted: Uint32Array;
  /** The extra rows and their possible parents, if any of them changes. Children come first. */
  shrinking: Uint32Array = new Uint32Array();
  readonly versions = new Column();
  readonly aversions = new Column();
  readonly oldBytes = new Column();
  /** The counter in the ensemble; for a row with `Flag.raise`, the numbers to skip. */
  readonly counters = new Column();
  readonly oldAcls: AclColumn;
  /** The ACL that a znode has in the end, where that is not the subtree's. */
  readonly newAcls: AclColumn;
  readonly interimAcls: AclColumn;
  readonly #root: string;
  readonly #flags = new Column();

  constructor({ table, rows }: NodeList, root: string) {
    this.table = table;
    this.wanted = rows;
    this.#root = root;
    this.oldAcls = new AclColumn(table);
    this.newAcls = new AclColumn(table);
    this.interimAcls = new AclColumn(table);
    for (const row of rows) this.mark(row, Flag.wanted);
  }

  /** Returns the ACL that a znode has in the end. */
  acl(row: number): readonly Acl[] {
    return this.newAcls.get(row) ?? this.table.acls.get(this.table.at(row).aclIndex);
  }

  path(row: number): string {
    return pathAt(this.#root, this.table.subpathAt(row));
  }

  /** Returns 0, which no znode has, for a path outside the subtree. */
  rowOf(path: string): number {
    const subpath = subpathIn(this.#root, path);
    return subpath === null ? 0 : this.table.intern(subpath);
  }

  isRoot(row: number): boolean {
    return row === this.wanted[0];
  }

  is(row: number, anyFlag: number): boolean {
    return (this.#flags.get(row) & anyFlag) !== 0;
  }

  mark(row: number, flags: number): void {
    this.#flags.set(row, this.#flags.get(row) | flags);
  }

  /** Yields the wanted rows, and then those of `shrinking` that are not. */
  *all(): Generator<number> {
    yield* this.wanted;
    for (const row of this.shrinking) if (!this.is(row, Flag.wanted)) yield row;
  }

  *with(anyFlag: number, rows: Iterable<number> = this.wanted): Generator<number> {
    for (const row of rows) if (this.is(row, anyFlag)) yield row;
  }

  *childrenOf(parent: number): Generator<number> {
    for (const { row } of this.table.at(parent).eachChild()) yield row;
  }
}

/** An ACL or none for each row. */
export class AclColumn {
  readonly #indexes = new Column();
  readonly #table: SubtreeTable;

  constructor(table: SubtreeTable) {
    this.#table = table;
  }

  get(row: number): readonly Acl[] | undefined {
    const index = this.#indexes.get(row);
    return index === 0 ? undefined : this.#table.acls.get(index);
  }

  set(row: number, acl: readonly Acl[]): void {
    this.#indexes.set(row, this.#table.acls.acquire(acl));
  }
}
