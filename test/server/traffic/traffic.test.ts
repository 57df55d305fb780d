/** The counting of paths and sessions: exact at low rates, fair at high ones, and bounded. */
import { expect, test } from "vitest";
import { HeavyHitters } from "../../../src/server/traffic/heavy-hitters.ts";
import { Traffic } from "../../../src/server/traffic/index.ts";
import { coarserPath, cutPath, pathOfRequest } from "../../../src/server/traffic/traffic-paths.ts";
import { JuteReader, JuteWriter, OpCode, writeMultiRequest } from "../../../src/wire/index.ts";

const client = { sessionId: 7n, remoteAddress: "10.0.0.7" };

function bodyOf(path: string): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(path.length);
  return Buffer.concat([length, Buffer.from(path)]);
}

function setUp() {
  const time = { ms: 0 };
  const traffic = new Traffic({ monotonicMs: () => time.ms, wallMs: () => 1 });
  /** Spreads reads evenly over a second; returns how many were looked at. */
  const readForASecond = (count: number, pathOf: (index: number) => string): number => {
    const startMs = time.ms;
    let picked = 0;
    for (let index = 0; index < count; index++) {
      time.ms = startMs + (1000 * (index + 1)) / count;
      if (!traffic.picksRead(100)) continue;
      picked += 1;
      traffic.countRead(client, OpCode.getData, new JuteReader(bodyOf(pathOf(index))), {
        bytes: 100,
        err: 0,
      });
    }
    return picked;
  };
  return { time, traffic, readForASecond };
}

test("looks at nothing before the first report, and stops when nobody asks", () => {
  const { time, traffic, readForASecond } = setUp();
  expect(readForASecond(500, () => "/a")).toBe(0);
  expect(traffic.report()).toMatchObject({ durationMs: 0, paths: [] });
  expect(readForASecond(500, () => "/a")).toBe(500);
  time.ms += 30_000;
  expect(readForASecond(500, () => "/a")).toBe(1);
  expect(traffic.report()).toMatchObject({ durationMs: 0, paths: [] });
});

test("callers within half a second get the same report", () => {
  const { time, traffic, readForASecond } = setUp();
  traffic.report();
  readForASecond(10, () => "/a");
  const report = traffic.report();
  time.ms += 100;
  expect(traffic.report()).toBe(report);
  expect(report).toMatchObject({ durationMs: 1000, isExact: true, total: { reads: 10 } });
});

test.each([2, 7, 10])("a flood with a period of %i is sampled fairly and cheaply", (period) => {
  const { traffic, readForASecond } = setUp();
  const pathOf = (index: number): string => (index % period === 0 ? "/rare" : "/often");
  traffic.report();
  readForASecond(700_000, pathOf);
  traffic.report();
  expect(readForASecond(700_000, pathOf)).toBeLessThan(1200);
  for (let count = 0; count < 3; count++) traffic.write(client, OpCode.setData, bodyOf("/w"));
  const { total, paths, isExact } = traffic.report();
  const shareOf = (path: string): number => paths.find(({ key }) => key === path)!.reads / 700_000;
  expect(isExact).toBe(false);
  expect(shareOf("/rare")).toBeCloseTo(1 / period, 1);
  expect(Math.abs(total.reads / 700_000 - 1)).toBeLessThan(0.1);
  expect(total.writes).toBe(3);
});

test("counts are exact again one report after a flood", () => {
  const { traffic, readForASecond } = setUp();
  traffic.report();
  for (const count of [500_000, 20]) {
    readForASecond(count, () => "/a");
    traffic.report();
  }
  readForASecond(20, () => "/a");
  expect(traffic.report()).toMatchObject({ isExact: true, total: { reads: 20 } });
});

test("many light paths add up under their parent, and a late heavy one gets in", () => {
  const hitters = new HeavyHitters(coarserPath);
  for (let index = 0; index < 50_000; index++) {
    hitters.of(`/app/items/${index}`).reads += index < 25_000 ? 20 : 1;
    if (index >= 45_000 && index % 10 === 0) hitters.of("/late").reads += 1;
  }
  const top = hitters.top(10);
  expect(top.length).toBeLessThanOrEqual(10);
  expect(top.slice(0, 2).map(({ key }) => key)).toEqual(["/app/items/*", "/late"]);
  expect(top.reduce((sum, { reads }) => sum + reads, 0)).toBe(525_500);
});

test("paths are cut at three names and 200 characters", () => {
  const cut = ["/", "/a", "/a/b/c", "/a/b/c/d/e", ""].map(cutPath);
  expect(cut).toEqual(["/", "/a", "/a/b/c", "/a/b/c", ""]);
  expect(cutPath(`/${"x".repeat(5000)}`)).toHaveLength(200);
  const coarser = ["/a/b", "/a/*", "/", "odd", "/*"].map(coarserPath);
  expect(coarser).toEqual(["/a/*", "/*", "/*", "/*", null]);
});

test("a multi counts for its first change, and a broken request for no path", () => {
  const writer = new JuteWriter();
  writeMultiRequest(writer, [
    { type: OpCode.check, request: { path: "/epoch", version: 1 } },
    { type: OpCode.delete, request: { path: "/topic", version: 1 } },
  ]);
  const body = writer.take();
  expect(pathOfRequest(OpCode.multi, new JuteReader(body))).toBe("/topic");
  expect(pathOfRequest(OpCode.multi, new JuteReader(body.subarray(0, 15)))).toBeNull();
});
