/** Files are deleted, moved and replaced under a running storage, or while none runs. */
import { copyFileSync, existsSync, readFileSync, renameSync } from "node:fs";
import { rmSync, truncateSync, writeFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "vitest";
import { nodeFiles, type StorageOptions } from "../../src/storage/index.ts";
import { plainVolume } from "../../src/wire/index.ts";
import { RememberingTarget, WarningLogger, appendAll, bodyOf } from "./support/storage-world.ts";
import { freshStorage, memoryFolder, openStorage } from "./support/storage-world.ts";
import { range, recoverFrom } from "./support/storage-world.ts";

const thorough = { isThorough: true, canSnapshot: false };
const quick = { isThorough: false, canSnapshot: false };

/** Leaves snapshot.0, log.1, snapshot.3, log.4 and the open log.7. */
async function running(overrides: Partial<StorageOptions> = {}) {
  const folder = path.join(memoryFolder(), "data");
  const logger = new WarningLogger();
  const storage = await freshStorage(folder, { keepsFiles: true, logger, ...overrides });
  await storage.saveAcceptedEpoch(7);
  await storage.saveCurrentEpoch(6);
  await storage.saveVolume({ ...plainVolume, ensembleId: "e1" });
  await storage.saveActiveConfig("version=1");
  for (const first of [1n, 4n, 7n]) {
    storage.rollLog();
    await appendAll(storage, range(first, first + 2n));
    if (first === 1n) await storage.writeSnapshot(bodyOf(2), { lastProcessedZxid: 3n });
  }
  await storage.checkFiles(thorough);
  const at = (name: string): string => path.join(folder, "version-2", name);
  return { folder, storage, logger, at };
}

type At = (name: string) => string;

const mistakes: Record<string, (at: At) => void> = {
  "the open log is deleted": (at) => rmSync(at("log.7")),
  "a log before it is deleted": (at) => rmSync(at("log.4")),
  "the snapshot is replaced": (at) => renameSync(at("snapshot.0"), at("snapshot.3")),
  "the small files are deleted or changed": (at) => {
    for (const name of ["acceptedEpoch", "volume.json", "activeConfig"]) rmSync(at(name));
    writeFileSync(at("currentEpoch"), "1");
  },
  "version-2 is moved": (at) => renameSync(at("."), at("../../elsewhere")),
  "the dataDir is deleted": (at) => rmSync(at(".."), { recursive: true }),
};

describe.each(Object.entries(mistakes))("%s", (_, mistake) => {
  test.each(["a check", "the stop"])("and %s mends that", async (when) => {
    const { folder, storage, logger, at } = await running();
    mistake(at);
    await storage.saveVolume({ ...plainVolume, ensembleId: "e1", committedZxid: 9n });
    await appendAll(storage, [10n]);
    if (when === "a check") {
      await Promise.all([storage.checkFiles(thorough), appendAll(storage, [11n])]);
      expect(storage.kept.missingCount).toBe(0);
      await expect(openStorage(folder)).rejects.toMatchObject({ code: "locked" });
    } else await appendAll(storage, [11n]);
    await storage.close();
    expect(logger.warnings.map(({ message }) => message)).toEqual([
      "Files required for the next start were deleted or replaced",
    ]);
    const { state, target } = await recoverFrom(folder, { lostLog: "refuse" });
    expect(target.zxids).toEqual(range(4n, 11n));
    expect(state).toMatchObject({ snapshotZxid: 3n, acceptedEpoch: 7, currentEpoch: 6 });
    expect(readFileSync(at("volume.json"), "utf8")).toContain("e1");
    expect(readFileSync(at("activeConfig"), "utf8")).toBe("version=1");
  });
});

test("an open log that is replaced by its copy is noticed after the next write", async () => {
  const { folder, storage, at } = await running();
  copyFileSync(at("log.7"), at("copy"));
  renameSync(at("copy"), at("log.7"));
  await appendAll(storage, [10n]);
  await storage.checkFiles(quick);
  expect(storage.kept).toMatchObject({ deletedCount: 1, missingCount: 0 });
  await storage.close();
  expect((await recoverFrom(folder)).state.lastZxid).toBe(10n);
});

test("a new log and an epoch find their folder again before any check", async () => {
  const { folder, storage, at } = await running();
  rmSync(at("."), { recursive: true });
  await storage.saveAcceptedEpoch(8);
  rmSync(at("."), { recursive: true });
  storage.rollLog();
  await appendAll(storage, [10n]);
  await storage.close();
  expect((await recoverFrom(folder)).state).toMatchObject({ lastZxid: 10n, acceptedEpoch: 8 });
});

test("a snapshot that is deleted as it appears replaces neither the former one nor its logs", async () => {
  const rename: typeof nodeFiles.rename = async (from, to) => {
    await nodeFiles.rename(from, to);
    if (to.endsWith("snapshot.9")) for (const name of [to, at("snapshot.3")]) rmSync(name);
  };
  const { folder, storage, at } = await running({ files: { ...nodeFiles, rename } });
  const written = storage.writeSnapshot(bodyOf(2), { lastProcessedZxid: 9n });
  await expect(written).rejects.toThrow("snapshot.9' was deleted as soon as it was written");
  expect(storage.kept.deletedCount).toBe(1);
  rmSync(at("log.4"));
  await storage.close();
  const { state, target } = await recoverFrom(folder, { lostLog: "refuse" });
  expect([state.snapshotZxid, target.zxids]).toEqual([3n, range(4n, 9n)]);
});

test("an emptied log is missing until a snapshot has its transactions", async () => {
  const { folder, storage, at } = await running();
  truncateSync(at("log.7"));
  await appendAll(storage, [10n]);
  await storage.checkFiles(quick);
  expect(storage.kept).toMatchObject({ missingCount: 1, lostUpTo: 10n });
  await expect(storage.truncate(9n)).rejects.toMatchObject({ code: "missing-snapshot" });
  await storage.writeSnapshot(bodyOf(2), { lastProcessedZxid: 9n });
  expect(storage.kept).toMatchObject({ missingCount: 1, lostUpTo: 10n });
  await storage.writeSnapshot(bodyOf(2), { lastProcessedZxid: 10n });
  expect(storage.kept).toMatchObject({ missingCount: 0, lostUpTo: null });
  await appendAll(storage, [11n]);
  await storage.close();
  expect((await recoverFrom(folder, { lostLog: "refuse" })).target.zxids).toEqual([11n]);
});

test("purged and truncated files are not missed", async () => {
  const { storage, at } = await running({ snapRetainCount: 1 });
  for (const name of ["snapshot.0", "log.1"]) rmSync(at(name));
  await storage.truncate(5n);
  await storage.recover(new RememberingTarget(), 0);
  await storage.checkFiles(thorough);
  await appendAll(storage, [6n]);
  await storage.writeSnapshot(bodyOf(2), { lastProcessedZxid: 6n });
  await storage.purge();
  await storage.close();
  expect(storage.kept.deletedCount).toBe(0);
});

test("nothing is written in the place of a volume that is not mounted", async () => {
  let device = 1;
  const { folder, storage } = await running({ files: { ...nodeFiles, deviceOf: () => device } });
  renameSync(folder, `${folder}-volume`);
  device = 2;
  await expect(storage.checkFiles(quick)).rejects.toThrow("its volume is no longer mounted");
  expect(existsSync(folder)).toBe(false);
  expect(storage.kept.missingCount).toBeGreaterThan(3);
  renameSync(`${folder}-volume`, folder);
  device = 1;
  await storage.checkFiles(quick);
  expect(storage.kept.missingCount).toBe(0);
});

describe("the newest log of a stopped server is deleted", () => {
  async function stopped() {
    const { folder, storage, at } = await running();
    await storage.close();
    rmSync(at("log.7"));
    return { folder, at };
  }

  test("a member's disk is incomplete, until the loss is accepted", async () => {
    const { folder } = await stopped();
    const isIncomplete: unknown[] = [];
    for (const lostLog of ["incomplete", "incomplete", "accept", "incomplete"] as const) {
      const storage = await openStorage(folder, { lostLog });
      isIncomplete.push((await storage.readVolume())?.isIncomplete);
      await storage.close();
    }
    expect(isIncomplete).toEqual([true, true, false, false]);
  });

  test("the only voter does not start, until the loss is accepted", async () => {
    const { folder, at } = await stopped();
    await expect(recoverFrom(folder, { lostLog: "refuse" })).rejects.toThrow(at("log.7"));
    await recoverFrom(folder, { lostLog: "accept" });
    expect((await recoverFrom(folder, { lostLog: "refuse" })).state.lastZxid).toBe(6n);
  });

  test("which is no loss if a snapshot has all of it", async () => {
    const { folder, at } = await stopped();
    copyFileSync(at("snapshot.3"), at("snapshot.9"));
    const storage = await openStorage(folder, { lostLog: "incomplete" });
    expect((await storage.readVolume())?.isIncomplete).toBe(false);
  });
});

test("the only voter refuses a lost dataLogDir also without a record of its log", async () => {
  const dataLogDir = path.join(memoryFolder(), "logs");
  const { folder, storage, at } = await running({ dataLogDir });
  await storage.close();
  for (const name of ["newestLog", "currentEpoch", "acceptedEpoch"]) rmSync(at(name));
  const start = (lostLog: "refuse" | "accept") => recoverFrom(folder, { dataLogDir, lostLog });
  expect((await start("refuse")).state.lastZxid).toBe(9n);
  rmSync(dataLogDir, { recursive: true });
  for (let count = 0; count < 2; count += 1)
    await expect(start("refuse")).rejects.toThrow(/is lost or not mounted.*initialize/u);
  await start("accept");
  expect((await start("refuse")).state.lastZxid).toBe(3n);
});
