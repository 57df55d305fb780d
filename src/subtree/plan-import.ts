/**
 * Compares a subtree with what an ensemble has, and decides on the operations that make both equal.
 * Each operation names the versions that were compared, so it fails if another writer has changed
 * the node since.
 */
import { Perms, isSameAcl } from "../wire/index.ts";
import { findClickHouseWarnings } from "./clickhouse-warnings.ts";
import { AclColumn, Flag, PlanRows } from "./plan-rows.ts";
import { StepOrder, type ImportStep } from "./plan-steps.ts";
import {
  FILL_PERMS,
  RAISE_MAX,
  interimAcl,
  isInterim,
  lastingAcl,
  planRaise,
} from "./rules/index.ts";
import type { AclChange, AclsByPath, Identity, StoredAcls } from "./rules/index.ts";
import { SubtreeError } from "./subtree-error.ts";
import { inBatches, type NodeList, type SubtreeNode } from "./subtree-table.ts";

export interface ImportPlan {
  /** The changes, in the order in which they are made. */
  readonly steps: () => Generator<ImportStep>;
  /** The same with the interim ACLs that they need. */
  readonly writes: () => Generator<ImportStep>;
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
  readonly differingPaths: () => Iterable<string> & IteratorObject<string>;
  /** Paths whose sequence counter is not raised, because it is exhausted in the subtree. */
  readonly usedUp: readonly string[];
  /** What the import breaks for the applications that own the nodes. */
  readonly warnings: readonly string[];
  /** Number of protected nodes that keep or inherit ACLs, because the subtree would open them. */
  readonly keptAcls: number;
  /** Number of znodes that have their tenant's ACL in the place of the subtree's. */
  readonly imposedAcls: number;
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
  /** The most numbers to skip for a counter; each costs a transaction's work. @default 1,000,000 */
  readonly raiseMax?: number;
}

/** A znode of the ensemble, and the versions by which a later change of it is noticed. */
export interface LiveNode extends Pick<SubtreeNode, "data" | "acl" | "counter"> {
  readonly version: number;
  readonly aversion: number;
  readonly isEphemeral: boolean;
}

export class ImportPlanner {
  readonly #rows: PlanRows;
  readonly #options: ImportOptions;
  readonly #writer: Identity;
  readonly #usedUp: string[] = [];
  readonly #counts = { created: 0, changed: 0, deleted: 0, unchanged: 0, extra: 0 };
  readonly #replaced = { keptAcls: 0, imposedAcls: 0 };
  #changeCount = 0;
  /** Whether an unfinished run has left an interim ACL on a znode that the subtree lacks. */
  #hasUnlockedExtra = false;

  constructor(nodes: NodeList, options: ImportOptions, writer: Identity) {
    this.#rows = new PlanRows(nodes, options.root);
    this.#options = options;
    this.#writer = writer;
  }

