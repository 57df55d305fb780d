/**
 * Follows the state of nodes with one-time watches, which every server has. They outlive
 * connections and sessions: the client sets them again, and they tell of what changed meanwhile.
 */
import type { EnsembleClient } from "../client/index.ts";
import { inAnySession, unlessAborted } from "./retry.ts";
import { endWatches, guardWatcher } from "./wake-up.ts";

/**
 * Calls `look` at once, and again whenever the function that it got as a watcher was called. A look
 * that fails for want of a server or a session is repeated. Ends when `look` resolves with false.
 * `look` must give no signal to a request that sets a watch. Some looks have no event as their
 * cause; see `guardWatcher`.
 *
 * @throws the signal's reason, and errors that another look would meet, too.
 */
export async function keepLooking(
  client: EnsembleClient,
  path: string,
  signal: AbortSignal | undefined,
  look: (wake: () => void) => Promise<boolean>,
): Promise<void> {
  let isDue = false;
  let resume: () => void = () => undefined;
  const wake = (): void => {
    isDue = true;
    resume();
  };
  let looking = Promise.resolve(true);
  signal?.addEventListener("abort", wake);
  const stopGuard = guardWatcher(wake);
  try {
    for (;;) {
      isDue = false;
      looking = inAnySession(client, signal, () => look(wake));
      if (!(await unlessAborted(signal, looking))) return;
      await new Promise<void>((resolve) => {
        resume = resolve;
        if (isDue) resolve();
      });
    }
  } finally {
    stopGuard();
    signal?.removeEventListener("abort", wake);
    endWatches(client, [path], wake, looking);
  }
}
