/**
 * Runs whole servers with unequal files of tenants. Exits with 1 if a seed failed.
 *
 *     npm run sim:tenants -- --seed 42 [--verbose]
 *     npm run sim:tenants -- --seeds 100 [--from 1] [--defect NAME]
 */
import { parseArgs } from "node:util";
import { seedsFrom, sumCounts } from "../mistakes/run-seeds.ts";
import { runScenario } from "../servers/run-seeds.ts";
import { defects } from "./defects.ts";
import type { TenantsResult } from "./simulation.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    seeds: { type: "string", default: "100" },
    from: { type: "string", default: "1" },
    defect: { type: "string" },
    verbose: { type: "boolean", default: false },
  },
});

const first = Number(values.seed ?? values.from);
const count = values.seed === undefined ? Number(values.seeds) : 1;
if (![first, count].every((number) => Number.isSafeInteger(number) && number > 0)) {
  throw new Error("Expected --seed N, or --seeds N [--from N], with whole numbers");
}
const defect = defects.find(({ name }) => name === values.defect);
if (defect?.name !== values.defect) throw new Error(`There is no defect '${values.defect}'`);

const results = await runScenario<object, TenantsResult>("tenants", {
  seeds: seedsFrom(first, count),
  edits: defect?.edits ?? [],
  ...(values.verbose && { print: (line: string) => console.log(line) }),
  finished: ({ seed, failure }) => {
    if (failure !== undefined) console.log(`Seed ${seed}: ${failure}`);
  },
});

const failed = results.filter(({ failure }) => failure !== undefined).length;
for (const [name, sum] of Object.entries(sumCounts(results))) console.log(`${name}: ${sum}`);
console.log(`${results.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
