/**
 * Prints the result of a CI run: `node .ci/sum.ts FOLDER [--step NAME] [EXCUSED FILE...]`.
 * `steps.sh` has written the folder. Its `steps.tsv` has a line for each step, and a subfolder of
 * the step's name has the reports of its suites. The last line printed is always
 * "N passed, N failed". The exit code is 1 if anything failed or did not run.
 */

import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { addUp, listSlowest, type FileReport, type Step } from "./add-up.ts";

const SLOWEST = 20;

const { values, positionals } = parseArgs({
  options: { step: { type: "string" } },
  allowPositionals: true,
});
const [folder, ...excused] = positionals;
if (folder === undefined) throw new Error("Cannot add up: name the folder of the reports");

const steps = readFileSync(join(folder, "steps.tsv"), "utf8")
  .split("\n")
  .filter((line) => line !== "")
  .map((line): Step => {
    const [name = "", exitCode = "", seconds = "", suites = "", command = ""] = line.split("\t");
    const wanted = suites === "-" ? [] : suites.split(",").map((suite) => join(name, suite));
    const found = globSync(`${name}/*.json`, { cwd: folder }).map((file) =>
      file.replace(/\.json$/u, ""),
    );
    return {
      name,
      command,
      exitCode: exitCode === "off" ? null : Number(exitCode),
      seconds: Number(seconds),
      suites: [...new Set([...wanted, ...found])],
    };
  })
  .filter(({ name }) => name === (values.step ?? name));

const reports = new Map<string, FileReport[]>();
for (const suite of steps.flatMap((step) => step.suites)) {
  const file = join(folder, `${suite}.json`);
  if (existsSync(file)) reports.set(suite, JSON.parse(readFileSync(file, "utf8")) as FileReport[]);
}

const total = addUp(steps, reports, excused);
const slowest = listSlowest(reports, SLOWEST);
if (slowest.length > 0) console.log(["", "The slowest files:", ...slowest].join("\n"));
console.log(["", ...total.lines].join("\n"));
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 ? 0 : 1;
