/** Runs the load of a real system: tasks that each repeat what its user waits for. */
import { setTimeout as sleep } from "node:timers/promises";
import type { LoadOptions } from "../load-run.ts";
import { Meter, type LoadResult } from "../loads/meter.ts";
import { closeSessions, openSessions, syncAll } from "../loads/sessions.ts";
import { NODE_EXISTS, NO_NODE, encodeCreate, encodeGetData, encodeSync } from "../raw-frames.ts";
import { Asker } from "./asker.ts";

export interface SystemLoad {
  /** Each does one operation. If it resolves with a number, it has done so many at once. */
  readonly tasks: readonly (() => Promise<unknown>)[];
  /** Ends the work in the background, and rejects if that has failed. */
  readonly stop?: () => Promise<unknown>;
}

export type System = (sessions: readonly Asker[], options: LoadOptions) => Promise<SystemLoad>;

export async function runSystem(system: System, options: LoadOptions): Promise<LoadResult> {
  const connections = await openSessions(options.addresses, options.connectionCount);
  await syncAll(connections);
  const sessions = connections.map((connection) => new Asker(connection));
  const { tasks, stop } = await system(sessions, options);
  const meter = new Meter();
  let isOver = false;
  const working = Promise.all(
    tasks.map(async (task) => {
      while (!isOver) {
        const startMs = performance.now();
        const count = await task();
        const us = (performance.now() - startMs) * 1000;
        for (let left = typeof count === "number" ? count : 1; left > 0; left--)
          meter.latencies.record(us);
      }
    }),
  );
  const goOn = (ms: number): Promise<unknown> => Promise.race([sleep(ms), working]);
  await goOn(options.warmUpMs);
  const result = await meter.during(options.serverPids, () => goOn(options.measureMs));
  isOver = true;
  await working;
  await stop?.();
  await closeSessions(connections);
  return result;
}

/** Creates nodes, unless an earlier round has. Returns when all sessions can see them. */
export async function createOnce(
  sessions: readonly Asker[],
  paths: readonly string[],
  value: Buffer,
): Promise<void> {
  const session = sessions[0]!;
  const create = (path: string) => session.attempt(encodeCreate(0, path, value), NODE_EXISTS);
  if ((await session.attempt(encodeGetData(0, paths[paths.length - 1]!), NO_NODE)) !== null) return;
  for (let from = 0; from < paths.length; from += 200) {
    await Promise.all(paths.slice(from, from + 200).map(create));
  }
  await Promise.all(sessions.map((one) => one.ask(encodeSync(0, "/"))));
}
