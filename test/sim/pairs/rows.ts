/**
 * The covering array. Each condition must meet each workload, so it has a row for each such pair.
 * These rows are enough for all pairs with options too.
 */
import { seededRandom } from "../../../src/base/index.ts";
import { CONDITIONS, type ConditionName } from "./conditions.ts";
import { OPTION_NAMES, type OptionName } from "./options.ts";
import { WORKLOADS, type WorkloadName } from "./workloads.ts";

export interface Row {
  readonly condition: ConditionName;
  readonly workload: WorkloadName;
  readonly on: readonly OptionName[];
}

const CANDIDATES = 20;

/** Without its limit, such a condition has no effect. */
const NEEDED: Partial<Record<ConditionName, OptionName>> = {
  "throttled-neighbour": "rateLimits",
  "full-memory": "memoryGuard",
};

export function nameOf({ condition, workload }: Row): string {
  return `${condition}/${workload}`;
}

/** Each row gets, of some random sets of options, the one that adds the most new pairs. */
export function coveringArray(seed = 1): Row[] {
  const random = seededRandom(seed);
  const met = new Set<string>();
  const choose = (condition: ConditionName, workload: WorkloadName): Row => {
    const needed = NEEDED[condition];
    const candidates = Array.from({ length: CANDIDATES }, () => {
      const on = OPTION_NAMES.filter((name) => name === needed || random.next() < 0.5);
      const row = { condition, workload, on };
      return { row, added: pairsOf(row).filter((pair) => !met.has(pair)) };
    });
    const best = candidates.sort((one, other) => other.added.length - one.added.length)[0]!;
    for (const pair of best.added) met.add(pair);
    return best.row;
  };
  const workloads = Object.keys(WORKLOADS) as WorkloadName[];
  return (Object.keys(CONDITIONS) as ConditionName[]).flatMap((condition) =>
    workloads.map((workload) => choose(condition, workload)),
  );
}

/** Returns the row with `option` switched the other way. */
export function toggle(row: Row, option: OptionName): Row {
  return { ...row, on: OPTION_NAMES.filter((name) => row.on.includes(name) !== (name === option)) };
}

function pairsOf({ condition, workload, on }: Row): string[] {
  const values = [
    condition,
    workload,
    ...OPTION_NAMES.map((name) => `${name}=${on.includes(name)}`),
  ];
  return values.flatMap((one, index) => values.slice(index + 1).map((other) => `${one} ${other}`));
}
