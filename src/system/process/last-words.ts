/** Lets a command say what a signal leaves unfinished. */
import { exitCodeOfSignal } from "../watchdog/index.ts";

const SIGNALS = ["SIGINT", "SIGTERM"] as const;

/**
 * Runs `work`. At a stop signal it calls `say`, and the process still ends at once by that signal,
 * because a shell continues its loop or script after a child that merely exits.
 */
export async function withLastWords<Result>(
  say: () => void,
  work: () => Promise<Result>,
): Promise<Result> {
  const end = (signal: NodeJS.Signals): void => {
    say();
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
    // A container's first process ignores a signal for which it has no handler.
    process.exit(exitCodeOfSignal(signal));
  };
  for (const signal of SIGNALS) process.on(signal, end);
  try {
    return await work();
  } finally {
    for (const signal of SIGNALS) process.off(signal, end);
  }
}
