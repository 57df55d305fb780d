/** What readers do with holes, damage and clocks, in both formats. The simulator has the rest. */
import { describe, expect, test } from "vitest";
import { ArchiveReader } from "../../src/backup/archive/archive-reader.ts";
import { findOrigin } from "../../src/backup/archive/find-origin.ts";
import { claimHistory, listHistories } from "../../src/backup/archive/histories.ts";
import { openArchive } from "../../src/backup/archive/open-archive.ts";
import { readTransactions } from "../../src/backup/archive/read-history.ts";
import { findRanges } from "../../src/backup/archive/recovery-ranges.ts";
import { readTreeAt } from "../../src/backup/point-in-time/read-tree.ts";
import type { RecoveryTarget } from "../../src/backup/names/recovery-target.ts";
import { drill } from "../../src/backup/maintenance/drill.ts";
import { prune } from "../../src/backup/maintenance/prune.ts";
import { verifyArchive } from "../../src/backup/maintenance/verify-archive.ts";
import { ArchivedHistory, START_MS, toFormat1 } from "./support/archived-history.ts";

const zxidOf = (count: number): bigint => 0x100000000n + BigInt(count);
const minute = (count: number): RecoveryTarget => ({
  kind: "time",
  timeMs: START_MS + count * 60_000,
});
const LATEST: RecoveryTarget = { kind: "latest" };

describe.each([1, 2])("an archive of format %i", (format) => {
  /** Transaction N creates /nN at minute N, and has a segment of its own. Bases are after 1 and 4. */
  async function archiveOf(before: (history: ArchivedHistory, count: number) => void = () => {}) {
    const history = new ArchivedHistory();
    for (let count = 1; count <= 8; count++) {
      before(history, count);
      history.create(`/n${count}`, count);
      if (count > 1) await history.addSegment(count, count);
      if (count === 1 || count === 4) await history.addBase();
    }
    const { store } = history;
    if (format === 1) toFormat1(store);
    const named = (part: string): string[] =>
      [...store.objects.keys()].filter((it) => it.includes(part));
    const segment = (count: number): string => named("/log/").sort()[count - 2]!;
    const read = async (target: RecoveryTarget) => {
      const { tree, warnings } = await readTreeAt(store, "demo", target);
      const nodes = tree
        .getNode("/")!
        .children.map((it) => it.path)
        .filter((path) => path !== "/zookeeper");
      return { nodes: nodes.sort().join("").replaceAll("/n", ""), warnings: warnings.join("\n") };
    };
    const verify = (): Promise<string[]> => verifyArchive(store, "demo", () => undefined);
    return { history, store, named, segment, read, verify };
  }

  test("shows a lost segment, refuses what needs it, and goes past it only by force", async () => {
    const { store, segment, read, verify } = await archiveOf();
    store.objects.delete(segment(6));
    const { archive } = await ArchiveReader.open(store, "demo");
    expect(findRanges(archive).map(({ to }) => to.zxid)).toEqual([zxidOf(5)]);
    for (const target of [minute(5.5), minute(6), minute(7.5), LATEST]) {
      await expect(read(target)).rejects.toThrow("use --zxid 0x100000005");
    }
    expect(await read(minute(4.5))).toEqual({ nodes: "1234", warnings: "" });
    expect(await verify()).toEqual([expect.stringContaining("up to 0x100000006")]);
    const forced = await read({ ...LATEST, isForced: true });
    expect(forced.nodes).toBe("1234578");
    expect(forced.warnings).toMatch(/between 0x100000005 .* and 0x100000007 .* are missing/u);
    expect(forced.warnings).toContain("digest differs");
  });

  test("does not take the lost end of an epoch for an election", async () => {
    const { store, segment, read } = await archiveOf((history, count) => {
      if (count === 7) history.zxid = 0x200000000n;
    });
    expect((await read(minute(6.5))).nodes).toBe("123456");
    store.objects.delete(segment(6));
    for (const target of [minute(6.5), { kind: "before", zxid: 0x200000001n } as const, LATEST]) {
      await expect(read(target)).rejects.toThrow("0x100000005");
    }
  });

  test("refuses a time that the clock has shown twice, and no other", async () => {
    const { read } = await archiveOf((history, count) => {
      history.skewMs = count === 3 ? 150_000 : 0;
    });
    await expect(read(minute(4.5))).rejects.toThrow(
      /went back from 0x100000003 .* to 0x100000004/u,
    );
    expect((await read(minute(2.5))).nodes).toBe("12");
    expect((await read(minute(6.5))).nodes).toBe("123456");
  });

  test("lets an older base stand in, names all damage, and keeps that base in a prune", async () => {
    const { store, named, segment, read, verify } = await archiveOf();
    const snapshot = named("/snapshot.").at(-1)!;
    store.objects.get(snapshot)![20]! ^= 1;
    expect(await read(LATEST)).toEqual({
      nodes: "12345678",
      warnings: expect.stringContaining(snapshot),
    });
    const retention = { keepMs: null, daily: 0, weekly: 0, monthly: 0 };
    await prune(store, "demo", { nowMs: START_MS, retention, graceMs: 0 });
    expect((await read(LATEST)).nodes).toBe("12345678");
    const cut = [segment(3), segment(8)];
    for (const name of cut) store.objects.set(name, store.objects.get(name)!.subarray(0, 9));
    expect(await verify()).toEqual(
      [cut[0], snapshot, cut[1]].map((it) => expect.stringContaining(it!) as string),
    );
    expect((await read({ kind: "before", zxid: zxidOf(3) })).nodes).toBe("12");
    const reader = await ArchiveReader.open(store, "demo");
    expect(await Array.fromAsync(readTransactions(reader))).toHaveLength(5);
  });

  test("saves by force what a base with a wrong checksum has", async () => {
    const { store, named, read } = await archiveOf();
    for (const name of named("/snapshot.")) {
      const content = store.objects.get(name)!;
      store.objects.set(name, Buffer.concat([content, Buffer.of(0)]));
    }
    await expect(read(LATEST)).rejects.toThrow("has no usable base");
    expect(await read({ ...LATEST, isForced: true })).toEqual({
      nodes: "12345678",
      warnings: expect.stringContaining("possibly corrupt"),
    });
  });

  test("keeps every moment through a drill, which merges its segments", async () => {
    const { store, named, read, verify } = await archiveOf();
    await drill(store, "demo", { nowMs: START_MS });
    expect(named("/log/")).toHaveLength(2);
    for (let count = 1; count < 8; count++) {
      expect((await read(minute(count + 0.5))).nodes).toBe("12345678".slice(0, count));
    }
    expect(await verify()).toEqual([]);
  });

  test("does not choose between two ensembles in one folder, and prunes neither", async () => {
    const { store, read } = await archiveOf();
    const other = new ArchivedHistory(store);
    other.zxid = 0x3e900000000n;
    other.create("/staging", 1);
    await other.addBase();
    if (format === 1) toFormat1(store);
    await expect(read(LATEST)).rejects.toMatchObject({ code: "ambiguous" });
    expect((await read({ kind: "zxid", zxid: zxidOf(8) })).warnings).toContain("Two ensembles");
    const retention = { keepMs: null, daily: 0, weekly: 0, monthly: 0 };
    const pruned = await prune(store, "demo", { nowMs: START_MS, retention, graceMs: 0 });
    expect(pruned.removedCount).toBe(0);
  });

  test("passes over foreign files", async () => {
    const { store, segment, read, verify } = await archiveOf();
    const foreign = ["lost+found/x", "photos/log/a.zst", "demo/log/notes.txt", `${segment(3)}~`];
    for (const name of foreign) store.objects.set(name, Buffer.from("foreign"));
    expect(await listHistories(store)).toEqual({ names: ["demo"], unread: [], warnings: [] });
    expect(await read(LATEST)).toEqual({ nodes: "12345678", warnings: "" });
    expect(await verify()).toEqual([]);
  });
});

