/** Persistent watches behind a slow reader or a slow command keep a limited backlog, and say so. */
import { Writable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { PendingRuns } from "../../../src/cli/shell/pending-runs.ts";
import { runCommand } from "../../../src/cli/shell/run-command.ts";
import type { WatchEvent } from "../../../src/client/index.ts";
import { StandardStreams } from "../../../src/system/process/standard-streams.ts";
import { EventType } from "../../../src/wire/index.ts";
import { notification, reply, statBytes } from "../../client/support/server-bytes.ts";
import { bench } from "./support/shell-bench.ts";

/** With such names, the backlog is full after about 3,700 events. */
const pathOf = (index: number): string => `/a/${"x".repeat(1000)}${index}`;
const pathsTo = (length: number): string[] => Array.from({ length }, (_, index) => pathOf(index));

/** Runs a command whose output is read only at `catchUp`. */
async function startStalled(line: string) {
  const { context, transport, timers, told } = await bench();
  const events: { event: string; path: string }[] = [];
  let isStalled = false;
  let release: (error?: Error) => void = () => undefined;
  const stdout = new Writable({
    write(chunk: Buffer, _, done) {
      if (chunk.includes('"event"')) events.push(JSON.parse(String(chunk)) as (typeof events)[0]);
      if (isStalled) release = done;
      else done();
    },
  }).on("error", () => undefined);
  const done = runCommand({ ...context, deps: { ...context.deps, stdout } }, line.split(" "));
  // Answers `addWatch`, and then the `exists` of `watch`.
  for (const body of [Buffer.alloc(0), statBytes()]) {
    await timers.settle();
    for (const { xid } of transport.last.takeRequests()) {
      transport.last.handlers.received(reply(xid, { body }));
    }
  }
  await timers.settle();
  told.length = 0;
  isStalled = true;
  return {
    done,
    events,
    told,
    stdout,
    async change(paths: readonly string[]) {
      for (const path of paths) {
        transport.last.handlers.received(notification(EventType.nodeDataChanged, path));
      }
      await timers.settle();
    },
    /** Reads up to the write that `isLast` accepts, and stalls in it. */
    async readUntil(isLast: () => boolean) {
      for (let count = 0; count < 10_000 && !isLast(); count++) {
        release();
        await nextTurn();
      }
    },
    async catchUp(error?: Error) {
      isStalled = false;
      release(error);
      await nextTurn();
    },
  };
}

describe.each(["watch --json -R /a", "addWatch --json /a"])("%s", (line) => {
  test("prints every event to a reader that is behind within the limit", async () => {
    const run = await startStalled(line);
    const paths = [...pathsTo(1500), ...pathsTo(1500)];
    await run.change(paths);
    await run.catchUp();
    expect(run.events.map(({ path }) => path)).toEqual(paths);
    expect(run.told).toEqual([]);
  });

  test("drops events beyond the limit, counts them, and marks the gap", async () => {
    const run = await startStalled(line);
    await run.change(pathsTo(20_000));
    expect(run.stdout.writableLength).toBeLessThan(4_002_000);
    await run.catchUp();
    await run.change(["/a/later"]);
    const kept = run.events.length - 2;
    expect(run.events.map(({ path }) => path)).toEqual([...pathsTo(kept), "/a", "/a/later"]);
    expect(run.events[kept]?.event).toBe("watchSet");
    expect(run.told).toEqual([
      "The reader of the output is too far behind; dropping events",
      `The reader has caught up. Events dropped: ${(20_000 - kept).toLocaleString("en-US")}`,
    ]);
  });

  test("does not report that a reader which has left has caught up", async () => {
    const run = await startStalled(line);
    await run.change(pathsTo(5000));
    await run.catchUp(new Error("write EPIPE"));
    expect(run.told).toEqual(["The reader of the output is too far behind; dropping events"]);
  });
});

test("watch marks the gap also if it reaches its count there", async () => {
  const run = await startStalled("watch --json -R --count 5000 /a");
  await run.change(pathsTo(5000));
  expect(await run.done).toBe(0);
  await run.catchUp();
  expect(run.events.at(-1)).toMatchObject({ event: "watchSet", path: "/a" });
});

test("the exit waits for a reader that stalls again at the mark of the gap", async () => {
  const run = await startStalled("watch --json -R --count 5000 /a");
  await run.change(pathsTo(5000));
  await run.done;
  const streams = new StandardStreams(run.stdout, new Writable());
  const unread = streams.flush().then(() => run.stdout.writableLength);
  await run.readUntil(() => run.events.at(-1)?.event === "watchSet");
  expect(run.events.at(-1)?.event).toBe("watchSet");
  await nextTurn();
  await run.catchUp();
  expect(await unread).toBe(0);
});

describe("PendingRuns", () => {
  const changed = (path: string): WatchEvent => ({ type: "nodeDataChanged", path });
  const resumed: WatchEvent = { type: "watchSet", path: "/a" };

  async function runsAfter(events: readonly WatchEvent[]) {
    const told: string[] = [];
    const pending = new PendingRuns("/a", (line) => told.push(line));
    for (const event of events) pending.add(event);
    pending.end();
    const runs: WatchEvent[] = [];
    for await (const event of pending.read()) runs.push(event);
    return { runs, told };
  }

  const changes = (length: number, znodes: number): WatchEvent[] =>
    Array.from({ length }, (_, index) => changed(`/a/${index % znodes}`));

  test("keeps a run for each of 100,000 znodes, however often they change", async () => {
    const { runs, told } = await runsAfter(changes(200_000, 100_000));
    expect([runs.length, told]).toEqual([100_000, []]);
  });

  test("replaces more runs by one that says so", async () => {
    expect(await runsAfter(changes(100_002, Infinity))).toEqual({
      runs: [resumed, changed("/a/100001")],
      told: ["The command is too far behind; one run with 'resumed' replaces 100,001 runs"],
    });
  });

  test("does not let a change of the watched znode hide a gap", async () => {
    expect((await runsAfter([resumed, changed("/a")])).runs).toEqual([resumed, changed("/a")]);
  });
});
