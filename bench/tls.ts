/**
 * Measures the cost of TLS: the servers' processor time per request, with TLS for clients and
 * between servers, and without any. Two ensembles of three take the same load in turn. The exit
 * code is 1 if the median ratio of reads or of writes is above the goal.
 *
 *     npm run bench -- tls [--rounds 3] [--seconds 4] [--connections 33] [--pipeline 16]
 */
import path from "node:path";
import { parseArgs } from "node:util";
import type { ZooCfg } from "../test/support/ensemble/member-layout.ts";
import { buildPackage } from "./built-package.ts";
import { runLoad, type Address, type LoadOptions } from "./load-run.ts";
import { describeMachine } from "./machine.ts";
import { formatCount, formatShort, median, parseNumber, sum } from "./numbers.ts";
import { writeTlsFiles } from "./rows/tls-files.ts";
import { SideName, startSide } from "./side.ts";
import { Mix } from "./workload.ts";
import { openWorkspace } from "./workspace.ts";

type Servers = Pick<LoadOptions, "addresses" | "serverPids">;

const RATIO_MAX = 1.3;
const HOST = "127.0.0.1";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "4" },
    connections: { type: "string", default: "33" },
    pipeline: { type: "string", default: "16" },
  },
});
const rounds = parseNumber("--rounds", values.rounds, 1, 100);
const load = {
  connectionCount: parseNumber("--connections", values.connections, 1, 150),
  pipelineDepth: parseNumber("--pipeline", values.pipeline, 1, 10_000),
  measureMs: parseNumber("--seconds", values.seconds, 1, 600) * 1000,
  warmUpMs: 1000,
  opsMax: Infinity,
  nodeCount: 1000,
  valueBytes: 100,
  readRatio: 0,
};

const { folder, fileSystem } = openWorkspace();
const built = await buildPackage();

async function start(
  name: string,
  config: ZooCfg = {},
  access: Partial<Address> = {},
): Promise<Servers> {
  const baseFolder = path.join(folder, name);
  const side = await startSide({ name: SideName.ours, serverCount: 3, baseFolder, config, built });
  return {
    addresses: side.members.map(({ ports }) => ({ host: HOST, port: ports.client, ...access })),
    serverPids: side.servers.map(({ pid }) => pid),
  };
}

function startWithTls(): Promise<Servers> {
  const { config, secureContext } = writeTlsFiles(folder);
  return start("tls", config, { secureContext });
}

/** Returns the microseconds of all servers per request, and the machine's share of other work. */
async function measure(servers: Servers, mix: Mix) {
  const result = await runLoad({ ...load, ...servers, mix });
  if (result.errors > 0) throw new Error(`${result.errors} of ${result.ops} ${mix} failed`);
  const seconds = sum(result.servers.map(({ cpuSeconds }) => cpuSeconds));
  return { us: (seconds * 1e6) / result.ops, others: result.othersCpuShare };
}

/** Prints each round, and returns the median ratio. */
async function compare(plain: Servers, secure: Servers, mix: Mix): Promise<number> {
  // The first load lets V8 compile the hot paths.
  for (const servers of [plain, secure]) await measure(servers, mix);
  const ratios: number[] = [];
  for (let round = 1; round <= rounds; round++) {
    const [without, withTls] = [await measure(plain, mix), await measure(secure, mix)];
    ratios.push(withTls.us / without.us);
    const costs = `plain ${formatShort(without.us)} µs  TLS ${formatShort(withTls.us)} µs`;
    const others = formatCount(Math.max(without.others, withTls.others) * 100);
    console.log(`  round ${round}  ${mix}  ${costs}  others ${others} %`);
  }
  return median(ratios);
}

console.log((await describeMachine(fileSystem)).join("\n"));
console.log(`Load: ${load.connectionCount} connections, ${load.pipelineDepth} in flight on each`);
const [plain, secure] = await Promise.all([start("plain"), startWithTls()]);
let exitCode = 0;
for (const mix of [Mix.reads, Mix.writes]) {
  const ratio = await compare(plain, secure, mix);
  const isMet = ratio <= RATIO_MAX;
  const verdict = `${isMet ? "meets" : "MISSES"} the goal of ${RATIO_MAX}`;
  console.log(`${mix} with TLS cost ${ratio.toFixed(2)} times the CPU: ${verdict}`);
  if (!isMet) exitCode = 1;
}
process.exit(exitCode);
