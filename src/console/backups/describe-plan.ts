/** Describes the plan of an import for the user, and takes its fingerprint. */
import { createHash } from "node:crypto";
import { setImmediate as pause } from "node:timers/promises";
import { formatCount } from "../../base/index.ts";
import { formatEntry, subpathIn } from "../../subtree/index.ts";
import type { ComparedPlan, ImportStep, SubtreeNode } from "../../subtree/index.ts";
import type { Change, Comparison, Excerpt } from "../api/imports.ts";
import { previewOf } from "../tree/node-value.ts";

const LISTED_PER_TYPE_MAX = 200;
const STEPS_PER_BATCH = 5000;
const ACL_LENGTH_MAX = 500;
/** Characters that an excerpt shows before the first difference. */
const CONTEXT_LENGTH = 40;

/**
 * The fingerprint covers values and not versions. So it stays the same if somebody changes a node
 * that the plan leaves alone, or writes the same value again.
 */
export async function describePlan(
  { steps, present }: Pick<ComparedPlan, "steps" | "present">,
  root: string,
): Promise<Pick<Comparison, "changes" | "unlisted" | "fingerprint">> {
  const live = new Map<string | null, SubtreeNode>(present.map((node) => [node.subpath, node]));
  const listed: Record<Change["type"], Change[]> = {
    delete: [],
    setData: [],
    setAcl: [],
    create: [],
    raise: [],
  };
  const hash = createHash("sha256");
  for (const [index, step] of steps.entries()) {
    if (index % STEPS_PER_BATCH === 0) await pause();
    const old = live.get(subpathIn(root, step.path));
    const nodes = step.type === "raise" ? [] : [old, "node" in step ? step.node : undefined];
    const facts = nodes.map((node) => node && [node.data?.length, node.acl, node.kind, node.ttlMs]);
    hash.update(JSON.stringify([step.type, step.path, facts]));
    for (const node of nodes) hash.update(node?.data ?? "");
    const list = listed[step.type];
    if (list.length < LISTED_PER_TYPE_MAX) {
      list.push({ type: step.type, path: step.path, ...sidesOf(step, old) });
    }
  }
  // Children are deleted first, but people expect the parent first.
  listed.delete.reverse();
  const changes = Object.values(listed).flat();
  return { changes, unlisted: steps.length - changes.length, fingerprint: hash.digest("hex") };
}

function sidesOf(step: ImportStep, old: SubtreeNode | undefined): Pick<Change, "before" | "after"> {
  switch (step.type) {
    case "create":
      return { before: null, after: valueOf(step.node) };
    case "delete":
      return { before: valueOf(old), after: null };
    case "setData": {
      const from = Math.max(0, firstDifference(old, step.node) - CONTEXT_LENGTH);
      return { before: valueOf(old, from), after: valueOf(step.node, from) };
    }
    case "setAcl":
      return { before: aclOf(old), after: aclOf(step.node) };
    case "raise":
      return { before: null, after: { text: `skips ${formatCount(step.count)}`, bytes: null } };
  }
}

function valueOf(node: SubtreeNode | undefined, from = 0): Excerpt {
  const data = node?.data ?? Buffer.alloc(0);
  const text = previewOf(data, from);
  return { text: text !== null && from > 0 ? `…${text}` : text, bytes: data.length };
}

function aclOf(node: SubtreeNode | undefined): Excerpt {
  const text = node?.acl.map(formatEntry).join(", ") ?? "";
  return { text: text.slice(0, ACL_LENGTH_MAX).toWellFormed(), bytes: null };
}

function firstDifference(...nodes: readonly (SubtreeNode | undefined)[]): number {
  const [left = "", right = ""] = nodes.map((node) => node?.data?.toString());
  let at = 0;
  while (at < left.length && left[at] === right[at]) at += 1;
  return at;
}
