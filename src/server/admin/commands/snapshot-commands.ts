/**
 * Admin commands that transfer the whole state. `snapshot` writes a snapshot through the storage,
 * in ZooKeeper's format, and sends the file; `restore` is refused. The rate of snapshots is
 * limited, because each costs a pass over the whole tree and time of the disk.
 */
import { open, readdir } from "node:fs/promises";
import path from "node:path";
import type { Clock, Logger } from "../../../base/index.ts";
import type { AdminConfig } from "../../../config/index.ts";
import { formatHex } from "../../../wire/index.ts";
import { FeedAccess } from "../../feeds/feed-access.ts";
import { RateLimiter } from "../rate-limiter.ts";
import {
  refuseCaller,
  type AdminCommand,
  type CommandContext,
  type CommandResult,
} from "./admin-command.ts";

export const NO_RESTORE =
  "Cannot restore a snapshot into a running server: stop all servers of the ensemble, and use " +
  "'ensemble restore'. 'ensemble docs operate/restore' has the steps";

/** Creates the commands, with a rate limiter of their own. */
export function createSnapshotCommands(
  config: AdminConfig,
  clock: Clock,
  logger: Logger,
): readonly AdminCommand[] {
  // Contrary to its guide, ZooKeeper counts this interval in microseconds. Users therefore find
  // that it allows a snapshot every 0.3 s by default, and make backups every minute.
  const limiter = new RateLimiter(clock, config.rateLimiterIntervalMs / 1000);
  const snapshot = async (context: CommandContext): Promise<CommandResult> => {
    if (!config.isSnapshotEnabled) return { statusCode: 503 };
    if (!limiter.allow()) {
      context.facts.clients.metrics.snapshotsRateLimited += 1;
      logger.warn("Snapshot request was rate limited");
      return { statusCode: 429 };
    }
    try {
      return await takeSnapshot(context);
    } catch (error) {
      logger.warn("Snapshot request failed", { error });
      return { statusCode: 500, data: { error: "The snapshot could not be written" } };
    }
  };
  return [
    { names: ["snapshot", "snap"], isStatusTrusted: true, run: snapshot },
    {
      names: ["restore", "rest"],
      method: "any",
      isStatusTrusted: true,
      run: () => ({ statusCode: config.isRestoreEnabled ? 501 : 503, data: { error: NO_RESTORE } }),
    },
  ];
}

async function takeSnapshot({ facts, parameters, rights }: CommandContext): Promise<CommandResult> {
  const access = new FeedAccess(rights.ids, facts.config.skipAcl);
  const { tree } = facts;
  const checkedZxid = tree.lastProcessedZxid;
  tree.pastAcls.stamp(checkedZxid);
  const zxid = await facts.replica.takeSnapshot();
  // The file is fuzzy: it may have znodes that were closed, or even deleted, while it was written.
  const isReadable =
    facts.tree === tree &&
    access.treeProblem(tree) === undefined &&
    access.mayHaveAllAfter(checkedZxid, tree);
  if (!isReadable && !rights.isSuper)
    return refuseCaller("znodes were closed while the snapshot was written");
  const name = await findSnapshot(facts.folders.data, zxid);
  const file = await open(path.join(facts.folders.data, name), "r");
  const { size } = await file.stat();
  const headers = { last_zxid: formatHex(zxid), snapshot_size: String(size) };
  const isStreaming = (parameters.get("streaming") ?? "true").toLowerCase() === "true";
  if (isStreaming) {
    return {
      headers: { ...headers, "Content-Disposition": `attachment; filename="${name}"` },
      file,
    };
  }
  await file.close();
  return { headers };
}

/** Returns the file name of a snapshot, compressed or not. */
async function findSnapshot(folder: string, zxid: bigint): Promise<string> {
  const stem = `snapshot.${zxid.toString(16)}`;
  const names = await readdir(folder);
  const name = names.find((each) => [stem, `${stem}.gz`, `${stem}.snappy`].includes(each));
  return name ?? stem;
}
