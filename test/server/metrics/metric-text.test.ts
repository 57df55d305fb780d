import { Registry, type Metric } from "prom-client";
import { expect, test } from "vitest";
import { finishSteps, listInSteps } from "../../../src/base/index.ts";
import { gauge } from "../../../src/server/metrics/metric-row.ts";
import { samplesOf } from "../../../src/server/metrics/metric-samples.ts";
import { METRIC_ROWS } from "../../../src/server/metrics/metric-table.ts";
import { METRICS_CONTENT_TYPE, formatMetrics } from "../../../src/server/metrics/metric-text.ts";
import { reading } from "./reading.ts";

test("formatMetrics() writes the same bytes as prom-client", async () => {
  const quota = { countLimit: 9, bytesLimit: -1, countUsage: 3, bytesUsage: 40 };
  const at = reading({ quotas: [{ path: '/a "b"\\\nü', ...quota }] });
  at.syncMs.add(0.3);
  const rows = [
    ...METRIC_ROWS,
    gauge("highest", 'Two "lines"\nand a \\', () => Infinity),
    gauge("lowest", "Help", () => -Infinity),
  ];
  const registry = new Registry();
  for (const row of rows) {
    const samples = finishSteps(listInSteps(samplesOf(row, at)));
    const values = samples.map((sample) => ({ ...sample, metricName: sample.name }));
    const get = () => Promise.resolve({ ...row, values });
    registry.registerMetric({ name: row.name, get } as unknown as Metric);
  }
  const other = await registry.getSingleMetricAsString("lowest");
  const text = [...formatMetrics(rows.slice(0, -1), at, [other])].join("");
  expect([text, METRICS_CONTENT_TYPE]).toEqual([await registry.metrics(), registry.contentType]);
});
