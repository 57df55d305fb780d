/**
 * `diff`: compares the nodes, data and ACLs of two subtrees. Like the program `diff`, it ends with
 * exit code 1 if they differ. The servers' own nodes are left out.
 */
import { isUtf8 } from "node:buffer";
import { isDeepStrictEqual } from "node:util";
import { formatBytes } from "../../../base/index.ts";
import type { EnsembleClient } from "../../../client/index.ts";
import { isSameAcl, isZooKeeperPath, type Acl } from "../../../wire/index.ts";
import { ExitCode } from "../../exit-code.ts";
import { describeAcl } from "../acl-text.ts";
import { toFlag, withTarget } from "../other-servers.ts";
import { comparePaths, scanTree } from "../scan-tree.ts";
import { wordAt, usageError, type ShellCommand } from "../shell-command.ts";
import type { Line, ShellContext } from "../shell-context.ts";

/** The most lines that the text shows of one node's data on each side. */
const LINES_MAX = 10;
const EXACT = { ordered: true };

interface Side {
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly Acl[];
}

/** A node that is not the same in both subtrees. A side that lacks it is null. */
interface Difference {
  readonly source: Side | null;
  readonly target: Side | null;
}

export const diff: ShellCommand = {
  name: "diff",
  flags: [toFlag],
  words: ["source", "[target]"],
  isStrict: true,
  run: async (context, args) => {
    const { session, show } = context;
    if (args.words.length < 2 && !args.flags.has("--to"))
      throw usageError(diff, "target is missing");
    const source = session.resolve(wordAt(args, 0), "/");
    const target = session.resolve(args.words[1] ?? source, "/");
    const left = await readSide(context, context.client, source);
    const right = await withTarget(context, args, (client) => readSide(context, client, target));
    const differences = [...new Set([...left.keys(), ...right.keys()])]
      .map((place) => ({
        place,
        source: left.get(place) ?? null,
        target: right.get(place) ?? null,
      }))
      .filter(differs)
      .sort((one, other) => comparePaths(one.place, other.place));
    const described = differences.map((pair) => ({
      ...pair,
      source: describeSide(pair.source),
      target: describeSide(pair.target),
    }));
    show({ source, target, differences: described }, () => differences.flatMap(formatDifference));
    if (differences.length > 0) context.setExitCode(ExitCode.refused);
  },
};

/** Returns the nodes of a subtree by their paths below its root. */
async function readSide(
  context: ShellContext,
  client: EnsembleClient,
  root: string,
): Promise<Map<string, Side>> {
  const nodes = new Map<string, Side>();
  await scanTree(context, { client, root, action: "compare" }, async ({ path }) => {
    if (root === "/" && client.chroot === "" && isZooKeeperPath(path)) return;
    const [{ data }, { acl }] = await Promise.all([client.getData(path), client.getAcl(path)]);
    const place = path === root ? "" : path.slice(root === "/" ? 0 : root.length);
    nodes.set(place, { path, data, acl });
  });
  return nodes;
}

function describeSide(side: Side | null) {
  return side && { ...side, acl: describeAcl(side.acl) };
}

function differs({ source, target }: Difference): boolean {
  if (source === null || target === null) return true;
  return !isDeepStrictEqual(source.data, target.data) || !isSameAcl(source.acl, target.acl, EXACT);
}

function formatDifference({ source, target }: Difference): Line[] {
  if (source === null) return [["good", `+ ${target?.path ?? ""}`]];
  if (target === null) return [["bad", `- ${source.path}`]];
  const [old, fresh] = isDeepStrictEqual(source.data, target.data)
    ? [[], []]
    : withoutCommonEnds(linesOf(source.data), linesOf(target.data));
  const aclOf = ({ acl }: Side): string[] => {
    const entries = describeAcl(acl).map(({ scheme, id, perms }) => `${scheme}:${id}:${perms}`);
    return isSameAcl(source.acl, target.acl, EXACT) ? [] : [`(ACL ${entries.join(",")})`];
  };
  return [
    ["warning", `~ ${source.path}`],
    ...[...shorten(old), ...aclOf(source)].map((line): Line => ["bad", `    < ${line}`]),
    ...[...shorten(fresh), ...aclOf(target)].map((line): Line => ["good", `    > ${line}`]),
  ];
}

function linesOf(data: Buffer | null): string[] {
  if (data === null) return ["(no data)"];
  if (data.length === 0) return ["(empty)"];
  if (isUtf8(data)) return data.toString().split("\n");
  return [`(${formatBytes(data.length)} that are not text)`];
}

/** Drops the lines with which both begin or end, unless nothing else is left. */
function withoutCommonEnds(left: string[], right: string[]): [string[], string[]] {
  const countMax = Math.min(left.length, right.length);
  let head = 0;
  let tail = 0;
  while (head < countMax && left[head] === right[head]) head += 1;
  if (head === left.length && head === right.length) return [left, right];
  while (head + tail < countMax && left.at(-1 - tail) === right.at(-1 - tail)) tail += 1;
  return [left.slice(head, left.length - tail), right.slice(head, right.length - tail)];
}

function shorten(lines: readonly string[]): readonly string[] {
  if (lines.length <= LINES_MAX) return lines;
  return [...lines.slice(0, LINES_MAX), `(${lines.length - LINES_MAX} more)`];
}
