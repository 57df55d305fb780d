/** Tests of the sum of a CI run. Whatever goes wrong, the sum must show at least one failure. */

import { expect, test } from "vitest";
import { addUp, listSlowest, type FileReport, type Step } from "../../.ci/add-up.ts";

const step: Step = { name: "test", command: "npm test", exitCode: 0, seconds: 9, suites: ["unit"] };

function unit(...files: Partial<FileReport>[]): Map<string, FileReport[]> {
  const passing = { name: "x.test.ts", seconds: 1, passed: 2, failures: [], skipped: [] };
  return new Map([["unit", files.map((file) => ({ ...passing, ...file }))]]);
}

test("addUp() sums the counts of the files, and names the failed tests", () => {
  expect(addUp([{ ...step, exitCode: 1 }], unit({}, { failures: ["t1: no"] }))).toEqual({
    passed: 4,
    failed: 1,
    lines: ["test: 4 passed, 1 failed, in 9 s", "  FAILED x.test.ts: t1: no"],
  });
});

test("addUp() counts a suite without a report as a failure", () => {
  const steps = [{ ...step, suites: ["unit", "sim"] }];
  expect(addUp(steps, unit({}))).toMatchObject({ passed: 2, failed: 1 });
});

test("addUp() counts a file that the command names and that has no report as a failure", () => {
  const steps = [{ ...step, command: "vitest run x.test.ts gone.test.ts" }];
  expect(addUp(steps, unit({})).lines).toEqual([
    "test: 2 passed, 1 failed, in 9 s",
    "  DID NOT RUN: gone.test.ts",
  ]);
});

test("addUp() counts a skipped test as a failure, unless the caller has named its file", () => {
  const reports = unit({ skipped: ["needs root"] });
  expect(addUp([step], reports, ["other.test.ts"])).toMatchObject({ passed: 2, failed: 1 });
  expect(addUp([step], reports, ["x.test.ts"])).toEqual({
    passed: 2,
    failed: 0,
    lines: ["test: 2 passed, 0 failed, in 9 s", "  SWITCHED OFF x.test.ts: needs root"],
  });
});

test("addUp() names a step that the caller has switched off, and wants no report of it", () => {
  const off = { ...step, name: "cluster", exitCode: null, suites: ["cluster"] };
  expect(addUp([step, off], unit({}))).toEqual({
    passed: 2,
    failed: 0,
    lines: ["test: 2 passed, 0 failed, in 9 s", "cluster: SWITCHED OFF"],
  });
});

test("addUp() counts a failed command as a failure even if its tests passed", () => {
  expect(addUp([{ ...step, exitCode: 1 }], unit({}))).toMatchObject({ passed: 2, failed: 1 });
});

test("addUp() counts a run without tests as a failure", () => {
  expect(addUp([], new Map())).toMatchObject({ passed: 0, failed: 1 });
  expect(addUp([{ ...step, exitCode: null }], new Map())).toMatchObject({ passed: 0, failed: 1 });
});

test("addUp() wants no test of a run that has only checks, but of one that has a suite", () => {
  expect(addUp([{ ...step, suites: [] }], new Map())).toMatchObject({ passed: 0, failed: 0 });
  expect(addUp([step], unit())).toMatchObject({ passed: 0, failed: 1 });
});

test("listSlowest() begins with the slowest file", () => {
  const reports = unit({ name: "a", seconds: 2 }, { name: "b", seconds: 61.7 }, { name: "c" });
  expect(listSlowest(reports, 2)).toEqual(["    62 s  b", "     2 s  a"]);
});
