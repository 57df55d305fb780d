/**
 * Measures the time to a leader under each static fault, with the default election timeout and
 * with `ensemble.election.timeout=0`:
 *
 *     npm run sim:static-faults -- [PATTERN] [--seed 1] [--trace on|off]
 *
 * PATTERN is a regular expression for names such as `quorum/inbound/refused/highest-id/3`.
 */
import { parseArgs } from "node:util";
import { runSeeds } from "../run-seeds.ts";
import { cells, nameOf } from "./cells.ts";
import { compare } from "./compare.ts";
import { withStaticFault } from "./stage-fault.ts";

const { values, positionals } = parseArgs({
  options: { seed: { type: "string", default: "1" }, trace: { type: "string" } },
  allowPositionals: true,
});
const chosen = cells.filter((cell) => new RegExp(positionals[0] ?? "", "u").test(nameOf(cell)));
const seed = Number(values.seed);
if (chosen.length === 0) throw new Error(`No cell matches. Example: ${nameOf(cells[0]!)}`);
if (!(seed > 0)) throw new Error("Expected a positive number for --seed");

if (values.trace === undefined) {
  const results = await compare(chosen, seed);
  for (const { name, onMs, offMs, victimWins, problems } of results) {
    console.log(`${name}: ${onMs} ms, ${offMs} ms with the timeout off; victim won ${victimWins}`);
    for (const problem of problems) console.log(`  ${problem}`);
  }
  const failed = results.filter(({ problems }) => problems.length > 0).length;
  console.log(`${results.length - failed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
} else {
  const override = withStaticFault(chosen[0]!, values.trace === "off" ? 0 : undefined);
  console.log(...(await runSeeds({ seeds: [seed], override, print: console.log })));
}
