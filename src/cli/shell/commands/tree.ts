/** `tree`: draws a subtree, with the size of each node's data. */
import { countOf, formatBytes } from "../../../base/index.ts";
import type { ScannedNode } from "../../../recipes/index.ts";
import { parentPath, baseName, type Stat } from "../../../wire/index.ts";
import { readCount } from "../../shared/option-values.ts";
import { comparePaths, scanTree } from "../scan-tree.ts";
import type { ShellCommand } from "../shell-command.ts";

export const tree: ShellCommand = {
  name: "tree",
  flags: [{ name: "-L", value: "levels", text: "show only this many levels below the znode" }],
  words: ["[path]"],
  isStrict: true,
  run: async (context, { flags, words: [word = "."] }) => {
    const path = context.session.resolve(word, "/");
    const levels = flags.get("-L");
    const depthMax = levels === undefined ? Infinity : readCount("-L", levels);
    const nodes: ScannedNode[] = [];
    const scan = { root: path, action: "draw", depthMax, skipsDenied: true };
    const denied = await scanTree(context, scan, (node) => void nodes.push(node));
    nodes.sort((left, right) => comparePaths(left.path, right.path));
    context.show({ path, nodes, denied }, () => [
      ...draw(nodes, depthMax),
      countOf(nodes.length, "node"),
    ]);
  },
};

/** @param nodes - each node is followed by everything below it. */
function draw(nodes: readonly ScannedNode[], depthMax: number): string[] {
  const lastChildren = new Map(nodes.slice(1).map(({ path }) => [parentPath(path), path]));
  /** The start of the lines below the latest node of each depth. */
  const indents = [""];
  return nodes.map(({ path, depth, stat }) => {
    const facts = describe(stat, depth === depthMax);
    if (depth === 0) return path + facts;
    const indent = indents[depth - 1]!;
    const isLast = lastChildren.get(parentPath(path)) === path;
    indents[depth] = indent + (isLast ? "    " : "│   ");
    return `${indent}${isLast ? "└── " : "├── "}${baseName(path)}${facts}`;
  });
}

function describe({ dataLength, ephemeralOwner, numChildren }: Stat, isCut: boolean): string {
  const children = countOf(numChildren, "child", "children");
  const facts = [
    ...(dataLength > 0 ? [formatBytes(dataLength)] : []),
    ...(ephemeralOwner === 0n ? [] : ["ephemeral"]),
    ...(isCut && numChildren > 0 ? [children] : []),
  ];
  return facts.length === 0 ? "" : `  (${facts.join(", ")})`;
}
