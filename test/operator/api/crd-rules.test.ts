/** The API server rejects a whole CRD if one of its validation rules does not compile. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { load } from "js-yaml";

const CRDS = join(import.meta.dirname, "../../../crds");

test("every validation rule of the CRDs refers to the validated value", () => {
  const rules: string[] = [];
  for (const name of readdirSync(CRDS).filter((file) => file.endsWith(".yaml"))) {
    JSON.stringify(load(readFileSync(join(CRDS, name), "utf8")), (key, value: unknown) => {
      if (key === "rule" && typeof value === "string") rules.push(value);
      return value;
    });
  }
  expect(rules).not.toEqual([]);
  expect(rules.filter((rule) => !/\bself\b/u.test(rule))).toEqual([]);
});
