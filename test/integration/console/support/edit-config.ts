import { readFileSync, writeFileSync } from "node:fs";
import type { TestEnsemble } from "../../../support/ensemble/test-ensemble.ts";

/** Appends `key=value` lines to a member's zoo.cfg, in place of those with the same keys. */
export function editConfig(ensemble: TestEnsemble, id: number, ...lines: string[]): void {
  const file = ensemble.member(id).zooCfgPath;
  const keys = new Set(lines.map((line) => line.split("=")[0]));
  const before = readFileSync(file, "utf8").trimEnd().split("\n");
  const kept = before.filter((line) => !keys.has(line.split("=")[0]));
  writeFileSync(file, [...kept, ...lines, ""].join("\n"));
}
