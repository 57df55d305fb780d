/** Waits for a change. Wake-ups may be spurious, so read the nodes again afterwards. */
import { tellOfRemoval, type EnsembleClient, type Watcher } from "../client/index.ts";
import { inAnySession, unlessAborted } from "./retry.ts";

/** The fallback polling interval, in milliseconds. */
export const POLL_INTERVAL_MS = 30_000;

/**
 * Also calls `wake` when its watch may have been lost silently: when the application removes it,
 * and periodically, because servers drop events for nodes that the client may not read. The
 * returned function stops the timer.
 */
export function guardWatcher(wake: () => void): () => void {
  tellOfRemoval(wake);
  const timer = setInterval(wake, POLL_INTERVAL_MS).unref();
  return () => clearInterval(timer);
}

/**
 * Resolves when a watch that `watchFor` sets on one of `paths` has an event, when the session's
 * state changes, or when `watchFor` resolves with false, because there is nothing to wait for.
 * `watchFor` is retried after connection or session loss. It must not pass a signal
 * to a request that sets a watch. It also resolves as `guardWatcher` says.
 *
 * @throws the signal's reason when it aborts, and other errors of `watchFor`.
 */
export async function untilWoken(
  client: EnsembleClient,
  paths: readonly string[],
  signal: AbortSignal | undefined,
  watchFor: (wake: () => void) => Promise<boolean>,
): Promise<void> {
  let wake!: () => void;
  const woken = new Promise<void>((resolve) => {
    wake = resolve;
  });
  const forget = client.onState(wake);
  const stopGuard = guardWatcher(wake);
  const watching = inAnySession(client, signal, () => watchFor(wake));
  try {
    if (await unlessAborted(signal, watching)) await unlessAborted(signal, woken);
  } finally {
    forget();
    stopGuard();
    endWatches(client, paths, wake, watching);
  }
}

/** Removes a watcher when `requests` have ended: one that is under way still sets its watch. */
export function endWatches(
  client: EnsembleClient,
  paths: readonly string[],
  watcher: Watcher,
  requests: Promise<unknown>,
): void {
  const remove = (): void => {
    for (const path of paths) client.removeWatcher(path, watcher);
  };
  void requests.then(remove, remove);
}
