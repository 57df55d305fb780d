/** Runs static faults with the default election timeout and without one. */
import { runSeeds } from "../run-seeds.ts";
import { nameOf, type StaticFault } from "./cells.ts";
import { withStaticFault } from "./stage-fault.ts";

/** How much longer the default may take. */
const SLACK_MS = 2_000;

export interface Comparison {
  readonly name: string;
  readonly onMs: number;
  readonly offMs: number;
  readonly victimWins: number;
  readonly problems: readonly string[];
}

export async function compare(cells: readonly StaticFault[], seed: number): Promise<Comparison[]> {
  const seeds = cells.map(() => seed);
  const run = (timeoutMs?: 0) =>
    runSeeds({ seeds, each: cells.map((cell) => withStaticFault(cell, timeoutMs)) });
  const [ons, offs] = await Promise.all([run(), run(0)]);
  return cells.map((cell, index) => {
    const [name, on, off] = [nameOf(cell), ons[index]!, offs[index]!];
    const [onMs, offMs] = [on.outage?.ms ?? Infinity, off.outage?.ms ?? Infinity];
    const problems = [
      on.failure?.message,
      off.failure && `with the timeout off: ${off.failure.message}`,
      cell.port === "quorum" && on.outage?.victimWins === 0 && "the victim has not won",
      onMs > offMs + SLACK_MS && `${onMs} ms against ${offMs} ms`,
    ].flatMap((text) => (text ? `${name}, seed ${seed}: ${text}` : []));
    return { name, onMs, offMs, victimWins: on.outage?.victimWins ?? 0, problems };
  });
}
