import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { parseSrvr } from "../../src/admin/parse-words.ts";
import { EventList } from "../../src/console/overview/event-list.ts";
import { MemberHistory } from "../../src/console/overview/member-history.ts";
import { MemberSamples, stepsFor } from "../../src/console/overview/member-samples.ts";
import { compareProbes } from "../../src/console/overview/inferred-events.ts";
import { formatEvent } from "../../src/console/overview/server-events.ts";
import type { Probe, MemberStatus, Status } from "../../src/diagnose/index.ts";

const NOW = 1_800_000_000;

/** A look at Ensemble's server 1, with `writes` writes of 4 ms so far. */
function lookAt(writes: number, adminPort?: number): Probe {
  const admin = adminPort === undefined ? "" : `Admin port: ${adminPort} http\n`;
  const report = parseSrvr(`Mode: follower\nOutstanding: 3\nServer id: 1\n${admin}`)!;
  const totals = {
    cnt_readlatency: 0,
    sum_readlatency: 0,
    cnt_updatelatency: writes,
    sum_updatelatency: 4 * writes,
  };
  const monitor = new Map(Object.entries(totals).map(([name, value]) => [name, String(value)]));
  return {
    member: { name: "one", id: 1, address: { host: "127.0.0.1", port: 1 } },
    report: { ok: true, value: report },
    monitor: { ok: true, value: monitor },
  };
}

function statusOf(...members: Partial<MemberStatus>[]): Status {
  const usual = { role: "follower", votes: true, problem: null, zxid: 1n << 32n };
  const all = members.map((own, index) => ({
    id: index + 1,
    name: `zk${index}`,
    ...usual,
    ...own,
  }));
  return { state: "well", members: all } as unknown as Status;
}

const texts = (before: Status, now: Status, ...tellers: string[]) =>
  [...compareProbes(before, now, new Set(tellers))].map(([, text]) => text);

test("a plot covers the known past in at most 181 steps, which keep their places", () => {
  expect(stepsFor(Infinity, NOW)).toEqual({ from: NOW - 15, step: 1, count: 15 });
  expect(stepsFor(NOW - 100, NOW)).toEqual({ from: NOW - 100, step: 1, count: 100 });
  expect(stepsFor(0, NOW + 2)).toEqual({ from: NOW - 900, step: 5, count: 181 });
});

test("a step keeps a peak of the write time, and a step without samples is a gap", () => {
  const samples = new MemberSamples();
  samples.put(0, { requests: 10, writeMs: 2, syncMs: null, outstanding: 0 });
  samples.put(1, { requests: 20, writeMs: 90, syncMs: null, outstanding: 0 });
  const steps = { from: 0, step: 5, count: 2 };
  expect(samples.lineOf("requests", steps, 10)).toEqual({ values: [15, null], now: null });
  expect(samples.lineOf("writeMs", steps, 5)).toEqual({ values: [90, null], now: 90 });
});

test("without an admin server, the console samples by itself while somebody looks", async () => {
  let second = NOW;
  const clock = { wallMs: () => second * 1000, monotonicMs: () => second * 1000 };
  const past = new MemberHistory(clock, new EventList());
  for (const [at, writes] of [
    [0, 0],
    [2, 100],
    [20, 500],
    [21, 510],
  ] as const) {
    second = NOW + at;
    expect(await past.update(lookAt(writes), {})).toBe(false);
  }
  expect(past.blocker).toBe("the admin server is disabled");
  const steps = { from: NOW, step: 7, count: 3 };
  expect(past.samples.lineOf("requests", steps, second).values).toEqual([50, null, 10]);
  expect(past.samples.lineOf("writeMs", steps, second).values).toEqual([4, null, 4]);
});

test("the past of a server whose clock is an hour ahead gets the console's time", async () => {
  const aheadMs = (NOW + 3600) * 1000;
  const events = [
    { kind: "started", time_ms: aheadMs - 5000 },
    { kind: "new", time_ms: aheadMs },
  ];
  const lists = { requests: [7], write_p99_ms: [1], sync_mean_ms: [1], outstanding: [0] };
  const reported = {
    started_ms: 1,
    now_ms: aheadMs,
    last: 2,
    events,
    from_ms: aheadMs - 1000,
    ...lists,
  };
  const body = JSON.stringify({ command: "", error: null, server_id: 1, ...reported });
  const server = createServer((_, response) => response.end(body)).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const list = new EventList();
  const past = new MemberHistory({ wallMs: () => NOW * 1000, monotonicMs: () => 0 }, list);
  const probe = lookAt(0, (server.address() as AddressInfo).port);
  expect(await past.update(probe, { timeoutMs: 30_000 })).toBe(true);
  expect(list.newest(9)).toMatchObject([{ ms: (NOW - 5) * 1000, text: "Server 1 started" }]);
  expect(past.samples.firstSecond).toBe(NOW - 1);
});

test("the console notes only what the members do not tell themselves", () => {
  const before = statusOf({ role: "leader" }, {}, { role: null, problem: "silent" });
  const now = statusOf(
    { role: null, problem: "connectionRefused" },
    { role: "leader" },
    { role: null, problem: "lookingForLeader" },
  );
  const seen = ["Server 1: not running", "Server 2 is leader", "Server 3 is back"];
  expect(texts(before, now)).toEqual([...seen, "Server 3: has no leader"]);
  expect(texts(before, now, "zk1", "zk2")).toEqual([seen[0], seen[2]]);
  const twins = statusOf({ name: "host" }, { name: "host", role: null, problem: "noAddress" });
  expect(texts(twins, twins)).toEqual([]);
  expect(texts(statusOf({}), statusOf({ problem: "behind" }))).toEqual([]);
  expect(texts(statusOf({}), statusOf({}, { votes: false }))).toEqual([
    "Membership changed: voters 1; observers 2",
  ]);
});

test("an event that is noticed after a pause of the polls has no exact time", () => {
  const list = new EventList();
  list.addNoticed(1000, 2000, ["bad", "Server 1: not running"]);
  list.addNoticed(2000, 50_000, ["good", "Server 1 is back"]);
  expect(list.newest(9).map(({ earliestMs, ms }) => [earliestMs, ms])).toEqual([
    [2000, 50_000],
    [undefined, 2000],
  ]);
});

test("events are in the order of their times, and one that all members tell shows once", () => {
  const list = new EventList();
  const members = formatEvent({ kind: "members", voters: [1, 2], observers: [] }, 1)!;
  list.add("one", 9000, members);
  list.add("two", 9010, members);
  list.add("two", 1000, formatEvent({ kind: "problem", code: "disk-full" }, 2)!);
  list.add("two", 5000, formatEvent({ kind: "sessions_expired", count: 1200 }, 2)!);
  expect(list.newest(9).map(({ text }) => text)).toEqual([
    "Membership changed: voters 1, 2",
    "1,200 sessions expired",
    "Server 2: disk full",
  ]);
});
