/**
 * Compares a subtree with what an ensemble has, and decides on the operations that make both equal.
 * Each operation names the versions that were compared, so it fails if another writer has changed
 * the node since.
 */
import { CHILD_COUNTER_MAX } from "../tree/index.ts";
import { isSameAcl, type Acl } from "../wire/index.ts";
import { findClickHouseWarnings } from "./clickhouse-warnings.ts";
import type { AclChange, AclsByPath, protectAcls } from "./protection.ts";
import { SubtreeError } from "./subtree-error.ts";
import { pathAt, subpathIn } from "./subtree-format.ts";
import { Column, inBatches } from "./subtree-table.ts";
import type { NodeList, SubtreeNode, SubtreeTable } from "./subtree-table.ts";

/** To skip more numbers would take days. */
const RAISE_FEASIBLE_MAX = 999_999_999;

/** One operation. Paths are those of the ensemble. */
export type ImportStep =
  | { readonly type: "create"; readonly path: string; readonly node: SubtreeNode }
  /** Skips the next `count` sequence numbers. */
  | { readonly type: "raise"; readonly path: string; readonly count: number }
  | {
      readonly type: "setData";
      readonly path: string;
      readonly node: SubtreeNode;
      readonly version: number;
    }
  | {
      readonly type: "setAcl";
      readonly path: string;
      readonly node: SubtreeNode;
      readonly aversion: number;
    }
  | { readonly type: "delete"; readonly path: string; readonly version: number };

export interface ImportPlan {
  /** In the order in which they can be executed. */
  readonly steps: () => Generator<ImportStep>;
  /** Whether the plan has a step of this type and path, which depends on the same version. */
  readonly has: (step: ImportStep) => boolean;
  /** The sum of the `changeCount`s of all batches. */
  readonly changeCount: number;
  /** Number of nodes by what happens to them. */
  readonly created: number;
  readonly changed: number;
  readonly deleted: number;
  readonly unchanged: number;
  /** Nodes that the subtree does not have, and that stay. */
  readonly extra: number;
  /** Of the znodes that `keepsPresent` leaves alone, those with other data or another ACL. */
  readonly differing: number;
  /** Their paths, parents first. */
  readonly differingPaths: () => Generator<string>;
  /** Paths whose sequence counter is not raised, because it is exhausted in the subtree. */
  readonly usedUp: readonly string[];
  /** What the import breaks for the applications that own the nodes. */
  readonly warnings: readonly string[];
  /** Number of protected nodes that keep or inherit ACLs, because the subtree would open them. */
  readonly keptAcls: number;
  /** The topmost new protected nodes that are public. */
  readonly exposed: () => Iterable<string>;
}

export interface ImportOptions {
  /** Path where the subtree begins in the ensemble. */
  readonly root: string;
  /** Whether to delete nodes that the subtree does not have. */
  readonly deletesExtra: boolean;
  /** Whether nodes that exist keep their data and ACLs. @default false */
  readonly keepsPresent?: boolean;
  /** Whether to open nodes that `ensemble.acl.inherit` protects. @default false */
  readonly allowsOpen?: boolean;
  /** Whether to raise sequence counters to those of the subtree. @default true */
  readonly keepsCounters?: boolean;
  /** The most numbers to skip for a counter; each costs a transaction's work. */
  readonly raiseMax: number;
}

/** A znode of the ensemble, and the versions by which a later change of it is noticed. */
export interface LiveNode extends Pick<SubtreeNode, "data" | "acl" | "counter"> {
  readonly version: number;
  readonly aversion: number;
  readonly isEphemeral: boolean;
}

/** The steps that a row needs, and what else is known about it. */
const Flag = {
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
} as const;

/**
 * Keeps a few numbers for each row, and no value of the ensemble. Extra znodes get rows in the
 * subtree's table, so a plan needs about the memory that a server needs to execute it.
 */
