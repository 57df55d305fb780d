/**
 * Measures what a noisy team does to the p99 latency of a quiet one, beside ZooKeeper. Each
 * neighbour gets three new servers without rate limits, and warms them up with the same load. The
 * exit code is 1 if Ensemble cuts a client off.
 *
 *     npm run bench -- neighbours [--only multis,counts] [--side ours|apache|both] [--seconds 10]
 *                                 [--warm-up 20] [--follower shop,bank] [--cpu] [--apart]
 *                                 [--checkout DIR] [--folder DIR]
 *
 * The noisy team is `shop`, and the quiet one `bank`. They use the leader, except those that
 * `--follower` names. `--cpu` gives Ensemble's latencies in CPU time of the quiet team's server,
 * which depends less on other processes. `--apart` gives the quiet team servers of its own, which
 * shows what sharing the machine's cores and disk costs.
 * `--checkout` measures the last build of a checkout.
 */
import { parseArgs } from "node:util";
import { buildPackage, findBuiltPackage, type BuiltPackage } from "../built-package.ts";
import { describeMachine } from "../machine.ts";
import { formatShort, parseNumber } from "../numbers.ts";
import { formatMarkdown } from "../report.ts";
import { openWorkspace } from "../workspace.ts";
import { measure, type Trial } from "./measure.ts";
import { NEIGHBOURS } from "./neighbours.ts";
import { TEAMS } from "./sessions.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string", default: Object.keys(NEIGHBOURS).join() },
    side: { type: "string", default: "both" },
    seconds: { type: "string", default: "10" },
    "warm-up": { type: "string", default: "20" },
    follower: { type: "string" },
    cpu: { type: "boolean", default: false },
    apart: { type: "boolean", default: false },
    checkout: { type: "string" },
    folder: { type: "string" },
  },
});
if (!["ours", "apache", "both"].includes(values.side)) {
  throw new RangeError(`Cannot read --side: "${values.side}" is not ours, apache or both`);
}
if (values.cpu && values.side !== "ours") {
  throw new RangeError("Cannot compare CPU time with ZooKeeper's threads: add --side ours");
}
const chosen = values.only.split(",").map((name) => {
  const neighbour = NEIGHBOURS[name];
  if (neighbour === undefined)
    throw new RangeError(`Cannot read --only: "${name}" is no neighbour`);
  return { name, neighbour };
});
const atFollower = (values.follower?.split(",") ?? []).map((name) => {
  const team = TEAMS.find((known) => known === name);
  if (team === undefined) throw new RangeError(`Cannot read --follower: "${name}" is no team`);
  return team;
});
const settings = {
  measuredMs: parseNumber("--seconds", values.seconds, 0.1, 600) * 1000,
  warmUpMs: parseNumber("--warm-up", values["warm-up"], 0, 600) * 1000,
  atFollower,
  countsCpu: values.cpu,
  isApart: values.apart,
};

async function findProgram(): Promise<BuiltPackage | undefined> {
  if (values.side === "apache") return undefined;
  return values.checkout === undefined ? buildPackage() : findBuiltPackage(values.checkout);
}

/** Returns the cells for the quiet client's reads and writes, and the neighbour's rate. */
async function cellsOf(trial: Trial): Promise<string[]> {
  const format = (ms: number): string => (ms === Infinity ? "cut off" : formatShort(ms));
  try {
    const { readMs, writeMs, noisyPerSecond } = await measure(trial);
    if (readMs + writeMs === Infinity && trial.built !== undefined) process.exitCode = 1;
    return [format(readMs), format(writeMs), formatShort(noisyPerSecond)];
  } catch (error) {
    console.error(`neighbours: ${error instanceof Error ? error.message : String(error)}`);
    if (trial.built !== undefined) process.exitCode = 1;
    return ["failed", "failed", ""];
  }
}

const { folder, fileSystem } = openWorkspace(values.folder);
console.log((await describeMachine(fileSystem)).join("\n"));
const built = await findProgram();
const columns = ["read p99 ms", "write p99 ms", "neighbour's requests/s"];
const sides = [
  ...(built === undefined ? [] : [{ label: "Ensemble", built }]),
  ...(values.side === "ours" ? [] : [{ label: "ZK", built: undefined }]),
];
const table = [
  ["The neighbour", ...sides.flatMap(({ label }) => columns.map((name) => `${label} ${name}`))],
];
for (const { name, neighbour } of chosen) {
  const row = [neighbour.title];
  for (const side of sides)
    row.push(...(await cellsOf({ ...settings, name, neighbour, folder, built: side.built })));
  table.push(row);
  console.log(row.join(" | "));
}
console.log(`\n${formatMarkdown(table)}`);
process.exit();
