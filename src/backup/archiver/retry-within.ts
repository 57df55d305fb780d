/** Waits for services that start late, as in a new pod. */
import { setTimeout as sleep } from "node:timers/promises";
import { formatDuration, messageOf, type Clock } from "../../base/index.ts";

export interface Patience {
  readonly clock: Clock;
  readonly waitMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Receives a message for the user whenever the reason to wait changes. */
  readonly onWait?: (sentence: string) => void;
}

const RETRY_MS = 1000;

export async function retryWithin<Result>(
  { clock, waitMs, signal, onWait }: Patience,
  attempt: () => Promise<Result>,
  isRetriable: (error: unknown) => boolean,
): Promise<Result> {
  const untilMs = clock.monotonicMs() + waitMs;
  for (let said = ""; ;) {
    try {
      return await attempt();
    } catch (error) {
      const leftMs = untilMs - clock.monotonicMs();
      if (!isRetriable(error) || leftMs <= 0 || signal?.aborted === true) throw error;
      const [reason = ""] = messageOf(error).split("\n");
      if (reason !== said) onWait?.(`${reason}. Retrying for up to ${formatDuration(leftMs)}`);
      said = reason;
    }
    await sleep(RETRY_MS);
  }
}
