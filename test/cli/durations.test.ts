/** The duration syntax of options. */
import { expect, test } from "vitest";
import { findAmbiguousUnit, parseRetention } from "../../src/base/index.ts";
import { readMs } from "../../src/cli/shared/option-values.ts";

const DAY_MS = 86_400_000;

test("a timeout takes units, and a bare number is milliseconds", () => {
  const values = ["5", "3600000ms", "5s", "1m30s", "999999999"].map((text) => readMs("-t", text));
  expect(values).toEqual([5, 3_600_000, 5000, 90_000, 999_999_999]);
});

test.each(["", "0", "0s", "-5", "5x", "1mo", "25d", "1000000000"])("'%s' is no timeout", (text) => {
  expect(() => readMs("-t", text)).toThrow("expected milliseconds or a duration");
});

test.each([
  ["6m", 360_000, true],
  ["6 m", 360_000, true],
  ["6m2d", 360_000 + 2 * DAY_MS, true],
  ["1m30s", 90_000, false],
  ["1h30m", 5_400_000, false],
  ["6min", 360_000, false],
  ["6ms", 6, false],
  ["6mo", 186 * DAY_MS, false],
  ["1 month 2d", 33 * DAY_MS, false],
  ["6mon", undefined, false],
  ["1.5mo", undefined, false],
  ["10001mo", undefined, false],
  ["6", undefined, false],
])("the retention '%s' is %s ms; ambiguous: %s", (text, ms, isAmbiguous) => {
  expect([parseRetention(text), findAmbiguousUnit("--keep", text) !== null]).toEqual([
    ms,
    isAmbiguous,
  ]);
});
