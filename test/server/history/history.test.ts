import { expect, test } from "vitest";
import { Summary } from "../../../src/base/index.ts";
import { formatEvent } from "../../../src/console/overview/server-events.ts";
import { EventRing, HistoryRecorder, SampleRing } from "../../../src/server/history/index.ts";
import type { HistoryReading } from "../../../src/server/history/history-recorder.ts";
import { parseQuorumConfig } from "../../../src/wire/index.ts";

const START = 1_800_000_000;
const TWO = "server.1=a:1:2\nserver.2=b:1:2";

function setUp() {
  let nowMs = START * 1000;
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  const [samples, events, writeMs] = [new SampleRing(), new EventRing(clock), new Summary()];
  const counters = { requests: 0, syncCount: 0, syncSumMs: 0, slowSyncs: 0, expiredSessions: 0 };
  const members = parseQuorumConfig(TWO);
  let state: Omit<HistoryReading, "writeMs"> = {
    ...counters,
    isServing: true,
    outstanding: 0,
    problems: [],
    members,
  };
  const read = () => ({ ...state, writeMs: Summary.merged([writeMs]) });
  const recorder = new HistoryRecorder({ clock, samples, events, read });
  const pass = (seconds: number, change: Partial<HistoryReading> = {}): void => {
    nowMs += seconds * 1000;
    state = { ...state, ...change };
    recorder.record();
  };
  return { samples, events, writeMs, pass };
}

test("a sample has only the figures of its own second", () => {
  const { samples, writeMs, pass } = setUp();
  writeMs.add(512);
  pass(1, { requests: 100, syncCount: 2, syncSumMs: 10, outstanding: 7 });
  writeMs.add(4);
  pass(1, { requests: 130, syncCount: 3, syncSumMs: 11, outstanding: 0 });
  pass(1);
  expect(samples.read(START, 3)).toEqual({
    requests: [100, 30, 0],
    write_p99_ms: [512, 4.5, null],
    sync_mean_ms: [5, 1, null],
    outstanding: [7, 0, 0],
  });
});

test("a standstill, a time without service and a reset of the counters leave gaps", () => {
  const { samples, pass } = setUp();
  pass(1, { requests: 10 });
  pass(3, { requests: 20 });
  pass(1, { isServing: false });
  pass(1, { isServing: true, requests: 1 });
  pass(1, { requests: 6 });
  expect(samples.read(START, 7)["requests"]).toEqual([10, null, null, null, null, null, 5]);
});

test("a value does not come back when the ring has gone round", () => {
  const { samples, pass } = setUp();
  pass(1, { requests: 10 });
  expect(samples.read(START + 900, 1)["requests"]).toEqual([null]);
});

test("faults, expired sessions and new members become events", () => {
  const { events, pass } = setUp();
  pass(1, { problems: ["disk-full"], expiredSessions: 2 });
  pass(1, { expiredSessions: 5, members: parseQuorumConfig(TWO) });
  pass(1, { expiredSessions: 6, problems: [] });
  pass(8, { members: parseQuorumConfig(`${TWO}\nserver.3=c:1:2:observer`) });
  expect(events.after(1)).toMatchObject([
    { kind: "problem", code: "disk-full", time_ms: (START + 1) * 1000 },
    { kind: "sessions_expired", count: 2 },
    { kind: "problem_over", code: "disk-full" },
    { kind: "stood_still", ms: 8000 },
    { kind: "members", voters: [1n, 2n], observers: [3n] },
    { kind: "sessions_expired", count: 4 },
  ]);
});

test("a server that stood still blames itself for the silence of the others", () => {
  let nowMs = 0;
  const events = new EventRing({ monotonicMs: () => nowMs, wallMs: () => nowMs });
  const role = { kind: "role", epoch: 1, leader: 3n, isHandOver: false } as const;
  const texts = (after: number) =>
    events.after(after).map((event) => {
      const fields = Object.entries(event).map(([name, value]) => [
        name,
        typeof value === "bigint" ? Number(value) : (value as unknown),
      ]);
      const reported: unknown = Object.fromEntries(fields);
      return formatEvent(reported, 3)?.[1];
    });
  const loss = { kind: "learner-lost", link: 1, sid: 2n, cause: "silent" } as const;
  events.addRole({ ...role, role: "leading", serving: true });
  events.heartbeat();
  nowMs += 1000;
  events.addLoss(loss);
  nowMs += 40_000;
  events.addLoss(loss);
  events.addRole({ ...role, role: "looking", serving: false, reason: "No quorum of followers" });
  for (let second = 0; second < 3; second++) {
    nowMs += 1000;
    events.heartbeat();
  }
  events.addRole({ ...role, role: "following", leader: 1n, serving: true });
  events.addRole({ ...role, role: "looking", serving: false, reason: "The leader is silent" });
  expect(texts(2)).toEqual([
    "Server 3 lost server 2: timed out",
    "Server 3 stalled for about 40 s",
    "Server 3 lost server 2: server 3 itself stalled",
    "Server 3 started an election: it stalled",
    "Server 3 follows server 1",
    "Server 3 started an election: the leader is silent (it followed server 1)",
  ]);
});

test("the ring keeps the last 1,000 events, and one for an election with many attempts", () => {
  const { events } = setUp();
  for (let count = 0; count < 1500; count++) events.add({ kind: "slow_syncs", count });
  expect(events.after(0)).toHaveLength(1000);
  const role = { kind: "role", epoch: 2, leader: 3n, isHandOver: false } as const;
  for (const serving of [true, false, false, false, true]) {
    events.addRole({ ...role, role: "following", serving });
  }
  expect(events.after(1501).map(({ kind }) => kind)).toEqual(["serving", "looking", "serving"]);
});
