/**
 * Makes a process behave like a server, because Node's defaults suit command-line tools. The
 * process survives SIGHUP unless it runs on a terminal, prints a diagnosis on SIGQUIT, and opens no
 * debugger port on SIGUSR1.
 */
import { isatty } from "node:tty";
import { diagnose } from "./diagnosis.ts";

/**
 * Whether somebody runs this process on a terminal, so that it must end with the terminal. Under
 * `nohup`, neither input nor output is a terminal. `nohup` also makes the process ignore SIGHUP,
 * but Node undoes that before any of Ensemble's code runs.
 */
export const isOnTerminal = isatty(0) && (isatty(1) || isatty(2));

/**
 * Sets up the process. Must be called at the start of a command that serves until it is stopped.
 */
export function behaveAsServer(describeServer: () => string): void {
  if (!isOnTerminal) process.on("SIGHUP", () => undefined);
  process.on("SIGUSR1", () => undefined);
  let isDiagnosing = false;
  process.on("SIGQUIT", () => {
    if (isDiagnosing) return;
    isDiagnosing = true;
    void diagnose(describeServer)
      .catch((error: unknown) => `Failed to collect diagnostics: ${String(error)}`)
      .then((text) => {
        process.stderr.write(`${text}\n`);
        isDiagnosing = false;
      });
  });
}

/** A closing terminal may send SIGHUP shortly before it disappears. */
const HANGUP_GRACE_MS = 1000;

/**
 * Calls the handler at each signal that asks the process to stop.
 * @param reloads - whether SIGHUP means a reload, unless the terminal has really closed.
 */
export function onStopSignal(handler: () => void, reloads = false): void {
  process.on("SIGINT", handler);
  process.on("SIGTERM", handler);
  if (!isOnTerminal) return;
  // Calls the handler for the first SIGHUP only. A terminal that closes may send several, and a
  // second stop signal, such as a second Ctrl-C, has a stronger meaning than the first.
  let hasHungUp = false;
  process.on("SIGHUP", () => {
    if (reloads) setTimeout(() => isatty(0) || handler(), HANGUP_GRACE_MS);
    else if (!hasHungUp) handler();
    hasHungUp = true;
  });
}

/**
 * Hides experimental warnings. Node 22 prints one for its SQLite, which locks the data directory,
 * and users can do nothing about it.
 */
export function hideExperimentalWarnings(): void {
  const printers = process.listeners("warning");
  process.removeAllListeners("warning");
  process.on("warning", (warning) => {
    if (warning.name !== "ExperimentalWarning") for (const print of printers) print(warning);
  });
}
