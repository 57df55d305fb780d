/**
 * A process that runs simulations of whole servers. It replaces Node's modules by simulated
 * ones before it loads a server, plants defects if requested, and reports each run.
 */
import { once } from "node:events";
import { reportUncaught } from "../machine/process.ts";
import { substituteNode, type Edit } from "../machine/substitution.ts";
import { installTimers } from "../machine/timers.ts";
import type * as Observer from "./observer.ts";
import type * as Simulation from "./simulation.ts";

/** The folder in test/sim with the `simulation.ts` and the `observer.ts` of a run. */
export type Scenario = "servers" | "mistakes" | "interruptions" | "starts" | "pairs" | "tenants";

export interface WorkerTask {
  readonly scenario: Scenario;
  readonly edits: readonly Edit[];
  /** Seeds to run, in order. */
  readonly seeds: readonly number[];
  readonly override: object | undefined;
  /** Further options for each run, in the order of `seeds`. */
  readonly each?: readonly object[] | undefined;
  /** Whether to stop at the first failure. */
  readonly isFirstEnough: boolean;
  readonly isVerbose: boolean;
}

export type WorkerReport<Result = Simulation.RunResult> =
  | { readonly kind: "run"; readonly result: Result }
  | { readonly kind: "line"; readonly line: string };

const [task] = (await once(process, "message")) as [WorkerTask];
const report = (message: WorkerReport): void => void process.send?.(message);

substituteNode(task.edits);
const folder = `../${task.scenario}`;
const { installObserver } = (await import(`${folder}/observer.ts`)) as typeof Observer;
const { runSimulation } = (await import(`${folder}/simulation.ts`)) as typeof Simulation;
installTimers();
installObserver();
for (const event of ["uncaughtException", "unhandledRejection"]) {
  process.on(event, (error: unknown) => {
    if (!reportUncaught(error)) throw error;
  });
}

// The simulator settles promises by itself, which only works outside of a promise callback.
setImmediate(() => {
  const print = task.isVerbose ? (line: string): void => report({ kind: "line", line }) : undefined;
  for (const [index, seed] of task.seeds.entries()) {
    const override = task.each ? { ...task.override, ...task.each[index] } : task.override;
    const result = runSimulation({ seed, override, print });
    report({ kind: "run", result });
    if (result.failure !== undefined && task.isFirstEnough) break;
  }
});
