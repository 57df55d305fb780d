/** Checks the examples in `manifests/` against the schema and against the members' own settings. */
import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parseEnsemble } from "../../src/operator/index.ts";

const FILES = ["manifests/quickstart.yaml", ...globSync("manifests/examples/*.yaml").sort()].filter(
  (file) => /^kind: Ensemble$/mu.test(readFileSync(file, "utf8")),
);

test.each(FILES)("%s is a valid Ensemble that starts with a comment", (file) => {
  const [text = ""] = readFileSync(file, "utf8").split("\n---\n");
  expect(text).toMatch(/^# [A-Z]/u);
  expect(() => parseEnsemble(text, file)).not.toThrow();
});
