/** Decides whether an option has cost more than `exceptions.ts` allows. */
import type { Comparison } from "./compare.ts";
import { EXCEPTIONS, type Exception } from "./exceptions.ts";
import { nameOf } from "./rows.ts";
import type { Costs } from "./simulation.ts";

/** Of the throughput without the option. Counts have no such margin. */
const THROUGHPUT_MIN = 0.8;

export function problemsOf(
  { row, option, on, off }: Comparison,
  exceptions = EXCEPTIONS,
): string[] {
  const where = `${nameOf(row)}, ${option}`;
  if (on.failure !== undefined) return [`${where} on: ${on.failure}`];
  if (off.failure !== undefined) return [`${where} off: ${off.failure}`];
  const applies = ({ option: excused, rows }: Exception) =>
    excused === option && rows.test(nameOf(row));
  const allowances = exceptions.filter(applies).map(({ allows }) => allows(on));
  return (Object.keys(on.costs) as (keyof Costs)[]).flatMap((name) => {
    const usual = name === "waitMs" ? off.costs.waitMs / THROUGHPUT_MIN : off.costs[name];
    const most = allowances.reduce((sum, allowance) => sum + (allowance[name] ?? 0), usual);
    return on.costs[name] > most
      ? `${where}: ${name} ${on.costs[name]} on, ${off.costs[name]} off`
      : [];
  });
}
