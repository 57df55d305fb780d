/** `find`: lists the nodes of a subtree that meet conditions. It reads no data, only stats. */
import { formatBytes, formatCount, formatDuration, wrongValue } from "../../../base/index.ts";
import type { ScannedNode } from "../../../recipes/index.ts";
import { formatHex, type Stat } from "../../../wire/index.ts";
import { readCount } from "../../shared/option-values.ts";
import { formatTable } from "../../shared/output/table.ts";
import { comparePaths, scanTree } from "../scan-tree.ts";
import type { ShellCommand } from "../shell-command.ts";
import { readFilter } from "./find-filter.ts";

/** Sort keys, in descending order. Ties are ordered by path. */
const orders = new Map<string, (stat: Stat) => number>([
  ["path", () => 0],
  ["bytes", ({ dataLength }) => dataLength],
  ["children", ({ numChildren }) => numChildren],
  ["age", ({ mtimeMs }) => -mtimeMs],
]);

export const find: ShellCommand = {
  name: "find",
  flags: [
    { name: "--name", value: "pattern", text: "the name matches; * is any text, ? one character" },
    { name: "--children", value: "limit", text: "the number of children, such as '>10000' or 0" },
    { name: "--bytes", value: "limit", text: "the size of the data, such as '>500k'" },
    { name: "--age", value: "limit", text: "the time since the data was written, such as '>7d'" },
    { name: "--ephemeral", text: "only ephemeral znodes" },
    { name: "--owner", value: "id", text: "the znode belongs to this session" },
    { name: "--sort", value: [...orders.keys()].join("|"), text: "the largest or oldest first" },
    { name: "--limit", value: "count", text: "print only the first znodes" },
    { name: "-l", text: "print the full table even when output is piped" },
  ],
  words: ["[path]"],
  isStrict: true,
  run: async (context, { flags, words: [word = "."] }) => {
    const path = context.session.resolve(word, "/");
    const timeMs = context.deps.clock.wallMs();
    const fits = readFilter(flags, timeMs);
    const order = flags.get("--sort") ?? "path";
    const limit = flags.get("--limit");
    const sortKeyOf = orders.get(order);
    if (sortKeyOf === undefined) throw wrongValue("--sort", order, "path, bytes, children or age");
    const countMax = limit === undefined ? Infinity : readCount("--limit", limit);
    const found: ScannedNode[] = [];
    const scan = { root: path, action: "search", skipsDenied: true };
    const denied = await scanTree(context, scan, (node) => {
      if (fits(node)) found.push(node);
    });
    found.sort((left, right) => {
      return sortKeyOf(right.stat) - sortKeyOf(left.stat) || comparePaths(left.path, right.path);
    });
    const isTable = flags.has("-l") || context.deps.stdout.isTTY === true;
    context.show({ path, timeMs, nodes: found.slice(0, countMax), denied }, ({ nodes }) =>
      isTable ? formatNodes(nodes, timeMs) : nodes.map((node) => node.path),
    );
  },
};

function formatNodes(nodes: readonly ScannedNode[], timeMs: number): string[] {
  if (nodes.length === 0) return ["No node matches"];
  return formatTable(
    ["BYTES", "CHILDREN", "AGE", "OWNER", "PATH"],
    nodes.map(({ path, stat }) => [
      formatBytes(stat.dataLength),
      formatCount(stat.numChildren),
      // The servers' own nodes have no time.
      stat.mtimeMs === 0 ? "-" : formatDuration(Math.max(0, timeMs - stat.mtimeMs)),
      stat.ephemeralOwner === 0n ? "-" : formatHex(stat.ephemeralOwner),
      path,
    ]),
  );
}