test("a clock step is noticed in a segment that was written after the next base", async () => {
  const history = new ArchivedHistory();
  // Enough transactions that a listing from the second base on omits the step.
  for (let count = 1; count <= 603; count++) {
    history.skewMs = count === 2 ? 86_400_000 : 0;
    history.create(`/n${count}`, count);
    if (count === 1 || count === 600) await history.addBase();
  }
  await history.addSegment(2, 2);
  await history.addSegment(3, 600);
  await history.addSegment(601, 603);
  await expect(readTreeAt(history.store, "demo", minute(601.5))).rejects.toMatchObject({
    code: "ambiguous",
  });
});

test("a time between two bases is refused if only the archiver's clock dates the later one", async () => {
  const history = new ArchivedHistory();
  history.create("/n1", 1);
  await history.addBase();
  history.create("/n2", 2);
  history.skewMs = 600_000;
  await history.addBase({ isLeaderTime: false });
  await expect(readTreeAt(history.store, "demo", minute(5))).rejects.toThrow(
    /between 0x100000001 .* and 0x100000002/u,
  );
});

test("the search for a free history name ends", async () => {
  const { store, origin } = new ArchivedHistory();
  store.create = async () => false;
  await expect(claimHistory(store, "demo", origin, [])).rejects.toThrow("1000 directories");
});

test("a history whose only manifest is corrupt still has its origin", async () => {
  const history = new ArchivedHistory();
  const { store } = history;
  history.origin = { historyId: "a", members: ["zk1:2888"] };
  await claimHistory(store, "demo", history.origin, []);
  await history.addBase();
  for (const name of store.objects.keys()) {
    if (name.endsWith("manifest.json")) store.objects.set(name, Buffer.from("{"));
  }
  expect(await findOrigin(store, await openArchive(store, "demo"))).toEqual(history.origin);
});
