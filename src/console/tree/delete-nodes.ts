/** Deletes a subtree, provided that it is still as it was when the user agreed. */
import { createHash } from "node:crypto";
import { countOf, formatCount } from "../../base/index.ts";
import type { EnsembleClient } from "../../client/index.ts";
import { scanSubtree, type ScannedNode } from "../../recipes/index.ts";
import { batchSteps } from "../../subtree/index.ts";
import { isPermanent } from "../../wire/index.ts";
import type { DeletionPlan } from "../api/tree.ts";
import { ConsoleError, toConsoleError } from "../console-error.ts";
import type { Context } from "../handler.ts";

interface Deletion {
  readonly type: "delete";
  readonly path: string;
  readonly version: number;
}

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
    const { steps, plan } = await planDeletion(client, path, signal);
    if (plan.fingerprint !== fingerprint) {
      const message = "Nothing was deleted: the subtree has changed since it was counted";
      throw new ConsoleError("conflict", message);
    }
    let deleted = 0;
    try {
      for (const batch of batchSteps(steps)) {
        if (batch.type === "multi") await client.multi(batch.ops);
        deleted += batch.changeCount;
      }
    } catch (error) {
      const known = toConsoleError(error);
      if (known === null) throw error;
      const progress = `${formatCount(deleted)} of ${countOf(steps.length, "znode")}`;
      const isChanged = known.code === "conflict" || known.code === "notFound";
      const reason = isChanged ? "The subtree has changed during the deletion" : known.message;
      const code = isChanged ? "conflict" : known.code;
      throw new ConsoleError(code, `${reason}. ${progress} were deleted`);
    }
    return { deleted };
  });
}

/** The steps have children before their parents. */
async function planDeletion(
  client: EnsembleClient,
  root: string,
  signal: AbortSignal,
): Promise<{ steps: Deletion[]; plan: DeletionPlan }> {
  if (root === "/" || isPermanent(client.chroot + root)) {
    throw new ConsoleError("badInput", `Cannot delete '${root}': it is a reserved path`);
  }
  const steps: Deletion[] = [];
  let ephemerals = 0;
  let sum = 0n;
  const visit = ({ path, stat }: ScannedNode): void => {
    steps.push({ type: "delete", path, version: stat.version });
    if (stat.ephemeralOwner !== 0n) ephemerals += 1;
    const state = `${stat.czxid} ${stat.mzxid} ${stat.aversion} ${path}`;
    // A sum, because each server lists children in its own order.
    sum += createHash("sha256").update(state).digest().readBigUInt64BE();
  };
  const scan = scanSubtree(client, { root, action: "delete", visit });
  while ((await scan.next()).done !== true) signal.throwIfAborted();
  const plan = { nodes: steps.length, ephemerals, fingerprint: sum.toString(36) };
  return { steps: steps.reverse(), plan };
}
