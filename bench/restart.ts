/**
 * Measures the disk work of a server with a large tree: the time from the start of its process
 * until it serves, and the latency of a client's writes with and without a snapshot beside them.
 *
 *     npm run bench -- restart [--nodes 1000000] [--bytes 100] [--method gz|snappy]
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import {
  connectTo,
  createNodes,
  latenciesDuring,
  portOf,
  printFigure,
  quantile,
  secondsOf,
  withServer,
} from "./large-tree.ts";
import { parseNumber } from "./numbers.ts";
import { encodeSetData } from "./raw-frames.ts";
import type { Side } from "./side.ts";
import { takeSnapshot } from "./snapshots.ts";
import { openWorkspace } from "./workspace.ts";

const ROUNDS = 3;
const IDLE_MS = 3000;
const WARM_UP_WRITES = 10_000;
const SLOWDOWN_TARGET = 1.5;

const { values } = parseArgs({
  options: {
    nodes: { type: "string", default: "1000000" },
    bytes: { type: "string", default: "100" },
    method: { type: "string", default: "" },
  },
});
const shape = {
  nodes: parseNumber("--nodes", values.nodes, 1, 1e8),
  valueBytes: parseNumber("--bytes", values.bytes, 0, 1e6),
  directories: 1000,
};
const startTarget = shape.nodes === 1e6 && shape.valueBytes === 100 ? 2.5 : undefined;

async function measureStart(side: Side, what: string): Promise<void> {
  const seconds: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    await side.servers[0]!.kill();
    seconds.push(await secondsOf(() => side.restart(0)));
  }
  printFigure(what, quantile(seconds, 0.5), "s", startTarget);
}

async function measureWrites(side: Side): Promise<void> {
  const connection = await connectTo(portOf(side));
  const timeSnapshot = () => secondsOf(() => takeSnapshot(side.members[0]!));
  const write = encodeSetData(1, "/d0", Buffer.alloc(100));
  for (let count = 0; count < WARM_UP_WRITES; count++) await connection.request(write);
  printFigure("snapshot without writes", await timeSnapshot(), "s");
  const idle: number[][] = [];
  const beside: number[][] = [];
  let seconds = 0;
  for (let round = 0; round < ROUNDS; round++) {
    idle.push(await latenciesDuring(connection, write, sleep(IDLE_MS)));
    const snapshot = timeSnapshot();
    beside.push(await latenciesDuring(connection, write, snapshot));
    seconds += await snapshot;
  }
  await connection.close();
  printFigure("snapshot beside writes", seconds / ROUNDS, "s");
  const idleMs = printLatencies("idle", idle.flat());
  const besideMs = printLatencies("beside a snapshot", beside.flat());
  printFigure("p99 beside a snapshot / idle", besideMs / idleMs, "×", SLOWDOWN_TARGET);
}

/** Returns the p99. */
function printLatencies(when: string, latencies: readonly number[]): number {
  for (const [name, share] of Object.entries({ p50: 0.5, p99: 0.99, longest: 1 })) {
    printFigure(`${name} of ${latencies.length} writes, ${when}`, quantile(latencies, share), "ms");
  }
  return quantile(latencies, 0.99);
}

const config = { "snapshot.compression.method": values.method };
await withServer({ baseFolder: openWorkspace().folder, config, hasAdmin: true }, async (side) => {
  console.log(`${shape.nodes} nodes of ${shape.valueBytes} bytes; ${ROUNDS} rounds`);
  await createNodes(side, shape);
  await measureStart(side, "start after a kill at full load, median");
  await measureWrites(side);
  await measureStart(side, "start after a snapshot, median");
});
