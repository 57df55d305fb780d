/** Metrics of the counters that number the children of a node, and that end at 2^31 - 1. */
import { gauge, type MetricRow } from "./metric-row.ts";

const PARENTS_MAX = 10;

export const counterRows: readonly MetricRow[] = [
  gauge(
    "ensemble_child_counter_max",
    "Highest sequence counter of any znode (limit 2^31 - 1); 0 below 2^24",
    (at) => at.gauges.busyParents[0]?.counter ?? 0,
  ),
  {
    type: "gauge",
    name: "ensemble_child_counter",
    help: "The ten highest sequence counters of 2^24 or more; only with Prometheus",
    label: "path",
    // Only the Prometheus provider has `machine`. In `mntr`, a path is a part of the name.
    readAll: ({ gauges, machine }) =>
      (machine === undefined ? [] : gauges.busyParents)
        .slice(0, PARENTS_MAX)
        .map(({ path, counter }) => [path, counter] as const),
  },
];
