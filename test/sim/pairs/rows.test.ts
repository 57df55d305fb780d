import { expect, test } from "vitest";
import { findConfigKey } from "../../../src/config/keys/index.ts";
import { edited } from "../machine/substitution.ts";
import { WORKER_EDITS } from "../machine/worker-threads.ts";
import { CONDITIONS } from "./conditions.ts";
import { OPTION_NAMES, settingsOf } from "./options.ts";
import { coveringArray, type Row } from "./rows.ts";
import { WORKLOADS } from "./workloads.ts";

test("every two values of options, conditions and workloads meet in a row", () => {
  const factors = [
    Object.keys(CONDITIONS),
    Object.keys(WORKLOADS),
    ...OPTION_NAMES.map((name) => [name, `no ${name}`]),
  ];
  const valuesOf = ({ condition, workload, on }: Row): string[] => [
    condition,
    workload,
    ...OPTION_NAMES.map((name) => (on.includes(name) ? name : `no ${name}`)),
  ];
  const rows = coveringArray().map(valuesOf);
  const pairs = factors.flatMap((values, index) => {
    const later = factors.slice(index + 1).flat();
    return values.flatMap((one) => later.map((other) => [one, other]));
  });
  const unmet = pairs.filter((pair) => !rows.some((row) => pair.every((one) => row.includes(one))));
  // These pairs run only as the off side of the comparison of that option.
  expect(unmet).toEqual([
    ["throttled-neighbour", "no rateLimits"],
    ["full-memory", "no memoryGuard"],
  ]);
});

test("options set only keys that a server knows", () => {
  const keys = Object.keys(settingsOf(OPTION_NAMES).server);
  expect(keys.filter((key) => findConfigKey(key) === undefined)).toEqual([]);
});

test("the edits for simulated workers fit the sources", () => {
  for (const { file } of WORKER_EDITS) expect(() => edited(file, WORKER_EDITS)).not.toThrow();
});
