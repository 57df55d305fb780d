/** Catches the signals that `ensemble lock` and similar commands forward to their child. */
import { closeSync, openSync } from "node:fs";
import { isOnTerminal } from "./server-process.ts";

const RELAYED = ["SIGINT", "SIGTERM", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGWINCH"] as const;

/**
 * Calls the handler at each such signal from now on. Ctrl-Z still suspends this process: the
 * handler gets SIGSTOP before, and SIGCONT afterwards.
 */
export function onRelayedSignal(handler: (signal: NodeJS.Signals) => void): void {
  for (const signal of RELAYED) process.on(signal, handler);
  process.on("SIGHUP", isUnderNohup() ? () => undefined : handler);
  process.once("SIGTSTP", function suspend() {
    handler("SIGSTOP");
    // Without a listener, the signal has its usual effect. The call returns after `fg` or `bg`.
    process.kill(process.pid, "SIGTSTP");
    process.once("SIGTSTP", suspend);
    handler("SIGCONT");
  });
}

/** Node resets the SIGHUP disposition, so detect `nohup` by an unused controlling terminal. */
function isUnderNohup(): boolean {
  if (isOnTerminal) return false;
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    // The process has no terminal, so SIGHUP can only be sent on purpose.
    return false;
  }
}
