/** Metrics of the memory that the data takes, and of the leader's limit on it. */
import { counter, gauge, type MetricRow } from "./metric-row.ts";

export const memoryRows: readonly MetricRow[] = [
  gauge(
    "ensemble_data_memory_bytes",
    "Memory that nodes, ACLs, sessions and watches count as",
    (at) => at.gauges.memory.usedBytes,
  ),
  gauge(
    "ensemble_data_memory_max_bytes",
    "That memory above which writes are refused; only on the leader",
    (at) => at.gauges.memory.room?.maxBytes ?? null,
  ),
  counter(
    "ensemble_data_memory_refusals_total",
    "Writes that this server has refused for lack of memory while it led",
    (at) => at.gauges.memory.refusedCount,
  ),
  {
    type: "gauge",
    name: "ensemble_subtree_memory_bytes",
    help: "Memory of the three largest subtrees, from 80 % of that limit on; only with Prometheus",
    label: "path",
    // Only a scrape has `machine`. In `mntr`, a path would be part of a name, which tools refuse.
    readAll: ({ gauges, machine }) =>
      ((machine && gauges.memory.room?.largest) ?? []).map(({ path, bytes }) => [path, bytes]),
  },
];
