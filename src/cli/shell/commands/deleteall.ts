/**
 * `deleteall`: deletes a node and everything below it, deepest nodes first. It works in batches,
 * each of which is deleted completely or not at all. The interactive shell shows the number of
 * nodes, and asks. Only there can the root of the whole ensemble be deleted. Nobody can delete the
 * servers' own nodes.
 */
import { countOf, formatCount, EnsembleError } from "../../../base/index.ts";
import { deleteInBatches } from "../../../recipes/index.ts";
import { isPermanent, isZooKeeperPath } from "../../../wire/index.ts";
import { confirm } from "../../shared/confirm.ts";
import { scanTree } from "../scan-tree.ts";
import { dryRunFlag, parseWholeNumber, wordAt } from "../shell-command.ts";
import type { ShellArguments, ShellCommand } from "../shell-command.ts";
import type { ShellContext } from "../shell-context.ts";
import { stoppable } from "../stoppable.ts";

const BATCH_MAX_DEFAULT = 1000;

interface DeletionPlan {
  readonly path: string;
  /** The nodes, in the order of their deletion. */
  readonly paths: readonly string[];
  readonly ephemeralCount: number;
}

export const deleteall: ShellCommand = {
  name: "deleteall",
  flags: [
    { name: "-b", value: "number", text: "nodes per transaction (1000)" },
    { name: "--yes", text: "do not ask, unless the path is the root of the ensemble" },
    dryRunFlag,
  ],
  words: ["path"],
  run: async (context, args) => {
    const path = context.session.resolve(wordAt(args, 0));
    const batchText = args.flags.get("-b") ?? String(BATCH_MAX_DEFAULT);
    const batchMax = Math.max(1, parseWholeNumber(deleteall, "-b", batchText));
    const plan = await planDeletion(context, path);
    const count = plan.paths.length;
    if (args.flags.has("--dry-run")) {
      context.show({ ...plan, count, dryRun: true }, ({ paths }) => [
        ...paths,
        `Would delete ${countOf(count, "node")}`,
      ]);
      return;
    }
    await confirmDeletion(context, args, plan);
    await deleteNodes(context, plan, batchMax);
    context.show({ path, ephemeralCount: plan.ephemeralCount, count, dryRun: false });
  },
};

/** Lists the subtree level by level, as zkCli does, so that the same batch fails in both shells. */
async function planDeletion(context: ShellContext, path: string): Promise<DeletionPlan> {
  const isWhole = context.client.chroot === "";
  if (isWhole && path !== "/" && isPermanent(path)) throw refusal(path, "the path is reserved");
  const paths: string[] = [];
  let ephemeralCount = 0;
  await scanTree(context, { root: path, action: "delete" }, (node) => {
    if (isWhole && path === "/" && (node.path === "/" || isZooKeeperPath(node.path))) return;
    paths.push(node.path);
    if (node.stat.ephemeralOwner !== 0n) ephemeralCount += 1;
  });
  return { path, paths: paths.reverse(), ephemeralCount };
}

async function confirmDeletion(
  { client, user }: ShellContext,
  { flags }: ShellArguments,
  { path, paths, ephemeralCount }: DeletionPlan,
): Promise<void> {
  const isEverything = path === "/" && client.chroot === "";
  if (user === undefined) {
    // As in zkCli, the command with its path is a script's consent.
    if (!isEverything) return;
    throw refusal(path, "it contains everything; name the nodes, or use the interactive shell");
  }
  const where = isEverything ? "this ensemble" : client.chroot + (path === "/" ? "" : path);
  const live = ephemeralCount === 0 ? "" : ` (${formatCount(ephemeralCount)} ephemeral)`;
  const risk = `Delete ${countOf(paths.length, "node")} of ${where}${live}`;
  await confirm(
    { isGiven: !isEverything && flags.has("--yes"), ask: user.ask },
    { risk, prompt: `${risk}? [y/N] `, refusal: refusal(path, "it was not confirmed").message },
  );
}

function deleteNodes(context: ShellContext, plan: DeletionPlan, batchMax: number): Promise<void> {
  const { client, progress, remark } = context;
  const { path, paths } = plan;
  const onProgress = progress.of(`deleteall ${path}`);
  return stoppable(context, async (signal) => {
    let done = 0;
    try {
      for await (done of deleteInBatches(client, paths, batchMax)) {
        onProgress(done, paths.length);
        if (done < paths.length) signal.throwIfAborted();
      }
    } catch (error) {
      if (done > 0) remark(`Deleted ${formatCount(done)} of ${countOf(paths.length, "node")}`);
      throw error;
    }
  });
}

function refusal(path: string, reason: string): EnsembleError {
  return new EnsembleError("refused", `Cannot delete '${path}': ${reason}`);
}
