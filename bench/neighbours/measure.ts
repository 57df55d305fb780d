/** Measures one neighbour on three new servers of one side. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { Worker } from "node:worker_threads";
import { eventually } from "../../test/support/eventually.ts";
import type { BuiltPackage } from "../built-package.ts";
import { encodeCreate, encodeGetData, encodeSetData } from "../raw-frames.ts";
import { startSide, type Side } from "../side.ts";
import type { Neighbour } from "./neighbours.ts";
import type { NoisyTask } from "./noisy-thread.ts";
import { openQuiet } from "./quiet-client.ts";
import { PASSWORD, TEAMS, openAs, type Team } from "./sessions.ts";

export interface Trial {
  readonly name: string;
  readonly neighbour: Neighbour;
  readonly folder: string;
  /** Undefined for ZooKeeper. */
  readonly built: BuiltPackage | undefined;
  readonly warmUpMs: number;
  readonly measuredMs: number;
  /** The teams that use a follower; it is the same for both. */
  readonly atFollower: readonly Team[];
  /** Whether latencies are in CPU time of the main thread of the quiet team's server. */
  readonly countsCpu: boolean;
  /** Whether the quiet team has three servers of its own, and so shares only the machine. */
  readonly isApart: boolean;
}

/** Latencies are the quiet client's p99, and Infinity if it was cut off. */
export interface Outcome {
  readonly readMs: number;
  readonly writeMs: number;
  readonly noisyPerSecond: number;
}

const VALUE = Buffer.alloc(100, "x");
const QUIET_FRAMES = [encodeGetData(1, "/bank"), encodeSetData(1, "/bank", VALUE)];

type Sides = Readonly<Record<Team, Side>>;

export async function measure(trial: Trial): Promise<Outcome> {
  // The gigabytes that an earlier trial has written and deleted would stall this one's fsyncs.
  execFileSync("sync");
  const folder = mkdtempSync(path.join(trial.folder, "trial-"));
  const worker = new Worker(new URL("./noisy-thread.ts", import.meta.url));
  const started: Side[] = [];
  const start = async (): Promise<Side> => {
    const side = await startServers(trial, mkdtempSync(path.join(folder, "side-")));
    started.push(side);
    await prepare(side, trial);
    return side;
  };
  try {
    const shop = await start();
    const sides = { shop, bank: trial.isApart ? await start() : shop };
    if (trial.warmUpMs > 0) await runBoth(sides, worker, trial, trial.warmUpMs);
    return await runBoth(sides, worker, trial, trial.measuredMs);
  } finally {
    await worker.terminate();
    for (const side of started) await side.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

function startServers({ built, neighbour }: Trial, baseFolder: string): Promise<Side> {
  const config = {
    maxClientCnxns: 0,
    enforceQuota: "true",
    ...(built && tenantsIn(baseFolder, neighbour)),
  };
  const kind = built ? ({ name: "ours", built } as const) : ({ name: "apache" } as const);
  return startSide({ ...kind, serverCount: 3, baseFolder, config });
}

/** Writes the tenants, and returns the setting for them. */
function tenantsIn(folder: string, { tenantLines = "" }: Neighbour): Record<string, string> {
  const file = path.join(folder, "tenants");
  const lines = TEAMS.map((team) => `${team}.path=/${team}\n${team}.password=${PASSWORD}\n`);
  writeFileSync(file, lines.join("") + tenantLines, { mode: 0o600 });
  return { "ensemble.tenants.file": file };
}

async function prepare(side: Side, { neighbour, built }: Trial): Promise<void> {
  const { ports } = await side.findLeader();
  for (const team of TEAMS) {
    const session = await openAs(team, ports.client);
    // Ensemble creates a tenant's path by itself.
    if (built === undefined) await session.succeedAll(1, () => encodeCreate(1, `/${team}`, VALUE));
    const read = encodeGetData(1, `/${team}`);
    await eventually(`/${team} exists`, async () => (await session.request(read)).errorCode === 0);
    if (team === "shop") await neighbour.prepare?.(session, built !== undefined);
    await session.close();
  }
}

async function runBoth(
  sides: Sides,
  worker: Worker,
  trial: Trial,
  forMs: number,
): Promise<Outcome> {
  const serverOf = async (team: Team) => {
    const leader = await sides[team].findLeader();
    return trial.atFollower.includes(team) ? sides[team].members[leader.id % 3]! : leader;
  };
  const { id, ports } = await serverOf("bank");
  const noisyPort = (await serverOf("shop")).ports.client;
  const { pid } = sides.bank.servers[id - 1]!;
  const cpuMs = (): number => parseInt(readFileSync(`/proc/${pid}/schedstat`, "utf8"), 10) / 1e6;
  const nowMs = trial.countsCpu ? cpuMs : () => performance.now();
  const quiet = await Promise.all(
    QUIET_FRAMES.map((frame) => openQuiet(ports.client, frame, nowMs)),
  );
  const task: NoisyTask = { name: trial.name, port: noisyPort, forMs };
  worker.postMessage(task);
  const load = once(worker, "message") as Promise<[number]>;
  const [readMs, writeMs] = await Promise.all(quiet.map((client) => client.measureDuring(load)));
  const [noisyPerSecond] = await load;
  return { readMs: readMs ?? NaN, writeMs: writeMs ?? NaN, noisyPerSecond };
}
