/** The thread of the noisy team, so that its load does not delay the quiet client's clock. */
import { parentPort } from "node:worker_threads";
import { assertDefined } from "../../src/base/index.ts";
import { NEIGHBOURS } from "./neighbours.ts";

export interface NoisyTask {
  readonly name: string;
  readonly port: number;
  readonly forMs: number;
}

/** The answer to a task is its requests per second. A failure ends the thread. */
async function run({ name, port, forMs }: NoisyTask): Promise<void> {
  const neighbour = assertDefined(NEIGHBOURS[name], "a task names a neighbour");
  const startMs = performance.now();
  const count = await neighbour.run({ port, endMs: startMs + forMs });
  parentPort?.postMessage((count * 1000) / (performance.now() - startMs));
}

parentPort?.on("message", (task: NoisyTask) => void run(task));
