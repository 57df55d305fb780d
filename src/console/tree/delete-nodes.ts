/** Deletes a subtree, provided that it still has exactly the nodes that the user has agreed to. */
import { createHash } from "node:crypto";
import { formatCount } from "../../base/index.ts";
import type { EnsembleClient } from "../../client/index.ts";
import { deleteInBatches, scanSubtree, type ScannedNode } from "../../recipes/index.ts";
import { isPermanent } from "../../wire/index.ts";
import type { DeletionPlan } from "../api/tree.ts";
import { ConsoleError, toConsoleError } from "../console-error.ts";
import type { Context } from "../handler.ts";

const BATCH_MAX = 1000;

export async function previewDeletion(
  { path }: { readonly path: string },
  { ensemble, signal }: Context,
): Promise<DeletionPlan> {
  return (await planDeletion(await ensemble.reader(), path, signal)).plan;
}

export async function deleteNodes(
  { path, fingerprint }: { readonly path: string; readonly fingerprint: string },
  { ensemble, caller, signal }: Context,
): Promise<{ deleted: number }> {
  return ensemble.changeAs(caller.name, async (client) => {
    await client.sync(path);
    const { paths, plan } = await planDeletion(client, path, signal);
    if (plan.fingerprint !== fingerprint) {
      const message = "Nothing was deleted: the subtree has changed since it was counted";
      throw new ConsoleError("conflict", message);
    }
    let deleted = 0;
    try {
      for await (const done of deleteInBatches(client, paths, BATCH_MAX)) deleted = done;
    } catch (error) {
      const known = toConsoleError(error);
      if (known === null) throw error;
      const progress = `${formatCount(deleted)} of ${formatCount(paths.length)} znodes`;
      throw new ConsoleError(known.code, `${known.message}. ${progress} were deleted`);
    }
    return { deleted };
  });
}

/** The paths are in the order of their deletion. */
async function planDeletion(
  client: EnsembleClient,
  root: string,
  signal: AbortSignal,
): Promise<{ paths: string[]; plan: DeletionPlan }> {
  if (root === "/" || isPermanent(client.chroot + root)) {
    throw new ConsoleError("badInput", `Cannot delete '${root}': it is a reserved path`);
  }
  const paths: string[] = [];
  let ephemerals = 0;
  let sum = 0n;
  const visit = ({ path, stat }: ScannedNode): void => {
    paths.push(path);
    if (stat.ephemeralOwner !== 0n) ephemerals += 1;
    // A sum, because each server lists children in its own order.
    sum += createHash("sha256").update(`${stat.czxid}${path}`).digest().readBigUInt64BE();
  };
  const scan = scanSubtree(client, { root, action: "delete", visit });
  while ((await scan.next()).done !== true) signal.throwIfAborted();
  const plan = { nodes: paths.length, ephemerals, fingerprint: sum.toString(36) };
  return { paths: paths.reverse(), plan };
}
