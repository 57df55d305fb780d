/**
 * Puts the operations of a plan in order. Those that free quota come before those that use it, so a
 * plan whose result fits never exceeds a quota on the way. Only a counter needs room of its own,
 * for one znode, so counters rise before the leaves are created.
 */
import { NodeKind } from "../tree/index.ts";
import { isSameAcl, joinPath, type Acl } from "../wire/index.ts";
import { Flag, type PlanRows } from "./plan-rows.ts";
import type { Growth } from "./rules/index.ts";
import { Column, type SubtreeNode } from "./subtree-table.ts";
import { counterName } from "./temporary-names.ts";

/** The most znodes whose readers are restricted at a time, for a change of data and ACL. */
const RESTRICTED_MAX = 250;

/** One operation. Paths are those of the ensemble. */
export type ImportStep =
  | { readonly type: "create"; readonly path: string; readonly node: SubtreeNode }
  /** Skips the next `count` sequence numbers, with a temporary child of this name. */
  | { readonly type: "raise"; readonly path: string; readonly count: number; readonly name: string }
  | {
      readonly type: "setData";
      readonly path: string;
      readonly node: SubtreeNode;
      readonly version: number;
      /** What it frees of a quota. */
      readonly oldBytes?: number;
    }
  | {
      readonly type: "setAcl";
      readonly path: string;
      readonly node: SubtreeNode;
      readonly aversion: number;
    }
  | {
      readonly type: "delete";
      readonly path: string;
      readonly version: number;
      /** What it frees of a quota. */
      readonly oldBytes?: number;
    };

/** One pass over the operations. */
export class StepOrder {
  readonly #rows: PlanRows;
  readonly #interimOf: (row: number) => readonly Acl[] | undefined;
  /** The rows whose creation has been yielded. */
  readonly #done = new Column();

  /** @param hasInterims false for the changes alone, as users want to see them. */
  constructor(rows: PlanRows, hasInterims: boolean) {
    this.#rows = rows;
    this.#interimOf = (row) => (hasInterims ? rows.interimAcls.get(row) : undefined);
  }

  *steps(): Generator<ImportStep> {
    const rows = this.#rows;
    const isLong = (row: number): boolean => !this.#isBrief(row);
    yield* this.#interims(rows.with(Flag.present, rows.all()).filter(isLong));
    const swaps = this.#swaps();
    for (const row of rows.with(Flag.delete, rows.shrinking)) {
      if (!swaps.has(row)) yield this.#delete(row);
    }
    for (const grows of [false, true]) {
      const isDue = (growth: number): boolean => (grows ? growth > 0 : growth <= 0);
      const growthAt = (row: number): number => this.#bytesOf(row) - rows.oldBytes.get(row);
      yield* this.#updates(rows.with(Flag.setData).filter((row) => isDue(growthAt(row))));
      for (const [old, row] of swaps) {
        const longer = rows.path(row).length - rows.path(old).length;
        if (!isDue(this.#bytesOf(row) - rows.oldBytes.get(old) + longer)) continue;
        yield this.#delete(old);
        yield* this.#create(row);
      }
      if (!grows) yield* this.#parents();
    }
    for (const row of rows.with(Flag.create)) yield* this.#create(row);
    yield* this.#finalAcls(rows.all().filter(isLong));
  }

  /**
   * The servers delete a container that has lost its last child, and an old TTL znode too. So such
   * a znode loses one child only together with getting a new one.
   *
   * @returns the new child by the deleted one.
   */
  #swaps(): Map<number, number> {
    const rows = this.#rows;
    const swaps = new Map<number, number>();
    for (const parent of rows.with(Flag.losesChild).filter((row) => this.#mayVanish(row))) {
      const [old] = rows.with(Flag.delete, rows.childrenOf(parent));
      const [row] = rows.with(Flag.create, rows.childrenOf(parent));
      if (old !== undefined && row !== undefined) swaps.set(old, row);
    }
    return swaps;
  }

  /** Creates the znodes whose counters rise, with all above them, and raises the counters. */
  *#parents(): Generator<ImportStep> {
    const rows = this.#rows;
    for (const row of rows.with(Flag.raise)) {
      yield* this.#create(row);
      if (this.#mayVanish(row) && !rows.is(row, Flag.present)) {
        for (const child of rows.with(Flag.create, rows.childrenOf(row)).take(1)) {
          yield* this.#create(child);
        }
      }
      const name = this.#freeNameBelow(row);
      yield { type: "raise", path: rows.path(row), count: rows.counters.get(row), name };
    }
  }

  #freeNameBelow(parent: number): string {
    const { table } = this.#rows;
    let takenCount = 0;
    while (table.find(`${table.subpathAt(parent)}/${counterName(takenCount)}`)) takenCount += 1;
    return counterName(takenCount);
  }

