/** A lease across a sleep of the machine, which advances the uptime but not the monotonic clock. */
import os from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { FakeTimers } from "../support/fake-timers.ts";
import { TIMEOUT_MS, openClient } from "./support/fake-client.ts";

async function holder() {
  const timers = new FakeTimers();
  let sleptMs = 0;
  const uptime = vi
    .spyOn(os, "uptime")
    .mockImplementation(() => (timers.monotonicMs() + sleptMs) / 1000);
  onTestFinished(() => uptime.mockRestore());
  const { client, transport } = await openClient("a", { timers });
  await timers.advance(0);
  transport.last.accept();
  const sleep = (ms: number) => {
    sleptMs += ms;
    timers.originMs += ms;
  };
  return { client, timers, sleep, signal: client.sessionSignal };
}

test.each([0, -3_600_000])(
  "it has ended on waking up, with a clock step of %i ms",
  async (stepMs) => {
    const { client, timers, sleep } = await holder();
    sleep(TIMEOUT_MS);
    timers.originMs += stepMs;
    expect(client.sessionSignal.aborted).toBe(true);
  },
);

test("its signal aborts within a second, unasked", async () => {
  const { timers, sleep, signal } = await holder();
  sleep(TIMEOUT_MS);
  await timers.advance(1000);
  expect(signal.aborted).toBe(true);
});

test("a short sleep only ages it", async () => {
  const { client, timers, sleep } = await holder();
  sleep(2000);
  expect(timers.monotonicMs() - client.sessionConfirmedMs).toBe(2000);
  expect(client.sessionSignal.aborted).toBe(false);
});

test.each([3_600_000, -3_600_000])("a clock step of %i ms alone costs nothing", async (stepMs) => {
  const { client, timers } = await holder();
  timers.originMs += stepMs;
  expect(timers.monotonicMs() - client.sessionConfirmedMs).toBe(0);
  expect(client.sessionSignal.aborted).toBe(false);
});
