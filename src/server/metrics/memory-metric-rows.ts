/** Metrics of the memory that the data takes, and of the leader's limit on it. */
import { counter, gauge, type MetricRow } from "./metric-row.ts";

export const memoryRows: readonly MetricRow[] = [
  gauge(
    "ensemble_data_memory_bytes",
    "Estimated memory used by znodes, ACLs, sessions and watches",
    (at) => at.gauges.memory.usedBytes,
  ),
  gauge(
    "ensemble_data_memory_max_bytes",
    "Data memory limit, above which writes are rejected; only on the leader",
    (at) => at.gauges.memory.room?.maxBytes ?? null,
  ),
  counter(
    "ensemble_data_memory_refusals_total",
    "Writes rejected by the memory guard on this server as leader",
    (at) => at.gauges.memory.refusedCount,
  ),
  {
    type: "gauge",
    name: "ensemble_subtree_memory_bytes",
    help: "Memory of the three largest subtrees, from 80 % of data capacity; only with Prometheus",
    label: "path",
    // Only a scrape has `machine`. In `mntr`, a path would be part of a name, which tools refuse.
    readAll: ({ gauges, machine }) =>
      ((machine && gauges.memory.room?.largest) ?? []).map(({ path, bytes }) => [path, bytes]),
  },
];
