/** A server's evaluation of itself over time. */
import { expect, test } from "vitest";
import type { Vitals } from "../../src/health/index.ts";
import { HealthWatch } from "../../src/server/health/index.ts";
import { counted, healthy } from "./healthy-vitals.ts";

function setUp() {
  let [nowMs, vitals]: [number, Vitals] = [0, healthy];
  const source = {
    note: () => undefined,
    measure: () => Promise.resolve(),
    read: () => ({ ...vitals, atMs: nowMs }),
  };
  const watch = new HealthWatch(source, { monotonicMs: () => nowMs, wallMs: () => nowMs });
  const pass = async (minutes: number, changes: Partial<Vitals> = {}): Promise<void> => {
    vitals = { ...vitals, ...changes };
    for (let step = 0; step < minutes * 6; step++) {
      nowMs += 10_000;
      await watch.tick();
    }
  };
  const names = (list: readonly { alert: string }[]) => list.map(({ alert }) => alert);
  return { pass, now: () => names(watch.activeAlerts()), lasting: () => names(watch.sustained()) };
}

test("an event counts for as long as its alert looks back", async () => {
  const { pass, now } = setUp();
  await pass(70);
  await pass(59, counted({ snapshotFailures: 1, tooLarge: 1 }));
  expect(now()).toEqual(["EnsembleSnapshotsFail"]);
  await pass(2);
  expect(now()).toEqual([]);
});

test("one slow sync is no slow disk, but one in each five minutes is", async () => {
  const { pass, now } = setUp();
  await pass(20);
  await pass(5, counted({ syncs: 1001, slowSyncs: 11 }));
  await pass(4, counted({ syncs: 1002, slowSyncs: 12 }));
  expect(now()).toEqual([]);
  await pass(1, counted({ syncs: 1003, slowSyncs: 13 }));
  expect(now()).toEqual(["EnsembleDiskSlow"]);
});

test("a new safety finding counts for a day", async () => {
  const { pass, now } = setUp();
  await pass(25 * 60);
  await pass(23 * 60, { safetyCodes: ["open_root", "skip_acl"] });
  expect(now()).toEqual(["EnsembleLeftOpen"]);
  await pass(80);
  expect(now()).toEqual([]);
});

test("what lasts does not follow a figure that moves around its limit", async () => {
  const { pass, lasting } = setUp();
  const seen: number[] = [];
  for (let minute = 0; minute < 30; minute++) {
    await pass(1, { memoryShare: minute < 20 && minute % 2 === 0 ? 0.86 : 0.84 });
    seen.push(lasting().length);
  }
  expect(seen.join("")).toMatch(/^0{5,6}1{15,}0+$/u);
  await pass(0, { hasDiverged: true });
  expect(lasting()).toEqual(["EnsembleTreesDiffer"]);
});
