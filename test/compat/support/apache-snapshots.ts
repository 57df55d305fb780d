/** ZooKeeper writes a snapshot under its final name, and does not wait for it when it stops. */
import { rm } from "node:fs/promises";
import type { ServerGroup } from "../../support/ensemble/server-group.ts";

/** Removes the snapshot that a stopped ZooKeeper 3.9 server was still writing, if there is one. */
export async function removeUnfinishedSnapshot(group: ServerGroup, id: number): Promise<void> {
  if (group.kindOf(id) !== "apache") return;
  const log = await group.log("apache", id);
  const rest = log.slice(log.lastIndexOf("Snapshot taken in"));
  const file = /Snapshotting: 0x[0-9a-f]+ to (.+)$/mu.exec(rest)?.[1];
  if (file !== undefined) await rm(file, { force: true });
}
