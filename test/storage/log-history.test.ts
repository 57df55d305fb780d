/** Tests of reading the log as history, for learners that lack more than is in memory. */
import { appendFileSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import type { LogHistory, Storage } from "../../src/storage/index.ts";
import { LOG_HEADER_BYTES } from "../../src/storage/log/log-format.ts";
import { runOf, RECORD_OVERHEAD_BYTES, makeZxid } from "../../src/wire/index.ts";
import { STRIDE } from "../support/scale.ts";
import {
  RememberingTarget,
  appendAll,
  bodyOf,
  freshStorage,
  memoryFolder,
  openStorage,
  payloadOf,
  range,
} from "./support/storage-world.ts";

/** Returns the zxids of everything that is left to read. */
async function readAll(history: LogHistory | null): Promise<bigint[]> {
  const zxids: bigint[] = [];
  if (history === null) return zxids;
  try {
    for (let found = await history.read(); found.length > 0; found = await history.read()) {
      for (const { zxid, payload } of found) {
        expect(payload).toEqual(payloadOf(zxid));
        zxids.push(zxid);
      }
    }
  } finally {
    await history.close();
  }
  return zxids;
}

/** Returns the position at which `openHistory(zxid)` continues, and the zxids that it reads. */
async function historyFrom(storage: Storage, zxid: bigint) {
  const history = await storage.openHistory(zxid);
  if (history === null) return null;
  const { position } = history;
  return { position, zxids: await readAll(history) };
}

test("openHistory() continues after the requested transaction, across several files", async () => {
  const storage = await freshStorage(memoryFolder());
  for (const from of [1n, 4n, 7n]) {
    await appendAll(storage, range(from, from + 2n));
    storage.rollLog();
  }
  for (const zxid of [0n, 1n, 3n, 4n, 8n]) {
    expect(await historyFrom(storage, zxid)).toEqual({
      position: zxid,
      zxids: range(zxid + 1n, 9n),
    });
  }
});

test("openHistory() includes transactions that are written while it is read", async () => {
  const storage = await freshStorage(memoryFolder());
  await appendAll(storage, range(1n, 3n));
  const history = await storage.openHistory(2n);
  expect((await history?.read())?.map(({ zxid }) => zxid)).toEqual([3n]);
  expect(await history?.read()).toEqual([]);
  await appendAll(storage, [4n]);
  storage.rollLog();
  await appendAll(storage, [5n]);
  expect(await readAll(history)).toEqual([4n, 5n]);
});

test("openHistory() starts after the last transaction before a zxid that the log lacks", async () => {
  const storage = await freshStorage(memoryFolder());
  await appendAll(storage, [makeZxid(1, 1), makeZxid(1, 2), makeZxid(2, 1)]);
  const history = await storage.openHistory(makeZxid(1, 9));
  expect(history?.position).toBe(makeZxid(1, 2));
  expect(history?.next).toBe(makeZxid(2, 1));
  await history?.close();
});

test("openHistory() finds nothing older than the snapshot that recovery loaded", async () => {
  const folder = memoryFolder();
  const storage = await freshStorage(folder);
  await appendAll(storage, range(1n, 5n));
  await storage.writeSnapshot(bodyOf(5), { lastProcessedZxid: 5n });
  await appendAll(storage, range(6n, 8n));
  await storage.close();
  const again = await openStorage(folder);
  await again.recover(new RememberingTarget(), 0);
  expect(await again.openHistory(4n)).toBeNull();
  expect(await historyFrom(again, 5n)).toEqual({ position: 5n, zxids: [6n, 7n, 8n] });
});

test("openHistory() never returns a history that a leader's snapshot replaced", async () => {
  const folder = memoryFolder();
  const storage = await freshStorage(folder);
  // On the other servers, epoch 1 ended before its transaction 3. Only this server has 1.3.
  await appendAll(storage, [makeZxid(1, 1), makeZxid(1, 2), makeZxid(1, 3)]);
  const zxid = makeZxid(2, 0);
  await storage.saveAcceptedEpoch(2);
  await storage.installSnapshot(bodyOf(3), { lastProcessedZxid: zxid });
  await appendAll(storage, [makeZxid(2, 1)]);
  const check = async (at: Storage): Promise<void> => {
    // Without the snapshot the log would look whole, because 2.1 may follow 1.3.
    expect(await at.openHistory(makeZxid(1, 3))).toBeNull();
    expect(await historyFrom(at, zxid)).toEqual({ position: zxid, zxids: [makeZxid(2, 1)] });
  };
  await check(storage);
  await storage.close();
  const again = await openStorage(folder);
  await again.recover(new RememberingTarget(), 0);
  await check(again);
});

test("openHistory() protects the files that it reads from purge()", async () => {
  const folder = memoryFolder();
  const storage = await freshStorage(folder);
  const logs = (): string[] =>
    readdirSync(path.join(folder, "version-2")).filter((name) => name.startsWith("log."));
  for (const from of [1n, 4n, 7n]) {
    await appendAll(storage, range(from, from + 2n));
    storage.rollLog();
  }
  const history = await storage.openHistory(1n);
  for (const zxid of [7n, 8n, 9n]) {
    await storage.writeSnapshot(bodyOf(3), { lastProcessedZxid: zxid });
  }
  await storage.purge();
  expect(logs()).toHaveLength(3);
  expect(await readAll(history)).toEqual(range(2n, 9n));
  await storage.purge();
  expect(logs()).toHaveLength(1);
  expect(await storage.openHistory(1n)).toBeNull();
});

/**
 * Returns the storage of a leader with two epochs. Each epoch has one log file with two
 * transactions.
 */
async function twoEpochs(folder: string): Promise<Storage> {
  const storage = await freshStorage(folder);
  await appendAll(storage, [makeZxid(1, 1), makeZxid(1, 2)]);
  storage.rollLog();
  await appendAll(storage, [makeZxid(2, 1), makeZxid(2, 2)]);
  return storage;
}

// The first transaction of an epoch may follow any other, so the zxids show no gap. And the newest
// file could still grow.
test.each([
  ["at the end of an epoch", makeZxid(1, 1)],
  ["in the newest file", makeZxid(2, 1)],
])("openHistory() detects every changed byte %s", async (_, first) => {
  const folder = memoryFolder();
  const storage = await twoEpochs(folder);
  const name = path.join(folder, "version-2", `log.${first.toString(16)}`);
  const whole = readFileSync(name);
  const end = LOG_HEADER_BYTES + 2 * (RECORD_OVERHEAD_BYTES + payloadOf(first).length);
  for (let at = LOG_HEADER_BYTES; at < end; at += STRIDE) {
    const rotten = Buffer.from(whole);
    rotten[at]! ^= 0x10;
    writeFileSync(name, rotten);
    await expect(historyFrom(storage, 0n)).rejects.toMatchObject({ code: "corrupt-log" });
  }
});

test("openHistory() skips an old torn tail", async () => {
  const folder = memoryFolder();
  const storage = await twoEpochs(folder);
  const name = path.join(folder, "version-2", `log.${makeZxid(1, 1).toString(16)}`);
  // A record whose end never reached the disk.
  appendFileSync(name, readFileSync(name).subarray(LOG_HEADER_BYTES, LOG_HEADER_BYTES + 30));
  const zxids = [makeZxid(1, 1), makeZxid(1, 2), makeZxid(2, 1), makeZxid(2, 2)];
  expect(await historyFrom(storage, 0n)).toEqual({ position: 0n, zxids });
});

test("openHistory() returns null if the end of the requested epoch was purged", async () => {
  const folder = memoryFolder();
  const before = await freshStorage(folder);
  await before.saveAcceptedEpoch(2);
  await before.saveCurrentEpoch(2);
  const epoch = range(makeZxid(1, 1), makeZxid(1, 6));
  await appendAll(before, epoch.slice(0, 3));
  await before.writeSnapshot(bodyOf(3), { lastProcessedZxid: makeZxid(1, 3) });
  await appendAll(before, epoch.slice(3));
  await before.close();
  const storage = await openStorage(folder);
  await storage.recover(new RememberingTarget(), 0);
  for (const counter of [1, 2, 3]) {
    const zxid = makeZxid(2, counter);
    storage.rollLog();
    await appendAll(storage, [zxid]);
    await storage.writeSnapshot(bodyOf(3), { lastProcessedZxid: zxid });
  }
  await storage.purge();
  // The first transaction of an epoch may follow any other, so the log does not show that 1.4 to
  // 1.6 are gone.
  for (const zxid of [epoch[2]!, epoch[5]!]) expect(await storage.openHistory(zxid)).toBeNull();
  const rest = range(makeZxid(2, 2), makeZxid(2, 3));
  const first = makeZxid(2, 1);
  expect(await historyFrom(storage, first)).toEqual({ position: first, zxids: rest });
});

test("remainingBytes() counts the bytes after the position, without the file's padding", async () => {
  const storage = await freshStorage(memoryFolder(), { preAllocBytes: 64 * 1024 * 1024 });
  for (const zxid of range(1n, 40n)) storage.append(runOf(payloadOf(zxid, 10_000)));
  await storage.sync();
  const half = await storage.openHistory(20n);
  expect(await half?.remainingBytes()).toBeLessThan(260_000);
  await half?.close();
});

test("read() is cancelled when the log is truncated", async () => {
  const storage = await freshStorage(memoryFolder());
  await appendAll(storage, range(1n, 5n));
  const history = await storage.openHistory(1n);
  await storage.truncate(3n);
  await expect(history?.read()).rejects.toMatchObject({ code: "cancelled" });
  await history?.close();
});

test("openHistory() returns null after an external purge, also at the start of an epoch", async () => {
  const folder = memoryFolder();
  const storage = await twoEpochs(folder);
  rmSync(path.join(folder, "version-2/log.100000001"));
  for (const zxid of [0n, makeZxid(1, 1), makeZxid(1, 2)]) {
    expect(await storage.openHistory(zxid)).toBeNull();
  }
  expect((await historyFrom(storage, makeZxid(2, 1)))?.zxids).toEqual([makeZxid(2, 2)]);
});

test("read() never skips an epoch that is purged externally meanwhile", async () => {
  const folder = memoryFolder();
  const storage = await twoEpochs(folder);
  storage.rollLog();
  await appendAll(storage, [makeZxid(3, 1)]);
  const history = await storage.openHistory(0n);
  for (const epoch of [1, 2]) rmSync(path.join(folder, `version-2/log.${epoch}00000001`));
  await expect(readAll(history)).rejects.toThrow("log.200000001");
});

test("read() finds the first log file, which did not exist at the open", async () => {
  const storage = await freshStorage(memoryFolder());
  const history = await storage.openHistory(0n);
  await appendAll(storage, [1n]);
  expect(await readAll(history)).toEqual([1n]);
  await expect(history?.read()).rejects.toMatchObject({ code: "closed" });
});
