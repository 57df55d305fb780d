/**
 * Runs whole servers with a careless administrator from the command line:
 *
 *     npm run sim:mistakes -- --seed 42 [--verbose]
 *     npm run sim:mistakes -- --seeds 200 [--from 1] [--only restore,wipe]
 *     npm run sim:mistakes -- --defect NAME [--intact] [--seeds 50]
 *
 * `--defect` plants one of `defects.ts`, and aims the mistakes at it; `--intact` only aims them.
 * Prints each failure, then how often each mistake, step and clause of the rule has occurred. Exits
 * with 1 if a seed failed.
 */
import { parseArgs } from "node:util";
import { defects } from "./defects.ts";
import { MISTAKES, optionsOf } from "./options.ts";
import { runMistakes, seedsFrom, sumCounts } from "./run-seeds.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    seeds: { type: "string", default: "100" },
    from: { type: "string", default: "1" },
    only: { type: "string" },
    defect: { type: "string" },
    intact: { type: "boolean", default: false },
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
const edits = values.intact ? [] : (defect?.edits ?? []);
const aim = [
  ...(values.only === undefined ? [] : [` --only ${values.only}`]),
  ...(defect === undefined ? [] : [` --defect ${defect.name}`]),
  ...(values.intact ? [" --intact"] : []),
].join("");

const only = MISTAKES.filter((name) => values.only?.split(",").includes(name));
if (values.only !== undefined && only.length === 0)
  throw new Error(`Expected --only with some of ${[...new Set(MISTAKES)].join(",")}`);
const override = only.length > 0 ? { mistakes: only, inRowMax: 3, voters: 3 } : defect?.override;

const results = await runMistakes({
  edits,
  override,
  isFirstEnough: edits.length > 0,
  seeds: seedsFrom(first, count),
  ...(values.verbose && { print: (line: string) => console.log(line) }),
  finished: ({ seed, failure }) => {
    if (failure === undefined) return;
    console.log(`Seed ${seed}: ${values.verbose ? failure.stack : failure.message}`);
    console.log(`  repeat: npm run sim:mistakes -- --seed ${seed}${aim} --verbose`);
    console.log(`  options: ${JSON.stringify({ ...optionsOf(seed), ...override })}`);
  },
});

const failed = results.filter(({ failure }) => failure !== undefined).length;
for (const [name, sum] of Object.entries(sumCounts(results))) console.log(`${name}: ${sum}`);
console.log(`${results.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