  /** Notes a znode that the ensemble has. */
  addPresent(row: number, live: LiveNode): void {
    const rows = this.#rows;
    rows.mark(row, Flag.present | (live.isEphemeral ? Flag.ephemeral : 0));
    rows.versions.set(row, live.version);
    rows.aversions.set(row, live.aversion);
    rows.oldBytes.set(row, live.data?.length ?? 0);
    rows.counters.set(row, live.counter);
    rows.oldAcls.set(row, live.acl);
    for (let at = row; live.isEphemeral && !rows.is(at, Flag.pinned);) {
      rows.mark(at, Flag.pinned);
      at = rows.table.parentOf(at);
    }
    if (!rows.is(row, Flag.wanted)) {
      this.#counts.extra += 1;
      this.#hasUnlockedExtra ||= this.#isUnlocked(row);
    } else if (!isSameData(live.data, rows.table.at(row).data)) {
      if (this.#options.keepsPresent) rows.mark(row, Flag.differing);
      else this.#addStep(row, Flag.setData);
    }
  }

  /** Replaces the ACLs that the target will not store. Call it after the last `addPresent`. */
  async replaceAcls(
    decide: (changes: AclChange[], decided: AclsByPath) => Promise<StoredAcls>,
  ): Promise<void> {
    const rows = this.#rows;
    const after = new AclColumn(rows.table);
    const decided: AclsByPath = {
      get: (path) => after.get(rows.rowOf(path)),
      set: (path, acl) => after.set(rows.rowOf(path), acl),
    };
    for await (const batch of inBatches(rows.wanted)) {
      const changes = batch.map((row) => {
        return { path: rows.path(row), old: this.#lastingAcl(row), acl: rows.acl(row) };
      });
      const { imposed, kept, exposed } = await decide(changes, decided);
      for (const [path, acl] of [...imposed, ...kept]) rows.newAcls.set(rows.rowOf(path), acl);
      for (const path of exposed) rows.mark(rows.rowOf(path), Flag.exposed);
      this.#replaced.keptAcls += kept.size;
      this.#replaced.imposedAcls += imposed.size;
    }
  }

  /** @throws SubtreeError `conflict`, `too-far` or `file`; nothing can be imported then. */
  async plan(): Promise<ImportPlan> {
    const rows = this.#rows;
    for await (const batch of inBatches(rows.wanted)) for (const row of batch) this.#planNode(row);
    await this.#planExtras();
    for await (const batch of inBatches(rows.all())) for (const row of batch) this.#planAccess(row);
    return {
      ...this.#counts,
      ...this.#replaced,
      changeCount: this.#changeCount,
      differing: countOf(rows.with(Flag.differing)),
      differingPaths: () => rows.with(Flag.differing).map((row) => rows.path(row)),
      usedUp: this.#usedUp,
      warnings: findClickHouseWarnings({
        rows: rows.wanted,
        table: rows.table,
        pathOf: (row) => rows.path(row),
        writes: (row) => rows.is(row, Flag.create | Flag.setData),
        versionAfter: (row) => rows.versions.get(row) + Number(rows.is(row, Flag.setData)),
      }),
      steps: () => new StepOrder(rows, false).steps(),
      writes: () => new StepOrder(rows, true).steps(),
      has: (step) => this.#has(step),
      exposed: () =>
        rows
          .with(Flag.exposed)
          .filter((row) => rows.isRoot(row) || !rows.is(rows.table.parentOf(row), Flag.exposed))
          .map((row) => rows.path(row)),
    };
  }

  #planNode(row: number): void {
    const rows = this.#rows;
    const isMissing = (child: number) =>
      rows.is(child, Flag.wanted) && !rows.is(child, Flag.present);
    const missing = countOf(rows.childrenOf(row).filter(isMissing));
    if (missing > 0) rows.mark(row, Flag.gainsChild);
    if (rows.is(row, Flag.ephemeral) && (!this.#options.keepsPresent || missing > 0)) {
      const state = "an ephemeral znode exists at that path";
      throw new SubtreeError("conflict", `Cannot import '${rows.path(row)}': ${state}`);
    }
    this.#planAcl(row);
    this.#planCounter(row, missing);
    if (rows.is(row, Flag.present)) {
      const isChanged = rows.is(row, Flag.setData | Flag.setAcl | Flag.raise);
      this.#counts[isChanged ? "changed" : "unchanged"] += 1;
    } else {
      this.#addStep(row, Flag.create);
      this.#counts.created += 1;
    }
  }

  /**
   * A node without an ACL in the subtree keeps its own. If it is new, it gets what its parent has
   * after the import. So leaving an ACL out opens nothing.
   */
  #planAcl(row: number): void {
    const rows = this.#rows;
    const asked = rows.acl(row);
    const old = rows.oldAcls.get(row);
    const lasting = this.#lastingAcl(row);
    if (old !== undefined && lasting !== undefined) {
      const differs = asked.length > 0 && !this.#writer.isStoredAs(asked, lasting);
      if (differs && this.#options.keepsPresent) rows.mark(row, Flag.differing);
      if (!differs || this.#options.keepsPresent) rows.newAcls.set(row, lasting);
      if (!isSameAcl(rows.acl(row), old)) this.#addStep(row, Flag.setAcl);
    } else if (asked.length === 0 && rows.isRoot(row)) {
      const expected = "expected 'acl' in its line, because it is new and is the subtree root";
      throw new SubtreeError("file", `Cannot import '${rows.path(row)}': ${expected}`);
    } else if (asked.length === 0) rows.newAcls.set(row, rows.acl(rows.table.parentOf(row)));
  }

  #planCounter(row: number, missing: number): void {
    const rows = this.#rows;
    const { raiseMax = RAISE_MAX, keepsCounters = true } = this.#options;
    if (!keepsCounters || rows.is(row, Flag.ephemeral)) return;
    const wanted = rows.table.at(row).cversion;
    const reached = rows.counters.get(row) + missing;
    const count = planRaise(
      { wanted, reached, raiseMax },
      () => `Cannot import '${rows.path(row)}': `,
    );
    if (count === "exhausted") this.#usedUp.push(rows.path(row));
    else if (count > 0) {
      rows.counters.set(row, count);
      this.#addStep(row, Flag.raise, count);
    }
  }

  async #planExtras(): Promise<void> {
    const rows = this.#rows;
    const { deletesExtra } = this.#options;
    if (!(deletesExtra || this.#hasUnlockedExtra) || this.#counts.extra === 0) return;
    const present = await rows.table.listSorted(
      ({ row, childCount }) =>
        rows.is(row, Flag.present) && (childCount > 0 || !rows.is(row, Flag.wanted)),
    );
    rows.shrinking = present.rows.reverse();
    for (const row of rows.shrinking) {
      if (rows.is(row, Flag.wanted)) continue;
      rows.table.at(row).aclIndex = rows.table.acls.acquire(this.#lastingAcl(row) ?? []);
      if (!deletesExtra || rows.is(row, Flag.pinned)) {
        if (this.#isUnlocked(row)) this.#addStep(row, Flag.setAcl);
        continue;
      }
      this.#addStep(row, Flag.delete);
      rows.mark(rows.table.parentOf(row), Flag.losesChild);
      this.#counts.deleted += 1;
      this.#counts.extra -= 1;
    }
  }

  #planAccess(row: number): void {
    const rows = this.#rows;
    const needs =
      (rows.is(row, Flag.setData) ? Perms.write : 0) |
      (rows.is(row, Flag.gainsChild) ? Perms.create : 0) |
      (rows.is(row, Flag.losesChild) ? Perms.delete : 0) |
      (rows.is(row, Flag.raise) ? FILL_PERMS : 0);
    if (needs === 0) return;
    const before = rows.oldAcls.get(row);
    const after = rows.acl(row);
    const interim = interimAcl({ before, after, needs }, this.#writer);
    if (interim === null) return;
    rows.interimAcls.set(row, interim);
    const setsFinal = !isSameAcl(interim, after) && !rows.is(row, Flag.delete);
    const aclWrites = Number(before !== undefined) + Number(setsFinal);
    this.#changeCount += aclWrites - Number(rows.is(row, Flag.setAcl));
  }

  /** Returns the ACL of a present znode, without what an unfinished run has added to it. */
  #lastingAcl(row: number): SubtreeNode["acl"] | undefined {
    const old = this.#rows.oldAcls.get(row);
    return old && lastingAcl(old);
  }

  /** Whether a present znode has an interim ACL that this writer can remove. */
  #isUnlocked(row: number): boolean {
    const old = this.#rows.oldAcls.get(row) ?? [];
    return isInterim(old) && this.#writer.may(old, Perms.admin);
  }

  #has(step: ImportStep): boolean {
    const rows = this.#rows;
    const row = rows.rowOf(step.path);
    if (step.type === "setAcl" && rows.interimAcls.get(row) !== undefined) {
      const aclWrites = (step.aversion - rows.aversions.get(row)) | 0;
      return aclWrites === 0 || aclWrites === Number(rows.is(row, Flag.present));
    }
    if ("version" in step && step.version !== rows.versions.get(row)) return false;
    if ("aversion" in step && step.aversion !== rows.aversions.get(row)) return false;
    return rows.is(row, Flag[step.type]);
  }

  #addStep(row: number, flag: number, changeCount = 1): void {
    this.#rows.mark(row, flag);
    this.#changeCount += changeCount;
  }
}

function isSameData(left: Buffer | null, right: Buffer | null): boolean {
  return left === null || right === null ? left === right : left.equals(right);
}

function countOf(rows: IteratorObject<number>): number {
  return rows.reduce((sum) => sum + 1, 0);
}
