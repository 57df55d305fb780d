/** Snapshots on demand, by the admin command that Ensemble and ZooKeeper share. */
import { readdir, rm } from "node:fs/promises";
import path from "node:path";
import type { MemberLayout } from "../test/support/ensemble/member-layout.ts";

/** As many as a purge keeps at least. */
const SNAPSHOTS_KEPT = 3;

/** Resolves when the snapshot is written. The side must have been started with `hasAdmin`. */
export async function takeSnapshot({ host, ports }: MemberLayout): Promise<void> {
  const url = `http://${host}:${ports.admin}/commands/snapshot?streaming=false`;
  const response = await fetch(url, { headers: { authorization: "ip" } });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} answered ${response.status}: ${text}`);
}

/** Runs `work` while a server writes one snapshot after another. Rejects if one fails. */
export async function duringSnapshots<T>(member: MemberLayout, work: () => Promise<T>): Promise<T> {
  let isWorking = true;
  const repeat = async (): Promise<void> => {
    while (isWorking) await takeSnapshot(member);
  };
  const [, result] = await Promise.all([repeat(), work().finally(() => (isWorking = false))]);
  await removeOldSnapshots(path.join(member.dataFolder, "version-2"));
  return result;
}

/** ZooKeeper purges once an hour at most, and would fill the disk. */
async function removeOldSnapshots(folder: string): Promise<void> {
  const names = (await readdir(folder)).filter((name) => /^snapshot\.[\da-f]+$/u.test(name));
  names.sort((one, other) => one.length - other.length || one.localeCompare(other));
  for (const name of names.slice(0, -SNAPSHOTS_KEPT)) {
    await rm(path.join(folder, name), { force: true });
  }
}
