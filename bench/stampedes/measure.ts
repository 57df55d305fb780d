/** Runs one stampede on three new servers, beside a client of each that keeps writing. */
import { mkdtempSync, rmSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { writeFolder } from "../../src/backup/restore/write-folder.ts";
import { nullLogger } from "../../src/base/index.ts";
import { plainVolume } from "../../src/wire/index.ts";
import { TestEnsemble } from "../../test/support/ensemble/test-ensemble.ts";
import type { BuiltPackage } from "../built-package.ts";
import { MANY_SESSIONS, type Address } from "../loads/sessions.ts";
import { sum } from "../numbers.ts";
import { readCompilerSeconds, readLiveThreadSeconds } from "../process-usage.ts";
import { RawConnection } from "../raw-connection.ts";
import { encodeSetData } from "../raw-frames.ts";
import { treeWithSessions } from "./first-tree.ts";
import type { Stampede } from "./stampedes.ts";

export interface Trial {
  readonly stampede: Stampede;
  readonly size: number;
  /** Undefined for ZooKeeper. */
  readonly built: BuiltPackage | undefined;
  readonly folder: string;
}

export interface Figures {
  /** Of all servers together. ZooKeeper's is without its compilers. */
  readonly cpuSeconds: number;
  /** The processor time of the longest turn; undefined for ZooKeeper. */
  readonly turnMs: number | undefined;
  /** The longest wait for a write; undefined if none was sent, infinite if a writer was cut off. */
  readonly waitMs: number | undefined;
}

const TURN_LOG = new URL("turn-log.ts", import.meta.url).href;
const WRITE_EVERY_MS = 50;
const LIVE_TIMEOUT_MS = 10_000;
const LIMIT_MS = 300_000;

export async function measure(trial: Trial): Promise<Figures> {
  const baseFolder = mkdtempSync(path.join(trial.folder, "stampede-"));
  const ensemble = await layOut(trial, baseFolder);
  try {
    await ensemble.start(trial.built === undefined ? "apache" : "ensemble");
    return await run(ensemble, trial);
  } finally {
    await ensemble.dispose();
    rmSync(baseFolder, { recursive: true });
  }
}

async function layOut({ stampede, size, built }: Trial, baseFolder: string): Promise<TestEnsemble> {
  const properties = Object.entries(stampede.properties ?? {}).map((it) => `-D${it.join("=")}`);
  const config = { ...MANY_SESSIONS, "4lw.commands.whitelist": "*" };
  const ensemble = await TestEnsemble.layOut(3, config, {
    baseFolder,
    defaults: {},
    timeoutMs: LIMIT_MS,
    jvmFlags: built === undefined ? ["-Xmx2g", ...properties] : properties,
    nodeFlags: [...(built?.nodeFlags ?? []), "--import", TURN_LOG],
    argsOf: ({ zooCfgPath }) => [built?.entryPoint ?? "", "server", zooCfgPath],
  });
  const tree = stampede.firstTree?.(size) ?? treeWithSessions(0, 0, 0);
  const start = { currentEpoch: 1, acceptedEpoch: 1, volume: plainVolume };
  for (const { dataFolder } of ensemble.members) {
    await writeFolder(tree, dataFolder, { logger: nullLogger, start });
  }
  return ensemble;
}

async function run(ensemble: TestEnsemble, { stampede, size, built }: Trial): Promise<Figures> {
  const addresses = ensemble.members.map(({ host, ports }) => ({ host, port: ports.client }));
  const begin = await stampede.prepare({ ensemble, addresses, size });
  const writers = await Promise.all((stampede.killsLeader ? [] : addresses).map(openWriter));
  const cpuOf = (id: number): number => {
    const { pid } = ensemble.process(id);
    return readLiveThreadSeconds(pid) - (built === undefined ? readCompilerSeconds(pid) : 0);
  };
  const cpuBefore = ensemble.ids.map(cpuOf);
  const fromMs = Date.now();
  const over = new AbortController();
  const [, ...waitsMs] = await Promise.all([
    Promise.race([begin(), giveUp(over.signal)]).finally(() => over.abort()),
    ...writers.map((writer) => longestWaitMs(writer, over.signal)),
  ]);
  const running = ensemble.ids.filter((id) => ensemble.isRunning(id));
  const cpuSeconds = sum(running.map((id) => cpuOf(id) - cpuBefore[id - 1]!));
  // A server logs a turn after its end.
  await sleep(WRITE_EVERY_MS);
  const turnMs = running
    .flatMap((id) => ensemble.log(id))
    .filter(({ atMs }) => Number(atMs) > fromMs)
    .reduce((longestMs, record) => Math.max(longestMs, Number(record["turnMs"])), 0);
  const waitMs = writers.length === 0 ? undefined : Math.max(...waitsMs);
  return { cpuSeconds, turnMs: built && turnMs, waitMs };
}

async function giveUp(signal: AbortSignal): Promise<never> {
  await sleep(LIMIT_MS, undefined, { signal });
  throw new Error("The stampede did not end");
}

function openWriter(address: Address): Promise<RawConnection> {
  const timeouts = { sessionTimeoutMs: LIVE_TIMEOUT_MS, openTimeoutMs: LIMIT_MS };
  return RawConnection.open({ ...address, ...timeouts });
}

async function longestWaitMs(writer: RawConnection, over: AbortSignal): Promise<number> {
  const write = encodeSetData(1, "/", Buffer.alloc(0));
  let longestMs = 0;
  while (!over.aborted) {
    const sentMs = performance.now();
    const reply = await writer.request(write).catch(() => undefined);
    if (reply?.errorCode !== 0) return Infinity;
    longestMs = Math.max(longestMs, performance.now() - sentMs);
    await sleep(WRITE_EVERY_MS);
  }
  return longestMs;
}
