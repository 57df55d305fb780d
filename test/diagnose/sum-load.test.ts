/** The load of an ensemble, from the counters of its members. */
import { expect, test } from "vitest";
import { failure } from "../../src/admin/member.ts";
import { parseCons, parseMntr, parseSrvr } from "../../src/admin/parse-words.ts";
import { formatLoad } from "../../src/cli/top/format-load.ts";
import type { Counters, LoadSample } from "../../src/diagnose/load/sample-load.ts";
import { sumLoad } from "../../src/diagnose/load/sum-load.ts";
import { readAnswer } from "../../src/admin/ask-admin.ts";

const refused = failure("notAllowed", "not allowed");

function sample(name: string, atMs: number, own: Partial<Counters>): LoadSample {
  const report = parseSrvr("Mode: follower\nOutstanding: 1")!;
  const value = { atMs, report, monitor: refused, traffic: refused, connections: null, ...own };
  return { member: { name, id: null, address: null }, counters: { ok: true, value } };
}

function counting(name: string, seconds: number, paths: string[]): LoadSample {
  const counts = { reads: 10, writes: 2, events: 4, bytes: 1000, errors: {} };
  const body = {
    seconds,
    exact: true,
    total: counts,
    paths: paths.map((path) => ({ path, ...counts })),
    sessions: [{ session_id_hex: `0x${name}`, address: "10.0.0.1", watches: 3, ...counts }],
    short_sessions: [],
  };
  return sample(name, 0, { traffic: readAnswer("traffic", body) });
}

function apache(name: string, atMs: number, count: number): LoadSample {
  const mntr = [
    `zk_cnt_my_app_read_per_namespace\t${count}`,
    `zk_sum_my_app_read_per_namespace\t${count * 10}`,
    `zk_write_per_namespace_count{key="my_app"}\t${count}.0`,
  ];
  const cons = ` /[::1]:4000[1](queued=0,recved=${count},sent=1,sid=0xff00000000000001,to=4000)`;
  return sample(name, atMs, {
    monitor: { ok: true, value: parseMntr(mntr.join("\n")) },
    connections: { ok: true, value: parseCons(`${cons}\n /1.2.3.4:5[0](queued=0,recved=1)\n`) },
  });
}

test("adds the paths of all servers, each by its own time", () => {
  const samples = [counting("a", 1, ["/x", "/y"]), counting("b", 2, ["/y"])];
  expect(sumLoad(samples, samples)).toMatchObject({
    total: { requests: 18, reads: 15, writes: 3, events: 6, bytes: 1500 },
    paths: [
      { path: "/y", reads: 15 },
      { path: "/x", reads: 10 },
    ],
    clients: [
      { session: "0xa", server: "a", reads: 10, watches: 3 },
      { session: "0xb", server: "b", reads: 5 },
    ],
    unknown: ["latencies: not allowed"],
  });
});

test("of ZooKeeper, adds the reads of all servers, but takes the writes once", () => {
  const at = (atMs: number, count: number) => ["a", "b"].map((name) => apache(name, atMs, count));
  const { paths, clients } = sumLoad(at(0, 100), at(2000, 140));
  expect(paths).toMatchObject([{ path: "/my_app", reads: 40, writes: 20, bytes: 400 }]);
  const client = { address: "[::1]", session: "0xff00000000000001", requests: 20, reads: null };
  expect(clients).toMatchObject([client, client]);
  expect(sumLoad(at(0, 100), at(2000, 5))).toMatchObject({ paths: [], clients: [] });
});

test("the text fits its height, and shows no control characters", () => {
  const samples = [
    counting(
      "a",
      1,
      Array.from({ length: 50 }, (_, at) => `/\x1b[2J\n${at}`),
    ),
  ];
  for (const view of ["both", "paths"] as const) {
    const lines = formatLoad(sumLoad(samples, samples), (_, text) => text, { view, lines: 20 });
    expect(lines).toHaveLength(20);
    expect(lines.join("")).not.toMatch(/\p{Cc}/u);
    expect(lines.at(-1)?.includes("10.0.0.1")).toBe(view === "both");
  }
});
