/**
 * Runs simulations of archives from the command line:
 *
 *     npm run sim:archives -- --seed 42 [--verbose]
 *     npm run sim:archives -- --count 1000 [--from 1] [--defect <name>] [--packs]
 *
 * With a defect, it ends at the first seed that notices it. `--packs` packs even short listings.
 */
import { parseArgs } from "node:util";
import { plantEdits } from "../machine/substitution.ts";
import { Violation } from "../violation.ts";
import { defects } from "./defects.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    from: { type: "string", default: "1" },
    count: { type: "string", default: "200" },
    defect: { type: "string" },
    packs: { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
  },
});

const defect = defects.find(({ name }) => name === values.defect);
if (values.defect !== undefined && defect === undefined) {
  const names = defects.map(({ name }) => name).join(", ");
  throw new Error(`--defect is '${values.defect}': expected ${names}`);
}
plantEdits(defect?.edits ?? []);
const { runSimulation } = await import("./simulation.ts");
const { PACKING } = await import("../../../src/backup/archive/segment-packs.ts");
if (values.packs) Object.assign(PACKING, { looseMax: 4, looseMin: 1, size: 3 });

const print = values.verbose ? (line: string): void => console.log(line) : undefined;
const first = Number(values.seed ?? values.from);
const count = values.seed === undefined ? Number(values.count) : 1;
const steps: Record<string, number> = {};
let failures = 0;
for (let seed = first; seed < first + count; seed += 1) {
  try {
    for (const [kind, times] of Object.entries(await runSimulation(seed, print))) {
      steps[kind] = (steps[kind] ?? 0) + times;
    }
  } catch (error) {
    if (!(error instanceof Violation)) throw new Error(`Seed ${seed} has failed`, { cause: error });
    failures += 1;
    console.log(`seed ${seed}: ${error.message}`);
    if (defect !== undefined) break;
  }
}
console.log(`${count} seeds, ${failures} failed`, JSON.stringify(steps));
process.exitCode = failures === 0 ? 0 : 1;