export class ImportPlanner {
  readonly #rows: Uint32Array;
  readonly #table: SubtreeTable;
  readonly #options: ImportOptions;
  readonly #flags = new Column();
  readonly #versions = new Column();
  readonly #aversions = new Column();
  /** The counter in the ensemble; for a row with `Flag.raise`, the numbers to skip. */
  readonly #counters = new Column();
  readonly #oldAcls = new Column();
  /** The ACLs that replace those of the subtree. */
  readonly #newAcls = new Column();
  readonly #usedUp: string[] = [];
  readonly #counts = { created: 0, changed: 0, deleted: 0, unchanged: 0, extra: 0, keptAcls: 0 };
  #changeCount = 0;

  constructor({ table, rows }: NodeList, options: ImportOptions) {
    this.#rows = rows;
    this.#table = table;
    this.#options = options;
    for (const row of rows) this.#mark(row, Flag.wanted);
  }

  /** Notes a znode that the ensemble has. */
  addPresent(row: number, live: LiveNode): void {
    this.#mark(row, Flag.present | (live.isEphemeral ? Flag.ephemeral : 0));
    this.#versions.set(row, live.version);
    this.#aversions.set(row, live.aversion);
    this.#counters.set(row, live.counter);
    this.#oldAcls.set(row, this.#table.acls.acquire(live.acl));
    for (let at = row; live.isEphemeral && !this.#is(at, Flag.pinned);) {
      this.#mark(at, Flag.pinned);
      at = this.#table.parentOf(at);
    }
    if (!this.#is(row, Flag.wanted)) this.#counts.extra += 1;
    else if (!isSameData(live.data, this.#table.at(row).data)) {
      if (this.#options.keepsPresent) this.#mark(row, Flag.differing);
      else this.#addStep(row, Flag.setData);
    }
  }

  /** Replaces the ACLs that would open protected znodes. Call it after the last `addPresent`. */
  async protect(
    decide: (changes: AclChange[], decided: AclsByPath) => ReturnType<typeof protectAcls>,
  ): Promise<void> {
    const { acls } = this.#table;
    const after = new Column();
    const aclOf = (index: number) => (index === 0 ? undefined : acls.get(index));
    const decided: AclsByPath = {
      get: (path) => aclOf(after.get(this.#rowOf(path))),
      set: (path, acl) => after.set(this.#rowOf(path), acls.acquire(acl)),
    };
    for await (const rows of inBatches(this.#rows)) {
      const changes = rows.map((row) => {
        return { path: this.#path(row), old: aclOf(this.#oldAcls.get(row)), acl: this.#acl(row) };
      });
      const { kept, exposed } = await decide(changes, decided);
      for (const [path, acl] of kept) this.#newAcls.set(this.#rowOf(path), acls.acquire(acl));
      for (const path of exposed) this.#mark(this.#rowOf(path), Flag.exposed);
      this.#counts.keptAcls += kept.size;
    }
  }

  /** @throws SubtreeError `conflict`, `too-far` or `file`; nothing can be imported then. */
  async plan(): Promise<ImportPlan> {
    for await (const rows of inBatches(this.#rows)) for (const row of rows) this.#planNode(row);
    const deletes = this.#options.deletesExtra && this.#counts.extra > 0;
    const { rows } = await this.#table.listSorted(
      ({ row, childCount }) =>
        deletes && this.#is(row, Flag.present) && (childCount > 0 || !this.#is(row, Flag.wanted)),
    );
    // Children are deleted before their parents.
    for (const row of rows.reverse()) {
      if (this.#is(row, Flag.wanted | Flag.pinned)) continue;
      this.#addStep(row, Flag.delete);
      this.#counts.deleted += 1;
      this.#counts.extra -= 1;
    }
    return {
      ...this.#counts,
      changeCount: this.#changeCount,
      differing: this.#rowsWith(Flag.differing).reduce((sum) => sum + 1, 0),
      differingPaths: () => this.#pathsWith(Flag.differing),
      usedUp: this.#usedUp,
      warnings: findClickHouseWarnings({
        rows: this.#rows,
        table: this.#table,
        pathOf: (row) => this.#path(row),
        writes: (row) => this.#is(row, Flag.create | Flag.setData),
        versionAfter: (row) => this.#versions.get(row) + Number(this.#is(row, Flag.setData)),
      }),
      steps: () => this.#steps(rows),
      has: (step) => this.#has(step),
      exposed: () =>
        this.#rowsWith(Flag.exposed)
          .filter((row) => this.#isRoot(row) || !this.#is(this.#table.parentOf(row), Flag.exposed))
          .map((row) => this.#path(row)),
    };
  }

  #planNode(row: number): void {
    const { raiseMax, keepsCounters = true } = this.#options;
    const { cversion: counter, childCount } = this.#table.at(row);
    const missing = childCount === 0 ? 0 : this.#missingChildren(row).reduce((sum) => sum + 1, 0);
    if (this.#is(row, Flag.ephemeral) && (!this.#options.keepsPresent || missing > 0)) {
      throw occupied(this.#path(row));
    }
    if (this.#acl(row).length === 0) this.#completeAcl(row);
    const count = keepsCounters ? counter - this.#counters.get(row) - missing : 0;
    // With an exhausted counter, the parent could not create any sequential child.
    if (count > 0 && counter === CHILD_COUNTER_MAX) this.#usedUp.push(this.#path(row));
    else if (count > 0) {
      if (count > raiseMax) throw raiseLimitError(this.#path(row), count, raiseMax);
      this.#counters.set(row, count);
      this.#addStep(row, Flag.raise, count);
    }
    if (this.#is(row, Flag.present)) {
      const old = this.#table.acls.get(this.#oldAcls.get(row));
      if (!isSameAcl(old, this.#acl(row), { ordered: true })) this.#addStep(row, Flag.setAcl);
      const asked = this.#table.acls.get(this.#newAcls.get(row) || this.#table.at(row).aclIndex);
      if (this.#options.keepsPresent && asked.length > 0 && !isSameAcl(old, asked)) {
        this.#mark(row, Flag.differing);
      }
      const isChanged = this.#is(row, Flag.setData | Flag.setAcl | Flag.raise);
      this.#counts[isChanged ? "changed" : "unchanged"] += 1;
    } else {
      this.#addStep(row, Flag.create);
      this.#counts.created += 1;
    }
  }

  /**
   * Gives an ACL to a node without one. A node that exists keeps its own, and a new one gets what
   * its parent has after the import. So leaving an ACL out opens nothing.
   */
  #completeAcl(row: number): void {
    if (this.#isRoot(row) && !this.#is(row, Flag.present)) {
      const expected = "expected 'acl' in its line, because it is new and is the subtree root";
      throw new SubtreeError("file", `Cannot import '${this.#path(row)}': ${expected}`);
    }
    const inherited = this.#acl(this.#table.parentOf(row));
    this.#newAcls.set(row, this.#oldAcls.get(row) || this.#table.acls.acquire(inherited));
  }

  *#steps(deletionOrder: Uint32Array): Generator<ImportStep> {
    const at = (row: number) => {
      return { path: this.#path(row), node: { ...this.#table.nodeAt(row), acl: this.#acl(row) } };
    };
    for (const row of this.#rows) {
      if (this.#isRoot(row) && this.#is(row, Flag.create)) yield { type: "create", ...at(row) };
      if (this.#table.at(row).childCount === 0 && !this.#is(row, Flag.raise)) continue;
      const missing = this.#missingChildren(row);
      // The first child comes before the raise, because a container that has lost its last child is
      // deleted by the servers.
      const first = missing.next();
      if (first.done !== true) yield { type: "create", ...at(first.value) };
      const count = this.#counters.get(row);
      if (this.#is(row, Flag.raise)) yield { type: "raise", path: this.#path(row), count };
      for (const other of missing) yield { type: "create", ...at(other) };
    }
    for (const row of this.#rowsWith(Flag.setData)) {
      yield { type: "setData", ...at(row), version: this.#versions.get(row) };
    }
    for (const row of this.#rowsWith(Flag.delete, deletionOrder)) {
      yield { type: "delete", path: this.#path(row), version: this.#versions.get(row) };
    }
    for (const row of this.#rowsWith(Flag.setAcl)) {
      yield { type: "setAcl", ...at(row), aversion: this.#aversions.get(row) };
    }
  }

  #has(step: ImportStep): boolean {
    const row = this.#rowOf(step.path);
    if ("version" in step && step.version !== this.#versions.get(row)) return false;
    if ("aversion" in step && step.aversion !== this.#aversions.get(row)) return false;
    return this.#is(row, Flag[step.type]);
  }

  *#missingChildren(parent: number): Generator<number> {
    for (const { row } of this.#table.at(parent).eachChild()) {
      if (this.#is(row, Flag.wanted) && !this.#is(row, Flag.present)) yield row;
    }
  }

  *#rowsWith(flag: number, rows = this.#rows): Generator<number> {
    for (const row of rows) if (this.#is(row, flag)) yield row;
  }

  *#pathsWith(flag: number): Generator<string> {
    for (const row of this.#rowsWith(flag)) yield this.#path(row);
  }

  /** Returns the ACL that a wanted znode has after the import. */
  #acl(row: number): readonly Acl[] {
    const kept = this.#options.keepsPresent ? this.#oldAcls.get(row) : 0;
    return this.#table.acls.get(kept || this.#newAcls.get(row) || this.#table.at(row).aclIndex);
  }

  #path(row: number): string {
    return pathAt(this.#options.root, this.#table.subpathAt(row));
  }

  /** Returns 0, which no znode has, for a path outside the subtree. */
  #rowOf(path: string): number {
    const subpath = subpathIn(this.#options.root, path);
    return subpath === null ? 0 : this.#table.intern(subpath);
  }

  #isRoot(row: number): boolean {
    return row === this.#rows[0];
  }

  #is(row: number, anyFlag: number): boolean {
    return (this.#flags.get(row) & anyFlag) !== 0;
  }

  #mark(row: number, flags: number): void {
    this.#flags.set(row, this.#flags.get(row) | flags);
  }

  #addStep(row: number, flag: number, changeCount = 1): void {
    this.#mark(row, flag);
    this.#changeCount += changeCount;
  }
}

function isSameData(left: Buffer | null, right: Buffer | null): boolean {
  return left === null || right === null ? left === right : left.equals(right);
}

function occupied(path: string): SubtreeError {
  const state = "an ephemeral znode exists at that path";
  return new SubtreeError("conflict", `Cannot import '${path}': ${state}`);
}

function raiseLimitError(path: string, count: number, max: number): SubtreeError {
  const needed = `its sequence counter must rise by ${count}`;
  const limit = `each increment costs a write. The limit is ${max}`;
  const allow = count > RAISE_FEASIBLE_MAX ? "" : `--raise-max ${count} allows it, and `;
  const advice = `: ${allow}--no-counters leaves counters unchanged`;
  return new SubtreeError("too-far", `Cannot import '${path}': ${needed}, and ${limit}`, {
    advice,
  });
}

/** Describes a step as a line of a dry run. */
export function describeStep(step: ImportStep): string {
  switch (step.type) {
    case "create":
      return `create ${step.path}`;
    case "raise":
      return `raise the counter of ${step.path} by ${step.count}`;
    case "setData":
      return `change the data of ${step.path}`;
    case "setAcl":
      return `change the ACL of ${step.path}`;
    case "delete":
      return `delete ${step.path}`;
  }
}
