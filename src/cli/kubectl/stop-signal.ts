/** Graceful cancellation for commands that wait or poll. */
import { setMaxListeners } from "node:events";
import type { CommandDeps } from "../shared/output/command-deps.ts";

/** Returns a signal that aborts when the user stops the command, or closes its output. */
export function stopSignalOf({ onStopSignal, stdout }: CommandDeps): AbortSignal {
  const stop = new AbortController();
  // Each member may have a listener.
  setMaxListeners(0, stop.signal);
  onStopSignal(() => stop.abort());
  stdout.on("error", () => stop.abort());
  return stop.signal;
}
