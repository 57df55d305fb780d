import { expect, test } from "vitest";
import { FlightWindow } from "../../../src/server/accounts/flight-window.ts";

function write(window: FlightWindow, bytes: number, latencyMs: number, times = 40): void {
  for (let count = 0; count < times; count++) {
    window.launching(1000 * count);
    window.changed(0, bytes);
    window.answering(1000 * count + latencyMs);
    window.changed(bytes, 0);
  }
}

test.each([
  ["grows by the latency of small writes", 300, 20, 28],
  ["grows by 50 ms at most", 300, 400, 58],
  ["ignores the latency of large writes", 500_000, 20, 8],
])("the window %s", (_, bytes, latencyMs, windowMs) => {
  const window = new FlightWindow();
  write(window, bytes, latencyMs);
  expect(window.partMs(8)).toBeCloseTo(windowMs);
});

test("the window ignores a small write that waits behind others", () => {
  const window = new FlightWindow();
  window.launching(0);
  window.changed(0, 500_000);
  write(window, 300, 20);
  expect(window.partMs(8)).toBe(8);
});

test("the window ignores a few slow commits", () => {
  const window = new FlightWindow();
  write(window, 300, 1);
  write(window, 300, 400, 3);
  expect(window.partMs(8)).toBe(9);
});

test("only busy accounts divide the window", () => {
  const window = new FlightWindow();
  window.changed(0, 500_000);
  window.changed(0, 300);
  expect(window.partMs(8)).toBe(8);
  window.changed(300, 500_000);
  expect(window.partMs(8)).toBe(4);
  window.changed(500_000, 0);
  expect(window.partMs(8)).toBe(8);
});
