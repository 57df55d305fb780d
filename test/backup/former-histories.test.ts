/** A history that has ended expires by its own age, and only if somebody says that it has ended. */
import { writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { listHistories } from "../../src/backup/archive/histories.ts";
import { openArchive } from "../../src/backup/archive/open-archive.ts";
import { summariseHistories } from "../../src/backup/archive/summarise-histories.ts";
import { ArchiverStatus } from "../../src/backup/archiver/archiver-status.ts";
import { readTreeAt } from "../../src/backup/point-in-time/read-tree.ts";
import { drill } from "../../src/backup/maintenance/drill.ts";
import type { Retention } from "../../src/backup/maintenance/plan-pruning.ts";
import { prune } from "../../src/backup/maintenance/prune.ts";
import { formatPins, listRecordedPins, recordPin } from "../../src/backup/maintenance/pins.ts";
import { Maintenance } from "../../src/backup/maintenance/maintenance.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { ArchivedHistory, MemoryStore, START_MS } from "./support/archived-history.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const WEEK: Retention = { keepMs: 7 * DAY_MS, daily: 0, weekly: 0, monthly: 0, former: ["old"] };

/** Writes six transactions, one a minute, with bases after the first and the fourth. */
async function archive(store: MemoryStore, name: string, skewMs = 0): Promise<ArchivedHistory> {
  const history = new ArchivedHistory(store, name);
  history.skewMs = skewMs;
  for (let count = 1; count <= 6; count++) {
    history.create(`/n${count}`, count);
    if (count > 1) await history.addSegment(count, count);
    if (count === 1 || count === 4) await history.addBase();
  }
  return history;
}

/** Returns the minutes of each history that can be restored. */
async function minutesOf(store: MemoryStore): Promise<Record<string, number[]>> {
  const { histories } = await summariseHistories(store);
  const minutes = (timeMs: number): number => (timeMs - START_MS) / MINUTE_MS;
  return Object.fromEntries(histories.map(({ name, spans }) => [name, spans.flat().map(minutes)]));
}

const thinned = { old: [4, 6] };
test.each([
  ["stays whole within the time", 7 * DAY_MS, {}, { old: [1, 6] }],
  ["loses its old moments", 7 * DAY_MS + 5 * MINUTE_MS, {}, thinned],
  ["goes after its last moment", 7 * DAY_MS + 7 * MINUTE_MS, {}, {}],
  ["stays while a day of it is kept", 9 * DAY_MS, { daily: 10 }, { old: [1, 1, 4, 6] }],
  ["goes after that day", 10 * DAY_MS, { daily: 10 }, {}],
  ["stays while a week of it is kept", 12 * DAY_MS, { weekly: 2 }, { old: [1, 1, 4, 6] }],
  ["stays while a month of it is kept", 61 * DAY_MS, { monthly: 2 }, { old: [1, 1, 4, 6] }],
  ["goes after that month", 62 * DAY_MS, { monthly: 2 }, {}],
  ["is left alone if it is not named", 999 * DAY_MS, { former: ["other"] }, { old: [1, 6] }],
])("a former history %s", async (_, afterMs, kept, expected) => {
  const store = new MemoryStore();
  await archive(store, "old");
  const retention = { ...WEEK, ...kept };
  await prune(store, "old", { nowMs: START_MS + afterMs, retention, graceMs: 0 });
  expect(await minutesOf(store)).toEqual(expected);
});

test("an expired history waits for its grace, and leaves only what is not its own", async () => {
  const store = new MemoryStore();
  await archive(store, "old");
  store.objects.set("old/notes.txt", Buffer.from("mine"));
  const run = (afterMs: number) =>
    prune(store, "old", { nowMs: START_MS + afterMs, retention: WEEK, graceMs: HOUR_MS });
  // Its first objects are due long before the others.
  await run(7 * DAY_MS + 5 * MINUTE_MS);
  expect(await run(8 * DAY_MS)).toMatchObject({ removedCount: 0, waitingCount: 9 });
  expect(await minutesOf(store)).toEqual({ old: [1, 6] });
  expect(await run(8 * DAY_MS + HOUR_MS)).toMatchObject({ removedCount: 9, waitingCount: 0 });
  expect([...store.objects.keys()]).toEqual(["old/notes.txt"]);
});

test("a removal that stops anywhere leaves the true end or none, and is finished later", async () => {
  for (let removals = 0; removals < 9; removals++) {
    const store = new MemoryStore();
    const { zxid } = await archive(store, "old");
    const options = { nowMs: START_MS + 8 * DAY_MS, retention: WEEK, graceMs: 0 };
    const remove = store.remove.bind(store);
    let left = removals;
    store.remove = (name) => (left-- > 0 ? remove(name) : Promise.reject(new Error("stopped")));
    await expect(prune(store, "old", options)).rejects.toThrow("stopped");
    const newest = await readTreeAt(store, "old", { kind: "latest" }).catch(() => null);
    expect(newest?.zxid).toBe(removals < 2 ? zxid : undefined);
    left = Infinity;
    await prune(store, "old", options);
    expect([...store.objects.keys()]).toEqual([]);
  }
});

test.each([
  ["both clocks have passed it", 8 * DAY_MS, ["new", "other"]],
  ["only its own clock has", DAY_MS, ["new", "old", "other"]],
])("an archiver decides on a former history when %s", async (_, leaderMs, expected) => {
  const store = new MemoryStore();
  for (const name of ["old", "other"]) await archive(store, name);
  const { zxid, timeMs } = await archive(store, "new", leaderMs);
  let nowMs = START_MS + 20 * DAY_MS;
  const clock = { wallMs: () => nowMs, monotonicMs: () => nowMs };
  const status = new ArchiverStatus(store, clock);
  status.receive({ kind: "following", ensemble: "new", from: zxid });
  status.receive({ kind: "archived", zxid, timeMs, atMs: nowMs });
  const upkeep = new Maintenance(
    {
      ...{ store, clock, schedule: null, baseAfter: 1000 },
      retention: { ...WEEK, former: ["old", "new", "gone"] },
      drill: (order) => drill(store, order.ensemble, { ...order, nowMs }),
      createBase: () => Promise.reject(new Error("The drill has failed")),
    },
    status,
    (event) => status.receive(event),
  );
  for (let day = 0; day < 3; day++, nowMs += DAY_MS) {
    await upkeep.tick(new AbortController().signal);
  }
  expect(status.report().lastError).toBeNull();
  expect((await listHistories(store)).names).toEqual(expected);
});

test("a base from an archiver that was a year ahead delays expiry only until two clocks agree", async () => {
  const store = new MemoryStore();
  await archive(store, "old");
  await drill(store, "old", { nowMs: START_MS + 365 * DAY_MS });
  const options = { nowMs: START_MS + 8 * DAY_MS, retention: WEEK, graceMs: 0 };
  await prune(store, "old", options);
  expect(await minutesOf(store)).toHaveProperty("old");
  await prune(store, "old", { ...options, leaderMs: options.nowMs });
  expect(await minutesOf(store)).toEqual({});
});

test("a base dated a year ahead displaces no daily base", async () => {
  const history = new ArchivedHistory(new MemoryStore(), "old");
  for (const day of [0, 365, 1]) {
    history.skewMs = day * DAY_MS;
    history.create(`/n${day}`, 1);
    await history.addBase();
  }
  const retention = { keepMs: null, daily: 2, weekly: 0, monthly: 0 };
  const options = { nowMs: START_MS + 2 * DAY_MS, retention, graceMs: 0 };
  expect(await prune(history.store, "old", options)).toMatchObject({ removedCount: 0 });
});

test("a pin keeps a base backup that was marked already, and its history, until it ends", async () => {
  const store = new MemoryStore();
  await archive(store, "old");
  const zxid = (await openArchive(store, "old")).bases[0]!.exactFrom;
  const pinFile = `${temporaryFolder()}/pins`;
  let nowMs = START_MS + 99 * DAY_MS;
  const runWith = async (text: string) => {
    writeFileSync(pinFile, text);
    nowMs += DAY_MS;
    await prune(store, "old", { nowMs, retention: { ...WEEK, pinFile }, graceMs: HOUR_MS });
    return minutesOf(store);
  };
  await runWith("");
  for (const pin of [{ sinceMs: START_MS }, { history: "old", zxid }]) {
    await runWith(formatPins([pin]));
    expect(await runWith(formatPins([pin]))).toEqual({ old: [1, 1, 4, 6] });
  }
  const { tree } = await readTreeAt(store, "old", { kind: "zxid", zxid });
  expect([tree.getNode("/n1")?.path, tree.getNode("/n2")]).toEqual(["/n1", undefined]);
  const others = formatPins([{ history: "new", zxid }, { sinceMs: START_MS + DAY_MS }]);
  await runWith(others);
  expect(await runWith(others)).toEqual({});
});

test.each(["its creation", "a pin file"])("a pin from %s holds without the file", async (from) => {
  const store = new MemoryStore();
  await archive(store, "old");
  const pin = { history: "old", zxid: (await openArchive(store, "old")).bases[0]!.exactFrom };
  const runWith = async (pins: string | null, { keepMs, former } = WEEK) => {
    const pinFile = pins === null ? undefined : `${temporaryFolder()}/pins`;
    if (pinFile !== undefined) writeFileSync(pinFile, pins ?? "");
    const retention = { ...WEEK, keepMs, former, pinFile };
    await prune(store, "old", { nowMs: START_MS + 99 * DAY_MS, retention, graceMs: 0 });
    return minutesOf(store);
  };
  if (from === "a pin file") await runWith(formatPins([pin]));
  else await recordPin(store, pin);
  // A file that lacks the pin as yet does not remove its record.
  await runWith("", { ...WEEK, keepMs: 100 * DAY_MS });
  expect(await runWith(null)).toEqual({ old: [1, 1, 4, 6] });
  const newestOnly = { ...WEEK, keepMs: null, former: [] };
  expect(await runWith("", newestOnly)).toEqual({ old: [4, 6] });
  await runWith("", newestOnly);
  expect(await listRecordedPins(store, "old")).toEqual([]);
});

test.each([
  [null, "cannot be read: ENOENT"],
  ["# mine\nold 15\n", "is invalid in line 2"],
])("with the pin file %j, nothing is pruned", async (text, problem) => {
  const store = new MemoryStore();
  await archive(store, "old");
  const pinFile = `${temporaryFolder()}/pins`;
  if (text !== null) writeFileSync(pinFile, text);
  const options = { nowMs: START_MS + 99 * DAY_MS, retention: { ...WEEK, pinFile }, graceMs: 0 };
  await expect(prune(store, "old", options)).rejects.toThrow(problem);
  expect(await minutesOf(store)).toEqual({ old: [1, 6] });
});
