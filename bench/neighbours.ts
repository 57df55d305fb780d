/**
 * Measures what a client at ten times its usual load does to the p99 of a quiet client of the same
 * server, without and with a limit. The cases alternate, and the figures are medians of the rounds.
 * The noisy client has a thread of its own.
 *
 *     npm run bench -- neighbours [--rounds 5] [--seconds 1]
 */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { parseArgs } from "node:util";
import { Worker, parentPort } from "node:worker_threads";
import { startStock } from "../test/support/ensemble/presets.ts";
import { formatCount, formatShort, median, parseNumber } from "./numbers.ts";
import { openSession, runPaced, type PacedLoad, type PacedResult } from "./paced-load.ts";
import { encodeCreate, encodeGetChildren, encodeGetData, encodeSetData } from "./raw-frames.ts";
import { openWorkspace } from "./workspace.ts";

const VALUE = Buffer.alloc(100, "x");
const READ = encodeGetData(1, "/a");
const WRITE = encodeSetData(1, "/a", VALUE);
const QUIET_PER_SECOND = 1000;
/** The limit, as a multiple of the usual load. */
const HEADROOM = 1.5;

const workloads = [
  { name: "reads", usual: 50_000, noisy: READ, quiet: READ },
  { name: "listings", usual: 2000, noisy: encodeGetChildren(1, "/a"), quiet: READ },
  { name: "writes", usual: 5000, noisy: WRITE, quiet: WRITE },
] as const;

const cases = [
  { title: "usual load", factor: 1, isLimited: false },
  { title: "10 times, limit", factor: 10, isLimited: true },
  { title: "10 times, no limit", factor: 10, isLimited: false },
] as const;

interface Run {
  readonly port: number;
  readonly worker: Worker;
  readonly rounds: number;
  readonly measuredMs: number;
}

/** Returns a rule for each workload; its user has the workload's name. */
function limitSettings(): Record<string, string | number> {
  const settings: Record<string, string | number> = {};
  for (const { name, usual } of workloads) {
    const hash = createHash("sha1").update(`${name}:pw`).digest("base64");
    settings[`ensemble.limits.${name}.identity`] = `digest:${name}:${hash}`;
    settings[`ensemble.limits.${name}.requestsPerSecond`] = usual * HEADROOM;
  }
  return settings;
}

async function measure(workload: (typeof workloads)[number], run: Run): Promise<void> {
  const { name, usual, noisy, quiet } = workload;
  const { port, worker, rounds } = run;
  const rows = cases.map((one) => ({ ...one, p99s: [] as number[], rates: [] as number[] }));
  // Round 0 warms up.
  for (let round = 0; round <= rounds; round++) {
    const common = { port, measuredMs: round === 0 ? 200 : run.measuredMs };
    for (const { factor, isLimited, p99s, rates } of rows) {
      const credentials = isLimited ? `${name}:pw` : "free:pw";
      const load: PacedLoad = { ...common, credentials, frame: noisy, perSecond: usual * factor };
      worker.postMessage(load);
      const [ofQuiet, [ofNoisy]] = await Promise.all([
        runPaced({ ...common, credentials: "quiet:pw", frame: quiet, perSecond: QUIET_PER_SECOND }),
        once(worker, "message") as Promise<[PacedResult]>,
      ]);
      if (round === 0) continue;
      p99s.push(ofQuiet.p99Ms);
      rates.push(ofNoisy.repliesPerSecond);
    }
  }
  for (const { title, p99s, rates } of rows) {
    const ratio = (median(p99s) / median(rows[0]!.p99s)).toFixed(2);
    const range = [Math.min(...p99s), Math.max(...p99s)].map(formatShort).join("-");
    print(`${name}, ${title}`, formatCount(median(rates)), formatShort(median(p99s)), range, ratio);
  }
}

function print(title: string, ...cells: string[]): void {
  console.log(title.padEnd(30) + cells.map((cell) => cell.padStart(16)).join(""));
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      rounds: { type: "string", default: "5" },
      seconds: { type: "string", default: "1" },
    },
  });
  const rounds = parseNumber("--rounds", values.rounds, 1, 100);
  const measuredMs = parseNumber("--seconds", values.seconds, 0.1, 60) * 1000;
  const baseFolder = openWorkspace().folder;
  const server = await startStock("ensemble", 1, limitSettings(), { baseFolder });
  const worker = new Worker(new URL(import.meta.url));
  try {
    const port = server.clientPort(1);
    const session = await openSession(port);
    await session.succeedAll(1001, (at) => encodeCreate(1, at === 0 ? "/a" : `/a/n-${at}`, VALUE));
    await session.close();
    print("noisy client", "its replies/s", "quiet p99, ms", "range", "ratio");
    for (const workload of workloads) await measure(workload, { port, worker, rounds, measuredMs });
  } finally {
    await worker.terminate();
    await server.stop();
  }
}

if (parentPort === null) await main();
parentPort?.on("message", (load: PacedLoad) => {
  void runPaced(load).then((result) => parentPort?.postMessage(result));
});
