/** Reads the log of a pod, line by line. */
import { createInterface } from "node:readline";
import { EnsembleError } from "../../base/index.ts";
import type { Cluster } from "./cluster.ts";

/** The parameters of Kubernetes that choose a part of a log. */
export type LogQuery = Readonly<Record<string, string | number | boolean | undefined>>;

const READ_MS_MAX = 60_000;

/** Yields the lines of a pod's log. @throws EnsembleError */
export async function* readLog(
  cluster: Cluster,
  pod: string,
  query: LogQuery,
  signal = AbortSignal.timeout(READ_MS_MAX),
): AsyncGenerator<string> {
  const parameters = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    if (value !== undefined) parameters.set(key, String(value));
  }
  const input = await cluster.openLog(pod, parameters, signal);
  try {
    yield* createInterface({ input, crlfDelay: Infinity });
  } catch (cause) {
    throw new EnsembleError("notServing", `The log stream of ${pod} was interrupted`, { cause });
  } finally {
    input.destroy();
  }
}