  /** Creates a znode after its missing ancestors, unless that is done. */
  *#create(row: number): Generator<ImportStep> {
    const rows = this.#rows;
    const missing: number[] = [];
    for (let at = row; rows.is(at, Flag.create) && this.#done.get(at) === 0;) {
      this.#done.set(at, 1);
      missing.push(at);
      at = rows.table.parentOf(at);
    }
    for (const at of missing.reverse()) {
      yield { type: "create", ...this.#nodeAt(at, this.#interimOf(at)) };
    }
  }

  #delete(row: number): ImportStep {
    return { type: "delete", path: this.#rows.path(row), ...this.#oldAt(row) };
  }

  *#updates(all: IteratorObject<number>): Generator<ImportStep> {
    for (let next = all.next(); next.done !== true;) {
      const group: number[] = [];
      const brief: number[] = [];
      for (; next.done !== true && brief.length < RESTRICTED_MAX; next = all.next()) {
        group.push(next.value);
        if (this.#isBrief(next.value)) brief.push(next.value);
      }
      yield* this.#interims(brief);
      for (const row of group) yield { type: "setData", ...this.#nodeAt(row), ...this.#oldAt(row) };
      yield* this.#finalAcls(brief);
    }
  }

  *#interims(present: Iterable<number>): Generator<ImportStep> {
    for (const row of present) {
      const acl = this.#interimOf(row);
      if (acl === undefined) continue;
      yield { type: "setAcl", ...this.#nodeAt(row, acl), aversion: this.#rows.aversions.get(row) };
    }
  }

  *#finalAcls(all: Iterable<number>): Generator<ImportStep> {
    const rows = this.#rows;
    for (const row of all) {
      const interim = this.#interimOf(row);
      const isDue = interim ? !isSameAcl(interim, rows.acl(row)) : rows.is(row, Flag.setAcl);
      if (!isDue || rows.is(row, Flag.delete)) continue;
      const earlier = Number(interim !== undefined && rows.is(row, Flag.present));
      const aversion = (rows.aversions.get(row) + earlier) | 0;
      yield { type: "setAcl", ...this.#nodeAt(row), aversion };
    }
  }

  /** Whether a znode needs an interim ACL only while its data changes. */
  #isBrief(row: number): boolean {
    const isParent = this.#rows.is(row, Flag.gainsChild | Flag.losesChild | Flag.raise);
    return this.#interimOf(row) !== undefined && !isParent;
  }

  #mayVanish(row: number): boolean {
    const { kind } = this.#rows.table.at(row);
    return kind === NodeKind.container || kind === NodeKind.ttl;
  }

  #bytesOf(row: number): number {
    return Math.max(0, this.#rows.table.at(row).dataLength);
  }

  #nodeAt(row: number, acl = this.#rows.acl(row)): { path: string; node: SubtreeNode } {
    return { path: this.#rows.path(row), node: { ...this.#rows.table.nodeAt(row), acl } };
  }

  #oldAt(row: number): { version: number; oldBytes: number } {
    return { version: this.#rows.versions.get(row), oldBytes: this.#rows.oldBytes.get(row) };
  }
}

/** Yields what the steps add to a quota. */
export function* growthOf(steps: Iterable<ImportStep>): Generator<Growth> {
  for (const step of steps) {
    const { path } = step;
    const bytes = "node" in step ? (step.node.data?.length ?? 0) : 0;
    const oldBytes = "oldBytes" in step ? step.oldBytes : 0;
    if (step.type === "create") yield { path, znodes: 1, bytes };
    if (step.type === "setData") yield { path, znodes: 0, bytes: bytes - oldBytes };
    if (step.type === "delete") yield { path, znodes: -1, bytes: -oldBytes };
    if (step.type !== "raise") continue;
    for (const znodes of [1, -1]) yield { path: joinPath(path, step.name), znodes, bytes };
  }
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
