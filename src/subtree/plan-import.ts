/**
 * Compares a subtree with what an ensemble has, and decides on the operations that make both equal.
 * Each operation names the versions that were compared, so it fails if another writer has changed
 * the node since.
 */
import { CHILD_COUNTER_MAX } from "../tree/index.ts";
import { isSameAcl, type Acl } from "../wire/index.ts";
import type { LiveNode } from "./read-subtree.ts";
import { SubtreeError } from "./subtree-error.ts";
import { pathAt, parentSubpath, type SubtreeNode } from "./subtree-format.ts";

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
  readonly steps: readonly ImportStep[];
  /** Number of nodes by what happens to them. */
  readonly created: number;
  readonly changed: number;
  readonly deleted: number;
  readonly unchanged: number;
  /** Nodes that the subtree does not have, and that stay. */
  readonly extra: number;
  /** Paths whose sequence counter is not raised, because it is exhausted in the subtree. */
  readonly usedUp: readonly string[];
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
  /** The most numbers to skip for a counter; each costs a transaction's work. */
  readonly raiseMax: number;
}

/** @throws SubtreeError `conflict`, `too-far` or `file`; nothing can be imported then. */
export function planImport(
  given: readonly SubtreeNode[],
  present: readonly LiveNode[],
  options: ImportOptions,
): ImportPlan {
  const usedUp: string[] = [];
  const live = new Map(present.map((node) => [node.subpath, node]));
  const wanted = completeAcls(given, live, options);
  const children = groupByParent(wanted);
  const creates: ImportStep[] = [];
  const changes: ImportStep[] = [];
  const acls: ImportStep[] = [];
  const changed = new Set<string>();
  const create = (node: SubtreeNode): void => {
    creates.push({ type: "create", path: pathAt(options.root, node.subpath), node });
  };
  for (const node of wanted) {
    const path = pathAt(options.root, node.subpath);
    const old = live.get(node.subpath);
    const isCompared = old !== undefined && options.keepsPresent !== true;
    if (old?.isEphemeral === true && (isCompared || children.has(node.subpath)))
      throw occupied(path);
    if (old === undefined && node.subpath === "") create(node);
    if (isCompared && !isSameData(old.data, node.data)) {
      changes.push({ type: "setData", path, node, version: old.version });
      changed.add(path);
    }
    if (isCompared && !isSameAcl(old.acl, node.acl, { ordered: true })) {
      acls.push({ type: "setAcl", path, node, aversion: old.aversion });
      changed.add(path);
    }
    const missing = (children.get(node.subpath) ?? []).filter(({ subpath }) => !live.has(subpath));
    const count = node.counter - (old?.counter ?? 0) - missing.length;
    const [first, ...others] = missing;
    // The first child comes before the raise, because a container that has lost its last child is
    // deleted by the servers.
    if (first !== undefined) create(first);
    // With an exhausted counter, the parent could not create any sequential child.
    if (count > 0 && node.counter === CHILD_COUNTER_MAX) usedUp.push(path);
    else if (count > 0) {
      if (count > options.raiseMax) throw raiseLimitError(path, count, options.raiseMax);
      creates.push({ type: "raise", path, count });
      if (old !== undefined) changed.add(path);
    }
    for (const other of others) create(other);
  }
  const known = new Set(wanted.map(({ subpath }) => subpath));
  const extra = present.filter(({ subpath }) => !known.has(subpath));
  const deletes = options.deletesExtra ? planDeletes(extra, options.root) : [];
  return {
    steps: [...creates, ...changes, ...deletes, ...acls],
    created: creates.filter(({ type }) => type === "create").length,
    changed: changed.size,
    deleted: deletes.length,
    unchanged: present.length - extra.length - changed.size,
    extra: extra.length - deletes.length,
    usedUp,
  };
}

/**
 * Gives an ACL to each node without one. A node that exists keeps its own, and a new one gets what
 * its parent has after the import. So leaving an ACL out opens nothing.
 */
function completeAcls(
  nodes: readonly SubtreeNode[],
  live: ReadonlyMap<string, LiveNode>,
  { root, keepsPresent = false }: ImportOptions,
): readonly SubtreeNode[] {
  if (nodes.every(({ acl }) => acl.length > 0)) return nodes;
  const after = new Map<string, readonly Acl[]>();
  return nodes.map((node) => {
    const old = live.get(node.subpath)?.acl;
    const acl = node.acl.length > 0 ? node.acl : (old ?? after.get(parentSubpath(node.subpath)));
    if (acl === undefined) {
      const expected = "expected 'acl' in its line, because it is new and is the subtree root";
      throw new SubtreeError("file", `Cannot import '${pathAt(root, node.subpath)}': ${expected}`);
    }
    after.set(node.subpath, keepsPresent ? (old ?? acl) : acl);
    return { ...node, acl };
  });
}

/** Returns the children of each node, by the relative path of the parent. */
function groupByParent(nodes: readonly SubtreeNode[]): Map<string, SubtreeNode[]> {
  const children = new Map<string, SubtreeNode[]>();
  for (const node of nodes) {
    if (node.subpath === "") continue;
    const parent = parentSubpath(node.subpath);
    const siblings = children.get(parent);
    if (siblings === undefined) children.set(parent, [node]);
    else siblings.push(node);
  }
  return children;
}

/** Deletes children before their parents. Keeps ephemeral nodes, and the nodes above them. */
function planDeletes(extra: readonly LiveNode[], root: string): ImportStep[] {
  const kept = new Set<string>();
  for (const { subpath, isEphemeral } of extra) {
    if (!isEphemeral) continue;
    for (let at = subpath; at !== "" && !kept.has(at); at = parentSubpath(at)) kept.add(at);
  }
  return extra
    .filter(({ subpath }) => !kept.has(subpath))
    .map(({ subpath, version }): ImportStep => {
      return { type: "delete", path: pathAt(root, subpath), version };
    })
    .reverse();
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
