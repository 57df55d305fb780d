/** Runs a row, and again with each option switched the other way. */
import { availableParallelism } from "node:os";
import { WORKER_EDITS } from "../machine/worker-threads.ts";
import { runScenario } from "../servers/run-seeds.ts";
import { OPTION_NAMES, type OptionName } from "./options.ts";
import { toggle, type Row } from "./rows.ts";
import type { Outcome } from "./simulation.ts";

export interface Comparison {
  readonly row: Row;
  readonly option: OptionName;
  readonly on: Outcome;
  readonly off: Outcome;
}

export function runRows(each: readonly Row[], print?: (line: string) => void): Promise<Outcome[]> {
  const seeds = each.map((_, index) => index);
  return runScenario("pairs", { seeds, each, edits: WORKER_EDITS, ...(print && { print }) });
}

export async function compare(rows: readonly Row[], options = OPTION_NAMES): Promise<Comparison[]> {
  const lanes = Map.groupBy(rows, (_, index) => index % Math.min(availableParallelism(), 4));
  const results = await Promise.all(lanes.values().map((lane) => compareInTurn(lane, options)));
  return results.flat().sort((one, other) => rows.indexOf(one.row) - rows.indexOf(other.row));
}

async function compareInTurn(rows: Row[], options: OptionName[]): Promise<Comparison[]> {
  const outcomes = await runRows(
    rows.flatMap((row) => [row, ...options.map((option) => toggle(row, option))]),
  );
  return rows.flatMap((row) => {
    const given = outcomes.shift()!;
    return options.map((option) => {
      const toggled = outcomes.shift()!;
      const [on, off] = row.on.includes(option) ? [given, toggled] : [toggled, given];
      return { row, option, on, off };
    });
  });
}
