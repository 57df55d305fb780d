/** Describes a server's metrics for `docs/reference/metrics.md`. */
import { METRIC_ROWS } from "./metric-table.ts";

/** Returns the table of metrics in Markdown. The counters of single operations share a row. */
export function describeMetrics(): string {
  const groups = Map.groupBy(METRIC_ROWS, (row) => {
    const label = "label" in row && row.label !== null ? ` by \`${row.label}\`` : "";
    const operation = /^op_count_(\w+)$/u.exec(row.name)?.[1];
    const help =
      operation === undefined
        ? row.help
        : row.help.replace(` ${operation} requests`, " requests, by operation");
    return `${row.type}${label} | ${help}`;
  });
  const rows = [...groups].map(([cells, members]) => {
    return `| ${members.map(({ name }) => `\`${name}\``).join(", ")} | ${cells} |`;
  });
  return ["| Name | Type | Meaning |", "| --- | --- | --- |", ...rows].join("\n");
}
