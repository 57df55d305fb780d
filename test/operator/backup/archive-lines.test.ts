/** Which archive a bootstrap takes, from real archives with and without a succession record. */
import { describe, expect, test } from "vitest";
import { readSuccession, recordSuccession } from "../../../src/backup/archive/succession.ts";
import {
  BackupError,
  FolderStore,
  createBase,
  summariseHistories,
} from "../../../src/backup/index.ts";
import type { RecoveryTarget } from "../../../src/backup/index.ts";
import { prepareTree } from "../../../src/backup/restore/prepare-tree.ts";
import { describeBootstrap, findNewestOf } from "../../../src/operator/backup/archive-lines.ts";
import { findRefusal, type Attempt } from "../../../src/operator/backup/refused-restores.ts";
import { formatListing, parseListing } from "../../../src/operator/backup/store-listing.ts";
import { decodeTxn } from "../../../src/wire/index.ts";
import { ArchivedHistory, MemoryStore, START_MS } from "../../backup/support/archived-history.ts";
import { ModelEnsemble } from "../../sim/archives/model-ensemble.ts";

const OUTAGE = new BackupError("unavailable", "HTTP 503");
const HOUR_MS = 3_600_000;
const LATEST: RecoveryTarget = { kind: "latest" };

/** Each step happens an hour after the one before. */
function setUp(hasRecords = true) {
  const store = new MemoryStore();
  const all = new Map<string, ArchivedHistory>();
  let step = 0;
  const write = async (name: string): Promise<void> => {
    const history = all.get(name)!;
    history.skewMs = ++step * HOUR_MS;
    history.create(`/n${step}`, step);
    await history.addSegment(history.payloads.length - 1, history.payloads.length - 1);
  };
  const start = async (name: string, continues: string[] = [], namespace = "shop", ends = {}) => {
    const history = new ArchivedHistory(store, name);
    all.set(name, history);
    history.origin = {
      historyId: name,
      members: [`zk-0.zk-members.${namespace}.svc.cluster.local:2888`],
    };
    history.skewMs = ++step * HOUR_MS;
    const source = all.get(continues[0] ?? "");
    if (source !== undefined) {
      for (const { header, txn } of source.payloads.slice(1).map((one) => decodeTxn(one)))
        history.tree.apply(header, txn);
      history.zxid = BigInt(step) << 32n;
      prepareTree(history.tree, history.zxid, []);
      if (hasRecords)
        await recordSuccession(
          store,
          name,
          { earlier: continues, restoredTo: ends },
          history.timeMs,
        );
    }
    await history.addBase();
    await write(name);
    return history;
  };
  const find = async (choice = {}, target: RecoveryTarget = LATEST) =>
    findNewestOf("shop/zk", await summariseHistories(store), target, choice);
  return { store, start, write, find };
}

