/** Runs one stampede on three new servers, beside a client of each that keeps writing. */
import { setTimeout as sleep } from "node:timers/promises";
import type { TestEnsemble } from "../../test/support/ensemble/test-ensemble.ts";
import type { Address } from "../loads/sessions.ts";
import { sum } from "../numbers.ts";
import { readCompilerSeconds, readLiveThreadSeconds } from "../process-usage.ts";
import { RawConnection } from "../raw-connection.ts";
import { encodeSetData } from "../raw-frames.ts";
import { treeWithSessions } from "./first-tree.ts";
import { LIMIT_MS, longestTurnMs, withServers, type Setup } from "./servers.ts";
import type { Stampede } from "./stampedes.ts";

export interface Trial extends Pick<Setup, "built" | "folder"> {
  readonly stampede: Stampede;
  readonly size: number;
}

export interface Figures {
  /** Of all servers together. ZooKeeper's is without its compilers. */
  readonly cpuSeconds: number;
  /** The processor time of the longest turn; undefined for ZooKeeper. */
  readonly turnMs: number | undefined;
  /** The longest wait for a write; undefined if none was sent, infinite if a writer was cut off. */
  readonly waitMs: number | undefined;
}

const WRITE_EVERY_MS = 50;
const LIVE_TIMEOUT_MS = 10_000;

export function measure(trial: Trial): Promise<Figures> {
  const { stampede, size } = trial;
  const tree = stampede.firstTree?.(size) ?? treeWithSessions(0, 0, 0);
  const setup = { ...trial, count: 3, tree, properties: stampede.properties ?? {}, config: {} };
  return withServers(setup, (ensemble) => run(ensemble, trial));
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
  const turnMs = await longestTurnMs(ensemble, fromMs);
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
