/** Lets a command say what a signal leaves unfinished. */
import { endBySignal } from "./end-by-signal.ts";

const SIGNALS = ["SIGINT", "SIGTERM"] as const;

/** Runs `work`. At a stop signal it calls `say`, and the process still ends at once by it. */
export async function withLastWords<Result>(
  say: () => void,
  work: () => Promise<Result>,
): Promise<Result> {
  const end = (signal: NodeJS.Signals): void => {
    say();
    endBySignal(signal);
  };
  for (const signal of SIGNALS) process.on(signal, end);
  try {
    return await work();
  } finally {
    for (const signal of SIGNALS) process.off(signal, end);
  }
}
