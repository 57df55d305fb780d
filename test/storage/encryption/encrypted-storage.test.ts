/** A storage with keys: rotation, missing keys, logs for learners, and a full disk. */
import { randomBytes } from "node:crypto";
import { describe, expect, test } from "vitest";
import type { OpenMode, OpenedFile } from "../../../src/storage/folders/file-ops.ts";
import {
  isCorruption,
  noKeys,
  type DiskKeys,
  type LogHistory,
} from "../../../src/storage/index.ts";
import { runOf, encodeSnapshotBody } from "../../../src/wire/index.ts";
import { idOf, keysOf } from "../../support/disk-keys.ts";
import { MemoryFiles, systemError } from "../../support/memory-files.ts";
import {
  RememberingTarget,
  appendAll,
  bodyOf,
  freshStorage,
  openStorage,
  payloadOf,
  range,
  recoverFrom,
} from "../support/storage-world.ts";

const keys = keysOf(1);

/** Starts on `files`, writes the transaction `zxid` and a snapshot, and stops. */
async function live(files: MemoryFiles, given: DiskKeys, zxid: bigint): Promise<void> {
  const storage = await openStorage("/data", { files, keys: given });
  const { snapshotZxid } = await storage.recover(new RememberingTarget(), 0);
  if (snapshotZxid < 0n) await storage.writeSnapshot(bodyOf(1), { lastProcessedZxid: 0n });
  await appendAll(storage, [zxid]);
  await storage.writeSnapshot(bodyOf(1), { lastProcessedZxid: zxid });
  await storage.close();
}

async function readAll(history: LogHistory | null): Promise<string[]> {
  const found = await history!.read();
  if (found.length === 0) return [];
  return [...found.map(({ payload }) => payload.toString("hex")), ...(await readAll(history))];
}

const hexOf = (zxid: bigint): string => payloadOf(zxid).toString("hex");

/** Lets a test act before each write, or take its place. */
class WatchedFiles extends MemoryFiles {
  onWrite = (bytes: Uint8Array, _position: number): Promise<Uint8Array> => Promise.resolve(bytes);

  override async open(file: string, mode: OpenMode): Promise<OpenedFile> {
    const opened = await super.open(file, mode);
    const write = opened.write.bind(opened);
    opened.write = async (bytes, position) => write(await this.onWrite(bytes, position), position);
    return opened;
  }
}

test.each([null, "gz", "snappy"] as const)(
  "A leader's snapshot of several frames is hidden and read again, compression %s",
  async (snapshotCompression) => {
    const files = new MemoryFiles();
    const storage = await freshStorage("/data", { files, keys, snapshotCompression });
    const { tree } = (await recoverFrom("/data", { files, keys })).target;
    const data = randomBytes(300_000);
    tree.node({ ...tree.nodes()[0]!, path: "/secret", data });
    await storage.installSnapshot(encodeSnapshotBody(tree), { lastProcessedZxid: 9n });
    await appendAll(storage, [10n]);
    const { target } = await recoverFrom("/data", { files, keys });
    expect(target.tree.nodes().at(-1)?.data?.equals(data)).toBe(true);
    expect(target.payloads).toEqual([payloadOf(10n)]);
    const disk = Buffer.concat([...files.contents().values()].filter((bytes) => bytes !== null));
    const secrets = [data.subarray(100_000, 100_016), payloadOf(10n)];
    expect(secrets.filter((secret) => disk.includes(secret))).toEqual([]);
  },
);

describe("Keys", () => {
  test("are turned on, rotated and turned off without rewriting a file", async () => {
    const files = new MemoryFiles();
    const off = { ...keysOf(2, 1), writing: null };
    for (const [index, given] of [noKeys, keys, keysOf(2, 1), off, off].entries()) {
      const before = Object.fromEntries(files.contents());
      await live(files, given, BigInt(index + 1));
      expect(Object.fromEntries(files.contents())).toMatchObject(before);
    }
    const storage = await openStorage("/data", { files, keys: off, snapRetainCount: 1 });
    expect(Object.fromEntries(storage.filesByKey)).toEqual({ none: 7, [idOf(1)]: 2, [idOf(2)]: 2 });
    await storage.purge();
    expect(Object.fromEntries(storage.filesByKey)).toEqual({ none: 2, [idOf(1)]: 0, [idOf(2)]: 0 });
    expect((await recoverFrom("/data", { files })).state.lastZxid).toBe(5n);
  });

  test("cannot be taken from a running storage that needs them", async () => {
    const storage = await freshStorage("/data", { files: new MemoryFiles(), keys });
    storage.replaceKeys(keysOf(2, 1));
    expect(() => storage.replaceKeys(keysOf(2))).toThrow(`needs the key ${idOf(1)}`);
    expect(() => storage.replaceKeys(keysOf(1))).toThrow(`lacks the key ${idOf(2)}`);
  });
});

