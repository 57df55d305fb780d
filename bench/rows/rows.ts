/** The rows of the benchmark: the load of each, and its target. */
import type { SystemName } from "../systems/systems.ts";
import type { WorkloadOptions } from "../workload.ts";

/** Ratios of Ensemble to ZooKeeper. */
interface Target {
  readonly opsMin?: number;
  readonly cpuMax?: number;
  readonly rssMax: number;
}

export interface Row extends WorkloadOptions {
  readonly name: string;
  /** A closed loop of requests, requests at a fixed rate, a load in `crowds.ts`, or a system. */
  readonly kind: "loop" | "rate" | "watches" | "sessions" | SystemName;
  readonly serverCount: number;
  readonly hasTls: boolean;
  readonly connectionCount: number;
  readonly pipelineDepth: number;
  /** Requests a second, for the kind "rate". */
  readonly perSecond: number;
  /** Without one, the aim is to be ahead of every other side. */
  readonly target?: Target | undefined;
}

/** Each row names only its differences from this one. */
export const USUAL: Omit<Row, "name"> = {
  kind: "loop",
  mix: "writes",
  serverCount: 3,
  hasTls: false,
  connectionCount: 33,
  pipelineDepth: 16,
  perSecond: 0,
  nodeCount: 1000,
  valueBytes: 100,
  readRatio: 0.9,
};

/** Rows share servers, so those that leave much memory behind come late. */
export const ROWS: readonly Row[] = [
  row("reads-1", { mix: "reads", serverCount: 1, target: target({ opsMin: 7, cpuMax: 0.08 }) }),
  row("writes-1", { serverCount: 1, target: target({ opsMin: 4, cpuMax: 0.2 }) }),
  row("serial-1", { serverCount: 1, pipelineDepth: 1, target: target({ opsMin: 1.5 }) }),
  row("writes-3", { target: target({ opsMin: 4, cpuMax: 0.16 }) }),
  row("serial-3", { pipelineDepth: 1, target: target({ cpuMax: 0.49 }) }),
  row("mixed-3", { mix: "mixed", target: target({ opsMin: 5, cpuMax: 0.08 }) }),
  row("paced", { kind: "rate", perSecond: 8000 }),
  row("locks", { mix: "locks" }),
  row("multi", { mix: "multis" }),
  row("1kib", { valueBytes: 1024 }),
  row("children", { mix: "children", pipelineDepth: 4 }),
  row("watches", { kind: "watches", connectionCount: 1000 }),
  row("sessions", { kind: "sessions", connectionCount: 10_000 }),
  row("clickhouse", { kind: "clickhouse", connectionCount: 3 }),
  row("kafka", { kind: "kafka", connectionCount: 1, pipelineDepth: 10, nodeCount: 50_000 }),
  row("solr", { kind: "solr", connectionCount: 100, valueBytes: 200_000 }),
  row("curator", { kind: "curator", connectionCount: 200, nodeCount: 10 }),
  row("pulsar", { kind: "pulsar", connectionCount: 20, nodeCount: 100_000, valueBytes: 256 }),
  row("tls-reads", { mix: "reads", hasTls: true }),
  row("tls-writes", { hasTls: true }),
];

function row(name: string, differences: Partial<Row>): Row {
  return { ...USUAL, ...differences, name };
}

function target(ratios: Omit<Target, "rssMax">): Target {
  return { ...ratios, rssMax: 1 / 3 };
}
