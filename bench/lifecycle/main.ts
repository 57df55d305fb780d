/**
 * Measures the life cycle of a large ensemble under 2 MB/s of writes, beside ZooKeeper. Needs root
 * and cgroup v1. Exits with 1 if a step fails, but not for a missed target.
 *
 *     npm run bench -- lifecycle [options]
 *
 *     --nodes 0,1e6,1e7    tree sizes; 0 is the reference for the failover pause
 *     --node-bytes 300     average size of a znode in the snapshot
 *     --rounds 3           one number, or one for each size
 *     --side ours,apache   the systems
 *     --steps LIST         start, steady, join, failover, restart, snapshot, backup, verify, restore;
 *                          all by default. The steps that they depend on also run
 *     --voters 3           with 1, an observer joins and there is no failover,
 *                          so only two servers must fit in memory
 *     --timeout 600        seconds after which a step fails
 *     --built DIR          measures that checkout as it was last built
 */
import { rm } from "node:fs/promises";
import { totalmem } from "node:os";
import path from "node:path";
import { parseArgs } from "node:util";
import { toError } from "../../src/base/index.ts";
import { whyNoMemoryCgroup } from "../../test/support/memory-cgroup.ts";
import { buildPackage, findBuiltPackage } from "../built-package.ts";
import { describeMachine } from "../machine.ts";
import { formatMebibytes, formatShort, parseCount } from "../numbers.ts";
import { SideName } from "../side.ts";
import { openWorkspace } from "../workspace.ts";
import { LifeCycle, STEPS, limitBytesOf, type Step } from "./life-cycle.ts";
import { Results, TABLE_HEAD, formatRow } from "./results.ts";
import { OVERHEAD_BYTES, compressAlone, writeSourceTree, type SourceTree } from "./source-tree.ts";

const ALL_STEPS = Object.keys(STEPS) as Step[];

function parseChoices<T extends string>(option: string, text: string, choices: readonly T[]): T[] {
  return text.split(",").map((word) => {
    if (choices.includes(word as T)) return word as T;
    throw new RangeError(`Cannot read ${option}: "${word}" is not one of ${choices.join(", ")}`);
  });
}

function withDependencies(step: Step | null): Step[] {
  return step === null ? [] : [...withDependencies(STEPS[step]), step];
}

const { values } = parseArgs({
  options: {
    nodes: { type: "string", default: "0,1e6,1e7" },
    "node-bytes": { type: "string", default: "300" },
    rounds: { type: "string", default: "3" },
    side: { type: "string", default: "ours,apache" },
    steps: { type: "string", default: ALL_STEPS.join() },
    voters: { type: "string", default: "3" },
    timeout: { type: "string", default: "600" },
    built: { type: "string" },
  },
});
const sizes = values.nodes.split(",").map((text) => parseCount("--nodes", text, 0, 1e8));
const nodeBytes = parseCount("--node-bytes", values["node-bytes"], OVERHEAD_BYTES, 500_000);
const rounds = values.rounds.split(",").map((text) => parseCount("--rounds", text, 1, 100));
const sides = parseChoices("--side", values.side, Object.values(SideName));
const wanted = parseChoices("--steps", values.steps, ALL_STEPS).flatMap(withDependencies);
const voters = parseCount("--voters", values.voters, 1, 3);
if (voters !== 1 && voters !== 3) throw new RangeError("Cannot read --voters: expected 1 or 3");
const timeoutMs = 1000 * parseCount("--timeout", values.timeout, 1, 86_400);
const problem = whyNoMemoryCgroup();
if (problem !== null) throw new Error(`This benchmark needs root and cgroup v1: ${problem}`);

const { folder, fileSystem } = openWorkspace();
const built = values.built === undefined ? await buildPackage() : findBuiltPackage(values.built);
const shared = { voters, built, timeoutMs, folder: path.join(folder, "servers") } as const;
const results = new Results();

function stepsOf(side: SideName, nodes: number): Step[] {
  return ALL_STEPS.filter((step) => {
    if (!wanted.includes(step) || (step === "failover" && voters === 1)) return false;
    if (nodes === 0) return side === "ours" && withDependencies("failover").includes(step);
    return side === "ours" || !withDependencies(step).includes("backup");
  });
}

/** Returns the steps that have succeeded. */
async function runRound(side: SideName, source: SourceTree): Promise<Step[]> {
  const cycle = await LifeCycle.layOut({ ...shared, side, source });
  const limitBytes = limitBytesOf(side, source);
  const done: Step[] = [];
  for (const step of stepsOf(side, source.nodes)) {
    const row = { side, nodes: source.nodes, step };
    const needed = STEPS[step];
    const servers = Math.max(2, voters) - (step === "join" ? 0 : 1);
    if (needed !== null && !done.includes(needed)) {
      console.log(formatRow(row, `skipped: needs ${needed}`));
    } else if (servers * limitBytes > totalmem()) {
      const memory = `${servers} × ${formatMebibytes(limitBytes)} MiB`;
      console.log(formatRow(row, `skipped: needs ${memory} of memory; see --voters`));
    } else {
      try {
        const measured = await cycle[step]();
        results.add(row, measured);
        done.push(step);
        console.log(formatRow(row, measured) + (step === "restore" ? " equals the source" : ""));
      } catch (error) {
        process.exitCode = 1;
        console.log(formatRow(row, `FAILED: ${toError(error).message}`));
      }
    }
  }
  await cycle.dispose();
  return done;
}

console.log(
  [...(await describeMachine(fileSystem)), `Voters: ${voters}`, "", TABLE_HEAD].join("\n"),
);
for (const [index, nodes] of sizes.entries()) {
  const source = await writeSourceTree(folder, { nodes, nodeBytes });
  for (let round = 0; round < (rounds[index] ?? rounds.at(-1) ?? 1); round++) {
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      if (!(await runRound(side, source)).includes("backup")) continue;
      const row = { side, nodes, step: "compress" } as const;
      const { cpuSeconds, ratio } = await compressAlone(source.file);
      results.add(row, { cpuSeconds });
      console.log(`${formatRow(row, { cpuSeconds })} ratio ${formatShort(ratio)}`);
    }
  }
  await rm(source.file);
}
console.log(["", "Medians", "", TABLE_HEAD, ...results.formatMedians()].join("\n"));
console.log(["", "Targets", "", ...results.formatTargets()].join("\n"));
