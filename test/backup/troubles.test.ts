/** The worst troubles with backups elsewhere, each as a statement that holds here. */
import { zstdDecompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { ArchiveReader } from "../../src/backup/archive/archive-reader.ts";
import { openArchive } from "../../src/backup/archive/open-archive.ts";
import { UNKNOWN_ORIGIN } from "../../src/backup/archive/origin.ts";
import { readTransactions } from "../../src/backup/archive/read-history.ts";
import { writeProgress } from "../../src/backup/archive/progress-records.ts";
import { ArchiverStatus } from "../../src/backup/archiver/archiver-status.ts";
import { SegmentWriter } from "../../src/backup/archiver/segment-writer.ts";
import { findRanges } from "../../src/backup/archive/recovery-ranges.ts";
import { readTreeAt } from "../../src/backup/point-in-time/read-tree.ts";
import { drill } from "../../src/backup/maintenance/drill.ts";
import { randomInt, seededRandom, type Random } from "../../src/base/index.ts";
import { payloadZxid } from "../../src/wire/index.ts";
import { SLOW } from "../support/scale.ts";
import { ArchivedHistory, MemoryStore, START_MS } from "./support/archived-history.ts";

const HOUR_MS = 3_600_000;

/** A store whose writer is killed at random: before an object is there, or right after. */
class DeadlyStore extends MemoryStore {
  readonly #random: Random;
  killCount = 0;
  isDeadly = false;

  constructor(random: Random) {
    super();
    this.#random = random;
  }

  override async create(
    name: string,
    content: Iterable<Buffer> | AsyncIterable<Buffer>,
  ): Promise<boolean> {
    const fate = this.isDeadly ? randomInt(this.#random, 0, 4) : -1;
    if (fate === 0) this.#kill();
    const isNew = await super.create(name, content);
    if (fate === 1) this.#kill();
    return isNew;
  }

  #kill(): never {
    this.killCount += 1;
    throw new Error("killed");
  }
}

/** Returns what an object holds; null if it cannot be read. */
function contentOf(object: Buffer): Buffer | null {
  try {
    return zstdDecompressSync(object);
  } catch {
    return null;
  }
}

test(
  "two archivers that are killed 200 times leave one range, in which each zxid is read once",
  SLOW,
  async () => {
    const random = seededRandom(6);
    const history = new ArchivedHistory(new DeadlyStore(random));
    const { store, payloads } = history;
    history.create("/base", 1);
    await history.addBase();
    store.isDeadly = true;
    const follow = async (): Promise<void> => {
      while (store.killCount < 200) {
        // A new archiver begins where the archive ends, and the leader sends what follows.
        const end = findRanges(await openArchive(store, "demo")).at(-1)!.to.zxid;
        const writer = new SegmentWriter(store, "demo", end);
        let next = payloads.findIndex(
          (payload) => payload.length > 0 && payloadZxid(payload) > end,
        );
        try {
          for (;;) {
            if (next === -1 || next === payloads.length) history.create(`/n${payloads.length}`, 1);
            if (next === -1) next = payloads.length - 1;
            const count = randomInt(random, 1, 4);
            for (const payload of payloads.slice(next, next + count)) writer.add(payload);
            next = Math.min(payloads.length, next + count);
            await writer.flush();
          }
        } catch (error) {
          expect(error).toEqual(new Error("killed"));
        }
      }
    };
    await Promise.all([follow(), follow()]);
    const reader = await ArchiveReader.open(store, "demo");
    const { bases } = reader.archive;
    expect(findRanges(reader.archive)).toHaveLength(1);
    const zxids = (await Array.fromAsync(readTransactions(reader))).map(({ payload }) => payload);
    const first = bases[0]!.exactFrom + 1n;
    expect(zxids.length).toBeGreaterThan(100);
    expect(zxids.map(payloadZxid)).toEqual(zxids.map((_, index) => first + BigInt(index)));
  },
);

test("a gap is in the status, and a restore into it names the moments on both sides", async () => {
  const history = new ArchivedHistory();
  for (let count = 1; count <= 8; count++) {
    history.create(`/n${count}`, count);
    if (count === 1 || count === 7) await history.addBase();
  }
  await history.addSegment(2, 3);
  await history.addSegment(8, 8);
  const status = new ArchiverStatus(history.store, { wallMs: () => 0, monotonicMs: () => 0 });
  status.receive({ kind: "following", ensemble: "demo", from: history.zxid });
  await status.refresh();
  const [from, to] = ["2026-12-01T00:03:00.000Z", "2026-12-01T00:07:00.000Z"];
  expect(status.report().gaps).toEqual([{ from, to }]);
  const timeMs = START_MS + 5 * 60_000;
  await expect(readTreeAt(history.store, "demo", { kind: "time", timeMs })).rejects.toThrow(
    `The archive has no recovery point between 0x100000003 (${from}) and 0x100000007 (${to})`,
  );
});

test("a manifest has the zxid, time and node count that its parts alone lead to", async () => {
  const history = new ArchivedHistory();
  history.create("/a", 1);
  await history.addBase();
  for (let count = 2; count <= 20; count++) history.create(`/n${count}`, count);
  await history.addSegment(2, 20);
  const { manifest } = await drill(history.store, "demo", { nowMs: START_MS });
  const { exactFrom, timeMs, nodeCount } = manifest;
  const parts = [...history.store.objects].filter(([name]) => !name.includes("/log/"));
  history.store.objects.clear();
  for (const [name, content] of parts) history.store.objects.set(name, content);
  const alone = await readTreeAt(history.store, "demo", { kind: "latest" });
  expect(alone).toMatchObject({ zxid: exactFrom, timeMs });
  expect(alone.tree.nodeCount - 1).toBe(nodeCount);
  expect(alone.tree.digest).toBe(history.tree.digest);
});

test(
  "a flipped byte in any object that a restore needs is named by the next drill",
  SLOW,
  async () => {
    const history = new ArchivedHistory();
    for (let count = 1; count <= 6; count++) {
      history.create(`/n${count}`, count);
      if (count === 2) await history.addBase();
    }
    await history.addSegment(3, 4);
    await history.addSegment(5, 6);
    const { objects } = history.store;
    const names = [...objects.keys()].filter((name) => name.endsWith(".zst"));
    expect(names).toHaveLength(3);
    let namedCount = 0;
    for (const name of names) {
      const whole = objects.get(name)!;
      for (let at = 0; at < whole.length; at++) {
        const flipped = Buffer.from(whole);
        flipped[at] = flipped[at]! ^ 0x01;
        // Some bits of a segment mean nothing to a reader.
        const isSame = contentOf(flipped)?.equals(contentOf(whole)!) === true;
        if (isSame && name.includes("/log/")) continue;
        namedCount += 1;
        objects.set(name, flipped);
        await expect(
          drill(history.store, "demo", { nowMs: START_MS }),
          `${name}, ${at}`,
        ).rejects.toThrow(name);
      }
      objects.set(name, whole);
    }
    const byteCount = names.reduce((sum, name) => sum + objects.get(name)!.length, 0);
    expect(namedCount).toBeGreaterThan(byteCount - 10);
    expect((await openArchive(history.store, "demo")).verifiedMs).toBeNull();
  },
);

test("a time after hours without writes is restored as far as an archiver has seen it", async () => {
  const history = new ArchivedHistory();
  history.create("/a", 1);
  await history.addBase();
  history.create("/b", 2);
  await history.addSegment(2, 2);
  const target = { kind: "time", timeMs: history.timeMs + 5 * HOUR_MS } as const;
  await expect(readTreeAt(history.store, "demo", target)).rejects.toThrow("use --zxid 0x100000002");
  const { zxid, timeMs } = history;
  await writeProgress(
    history.store,
    "demo",
    { zxid, timeMs, untilMs: target.timeMs },
    UNKNOWN_ORIGIN,
  );
  expect(await readTreeAt(history.store, "demo", target)).toMatchObject({ zxid });
  await expect(
    readTreeAt(history.store, "demo", { ...target, timeMs: target.timeMs + 1 }),
  ).rejects.toThrow("has no information after 2026-12-01T05:02:00.000Z");
});