describe.each([
  ["no key file", noKeys],
  ["another key", keysOf(2)],
])("With %s, the missing key is named and nothing changes", (_name, given) => {
  async function expectRefusal(files: MemoryFiles, attempt: () => Promise<unknown>) {
    const before = files.contents();
    const error = await attempt().catch((failure: unknown) => failure);
    expect(error).toMatchObject({ code: "missing-key", message: expect.stringContaining(idOf(1)) });
    expect(isCorruption(error)).toBe(false);
    expect(files.contents()).toEqual(before);
  }

  /** Returns a disk with plain files up to zxid 1, and encrypted ones for zxid 2. */
  async function mixedDisk(): Promise<MemoryFiles> {
    const files = new MemoryFiles();
    await live(files, noKeys, 1n);
    await live(files, keys, 2n);
    return files;
  }

  test.each([
    ["snapshot", "log.2", "snapshot.2", "snapshot.2"],
    ["log", "snapshot.2", "log.2", "log.2"],
    ["renamed log", "snapshot.2", "log.2", "newest"],
  ])("if only the newest %s needs it", async (_kind, removed, kept, name) => {
    const files = await mixedDisk();
    await files.remove(`/data/version-2/${removed}`);
    await files.rename(`/data/version-2/${kept}`, `/data/version-2/${name}`);
    await expectRefusal(files, () => recoverFrom("/data", { files, keys: given }));
  });

  test("at a purge", async () => {
    const files = await mixedDisk();
    const options = { files, keys: given, snapRetainCount: 1 };
    await expectRefusal(files, async () => (await openStorage("/data", options)).purge());
  });
});

describe("The log for a learner", () => {
  test("is read across keys, plain files and a large record", async () => {
    const storage = await freshStorage("/data", { files: new MemoryFiles(), keys });
    await appendAll(storage, range(1n, 3n));
    const history = await storage.openHistory(2n);
    storage.replaceKeys({ ...keys, writing: null });
    await appendAll(storage, [4n]);
    storage.replaceKeys(keysOf(2, 1));
    const large = payloadOf(5n, 300_000);
    storage.append(runOf(large));
    await appendAll(storage, [6n]);
    expect(await readAll(history)).toEqual([
      hexOf(3n),
      hexOf(4n),
      large.toString("hex"),
      hexOf(6n),
    ]);
    await history?.close();
  });

  test("continues in a file that had no header when it was opened", async () => {
    const files = new WatchedFiles();
    const storage = await freshStorage("/data", { files, keys });
    await appendAll(storage, [1n]);
    const history = await storage.openHistory(0n);
    const early: string[] = [];
    files.onWrite = async (bytes, position) => {
      if (position === 0) early.push(...(await readAll(history)));
      return bytes;
    };
    storage.rollLog();
    await appendAll(storage, [2n]);
    expect([early, await readAll(history)]).toEqual([[hexOf(1n)], [hexOf(2n)]]);
    await history?.close();
  });
});

describe("No nonce encrypts two records", () => {
  test.each([0, 20, 52, 100, 200])("when the disk is full at offset %d", async (offset) => {
    const files = new WatchedFiles();
    const storage = await freshStorage("/data", { files, keys });
    const attempts: [Buffer, number][] = [];
    let room = offset;
    files.onWrite = async (bytes, position) => {
      attempts.push([Buffer.from(bytes), position]);
      if (position >= room) throw systemError("ENOSPC", "log.1");
      return bytes.subarray(0, room - position);
    };
    await expect(appendAll(storage, [1n, 2n])).rejects.toMatchObject({ code: "no-space" });
    await expect(appendAll(storage, [3n])).rejects.toMatchObject({ code: "no-space" });
    room = Infinity;
    await appendAll(storage, [4n]);
    const log = files.contents().get("/data/version-2/log.1")!;
    for (const [bytes, at] of attempts) expect(log.subarray(at, at + bytes.length)).toEqual(bytes);
    expect((await recoverFrom("/data", { files, keys })).target.zxids).toEqual(range(1n, 4n));
  });

  test("after a truncation: a cut file gets no record, and a recreated one a new key", async () => {
    const files = new MemoryFiles();
    const log = () => files.contents().get("/data/version-2/log.1")!;
    const storage = await freshStorage("/data", { files, keys });
    await appendAll(storage, range(1n, 3n));
    await storage.truncate(1n);
    const cut = log();
    await appendAll(storage, [2n]);
    expect(log()).toEqual(cut);
    expect((await recoverFrom("/data", { files, keys })).target.zxids).toEqual([1n, 2n]);
    await storage.truncate(0n);
    await appendAll(storage, [1n]);
    expect(log().includes(cut.subarray(64, 80))).toBe(false);
  });
});
