/** The safety report as metrics. Every code has a value, so that an alert sees it return to 0. */
import { SAFETY_CODES } from "../safety/index.ts";
import type { MetricRow } from "./metric-row.ts";

export const safetyRows: readonly MetricRow[] = [
  {
    type: "gauge",
    name: "ensemble_safety_finding",
    help: "1 while the safety report has a finding with this code",
    label: "code",
    readAll: ({ gauges }) =>
      SAFETY_CODES.map((code) => [code, Number(gauges.safetyCodes.includes(code))]),
  },
];
