/**
 * Runs simulations of the operator from the command line:
 *
 *     node test/sim/operator/main.ts --seed 42 [--verbose] [--defect <name>]
 *     node test/sim/operator/main.ts --count 1000 [--from 1]
 *
 * `--healing` compares healing with waiting instead (`healing.ts`). `--rejections` also runs the real
 * reconciler with invalid specs (`rejections.ts`), as every 100th seed does by default. `--fleet`
 * upgrades several ensembles instead (`fleet.ts`).
 */
import { parseArgs } from "node:util";
import { Violation } from "../violation.ts";
import { defects } from "./defects.ts";
import { runFleet } from "./fleet.ts";
import { compareWithWaiting } from "./healing.ts";
import { runRejections } from "./rejections.ts";
import { runSimulation } from "./simulation.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    from: { type: "string", default: "1" },
    count: { type: "string", default: "1000" },
    defect: { type: "string" },
    fleet: { type: "boolean", default: false },
    healing: { type: "boolean", default: false },
    rejections: { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
  },
});

const print = values.verbose ? (line: string): void => console.log(line) : undefined;
const defect = defects.find(({ name }) => name === values.defect);
const first = Number(values.seed ?? values.from);
const count = values.seed === undefined ? Number(values.count) : 1;
const actions: Record<string, number> = {};
let failures = 0;
for (let seed = first; seed < first + count; seed += 1) {
  try {
    const request = { seed, ...defect, ...(print && { print }) };
    const alone = () =>
      values.healing ? compareWithWaiting(request) : runSimulation(request).actions;
    const counts = values.fleet ? runFleet(request) : alone();
    const troubles = values.rejections || seed % 100 === 0 ? await runRejections(seed) : {};
    for (const [kind, times] of Object.entries({ ...counts, ...troubles })) {
      actions[kind] = (actions[kind] ?? 0) + times;
    }
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    failures += 1;
    console.log(`seed ${seed}: ${error.message}`);
  }
}
console.log(`${count} seeds, ${failures} failed`, actions);
process.exitCode = failures > 0 ? 1 : 0;
