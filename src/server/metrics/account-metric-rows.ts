/** Metrics of the accounts. Their label is the rule, so that clients cannot add series. */
import type { Usage } from "../accounts/index.ts";
import type { LabelledRow, MetricRow } from "./metric-row.ts";

function byRule(name: string, metric: keyof Usage, help: string): LabelledRow {
  const readAll: LabelledRow["readAll"] = function* ({ gauges }) {
    for (const [rule, usage] of gauges.usageByRule) yield [rule, usage[metric]];
  };
  const type = name.endsWith("_total") ? "counter" : "gauge";
  return { type, name: `ensemble_rule_${name}`, help, label: "rule", readAll };
}

export const accountRows: readonly MetricRow[] = [
  byRule(
    "connections",
    "connections",
    "Connections of the identities under a rule of ensemble.limits",
  ),
  byRule("watches", "watches", "Watches of the identities under a rule"),
  byRule("requests_total", "requests", "Requests of the identities under a rule"),
  byRule("received_bytes_total", "bytesIn", "Bytes from the identities under a rule"),
  byRule("sent_bytes_total", "bytesOut", "Bytes to the identities under a rule"),
  byRule(
    "delayed_requests_total",
    "delayedRequests",
    "Requests delayed by a per-identity rate limit",
  ),
  byRule("refused_watches_total", "refusedWatches", "Watches rejected by a per-identity limit"),
  byRule(
    "refused_sessions_total",
    "refusedSessions",
    "New sessions rejected by a per-identity connection limit",
  ),
];
