/** A snapshot of unproven ancestry sets the files that it replaces aside. */
import { mkdirSync, readdirSync, rmdirSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { TreeRecovery } from "../../src/tree/index.ts";
import { encodeSnapshotBody, runOf } from "../../src/wire/index.ts";
import { ArchivedHistory } from "../backup/support/archived-history.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { openStorage } from "./support/storage-world.ts";

test("every history is kept, and the server is not quarantined", async () => {
  const [folder, history] = [temporaryFolder(), new ArchivedHistory()];
  const storage = await openStorage(folder, { keepsFiles: true });
  await storage.recover(new TreeRecovery(), 0);
  await storage.saveAcceptedEpoch(1);
  for (const round of [0, 1, 2, 3]) {
    history.create(`/missed-${round}`, 1);
    const info = { lastProcessedZxid: history.zxid, isUnproven: round > 0 };
    await storage.installSnapshot(encodeSnapshotBody(history.tree), info);
    storage.append(runOf(history.create(`/logged-${round}`, 1)));
    await storage.sync();
  }
  await storage.close();
  const reopened = await openStorage(folder);
  expect((await reopened.recover(new TreeRecovery(), 0)).lastZxid).toBe(history.zxid);
  expect([reopened.unprovenCount, reopened.isQuarantined]).toEqual([3, false]);
  expect(readdirSync(path.join(folder, "version-2", "given-up-unproven-1"))).toContain(
    "log.100000002",
  );
  expect(readdirSync(path.join(folder, "version-2", "given-up-unproven-3"))).toEqual([
    "log.100000006",
    "set-aside.json",
    "snapshot.100000005",
  ]);
  await reopened.close();
});

test("a move that was interrupted is finished at the next start", async () => {
  const [folder, history] = [temporaryFolder(), new ArchivedHistory()];
  const storage = await openStorage(folder, { keepsFiles: true });
  await storage.recover(new TreeRecovery(), 0);
  await storage.saveAcceptedEpoch(1);
  await storage.writeSnapshot(encodeSnapshotBody(history.tree), { lastProcessedZxid: 0n });
  storage.append(runOf(history.create("/logged", 1)));
  await storage.sync();
  history.create("/missed", 1);
  const obstacle = path.join(folder, "version-2", "set-aside.unfinished");
  mkdirSync(obstacle);
  const info = { lastProcessedZxid: history.zxid, isUnproven: true };
  await expect(storage.installSnapshot(encodeSnapshotBody(history.tree), info)).rejects.toThrow();
  await storage.close();
  rmdirSync(obstacle);
  const reopened = await openStorage(folder);
  expect((await reopened.recover(new TreeRecovery(), 0)).lastZxid).toBe(history.zxid);
  expect(readdirSync(path.join(folder, "version-2", "given-up-unproven-1"))).toContain(
    "log.100000001",
  );
  await reopened.close();
});

test("no history that was given up is removed, also not with the oldest corrupt one", async () => {
  const folder = temporaryFolder();
  const storage = await openStorage(folder, { keepsFiles: true });
  for (let epoch = 1; epoch <= 8; epoch++) {
    await storage.recover(new TreeRecovery(), 0);
    await storage.saveAcceptedEpoch(epoch);
    await storage.saveCurrentEpoch(epoch);
    await storage.quarantine({ message: "A test", isGivenUp: epoch <= 4 });
  }
  await storage.close();
  const names = readdirSync(path.join(folder, "version-2"));
  expect(names.filter((name) => name.startsWith("given-up-"))).toEqual([
    "given-up-1",
    "given-up-2",
    "given-up-3",
    "given-up-4",
  ]);
  expect(storage.quarantineCount).toBe(3);
});
