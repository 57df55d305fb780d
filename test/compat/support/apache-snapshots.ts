/** ZooKeeper writes a snapshot under its final name, and does not wait for it when it stops. */
import { rm } from "node:fs/promises";
import type { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";

/** Removes the snapshot that a stopped ZooKeeper 3.9 server was still writing, if there is one. */
export async function removeUnfinishedSnapshot(group: TestEnsemble, id: number): Promise<void> {
  if (group.programOf(id) !== "apache") return;
  const log = group.logText(id, "apache");
  const rest = log.slice(log.lastIndexOf("Snapshot taken in"));
  const file = /Snapshotting: 0x[0-9a-f]+ to (.+)$/mu.exec(rest)?.[1];
  if (file !== undefined) await rm(file, { force: true });
}
