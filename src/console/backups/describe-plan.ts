/** Describes the plan of an import for the user, and takes its fingerprint. */
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { formatCount } from "../../base/index.ts";
import type { EnsembleClient } from "../../client/index.ts";
import { orNull } from "../../recipes/index.ts";
import { formatEntry, inBatches, retryRead, subpathIn } from "../../subtree/index.ts";
import type { ImportPlan, ImportStep, Subtree, SubtreeNode } from "../../subtree/index.ts";
import type { Change, Comparison, Excerpt } from "../api/imports.ts";
import { previewOf } from "../tree/node-value.ts";

const LISTED_PER_TYPE_MAX = 200;
/** Each step may hold two values of the largest size. */
const STEPS_PER_BATCH = 32;
const ACL_LENGTH_MAX = 500;
/** Characters that an excerpt shows before the first difference. */
const CONTEXT_LENGTH = 40;

type Content = Pick<SubtreeNode, "data" | "acl"> & Partial<SubtreeNode>;
type Reader = Pick<EnsembleClient, "getData" | "getAcl">;

/**
 * The fingerprint covers values and not versions. So it stays the same if somebody changes a node
 * that the plan leaves alone, or writes the same value again. A plan keeps no old values, so
 * they are read here. If one has changed since the comparison, its step fails by its version.
 */
export async function describePlan(
  plan: ImportPlan,
  client: Reader,
): Promise<Pick<Comparison, "changes" | "unlisted" | "fingerprint">> {
  const readOld = async ({ type, path }: ImportStep): Promise<Content | undefined> => {
    return type === "create" || type === "raise" ? undefined : readContent(client, path);
  };
  const listed: Record<Change["type"], Change[]> = {
    delete: [],
    setData: [],
    setAcl: [],
    create: [],
    raise: [],
  };
  const hash = createHash("sha256");
  let unlisted = 0;
  const add = (step: ImportStep, old: Content | undefined): void => {
    const nodes = step.type === "raise" ? [] : [old, "node" in step ? step.node : undefined];
    const facts = nodes.map((node) => node && [node.data?.length, node.acl, node.kind, node.ttlMs]);
    hash.update(JSON.stringify([step.type, step.path, facts]));
    for (const node of nodes) hash.update(node?.data ?? "");
    const list = listed[step.type];
    if (list.length < LISTED_PER_TYPE_MAX) {
      list.push({ type: step.type, path: step.path, ...sidesOf(step, old) });
    } else unlisted += 1;
  };
  for await (const steps of inBatches(plan.steps(), STEPS_PER_BATCH)) {
    const olds = await Promise.all(steps.map(readOld));
    for (const [at, step] of steps.entries()) add(step, olds[at]);
  }
  // Children are deleted first, but people expect the parent first.
  listed.delete.reverse();
  const changes = Object.values(listed).flat();
  return { changes, unlisted, fingerprint: hash.digest("hex") };
}

/** Describes the first znodes that a plan keeps although they differ, as the changes it omits. */
export async function describeDifferences(
  plan: ImportPlan,
  { subtree, root }: { readonly subtree: Subtree; readonly root: string },
  client: Reader,
): Promise<Change[]> {
  const { table } = subtree.nodes;
  const describe = async (path: string): Promise<Change> => {
    const node = table.nodeAt(table.intern(subpathIn(root, path) ?? ""));
    const old = await readContent(client, path);
    const step: ImportStep = isDeepStrictEqual(old?.data, node.data)
      ? { type: "setAcl", path, node, aversion: 0 }
      : { type: "setData", path, node, version: 0 };
    return { type: step.type, path, ...sidesOf(step, old) };
  };
  const differences: Change[] = [];
  const listed = plan.differingPaths().take(LISTED_PER_TYPE_MAX);
  for await (const paths of inBatches(listed, STEPS_PER_BATCH)) {
    differences.push(...(await Promise.all(paths.map(describe))));
  }
  return differences;
}

async function readContent(client: Reader, path: string): Promise<Content | undefined> {
  const read = () => Promise.all([client.getData(path), client.getAcl(path)]);
  const found = await orNull(retryRead(read), "noNode");
  return found ? { data: found[0].data, acl: found[1].acl } : undefined;
}

function sidesOf(step: ImportStep, old: Content | undefined): Pick<Change, "before" | "after"> {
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

function valueOf(node: Content | undefined, from = 0): Excerpt {
  const data = node?.data ?? Buffer.alloc(0);
  const text = previewOf(data, from);
  return { text: text !== null && from > 0 ? `…${text}` : text, bytes: data.length };
}

function aclOf(node: Content | undefined): Excerpt {
  const text = node?.acl.map(formatEntry).join(", ") ?? "";
  return { text: text.slice(0, ACL_LENGTH_MAX).toWellFormed(), bytes: null };
}

function firstDifference(...nodes: readonly (Content | undefined)[]): number {
  const [left = "", right = ""] = nodes.map((node) => node?.data?.toString());
  let at = 0;
  while (at < left.length && left[at] === right[at]) at += 1;
  return at;
}
