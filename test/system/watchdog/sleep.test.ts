/** The watchdog after a jump of the clocks, without a further word from the holder. */
import os from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { readOffsets } from "../../../src/system/sleep-clock.ts";
import { Watchdog, type Outcome } from "../../../src/system/watchdog/index.ts";
import { machineClock } from "../../../src/system/watchdog/messages.ts";

const HOUR_MS = 3_600_000;

test.each([
  ["a sleep through the lease kills the command", HOUR_MS, "60", { kind: "stopped" }],
  ["a step of the wall clock does not", 0, "0.3", { kind: "exited", exitCode: 0 }],
])("%s", async (_, sleptMs, seconds, outcome) => {
  const ended = Promise.withResolvers<Outcome>();
  const watchdog = new Watchdog(
    (report) => report.type === "ended" && ended.resolve(report.outcome),
  );
  const offsets = readOffsets(machineClock);
  const lease = { offsets, confirmedMs: machineClock.monotonicMs(), timeoutMs: HOUR_MS };
  watchdog.handle({
    type: "start",
    command: ["sleep", seconds],
    env: process.env,
    descriptors: [],
    lease,
  });
  const { uptime } = os;
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(os, "uptime").mockImplementation(() => uptime() + sleptMs / 1000);
  vi.spyOn(machineClock, "wallMs").mockImplementation(() => Date.now() + HOUR_MS);
  // This renewal has waited in the pipe since before the jump.
  watchdog.handle({ type: "renew", lease });
  expect(await ended.promise).toEqual(outcome);
});
