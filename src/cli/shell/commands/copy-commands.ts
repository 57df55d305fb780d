/** `cp` and `mv`: copy and move nodes. They load the code for subtrees only when they run. */
import { countOf } from "../../../base/index.ts";
import { toFlag, withTarget } from "../other-servers.ts";
import { dryRunFlag, wordAt } from "../shell-command.ts";
import type { ShellArguments, ShellCommand, ShellFlag } from "../shell-command.ts";
import type { ShellContext } from "../shell-context.ts";
import type { Transfer } from "./subtree-transfer.ts";

const noCountersFlag: ShellFlag = {
  name: "--no-counters",
  text: "do not preserve sequence counters",
};

export const cp: ShellCommand = {
  name: "cp",
  flags: [
    { name: "-r", text: "also copy everything below, except ephemeral znodes" },
    toFlag,
    {
      name: "--allow-inconsistent",
      text: "accept znodes from different times, as from a busy ZooKeeper",
    },
    { name: "--allow-open", text: "copy open ACLs even where ensemble.acl.inherit protects" },
    noCountersFlag,
    dryRunFlag,
  ],
  words: ["source", "target"],
  isStrict: true,
  run: async (context, args) => {
    const { readOriginal, writeCopy } = await import("./copy-tree.ts");
    const transfer = transferOf(context, args);
    const original = await readOriginal(context, transfer, args.flags.has("-r"));
    const servers = args.flags.get(toFlag.name);
    await withTarget(context, args, (client) =>
      writeCopy(context, { client, servers }, transfer, original),
    );
    showTransfer(context, transfer, original.nodes.length, ["Copied", "Would copy"]);
  },
};

export const mv: ShellCommand = {
  name: "mv",
  flags: [noCountersFlag, dryRunFlag],
  words: ["source", "target"],
  isStrict: true,
  run: async (context, args) => {
    const { moveTree } = await import("./move-tree.ts");
    const transfer = transferOf(context, args);
    showTransfer(context, transfer, await moveTree(context, transfer), ["Moved", "Would move"]);
  },
};

function transferOf({ session }: ShellContext, args: ShellArguments): Transfer {
  return {
    source: session.resolve(wordAt(args, 0), "/"),
    target: session.resolve(wordAt(args, 1), "/"),
    keepsCounters: !args.flags.has("--no-counters"),
    allowsInconsistent: args.flags.has("--allow-inconsistent"),
    allowsOpen: args.flags.has("--allow-open"),
    dryRun: args.flags.has("--dry-run"),
  };
}

function showTransfer(
  { show }: ShellContext,
  { source, target, dryRun }: Transfer,
  count: number,
  [done, planned]: readonly [string, string],
): void {
  show({ source, target, count, dryRun }, () => [
    `${dryRun ? planned : done} ${countOf(count, "node")} from ${source} to ${target}`,
  ]);
}
