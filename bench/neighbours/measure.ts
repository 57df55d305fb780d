/** Measures one neighbour on three new servers of one side. */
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
}

/** Latencies are the quiet client's p99, and Infinity if it was cut off. */
export interface Outcome {
  readonly readMs: number;
  readonly writeMs: number;
  readonly noisyPerSecond: number;
}

const VALUE = Buffer.alloc(100, "x");
const QUIET_FRAMES = [encodeGetData(1, "/bank"), encodeSetData(1, "/bank", VALUE)];

export async function measure(trial: Trial): Promise<Outcome> {
  const { built } = trial;
  const baseFolder = mkdtempSync(path.join(trial.folder, "trial-"));
  const config = {
    maxClientCnxns: 0,
    enforceQuota: "true",
    ...(built && tenantsIn(baseFolder, trial.neighbour)),
  };
  const kind = built ? ({ name: "ours", built } as const) : ({ name: "apache" } as const);
  const side = await startSide({ ...kind, serverCount: 3, baseFolder, config });
  const worker = new Worker(new URL("./noisy-thread.ts", import.meta.url));
  try {
    await prepare(side, trial);
    if (trial.warmUpMs > 0) await runBoth(side, worker, trial, trial.warmUpMs);
    return await runBoth(side, worker, trial, trial.measuredMs);
  } finally {
    await worker.terminate();
    await side.stop();
    rmSync(baseFolder, { recursive: true, force: true });
  }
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

async function runBoth(side: Side, worker: Worker, trial: Trial, forMs: number): Promise<Outcome> {
  const leader = await side.findLeader();
  const serverOf = (team: Team) =>
    trial.atFollower.includes(team) ? side.members[leader.id % 3]! : leader;
  const { id, ports } = serverOf("bank");
  const { pid } = side.servers[id - 1]!;
  const cpuMs = (): number => parseInt(readFileSync(`/proc/${pid}/schedstat`, "utf8"), 10) / 1e6;
  const nowMs = trial.countsCpu ? cpuMs : () => performance.now();
  const quiet = await Promise.all(
    QUIET_FRAMES.map((frame) => openQuiet(ports.client, frame, nowMs)),
  );
  const task: NoisyTask = { name: trial.name, port: serverOf("shop").ports.client, forMs };
  worker.postMessage(task);
  const load = once(worker, "message") as Promise<[number]>;
  const [readMs, writeMs] = await Promise.all(quiet.map((client) => client.measureDuring(load)));
  const [noisyPerSecond] = await load;
  return { readMs: readMs ?? NaN, writeMs: writeMs ?? NaN, noisyPerSecond };
}
