/**
 * Measures how much memory a server keeps. Its inspector collects garbage and reports the live
 * memory, the kernel reports the resident memory. The server must have been started with
 * `--inspect=127.0.0.1:0`.
 */
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { HeapSpaceInfo } from "node:v8";
import type { ServerProcess } from "../../support/processes/server-process.ts";

/** The memory of a server after garbage collection. */
export interface Memory {
  /** Objects and buffers that can still be reached. */
  readonly liveBytes: number;
  /** The objects among them, without compiled code, which grows for a long time. */
  readonly objectBytes: number;
  readonly bufferBytes: number;
  /**
   * Resident memory, as the kernel counts it. Freed memory returns to the kernel late, or in part.
   */
  readonly residentBytes: number;
}

const COLLECTIONS = 3;
const PAUSE_MS = 200;
const USAGE =
  "({ ...process.memoryUsage(), spaces: process.getBuiltinModule('v8').getHeapSpaceStatistics() })";

type Usage = NodeJS.MemoryUsage & { readonly spaces: readonly HeapSpaceInfo[] };

export async function settledMemory({ pid, logPath }: ServerProcess): Promise<Memory> {
  const listening = [...readFileSync(logPath, "utf8").matchAll(/listening on (ws:\S+)/gu)];
  const url = listening.at(-1)?.[1];
  if (url === undefined) throw new Error(`No inspector in ${logPath}: start it with --inspect`);
  const inspector = new WebSocket(url);
  await new Promise((resolve, reject) => {
    inspector.addEventListener("open", resolve);
    inspector.addEventListener("error", () => reject(new Error(`Cannot connect to ${url}`)));
  });
  for (let count = 0; count < COLLECTIONS; count += 1) {
    await ask(inspector, "HeapProfiler.collectGarbage");
    // Another thread returns pages to the kernel, which takes a moment.
    await sleep(PAUSE_MS);
  }
  const answer = await ask(inspector, "Runtime.evaluate", {
    expression: USAGE,
    returnByValue: true,
  });
  inspector.close();
  const { result } = JSON.parse(answer) as { result: { result: { value: Usage } } };
  const { heapUsed, external, spaces } = result.result.value;
  const objectBytes = spaces
    .filter((space) => !/code|trusted/u.test(space.space_name))
    .reduce((sum, space) => sum + space.space_used_size, 0);
  const residentBytes = residentBytesOf(pid);
  return { liveBytes: heapUsed + external, objectBytes, bufferBytes: external, residentBytes };
}

export function residentBytesOf(pid: number): number {
  const resident = /^VmRSS:\s+(\d+) kB$/mu.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  if (resident === undefined) throw new Error(`The kernel does not say how large ${pid} is`);
  return Number(resident) * 1024;
}

/**
 * Sends a request and returns the next message, which is the answer if no other request is pending.
 */
function ask(inspector: WebSocket, method: string, params: object = {}): Promise<string> {
  return new Promise((resolve) => {
    inspector.addEventListener("message", ({ data }) => resolve(String(data)), { once: true });
    inspector.send(JSON.stringify({ id: 1, method, params }));
  });
}
