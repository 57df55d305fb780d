/**
 * The cost of an archive grows with its data, and not with the time.
 * @module-tag slow
 */
import { expect, test } from "vitest";
import { openArchive } from "../../src/backup/archive/open-archive.ts";
import { SegmentWriter } from "../../src/backup/archiver/segment-writer.ts";
import { findRanges } from "../../src/backup/archive/recovery-ranges.ts";
import { readForRestore } from "../../src/backup/restore/read-for-restore.ts";
import { OpCode } from "../../src/wire/index.ts";
import { ArchivedHistory, MemoryStore } from "./support/archived-history.ts";

const touch = (history: ArchivedHistory): Buffer =>
  history.commit({ type: OpCode.closeSession, paths: [] });

test("an hour with a write each second leaves one segment, and the last minutes", async () => {
  const history = new ArchivedHistory();
  const { store } = history;
  history.create("/a", 1);
  await history.addBase();
  const writer = new SegmentWriter(store, "demo", history.zxid);
  let countMax = 0;
  for (let second = 1; second <= 3720; second++) {
    writer.add(touch(history));
    await writer.flush();
    await writer.recent.merge();
    if (second % 60 === 0) await writer.recent.removeReplaced();
    countMax = Math.max(countMax, store.objects.size);
  }
  const archive = await openArchive(store, "demo");
  expect(countMax).toBeLessThan(200);
  expect(archive.segments[0]!.last.zxid - archive.segments[0]!.previous).toBe(3600n);
  expect(archive.segments).toHaveLength(1 + 2 + 60);
  expect(findRanges(archive).map(({ to }) => to.zxid)).toEqual([history.zxid]);
});

test("a restore lists and reads only from its base on", async () => {
  const seen = { listed: 0, read: 0 };
  class CountingStore extends MemoryStore {
    override async list(folder: string, after?: string) {
      const objects = await super.list(folder, after);
      seen.listed += objects.length;
      return objects;
    }

    override read(name: string): AsyncGenerator<Buffer> {
      seen.read += 1;
      return super.read(name);
    }
  }
  const history = new ArchivedHistory(new CountingStore());
  history.create("/a", 1);
  await history.addBase();
  for (let count = 2; count <= 2000; count++) {
    touch(history);
    await history.addSegment(count, count);
    if (count === 1990) await history.addBase();
  }
  expect(await readForRestore(history.store, "demo", { kind: "latest" })).toMatchObject({
    zxid: history.zxid,
  });
  expect(seen.listed).toBeLessThan(530);
  expect(seen.read).toBe(2 + 1 + 10);
});
