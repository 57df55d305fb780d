/** Queries, signals and waits for a server on this machine. */
import type { ServerReport } from "../../admin/index.ts";
import { errnoOf, type Clock } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { readTextIfExists } from "../../system/files/index.ts";
import { pause, systemTimers } from "../../system/index.ts";
import { askOwnServer, ownPortOf } from "../shared/ask-own-server.ts";

export const POLL_MS = 50;

/** Below systemd's limit of 90 s. A server that still reads its data then counts as started. */
const WAIT_TIMEOUT_MS = 60_000;

export async function queryServer(config: ServerConfig): Promise<ServerReport | null> {
  const port = ownPortOf(config);
  const answer = port && (await askOwnServer(config, port));
  return answer?.ok === true ? answer.value : null;
}

export async function isListening(config: ServerConfig): Promise<boolean> {
  const port = ownPortOf(config);
  if (port === null) return true;
  const answer = await askOwnServer(config, port);
  return answer.ok || answer.code === "closed" || answer.code === "tlsFailed";
}

export async function waitUntil(clock: Clock, isDone: () => Promise<boolean>): Promise<void> {
  const endMs = clock.monotonicMs() + WAIT_TIMEOUT_MS;
  while (!(await isDone()) && clock.monotonicMs() < endMs) await pause(systemTimers, POLL_MS);
}

/** Returns the system's error code, if there is one. */
export function signal(pid: number, name: NodeJS.Signals | 0): string | null {
  try {
    process.kill(pid, name);
    return null;
  } catch (error) {
    return errnoOf(error) ?? null;
  }
}

export function isAlive(pid: number): boolean {
  if (!(pid > 0) || signal(pid, 0) === "ESRCH") return false;
  try {
    // Treat zombies as dead: many containers never reap them.
    const status = readTextIfExists(`/proc/${pid}/status`) ?? "";
    return !/^State:\tZ/mu.test(status) || !/^Threads:\t1$/mu.test(status);
  } catch {
    // It has ended during the read.
    return false;
  }
}
