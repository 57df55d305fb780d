/**
 * Measures work that comes all at once, beside ZooKeeper: the processor time of the servers, the
 * longest turn, and the longest wait of a write. The exit code is 1 if Ensemble loses a leader or a
 * live session. `operations` and `reports` measure the longest turn of each one, without ZooKeeper.
 *
 *     npm run bench -- stampedes [--only expiry,close] [--times 1,10] [--side ours|apache|both]
 *                                [--checkout DIR] [--folder DIR]
 *
 * `--times` multiplies the usual sizes. `--checkout` measures the last build of a checkout.
 */
import { parseArgs } from "node:util";
import { buildPackage, findBuiltPackage, type BuiltPackage } from "../built-package.ts";
import { describeMachine } from "../machine.ts";
import { formatCount, formatShort, parseNumber } from "../numbers.ts";
import { formatMarkdown } from "../report.ts";
import { openWorkspace } from "../workspace.ts";
import { FAILED, USUAL_SESSIONS, timeEach, type Survey } from "./each-turn.ts";
import { measure, type Trial } from "./measure.ts";
import { OPERATION_ITEMS } from "./operations.ts";
import { REPORT_ITEMS } from "./reports.ts";
import { STAMPEDES } from "./stampedes.ts";

const SURVEYS = { operations: OPERATION_ITEMS, reports: REPORT_ITEMS };

const { values } = parseArgs({
  options: {
    only: { type: "string", default: Object.keys({ ...STAMPEDES, ...SURVEYS }).join() },
    times: { type: "string", default: "1,10" },
    side: { type: "string", default: "both" },
    checkout: { type: "string" },
    folder: { type: "string" },
  },
});
if (!["ours", "apache", "both"].includes(values.side)) {
  throw new RangeError(`Cannot read --side: "${values.side}" is not ours, apache or both`);
}
const factors = values.times.split(",").map((text) => parseNumber("--times", text, 0.01, 100));
const names = values.only.split(",");
const surveys = Object.entries(SURVEYS).filter(([name]) => names.includes(name));
const chosen = names
  .filter((name) => !(name in SURVEYS))
  .map((name) => {
    const stampede = STAMPEDES[name];
    if (stampede === undefined)
      throw new RangeError(`Cannot read --only: "${name}" is no stampede`);
    return { name, stampede };
  });

function sizesOf(usual: number): number[] {
  return factors.map((factor) => Math.ceil(factor * usual));
}

/** Returns a table with a row for each item, and a column for each size. */
async function timeSurvey(name: string, survey: Survey, built: BuiltPackage): Promise<string[][]> {
  const sizes = sizesOf(USUAL_SESSIONS);
  const rows = new Map<string, string[]>();
  for (const size of sizes) {
    for (const [item, cell] of await timeEach(survey, { size, built, folder })) {
      rows.set(item, [...(rows.get(item) ?? [item]), cell]);
      if (cell === FAILED) process.exitCode = 1;
    }
  }
  const head = [name, ...sizes.map((size) => `Turn ms at ${formatCount(size)} sessions`)];
  return [head, ...rows.values()];
}

async function findProgram(): Promise<BuiltPackage | undefined> {
  if (values.side === "apache") return undefined;
  return values.checkout === undefined ? buildPackage() : findBuiltPackage(values.checkout);
}

/** Returns the cells for processor time, wait and turn. */
async function cellsOf(trial: Trial): Promise<string[]> {
  const format = (ms: number | undefined): string => (ms === undefined ? "" : formatCount(ms));
  try {
    const { cpuSeconds, waitMs, turnMs } = await measure(trial);
    if (waitMs === Infinity && trial.built !== undefined) process.exitCode = 1;
    return [
      formatShort(cpuSeconds),
      waitMs === Infinity ? "cut off" : format(waitMs),
      format(turnMs),
    ];
  } catch (error) {
    console.error(`stampedes: ${error instanceof Error ? error.message : String(error)}`);
    if (trial.built !== undefined) process.exitCode = 1;
    return ["failed"];
  }
}

const { folder, fileSystem } = openWorkspace(values.folder);
console.log((await describeMachine(fileSystem)).join("\n"));
const built = await findProgram();
const table = [["Stampede", "Size", "CPU s", "ZK CPU s", "Turn ms", "Wait ms", "ZK wait ms"]];
for (const { name, stampede } of chosen) {
  for (const size of sizesOf(stampede.size)) {
    const trial = { stampede, size, folder, built };
    const [cpu = "", wait = "", turn = ""] = built === undefined ? [] : await cellsOf(trial);
    const [zkCpu = "", zkWait = ""] =
      values.side === "ours" ? [] : await cellsOf({ ...trial, built: undefined });
    const row = [name, `${formatCount(size)} ${stampede.unit}`, cpu, zkCpu, turn, wait, zkWait];
    table.push(row);
    console.log(row.join(" | "));
  }
}
if (chosen.length > 0) console.log(`\n${formatMarkdown(table)}`);
for (const [name, survey] of surveys) {
  if (built !== undefined)
    console.log(`\n${formatMarkdown(await timeSurvey(name, survey, built))}`);
}
process.exit();
