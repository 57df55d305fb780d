/**
 * Inserts single rows into a table that two ClickHouse 25.8 servers replicate. The same two servers
 * use three ensembles of three servers in turn, after a warm-up. A round has a new table, and ends
 * when both replicas have all rows. Prints medians.
 *
 *     npm run bench -- clickhouse [--rounds 5] [--inserts 300] [--writers 8]
 */
import path from "node:path";
import { parseArgs } from "node:util";
import { layOutReplicas } from "../test/compat/clickhouse/replicas.ts";
import { buildPackage } from "./built-package.ts";
import { median, parseNumber } from "./numbers.ts";
import { readProcessUsage } from "./process-usage.ts";
import { SideName, startSide, type Side } from "./side.ts";
import { openWorkspace } from "./workspace.ts";

const WARM_UP_ROUNDS = 3;

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    inserts: { type: "string", default: "300" },
    writers: { type: "string", default: "8" },
  },
});
const rounds = parseNumber("--rounds", values.rounds, 1, 100);
const inserts = parseNumber("--inserts", values.inserts, 1, 100_000);
const writers = parseNumber("--writers", values.writers, 1, 100);

const { folder } = openWorkspace();
const built = await buildPackage();
const sides = new Map<string, Side>();
for (const [label, name, config] of [
  ["zookeeper", SideName.apache, {}],
  ["ensemble", SideName.ours, {}],
  ["with_setting", SideName.ours, { "ensemble.clickhouse": true }],
] as const) {
  const baseFolder = path.join(folder, label);
  sides.set(label, await startSide({ name, serverCount: 3, baseFolder, config, built }));
}

// Each replica has a follower of its own.
const replicas = await layOutReplicas(folder);
for (const [index, replica] of replicas.entries()) {
  const others: Record<string, number> = {};
  for (const [label, side] of sides) {
    const leader = await side.findLeader();
    others[label] = side.members.filter((one) => one !== leader)[index]!.ports.client;
  }
  await replica.start([others["zookeeper"]!], others);
}

const cpuMsOf = ({ servers }: Side): number =>
  servers.reduce((sum, { pid }) => sum + 1000 * readProcessUsage(pid).cpuSeconds, 0);

/** Returns inserts per second, an insert's median time, and the ensemble's CPU time per insert. */
async function measure(label: string, side: Side, round: number): Promise<number[]> {
  const engine = `ReplicatedMergeTree('${label}:/t${round}', '{replica}')`;
  for (const replica of replicas)
    await replica.query(`create table t (a UInt32) engine=${engine} order by a`);
  const [startMs, cpuMs, times] = [performance.now(), cpuMsOf(side), [] as number[]];
  let count = 0;
  const write = async (_: unknown, writer: number): Promise<void> => {
    while (count < inserts) {
      const sentMs = performance.now();
      await replicas[writer % 2]!.query(`insert into t values (${count++})`);
      times.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: writers }, write));
  for (const replica of replicas) await replica.query("system sync replica t lightweight");
  const rate = (1000 * inserts) / (performance.now() - startMs);
  const result = [rate, median(times), (cpuMsOf(side) - cpuMs) / inserts];
  for (const replica of replicas) {
    const rows = await replica.query("select count() from t");
    if (rows !== String(inserts)) throw new Error(`${label}: ${replica.name} has ${rows} rows`);
  }
  for (const replica of replicas) await replica.query("drop table t sync");
  return result;
}

try {
  const results = new Map([...sides.keys()].map((label) => [label, [] as number[][]]));
  for (let round = 0; round < WARM_UP_ROUNDS + rounds; round++) {
    for (const [label, side] of round % 2 ? sides : [...sides].reverse())
      results.get(label)?.push(await measure(label, side, round));
  }
  const print = (name: string, cells: readonly string[]): void => {
    process.stdout.write(`${name.padEnd(14)}${cells.map((cell) => cell.padStart(20)).join("")}\n`);
  };
  print("", ["inserts/s", "lowest to highest", "median ms", "CPU ms per insert"]);
  for (const [label, all] of results) {
    const columns = [0, 1, 2].map((at) => all.slice(WARM_UP_ROUNDS).map((one) => one[at]!));
    const [rate = "", ...rest] = columns.map((column) => median(column).toFixed(1));
    const range = [Math.min(...columns[0]!), Math.max(...columns[0]!)].map(Math.round);
    print(label, [rate, range.join(" to "), ...rest]);
  }
} finally {
  await Promise.all(replicas.map((replica) => replica.kill()));
  await Promise.all([...sides.values()].map((side) => side.stop()));
}
