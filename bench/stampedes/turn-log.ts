/**
 * Loaded into a server with `--import`. Logs the processor time of each long pass of the event
 * loop, which other processes cannot distort. A timer runs between two passes.
 */
import { isMainThread } from "node:worker_threads";

const EVERY_MS = 5;
const LOGGED_MS_MIN = 5;

function usedMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

let beforeMs = usedMs();

function notePass(): void {
  const turnMs = usedMs() - beforeMs;
  beforeMs += turnMs;
  if (turnMs < LOGGED_MS_MIN) return;
  console.error(JSON.stringify({ message: "Long turn", atMs: Date.now(), turnMs }));
}

if (isMainThread) setInterval(notePass, EVERY_MS).unref();
