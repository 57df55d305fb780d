import { describe, expect, test } from "vitest";
import { p99Of } from "../../../src/admin/index.ts";
import { finishSteps, listInSteps } from "../../../src/base/index.ts";
import type { MntrFormat } from "../../../src/config/index.ts";
import { formatMetricPairs } from "../../../src/server/metrics/metric-pairs.ts";
import type { Reading } from "../../../src/server/metrics/metric-row.ts";
import { METRIC_ROWS } from "../../../src/server/metrics/metric-table.ts";
import { ErrorCode, OpCode, KeeperOpCode } from "../../../src/wire/index.ts";
import { reading } from "./reading.ts";

function pairs(at: Reading, provider: MntrFormat = "default") {
  const all = finishSteps(listInSteps(formatMetricPairs(METRIC_ROWS, at, provider)));
  return new Map(all.map(([name, value, isDecimal]) => [name, { value, isDecimal }]));
}

describe("formatMetricPairs()", () => {
  test("shows gauges and counters as whole numbers and means as decimal ones", () => {
    const shown = pairs(reading({ latencyMeanMs: 0.80372, latencyMaxMs: 15.6 }));
    expect(shown.get("znode_count")).toEqual({ value: 5, isDecimal: false });
    expect(shown.get("max_latency")).toEqual({ value: 16, isDecimal: false });
    expect(shown.get("avg_latency")).toEqual({ value: 0.8037, isDecimal: true });
  });

  test("sums the quotas under a top-level znode, including unset limits", () => {
    const quota = { countLimit: 9, bytesLimit: -1, countUsage: 3, bytesUsage: 40 };
    const quotas = ["/app/a", "/app/b", "/other"].map((path) => ({ path, ...quota }));
    const shown = pairs(reading({ quotas }));
    const names = ["count_limit", "bytes_limit", "count_usage", "bytes_usage"];
    const values = names.map((name) => shown.get(`app_quota_${name}_per_namespace`)?.value);
    expect(values).toEqual([18, -2, 6, 80]);
  });

  test("names quota metrics after the first part of the path", () => {
    const quota = { countLimit: 9, bytesLimit: -1, countUsage: 3, bytesUsage: 40 };
    const shown = pairs(reading({ quotas: [{ path: "/app", ...quota }] }));
    expect(shown.get("app_quota_count_limit_per_namespace")?.value).toBe(9);
    expect(shown.get("app_quota_bytes_usage_per_namespace")?.value).toBe(40);
  });

  test("shows a summary as mean, extremes, count and sum, and a detailed one with quantiles", () => {
    const at = reading();
    at.syncMs.add(3);
    at.counters.requestTimes.add(OpCode.getData, 2);
    at.counters.requestTimes.add(OpCode.create, 70);
    const shown = pairs(at);
    const of = (...names: string[]): unknown[] => names.map((name) => shown.get(name)?.value);
    expect(of("avg_fsynctime", "min_fsynctime", "max_fsynctime")).toEqual([3, 3, 3]);
    expect(of("cnt_fsynctime", "sum_fsynctime", "p50_fsynctime")).toEqual([1, 3, undefined]);
    expect(of("p50_readlatency", "p95_readlatency", "p99_readlatency")).toEqual([2, 2, 2]);
    expect(of("p999_readlatency", "cnt_readlatency", "p99_updatelatency")).toEqual([2, 1, 70]);
  });

  test("counts ClickHouse's writes as updates, and its lists as reads", () => {
    const at = reading();
    for (const op of Object.values(KeeperOpCode)) at.counters.requestTimes.add(op, 1);
    expect(pairs(at).get("cnt_updatelatency")?.value).toBe(5);
    expect(pairs(at).get("cnt_readlatency")?.value).toBe(3);
  });

  test("omits metrics that do not apply to the server's role", () => {
    expect(pairs(reading()).has("learners")).toBe(false);
    expect(pairs(reading()).has("quorum_size")).toBe(false);
    const leader = {
      learners: 2,
      syncedFollowers: 1,
      nonVotingFollowers: 0,
      pendingSyncs: 0,
      uptimeMs: 9,
    };
    const shown = pairs(reading({ quorumSize: 3, leader }));
    expect(shown.get("synced_followers")?.value).toBe(1);
    expect(shown.get("quorum_size")?.value).toBe(3);
  });

  test("uses Prometheus names for the Prometheus provider", () => {
    const at = reading();
    at.syncMs.add(4);
    at.counters.noteError(ErrorCode.noNode);
    const shown = pairs(at, "prometheus");
    expect(shown.get('fsynctime{quantile="0.5"}')).toEqual({ value: 4, isDecimal: true });
    expect(shown.get("fsynctime_count")?.value).toBe(1);
    expect(shown.get('ensemble_request_errors_total{code="noNode"}')?.value).toBe(1);
    expect(shown.get('ensemble_fsync_duration_seconds_bucket{le="0.004"}')?.value).toBe(0);
    expect(shown.get('ensemble_fsync_duration_seconds_bucket{le="0.008"}')?.value).toBe(1);
    expect(shown.get('readlatency{quantile="0.5"}')?.value).toBeNaN();
  });

  test("has for members the default lines, and those for Prometheus that have no labels", () => {
    const at = reading({ filesByKey: new Map([["-a b", 1]]) });
    const plain = [...pairs(at, "prometheus")].filter(([name]) => !name.includes("{"));
    expect(pairs(at, "both")).toEqual(new Map([...plain, ...pairs(at)]));
    expect(pairs(at, "both").has("_2d_a_20_b_ensemble_encryption_files")).toBe(true);
    const p99 = (): number | null => {
      const texts = [...pairs(at, "both")].map(([name, { value }]) => [name, `${value}`] as const);
      return p99Of(new Map(texts), "quorum_ack_latency");
    };
    at.counters.quorumAckMs.add(70);
    expect(p99()).toBe(70);
    for (let count = 0; count < 2; count++) at.counters.quorumAckMs.rotate();
    expect(p99()).toBeNull();
  });

  test("returns no metrics for the null provider", () => {
    expect(pairs(reading(), "none").size).toBe(0);
  });
});
