/**
 * Freezes a process reliably. When `kill` returns, SIGSTOP is still on its way. Threads of the
 * process may run for another moment, long enough to acknowledge what was sent after the call.
 */
import { readFile, readdir } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { DEADLINE_MS } from "./deadline.ts";

const POLL_MS = 2;

/** Stops `pid` with SIGSTOP; resolves when each of its threads stands still. */
export async function freezeProcess(pid: number): Promise<void> {
  process.kill(pid, "SIGSTOP");
  const deadlineMs = performance.now() + DEADLINE_MS;
  while (!(await isFrozen(pid))) {
    if (performance.now() > deadlineMs) throw new Error(`Process ${pid} does not stop`);
    await sleep(POLL_MS);
  }
}

async function isFrozen(pid: number): Promise<boolean> {
  const folder = `/proc/${pid}/task`;
  for (const thread of await readdir(folder)) {
    const stat = await readFile(`${folder}/${thread}/stat`, "utf8");
    // The state follows the name, which is in parentheses and may hold anything.
    if (stat.charAt(stat.lastIndexOf(")") + 2) !== "T") return false;
  }
  return true;
}
