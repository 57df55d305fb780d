/** Counts what one server spends on the load of a row, after a warm-up. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { transformSync } from "rolldown/utils";
import { eventually } from "../../test/support/eventually.ts";
import { findFreePorts } from "../../test/support/processes/ports.ts";
import {
  startServerProcess,
  waitUntilServing,
} from "../../test/support/processes/server-process.ts";
import type { ServerProcess } from "../../test/support/processes/server-process.ts";
import type { BuiltPackage } from "../built-package.ts";
import { MANY_SESSIONS } from "../loads/sessions.ts";
import { isAnyThreadBusy } from "../process-usage.ts";
import { runRow } from "../rows/contender.ts";
import type { Row } from "../rows/rows.ts";
import { dumpFile, type Counter } from "./counters.ts";
import { countByFunction } from "./functions.ts";
import { Lockstep } from "./lockstep.ts";

/** A row, with the answers of its warm-up and of its count. */
export interface CountedRow extends Row {
  readonly warmUp: number;
  readonly counted: number;
}

/** The costs of one answer: a reply or an event. */
export interface Costs {
  readonly instructions: number;
  readonly bytes: number;
}

export interface CountOptions {
  readonly built: BuiltPackage;
  readonly counter: Counter;
  readonly folder: string;
  /** True to get the instructions of each function; that needs callgrind. */
  readonly isProfiled: boolean;
}

const TIMEOUT_MS = 300_000;
/** A snapshot would begin at a random count. */
const SETTINGS = {
  ...MANY_SESSIONS,
  snapCount: 100_000_000,
  clientPortAddress: "127.0.0.1",
  "admin.enableServer": false,
};
/** V8 then compiles early, and works on the main thread, by counts and not by the clock. */
const NODE_FLAGS = [
  "--predictable",
  "--expose-gc",
  "--min-semi-space-size=8",
  "--invocation-count-for-turbofan=1000",
  "--no-short-builtin-calls",
  "--no-memory-reducer",
  // A full collection would fall into the count of some runs only.
  "--initial-old-space-size=1024",
];
const PROFILE_FLAGS = ["--perf-basic-prof", "--no-logfile-per-isolate"];

export async function countRow(
  row: CountedRow,
  options: CountOptions,
): Promise<Costs & { readonly functions: readonly (readonly [string, number])[] }> {
  const { counter, folder } = options;
  const server = await startServer(options);
  const mapFile = `/tmp/perf-${server.pid}.map`;
  const relay = new Lockstep({
    clientPort: server.clientPort,
    signal: (name) => process.kill(server.pid, name),
    isIdle: () => !isAnyThreadBusy(server.pid),
  });
  try {
    await waitUntilServing([server], TIMEOUT_MS);
    await askInside(server, 1);
    const addresses = [{ host: "127.0.0.1", port: await relay.listen() }];
    // The load goes on until the relay closes its connections.
    const timing = { warmUpMs: 10 * TIMEOUT_MS, measureMs: 0, opsMax: Infinity };
    const load = runRow({ ...row, ...timing, addresses, serverPids: [] });
    await Promise.race([relay.runTo(row.warmUp), load]);
    await askInside(server, 2);
    const from = relay.answerCount;
    const end = await counter.begin(server.pid, folder);
    await Promise.race([relay.runTo(from + row.counted), load]);
    const [instructions, bytes] = [await end(), await askInside(server, 3)];
    if (!(instructions > 0)) throw new Error(`${counter.name} has counted nothing`);
    const count = relay.answerCount - from;
    const functions = options.isProfiled
      ? countByFunction(readFileSync(dumpFile(folder), "utf8"), readFileSync(mapFile, "utf8"))
      : [];
    return {
      instructions: instructions / count,
      bytes: bytes / count,
      functions: functions.map(([name, all]) => [name, all / count]),
    };
  } finally {
    await server.kill();
    relay.close();
    if (options.isProfiled) rmSync(mapFile, { force: true });
  }
}

async function startServer(options: CountOptions): Promise<ServerProcess> {
  const { built, counter, folder } = options;
  const [clientPort = 0] = await findFreePorts(1);
  const settings = Object.entries({ ...SETTINGS, clientPort, dataDir: path.join(folder, "data") });
  const inside = readFileSync(new URL("inside.ts", import.meta.url), "utf8");
  mkdirSync(folder);
  writeFileSync(path.join(folder, "zoo.cfg"), settings.map((pair) => pair.join("=")).join("\n"));
  writeFileSync(path.join(folder, "inside.mjs"), transformSync("inside.ts", inside).code);
  const [file, ...args] = [
    ...counter.prefix(folder),
    ...[process.execPath, ...built.nodeFlags, ...NODE_FLAGS],
    ...(options.isProfiled ? PROFILE_FLAGS : []),
    ...["--import=./inside.mjs", built.entryPoint, "server", "zoo.cfg"],
  ];
  return startServerProcess({ name: "server", file: file ?? "", args, folder, clientPort });
}

/** Lets `inside.ts` take a step, and returns its answer. */
async function askInside({ pid, logPath }: ServerProcess, step: number): Promise<number> {
  const line = new RegExp(`^Counted step ${step}: (\\S+)$`, "mu");
  const read = (): string | undefined => line.exec(readFileSync(logPath, "utf8"))?.[1];
  process.kill(pid, "SIGURG");
  await eventually("the server has its count", () => read() !== undefined, TIMEOUT_MS);
  return Number(read());
}
