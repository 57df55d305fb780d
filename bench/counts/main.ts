/**
 * Counts the instructions and the allocated bytes of one server, for each reply or event of a row.
 * Other programs on the machine do not change the counts, so small gains show.
 *
 *     npm run bench -- counts [options]
 *
 *     --rows NAME,…   these rows (all)
 *     --profile N     also print the N functions with the most instructions
 *     --against DIR   compare with another checkout, not with the recorded counts
 *     --check         the guard: fail if a count is 5 % above the recorded one
 *     --record        write the counts to bench/counts/baseline.json
 *     --no-build      run the checkouts as they were last built
 */
import path from "node:path";
import { parseArgs } from "node:util";
import { buildPackage, findBuiltPackage } from "../built-package.ts";
import { formatCount, parseCount } from "../numbers.ts";
import { formatMarkdown } from "../report.ts";
import { ROWS } from "../rows/rows.ts";
import { parseCheckout, parseChoice } from "../run-options.ts";
import { openWorkspace } from "../workspace.ts";
import { countRow, type Costs, type CountedRow } from "./count-row.ts";
import { chooseCounter } from "./counters.ts";
import { baseline, findExcess } from "./guard.ts";

/** The answers that are counted. The warm-up has six times as many, and all for the first nodes. */
const COUNTED: Readonly<Record<string, number>> = {
  clickhouse: 5000,
  kafka: 5000,
  solr: 2000,
  curator: 3000,
  pulsar: 50_000,
  "reads-1": 10_000,
  "writes-1": 5000,
  "serial-1": 5000,
  locks: 5000,
  multi: 2000,
  "1kib": 5000,
  watches: 5000,
};
const NODES_MAX = 5000;

const FLAGS = {
  rows: { type: "string", default: Object.keys(COUNTED).join() },
  profile: { type: "string", default: "0" },
  against: { type: "string" },
  check: { type: "boolean", default: false },
  record: { type: "boolean", default: false },
  "no-build": { type: "boolean", default: false },
} as const;

function parseRows(text: string): CountedRow[] {
  const names = text.split(",").map((name) => parseChoice("--rows", name, Object.keys(COUNTED)));
  return names.flatMap((name) =>
    ROWS.filter((row) => row.name === name).map((row) => {
      const [counted, nodeCount] = [COUNTED[name]!, Math.min(row.nodeCount, NODES_MAX)];
      const warmUp = 6 * counted + 2 * nodeCount;
      return { ...row, nodeCount, counted, warmUp };
    }),
  );
}

function describe(now: number, before: number | undefined): string[] {
  return [formatCount(now), before === undefined ? "" : (now / before).toFixed(3)];
}

async function main(): Promise<void> {
  const { values } = parseArgs({ options: FLAGS });
  const [rows, shown] = [parseRows(values.rows), parseCount("--profile", values.profile, 0, 1000)];
  if (values.check && values.record) throw new RangeError("Give --check or --record, not both");
  const checkout = parseCheckout(values.against);
  const counter = chooseCounter(shown > 0 || values.check || values.record);
  const build = values["no-build"] ? findBuiltPackage : buildPackage;
  const ours = await build();
  const other = checkout === undefined ? undefined : await build(checkout);
  const [{ folder }, recorded] = [openWorkspace(), baseline.read()];
  const against = other === undefined ? "÷ recorded" : "÷ other";
  const table = [["Row", "Instructions", against, "Bytes", against]];
  const excess: string[] = [];
  for (const row of rows) {
    const count = (built: typeof ours, side: string) =>
      countRow(row, {
        built,
        counter,
        folder: path.join(folder, `${row.name}-${side}`),
        isProfiled: shown > 0,
      });
    const { functions, instructions, bytes } = await count(ours, "ours");
    const costs: Costs = { instructions: Math.round(instructions), bytes: Math.round(bytes) };
    const before = other === undefined ? recorded[row.name] : await count(other, "other");
    console.log(`${row.name}: ${formatCount(instructions)} instructions, by ${counter.name}`);
    for (const [name, own] of functions.slice(0, shown)) {
      console.log(`${formatCount(own).padStart(9)}  ${name.slice(0, 110)}`);
    }
    const cells = [describe(instructions, before?.instructions), describe(bytes, before?.bytes)];
    table.push([row.name, ...cells.flat()]);
    excess.push(...findExcess(row.name, costs, recorded));
    if (values.record) baseline.record({ [row.name]: costs });
  }
  console.log(`\n${formatMarkdown(table)}`);
  if (values.check && excess.length > 0) throw new Error(excess.join("; "));
}

try {
  await main();
  process.exit(0);
} catch (error) {
  console.error(`bench: ${error instanceof Error ? error.message : String(error)}`);
  process.exit(1);
}
