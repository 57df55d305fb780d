/**
 * Follows nodes with one-time watches, which every server supports. The client restores them after
 * a reconnect or a new session, and they fire for missed changes.
 */
import type { EnsembleClient } from "../client/index.ts";
import { inAnySession, unlessAborted } from "./retry.ts";
import { endWatches, guardWatcher } from "./wake-up.ts";

/**
 * Calls `look` at once, and again whenever the watcher passed to it fires, until it returns false.
 * Retries after connection or session loss. `look` must not pass a signal to a request that sets a
 * watch. Spurious wake-ups occur; see `guardWatcher`.
 *
 * @throws the signal's reason, or a permanent error.
 */
export async function watchLoop(
  client: EnsembleClient,
  path: string,
  signal: AbortSignal | undefined,
  check: (wake: () => void) => Promise<boolean>,
): Promise<void> {
  let isDue = false;
  let resume: () => void = () => undefined;
  const wake = (): void => {
    isDue = true;
    resume();
  };
  let checking = Promise.resolve(true);
  signal?.addEventListener("abort", wake);
  const stopGuard = guardWatcher(wake);
  try {
    for (;;) {
      isDue = false;
      checking = inAnySession(client, signal, () => check(wake));
      if (!(await unlessAborted(signal, checking))) return;
      await new Promise<void>((resolve) => {
        resume = resolve;
        if (isDue) resolve();
      });
    }
  } finally {
    stopGuard();
    signal?.removeEventListener("abort", wake);
    endWatches(client, [path], wake, checking);
  }
}
