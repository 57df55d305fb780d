/** Progress of commands that take long, as a terminal, a program and a plain log see it. */
import { PassThrough, Writable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { drill } from "../../src/backup/maintenance/drill.ts";
import { watchStore } from "../../src/cli/backup/watch-store.ts";
import { Output } from "../../src/cli/shared/output/output.ts";
import { ArchivedHistory, START_MS } from "../backup/support/archived-history.ts";

/** Runs a drill with a clock that moves on by a second at each look. */
async function drillOn(isTTY: boolean, json: boolean): Promise<{ err: string; out: string[] }> {
  const history = new ArchivedHistory();
  history.create("/a", 1);
  await history.addBase();
  history.create("/b", 2);
  await history.addSegment(2, 2);
  let nowMs = 0;
  let err = "";
  const out: string[] = [];
  const streamInto = (take: (text: string) => void): Writable =>
    new Writable({
      write: (chunk: Buffer, _, done) => {
        take(chunk.toString());
        done();
      },
    });
  const deps = {
    clock: { monotonicMs: () => (nowMs += 1000), wallMs: () => START_MS },
    env: {},
    stdout: streamInto((text) => out.push(text)),
    stderr: Object.assign(
      streamInto((text) => (err += text)),
      { isTTY },
    ),
  };
  await watchStore(history.store, new Output({ json }, deps), (store) =>
    drill(store, "demo", { nowMs: START_MS }),
  );
  return { err, out };
}

test("a terminal has a line that updates itself and is gone at the end", async () => {
  const { err, out } = await drillOn(true, false);
  expect(err).toMatch(/\r\u001b\[K\d+ objects read, [\d.]+ k?B; [\d.]+ k?B written\r/u);
  expect(err.endsWith("\r\u001b[K")).toBe(true);
  expect(out).toEqual([]);
});

test("--json has lines whose figures only grow", async () => {
  const { err, out } = await drillOn(true, true);
  const lines = err.trim().split("\n");
  const read = lines.map((line) => (JSON.parse(line) as { bytesRead: number }).bytesRead);
  expect(read.length).toBeGreaterThan(2);
  expect(read).toEqual(read.toSorted((left, right) => left - right));
  expect(out).toEqual([]);
});

test("a log has a plain line every few seconds", async () => {
  const { err, out } = await drillOn(false, false);
  expect(err).toMatch(/^(\d+ objects read, [\w .;]+\n){1,3}$/u);
  expect(out).toEqual([]);
});

test("the stall timeout counts from the last traffic, and silent work shows its time", async () => {
  vi.useFakeTimers({
    toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date"],
  });
  onTestFinished(() => void vi.useRealTimers());
  const stderr = new PassThrough({ encoding: "utf8" });
  const clock = { monotonicMs: () => Date.now(), wallMs: () => 0 };
  const output = new Output({}, { clock, env: {}, stdout: stderr, stderr });
  const run = (pauseMs: number) =>
    watchStore(
      new ArchivedHistory().store,
      output,
      async (store) => {
        for (const name of ["a", "b", "c"]) {
          vi.advanceTimersByTime(pauseMs);
          await store.create(name, [Buffer.of(1)]);
        }
      },
      "10s",
    );
  await output.progress.during("Restoring", run(9000));
  expect(stderr.read()).toMatch(/^Restoring {2}\d/mu);
  await expect(run(11_000)).rejects.toThrow("No progress for 10 s");
});
