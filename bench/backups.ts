/**
 * Measures backups of a large ensemble: how long a base, its check and a restore take, with the
 * highest memory of each command, and how much an archiver slows down writes.
 *
 *     npm run bench -- backups [--nodes 1e6] [--value-bytes 100] [--rounds 5]
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { buildPackage } from "./built-package.ts";
import { LatencyHistogram } from "./histogram.ts";
import { parseNumber } from "./numbers.ts";
import { readProcessUsage } from "./process-usage.ts";
import { RawConnection } from "./raw-connection.ts";
import { encodeCreate, encodeSetData } from "./raw-frames.ts";
import { SideName, startSide } from "./side.ts";
import { openWorkspace } from "./workspace.ts";

const FOLDERS = 1000;
/** Seconds of writes in each half of a round. */
const WRITING_SECONDS = 5;
/** Milliseconds between two readings of a command's memory. */
const LOOK_MS = 20;

const { values } = parseArgs({
  options: {
    nodes: { type: "string", default: "1e6" },
    "value-bytes": { type: "string", default: "100" },
    rounds: { type: "string", default: "5" },
  },
});
const nodeCount = parseNumber("--nodes", values.nodes, FOLDERS, 1e8);
const valueBytes = parseNumber("--value-bytes", values["value-bytes"], 0, 1e6);
const rounds = parseNumber("--rounds", values.rounds, 1, 100);

const { folder } = openWorkspace();
const archive = path.join(folder, "archive");
const { entryPoint } = await buildPackage();
const side = await startSide({
  name: SideName.ours,
  serverCount: 3,
  baseFolder: folder,
  config: { initLimit: 60, syncLimit: 30, "ensemble.joiners": "true" },
});
const value = Buffer.alloc(valueBytes, "x");

function start(...args: readonly string[]) {
  return spawn(process.execPath, [entryPoint, ...args], { stdio: ["ignore", "ignore", "inherit"] });
}

/** Runs a command to its end, and prints its time and highest memory. */
async function measure(what: string, ...args: readonly string[]): Promise<void> {
  const startedMs = performance.now();
  const child = start(...args);
  const exit = once(child, "exit");
  let peakBytes = 0;
  const timer = setInterval(() => {
    // The process may have ended between two readings.
    if (child.exitCode !== null || child.pid === undefined) return;
    peakBytes = Math.max(peakBytes, readProcessUsage(child.pid).rssPeakBytes);
  }, LOOK_MS);
  const [code] = (await exit) as [number];
  clearInterval(timer);
  if (code !== 0) throw new Error(`${args.join(" ")} ended with ${code}`);
  const seconds = (performance.now() - startedMs) / 1000;
  print(what, `${seconds.toFixed(1)} s`, `${(peakBytes / 1e6).toFixed(0)} MB`);
}

/** Writes one after the other; returns the p99 in ms. */
async function writeFor(connection: RawConnection, seconds: number): Promise<number> {
  const histogram = new LatencyHistogram();
  const endMs = performance.now() + seconds * 1000;
  for (let count = 0; performance.now() < endMs; count += 1) {
    const startedMs = performance.now();
    await connection.request(encodeSetData(1, `/d${count % FOLDERS}`, value));
    histogram.record((performance.now() - startedMs) * 1000);
  }
  return histogram.quantileUs(0.99) / 1000;
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((left, right) => left - right)[Math.floor(numbers.length / 2)] ?? 0;
}

function print(what: string, ...figures: readonly string[]): void {
  console.log(`${what.padEnd(36)}${figures.map((figure) => figure.padStart(12)).join("")}`);
}

const connection = await RawConnection.open({
  host: "127.0.0.1",
  port: side.members[0]?.ports.client ?? 0,
  sessionTimeoutMs: 3_600_000,
  openTimeoutMs: 60_000,
});
await connection.succeedAll(FOLDERS, (at) => encodeCreate(1, `/d${at}`, value));
await connection.succeedAll(nodeCount - FOLDERS, (at) =>
  encodeCreate(1, `/d${at % FOLDERS}/n${String(at).padStart(7, "0")}`, value),
);
const follow = [archive, "--server", side.connectString];
await measure("base", "backup", "create", ...follow);
await measure("verify", "backup", "verify", archive);
await measure("restore into an empty folder", "restore", archive, path.join(folder, "restored"));

const alone: number[] = [];
const archived: number[] = [];
for (let round = 0; round < rounds; round += 1) {
  alone.push(await writeFor(connection, WRITING_SECONDS));
  const archiver = start("backup", "archive", ...follow);
  await sleep(3000);
  archived.push(await writeFor(connection, WRITING_SECONDS));
  archiver.kill("SIGINT");
  await once(archiver, "exit");
}
print("p99 of writes", `${median(alone).toFixed(1)} ms`);
print("p99 of writes while archiving", `${median(archived).toFixed(1)} ms`);
await connection.close();
await side.stop();
