/**
 * Upper bounds for the throughput on more cores, from the processor time of one operation. They
 * assume that these costs stay, and that clients, network and disk keep up.
 */

/** Processor time by kind of thread. */
export interface Costs {
  readonly main: number;
  /** All workers together. */
  readonly workers: number;
  /** The other threads: disk, garbage collection, compiler. */
  readonly rest: number;
}

/** Operations a second if all work spreads evenly over the cores; costs are in µs. */
export function evenBound({ main, workers, rest }: Costs, cores: number): number {
  return (cores * 1e6) / (main + workers + rest);
}

/** The same with one main thread, and the fewest workers that reach the bound. */
export function threadBound(costs: Costs, cores: number): { rate: number; workerCount: number } {
  const slowestUs = Math.max(costs.main, costs.workers / (cores - 1));
  const rate = Math.min(1e6 / slowestUs, evenBound(costs, cores));
  return { rate, workerCount: Math.min(cores - 1, Math.ceil((rate * costs.workers) / 1e6)) };
}
