/** Load metrics by top-level znode. */
import type { MetricRow, SummarySetRow } from "./metric-row.ts";

function byNamespace(name: string, kind: "reads" | "writes", help: string): SummarySetRow {
  const readAll: SummarySetRow["readAll"] = ({ namespaces }) =>
    namespaces.map((one) => [one.name, one[kind]] as const).filter(([, { count }]) => count > 0);
  return { type: "summary", name, help, label: "key", readAll };
}

export const namespaceRows: readonly MetricRow[] = [
  byNamespace("read_per_namespace", "reads", "Bytes read from this server, by top-level znode"),
  byNamespace("write_per_namespace", "writes", "Bytes written to the ensemble, by top-level znode"),
];
