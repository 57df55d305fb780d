/** The pace of the removal of empty containers, and its backlog, with a fake clock. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { NodeReaper } from "../../../src/server/requests/node-reaper.ts";
import { JuteReader } from "../../../src/wire/index.ts";

const EMPTY = { childCount: 0, cversion: 1, mtimeMs: 0, ephemeralOwner: -(2n ** 63n) };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function start(perMinuteMax: number) {
  const [paths, metrics] = [new Set<string>(), { reaperBacklog: 0 }];
  const replica = {
    isServing: true,
    peer: { leader: { nextZxid: 1n } },
    tree: {
      reapablePaths: paths,
      lastProcessedZxid: 1n,
      getNode: (path: string) => (paths.has(path) ? EMPTY : undefined),
    },
    propose: ({ body }: { body: Buffer }) => paths.delete(new JuteReader(body).readString()!),
  };
  const clock = { monotonicMs: () => Date.now(), wallMs: () => Date.now() };
  new NodeReaper(replica as never, {
    clock,
    metrics,
    perMinuteMax,
    checkIntervalMs: 60_000,
    unusedMsMax: 0,
  }).start();
  const add = (count: number) => {
    for (let at = 0; at < count; at++) paths.add(`/${Date.now()}-${at}`);
  };
  return { replica, paths, metrics, add };
}

test("without a rate, a minute's containers are gone a second after the scan", () => {
  const { paths, metrics, add } = start(Infinity);
  add(30_000);
  vi.advanceTimersByTime(61_000);
  expect([paths.size, metrics.reaperBacklog]).toEqual([0, 0]);
});

test("with a rate, each scan adds to the backlog, until the server no longer leads", () => {
  const { replica, paths, metrics, add } = start(3000);
  for (let minute = 0; minute < 2; minute++) {
    add(10_000);
    vi.advanceTimersByTime(61_000);
  }
  expect([paths.size, metrics.reaperBacklog]).toEqual([16_899, 16_899]);
  replica.isServing = false;
  vi.advanceTimersByTime(20);
  expect(metrics.reaperBacklog).toBe(0);
});
