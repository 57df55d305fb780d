/** Tests of the storage after a failed sync: it retries nothing, and promises nothing. */
import { describe, expect, test } from "vitest";
import type { Storage } from "../../src/storage/index.ts";
import { runOf } from "../../src/wire/index.ts";
import { FailingSyncs } from "../support/failing-files.ts";
import { MemoryFiles } from "../support/memory-files.ts";
import {
  RememberingTarget,
  WarningLogger,
  appendAll,
  bodyOf,
  openStorage,
  payloadOf,
} from "./support/storage-world.ts";

const syncFailed = { name: "StorageError", code: "sync-failed" };

/** Returns a storage with one transaction, and its files, whose syncs can be made to fail. */
async function openFailing(): Promise<{ storage: Storage; files: FailingSyncs }> {
  const files = new FailingSyncs(new MemoryFiles(new Map([["/", null]])));
  const storage = await openStorage("/data", { files });
  await storage.recover(new RememberingTarget(), 0);
  await storage.writeSnapshot(bodyOf(1), { lastProcessedZxid: 0n });
  await appendAll(storage, [1n]);
  return { storage, files };
}

test("Storage uses a folder that does not support sync, and logs one warning", async () => {
  const files = new FailingSyncs(new MemoryFiles(new Map([["/", null]])));
  files.failing = /^[^.]*$|version-2$/u;
  files.errno = "EINVAL";
  const logger = new WarningLogger();
  const storage = await openStorage("/data", { files, logger });
  await storage.recover(new RememberingTarget(), 0);
  await storage.writeSnapshot(bodyOf(1), { lastProcessedZxid: 0n });
  await storage.saveAcceptedEpoch(1);
  await appendAll(storage, [1n]);
  await storage.close();
  expect(logger.warnings.map(({ fields }) => fields)).toEqual([{ folder: "/data/version-2" }]);
});

describe("A failed sync", () => {
  test("of the log is final: no retry, and no further transactions", async () => {
    const { storage, files } = await openFailing();
    files.failing = /log\.1$/u;
    storage.append(runOf(payloadOf(2n)));
    await expect(storage.sync()).rejects.toMatchObject(syncFailed);
    files.failing = null;
    const asked = files.asked.length;
    await expect(storage.sync()).rejects.toMatchObject(syncFailed);
    expect(() => storage.append(runOf(payloadOf(3n)))).toThrow("may not be durable");
    expect(storage.failure).toMatchObject(syncFailed);
    await storage.close();
    expect(files.asked.length).toBe(asked);
  });

  test("of a new log's folder is final", async () => {
    const { storage, files } = await openFailing();
    storage.rollLog();
    files.failing = /version-2$/u;
    storage.append(runOf(payloadOf(2n)));
    await expect(storage.sync()).rejects.toMatchObject(syncFailed);
    files.failing = null;
    await expect(storage.sync()).rejects.toMatchObject(syncFailed);
  });

  test("of an epoch file leaves the epoch unchanged", async () => {
    const { storage, files } = await openFailing();
    files.failing = /acceptedEpoch\.tmp$/u;
    await expect(storage.saveAcceptedEpoch(9)).rejects.toMatchObject(syncFailed);
    files.failing = null;
    await storage.close();
    const again = await openStorage("/data", { files });
    expect((await again.recover(new RememberingTarget(), 0)).acceptedEpoch).toBe(0);
  });

  test("of a snapshot leaves no new snapshot, and purges no old one", async () => {
    const { storage, files } = await openFailing();
    files.failing = /snapshot/u;
    const snapshot = storage.writeSnapshot(bodyOf(1), { lastProcessedZxid: 1n });
    await expect(snapshot).rejects.toMatchObject(syncFailed);
    expect((await files.list("/data/version-2")).sort()).toEqual([
      "acceptedEpoch",
      "currentEpoch",
      "log.1",
      "snapshot.0",
    ]);
  });
});