describe.each([
  { hasRecords: true, isAged: false },
  { hasRecords: false, isAged: false },
  { hasRecords: false, isAged: true },
])("records: $hasRecords, later base backups: $isAged", ({ hasRecords, isAged }) => {
  async function firstDay() {
    const world = setUp(hasRecords);
    const first = await world.start("a");
    if (isAged) await first.addBase();
    return { ...world, first };
  }

  test("repeated disasters need no choice", async () => {
    const { start, find } = await firstDay();
    await (await start("b", ["a"])).addBase();
    expect(await find()).toBe("b");
    await start("c", ["b"]);
    expect(await find()).toBe("c");
  });

  test("an empty start is another line, also after it was restored", async () => {
    const { start, find } = await firstDay();
    await start("empty");
    await expect(find()).rejects.toThrow(/2 separate lines.*\[empty, a\]/u);
    expect(await find({ archive: "a" })).toBe("a");
    await start("again", ["empty"]);
    await expect(find()).rejects.toThrow("[again, a]");
    await expect(find({ archive: "a" })).rejects.toThrow("may continue a");
    expect(await find({ archive: "a", supersedes: ["again"] })).toBe("a");
  });

  test("the choices say how each archive started, and a store's status does not", async () => {
    const { store, start } = await firstDay();
    await start("b", ["a"]);
    await start("empty");
    await start("far", [], "other");
    const found = await summariseHistories(store);
    const message = formatListing(found, "shop", { archive: null, message: "", isChoice: true });
    const container = { name: "backup", lastState: { terminated: { exitCode: 1, message } } };
    const pod = { metadata: {}, status: { containerStatuses: [container] } };
    const attempt = { object: { metadata: {}, spec: {} }, store: {} } as unknown as Attempt;
    const rows = findRefusal(attempt, pod as never, 0)
      ?.message.split("\n")
      .slice(1, -1);
    expect(rows?.map((row) => row.trim().replace(/ \(.*B/u, ""))).toEqual([
      "empty, started without a restore",
      "b, restored",
      "a, superseded",
      "far",
    ]);
    expect(parseListing(formatListing(found, "shop"))?.archives[0]).not.toHaveProperty("start");
  });

  test("a rehearsal is never taken, even if it outlives its source and is restored", async () => {
    const { start, write, find } = await firstDay();
    await start("staging", ["a"], "staging");
    expect([await find(), await find({ archive: "a" })]).toEqual(["a", "a"]);
    await start("rehearsal", ["a"]);
    await write("a");
    await write("rehearsal");
    await expect(find()).rejects.toThrow("2 separate lines");
    expect(await find({ archive: "a", supersedes: ["rehearsal"] })).toBe("a");
    await start("restored", ["rehearsal"]);
    await expect(find()).rejects.toThrow("separate lines");
  });

  test("a target is taken once, and asks when it is left over", async () => {
    const { start, find, first } = await firstDay();
    const targetsIn = ({ timeMs, zxid }: ArchivedHistory): RecoveryTarget[] => [
      { kind: "time", timeMs },
      { kind: "zxid", zxid },
      { kind: "before", zxid },
    ];
    for (const target of targetsIn(first)) expect(await find({}, target)).toBe("a");
    for (const target of targetsIn(await start("b", ["a"])))
      expect(await find({}, target)).toBe("b");
    for (const target of targetsIn(first))
      await expect(find({}, target)).rejects.toThrow("precedes");
    await expect(find({ archive: "a" })).rejects.toThrow("spec.supersedes to [b]");
    await expect(find({ archive: "a" })).rejects.toThrow("remove any of archive, backup,");
    const rollback = { archive: "a", supersedes: ["b"] };
    expect(await find(rollback)).toBe("a");
    await start("c", ["a", "*"]);
    await expect(find(rollback)).rejects.toThrow("continues a");
  });
});

describe("a recorded position", () => {
  async function rehearsal(grows: boolean) {
    const world = setUp();
    await (await world.start("a")).addBase();
    const { ends } = describeBootstrap(
      "shop/zk",
      await summariseHistories(world.store),
      "a",
      false,
    );
    if (grows) await world.write("a");
    await world.start("promoted", ["a"], "shop", ends);
    return world;
  }

  test("supersedes an archive that ends there", async () => {
    expect(await (await rehearsal(false)).find()).toBe("promoted");
  });

  test("leaves an archive that has grown past it as another line, also for successors", async () => {
    const { store, start, find } = await rehearsal(true);
    await expect(find()).rejects.toThrow("[promoted, a]");
    await start("next", ["promoted"]);
    for (const { name } of await store.list("promoted")) await store.remove(name);
    await expect(find()).rejects.toThrow("[next, a]");
  });

  test("is replaced by a later choice", async () => {
    const { store, start, find } = await rehearsal(true);
    const { ends } = describeBootstrap(
      "shop/zk",
      await summariseHistories(store),
      "promoted",
      true,
    );
    await start("chosen", Object.keys(ends!), "shop", ends);
    expect(await find()).toBe("chosen");
  });
});

describe("volumes that were set back to a snapshot", () => {
  async function setBack(isRecorded: boolean) {
    const world = setUp(false);
    await (await world.start("a")).addBase();
    await world.start("a~2", ["a"]);
    if (isRecorded) await recordSuccession(world.store, "a~2", { earlier: [] }, 0);
    return world;
  }

  test("begin another line, unless an archiver of 0.5.0 has written it", async () => {
    await expect((await setBack(true)).find()).rejects.toThrow("[a~2, a~1]");
    expect(await (await setBack(false)).find()).toBe("a~2");
  });

  test("stay one after a recovery, until the earlier archive is restored", async () => {
    const { store, start, find } = await setBack(true);
    await recordSuccession(store, "b", { earlier: ["a"] }, (await start("b", ["a~2"])).timeMs);
    await expect(find()).rejects.toThrow("[b, a~1]");
    const { timeMs } = await start("c", ["a"]);
    await recordSuccession(store, "c", { earlier: ["a~1", "b", "a"] }, timeMs);
    expect(await find()).toBe("c");
  });

  test("are recorded by the archiver", async () => {
    const [store, time] = [new MemoryStore(), { nowMs: START_MS }];
    const clock = { wallMs: () => time.nowMs, monotonicMs: () => 0 };
    for (const count of [3, 1]) {
      const traits = { name: "one", historyId: "one", members: [], hasLocalSessions: false };
      const source = new ModelEnsemble(traits, time);
      for (let index = 0; index < count; index += 1) source.write(0);
      await createBase({ store, name: "zk", source, clock });
    }
    expect(await readSuccession(store, "zk")).toBeNull();
    expect(await readSuccession(store, "zk~2")).toEqual({ continues: {}, ends: {} });
  });
});

test("a bootstrap takes the first id only from an archive of its own name", async () => {
  const members = [
    "old:2888",
    ...[4, 3].map((at) => `zk-${at}.zk-members.shop.svc.cluster.local:2888`),
  ];
  const found = { histories: [{ name: "a", members, spans: [] }], warnings: [] };
  expect(describeBootstrap("shop/zk", found, "a", false).firstId).toBe(4);
  expect(describeBootstrap("shop/clone", found, "a", false).firstId).toBeUndefined();
});

test("a listing that is cut off anywhere after its first line keeps its verdict", () => {
  const histories = Array.from({ length: 36 }, (_, at) => ({
    name: `${at}`,
    members: [],
    spans: [],
  }));
  const text = formatListing({ histories, warnings: [] }, "shop", { archive: null, message: "No" });
  for (let length = text.indexOf("\n"); length <= text.length; length += 1) {
    const { refusal, archives, omitted } = parseListing(text.slice(0, length))!;
    expect([refusal?.archive, archives.length + omitted]).toEqual([null, 36]);
  }
});

test("a choice is remembered, also after retention has deleted the archive it began", async () => {
  const { store, start, find } = setUp();
  await start("a");
  await start("empty");
  await start("b", ["a", "*"]);
  await start("c", ["b"]);
  for (const { name } of await store.list("b")) await store.remove(name);
  expect(await find()).toBe("c");
  await start("later");
  await expect(find()).rejects.toThrow("[later, c]");
});

test.each(["a", "b", "b/base"])("a leftover archive waits while %s is unreadable", async (path) => {
  const { store, start, find } = setUp();
  await start("a");
  await start("b", ["a"]);
  const list = store.list.bind(store);
  store.list = (folder) => (folder === path ? Promise.reject(OUTAGE) : list(folder));
  await expect(find({ archive: "a" })).rejects.toMatchObject({ code: "unavailable" });
  expect(await find({ archive: "a", supersedes: ["a", "b"] })).toBe("a");
});

test("a leftover archive asks if its successor has no record and no znode of it", async () => {
  const { store, start, find } = setUp(false);
  await (await start("a")).addBase();
  await start("rewritten");
  await start("b", ["rewritten"]);
  for (const { name } of await store.list("rewritten")) await store.remove(name);
  await expect(find({ archive: "a" })).rejects.toThrow("spec.supersedes to [b, a]");
});

test("the source of a clone asks when it is left over", async () => {
  const { start, find } = setUp();
  await start("far", [], "other");
  expect(await find({ archive: "far" })).toBe("far");
  await start("a", ["far", "*"]);
  await expect(find({ archive: "far" })).rejects.toThrow("may continue far");
});

test("a record keeps a history of any name, and may have unknown fields", async () => {
  const store = new MemoryStore();
  const record = { continues: { prototype: 5 }, ends: { prototype: "0x7" } };
  const text = JSON.stringify({ format: 1, ...record, later: true });
  await store.create("b/continues.json", [Buffer.from(text)]);
  expect(await readSuccession(store, "b")).toEqual(record);
});

test.each(["{", "null", '{"format":2,"continues":{}}', '{"format":1,"continues":{"a":"x"}}'])(
  "the record %s counts as none",
  async (text) => {
    const store = new MemoryStore();
    await store.create("b/continues.json", [Buffer.from(text)]);
    expect(await readSuccession(store, "b")).toBeNull();
  },
);

test.each(["archive", "encrypted-archive"])(
  "the %s of 0.4.0 is compared without a key",
  async (name) => {
    const store = new FolderStore(`test/fixtures/releases/485918b/stored/${name}/archive`);
    const { histories, warnings } = await summariseHistories(store);
    expect([histories, warnings]).toMatchObject([[{ succession: null }], []]);
    expect(histories[0]?.stamps?.[0]?.sample.length).toBeGreaterThan(0);
  },
);

test("a writer records only the history that is named, once, and works without it", async () => {
  const [store, time] = [new MemoryStore(), { nowMs: START_MS }];
  const clock = { wallMs: () => time.nowMs, monotonicMs: () => 0 };
  const traits = { name: "one", historyId: "one", members: [], hasLocalSessions: false };
  const source = new ModelEnsemble(traits, time);
  const backUp = (...continues: string[]) => {
    source.write(0);
    return createBase({ store, name: "zk", source, clock, continues });
  };
  await backUp("next", "zk");
  const create = store.create.bind(store);
  store.create = (name, content) =>
    name.includes("continues") ? Promise.reject(new Error("denied")) : create(name, content);
  expect((await backUp("zk", "old")).notices).toEqual([expect.stringContaining("denied")]);
  store.create = create;
  await backUp("zk", "old");
  await backUp("zk", "other");
  expect(await readSuccession(store, "zk")).toEqual({
    continues: { old: expect.any(Number) as number },
    ends: {},
  });
});

test("a record is written although access to an earlier history is denied", async () => {
  const store = new MemoryStore();
  const read = store.read.bind(store);
  const cause = Object.assign(new Error("denied"), { $metadata: { httpStatusCode: 403 } });
  store.read = (name) => {
    if (name.startsWith("a/")) throw new BackupError("unavailable", "denied", { cause });
    return read(name);
  };
  await recordSuccession(store, "b", { earlier: ["a"] }, 5);
  expect(await readSuccession(store, "b")).toEqual({ continues: { a: 5 }, ends: {} });
});
