/**
 * Measures one server with no, one and two workers for clients, beside ZooKeeper. Then it prints
 * the bounds for more cores that follow from the measured processor time.
 *
 *     npm run bench -- cores [--seconds 1] [--connections 64]
 */
import path from "node:path";
import { parseArgs } from "node:util";
import { buildPackage } from "./built-package.ts";
import { spreadBound, threadBound, type Costs } from "./cores/model.ts";
import { measureCosts } from "./cores/thread-costs.ts";
import { runLoad } from "./load-run.ts";
import { describeMachine } from "./machine.ts";
import { formatCount, formatMebibytes, formatShort, parseCount, parseNumber } from "./numbers.ts";
import { writeTlsFiles } from "./rows/tls-files.ts";
import { SideName, startSide } from "./side.ts";
import { Mix } from "./workload.ts";
import { openWorkspace } from "./workspace.ts";

const CORE_COUNTS = [4, 8, 16];
const MIXES = [Mix.reads, Mix.writes];

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "1" },
    connections: { type: "string", default: "64" },
  },
});
const measureMs = parseNumber("--seconds", values.seconds, 0.5, 600) * 1000;
const connectionCount = parseCount("--connections", values.connections, 1, 1000);

const { folder, fileSystem } = openWorkspace();
console.log((await describeMachine(fileSystem)).join("\n"));
const built = await buildPackage();
const tls = writeTlsFiles(folder);

/** Starts a server and lets it compile its hot paths. Null workers stand for ZooKeeper. */
async function start(workerCount: number | null, isTls: boolean) {
  const isOurs = workerCount !== null;
  const side = await startSide({
    name: isOurs ? SideName.ours : SideName.apache,
    serverCount: 1,
    baseFolder: path.join(folder, `${isTls ? "tls" : "plain"}-${workerCount ?? 0}`),
    config: {
      ...(isTls ? tls.config : {}),
      ...(isOurs ? { "ensemble.clientWorkers": workerCount } : {}),
      maxClientCnxns: 0,
    },
    built,
  });
  const access = isTls ? { secureContext: tls.secureContext } : {};
  const load = {
    addresses: side.members.map(({ ports }) => ({
      host: "127.0.0.1",
      port: ports.client,
      ...access,
    })),
    serverPids: side.servers.map(({ pid }) => pid),
    connectionCount,
    warmUpMs: 400,
    measureMs,
    opsMax: Infinity,
    nodeCount: 1000,
    valueBytes: 100,
    readRatio: 0.5,
  };
  // The JVM takes much longer.
  const compileMs = measureMs * (isOurs ? 1 : 8);
  await runLoad({ ...load, mix: Mix.mixed, pipelineDepth: 4, measureMs: compileMs });
  return { name: isOurs ? `workers: ${workerCount}` : "ZooKeeper", side, load };
}

type Server = Awaited<ReturnType<typeof start>>;

function formatLine(title: string, cells: readonly string[], width: number): string {
  return title.padEnd(28) + cells.map((cell) => cell.padStart(width)).join("");
}

/** Prints a line of figures. */
async function measure(server: Server, mix: Mix, pipelineDepth: number): Promise<Costs> {
  const result = await measureCosts({ ...server.load, mix, pipelineDepth });
  const { main, workers, rest } = result.costs;
  const isOurs = server.side.name === SideName.ours;
  const cells = [
    formatCount(result.opsPerSecond),
    ...[result.p50Ms, result.p99Ms, main + workers + rest].map(formatShort),
    formatShort(main),
    isOurs ? formatShort(workers) : "",
    formatMebibytes(result.servers[0]!.rssBytes),
    formatCount(result.othersCpuShare * 100),
  ];
  console.log(formatLine(`  ${server.name}`, cells, 11));
  return result.costs;
}

function formatModel(title: string, none: Costs, two: Costs, apache: Costs): string {
  const thousands = (rate: number): string => formatCount(rate / 1000);
  const cells = CORE_COUNTS.map((cores) => {
    const { rate, workerCount } = threadBound(two, cores);
    return `${thousands(rate)} (${workerCount}) : ${thousands(spreadBound(apache, cores))}`;
  });
  return formatLine(title, [thousands(1e6 / none.main), ...cells], 21);
}

console.log(`\nMeasured: one server, ${connectionCount} connections; µs of CPU per operation`);
const heads = ["ops/s", "p50 ms", "p99 ms", "all µs", "main µs", "workers µs", "RSS MiB"];
console.log(formatLine("", [...heads, "others %"], 11));
const model: string[] = [];
for (const isTls of [false, true]) {
  const apache = await start(null, isTls);
  const [none, one, two] = [await start(0, isTls), await start(1, isTls), await start(2, isTls)];
  for (const mix of MIXES) {
    for (const depth of [16, 1]) {
      const title = `${mix}, ${depth} in flight, ${isTls ? "TLS" : "plain"}`;
      console.log(title);
      const ofNone = await measure(none, mix, depth);
      await measure(one, mix, depth);
      const ofTwo = await measure(two, mix, depth);
      model.push(formatModel(title, ofNone, ofTwo, await measure(apache, mix, depth)));
    }
  }
  await Promise.all([apache, none, one, two].map(({ side }) => side.stop()));
}
console.log(
  "\nModel, not measured: upper bounds in 1,000 ops/s, as Ensemble (workers) : ZooKeeper",
);
console.log(formatLine("", ["no workers", ...CORE_COUNTS.map((cores) => `${cores} cores`)], 21));
console.log(model.join("\n"));
console.log("Ensemble has the costs of two workers, and one main thread.");
console.log("ZooKeeper has one log thread (main µs); its other work is taken to spread evenly.");
process.exit(0);
