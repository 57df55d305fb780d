/** A shell continues its loop or script after a child that merely exits, even with 130. */
import { exitCodeOfSignal } from "../watchdog/index.ts";

/** Ends this process as if it had no handler for the signal. */
export function endBySignal(signal: NodeJS.Signals): never {
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  // A container's first process ignores a signal for which it has no handler.
  process.exit(exitCodeOfSignal(signal));
}
