/** The readiness probe and the replica agree on when a disk is stalled. */
import { afterEach, expect, test, vi } from "vitest";
import { diskCause } from "../../../src/server/admin/disk-checks.ts";
import { DiskQueue } from "../../../src/server/replica/disk-queue.ts";

afterEach(() => vi.useRealTimers());

test.each([
  ["at the limit", 0, 4000],
  ["a quarter of the limit after a pause of the process", 9000, 10_000],
])("a hanging fsync counts as a stall %s", (_, pauseMs, stalledAtMs) => {
  vi.useFakeTimers();
  const storage = { saveCurrentEpoch: () => new Promise(() => undefined) };
  const queue = new DiskQueue({ storage, diskStallLimitMs: 4000 } as never, {} as never);
  const verdicts = () => [queue.isStalled, diskCause(queue.condition)?.code];
  queue.push([{ kind: "current-epoch", epoch: 1, seq: 1 }]);
  vi.advanceTimersByTime(pauseMs);
  for (let ageMs = pauseMs; ageMs < stalledAtMs; ageMs += 100) {
    expect(verdicts()).toEqual([false, undefined]);
    queue.tick();
    vi.advanceTimersByTime(100);
  }
  expect(verdicts()).toEqual([true, "disk-stalled"]);
});
