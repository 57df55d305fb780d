/**
 * Collects crashes and unexpected exits of the Ensemble processes that tests start, also of those
 * that are restarted before a test could notice. `runner/watch-processes.ts` fails the test.
 */
import type { ChildProcess } from "node:child_process";

/** Node.js ends its report of an uncaught exception or an unhandled rejection with its version. */
const UNCAUGHT = /(?:^| stderr F )Node\.js v\d+\.\d+\.\d+$/gmu;
/** How `ensemble up` reports the exit of a member, as text and with `--json`. */
const MEMBER_TEXT = /Member (\d+) (?:ended|exited) unexpectedly \((.+?)\).*/gu;
const MEMBER_JSON = /^\{.*"event":"memberFailed".*\}$/gmu;
const CRASH_SIGNALS = new Set(["SIGILL", "SIGTRAP", "SIGABRT", "SIGBUS", "SIGFPE", "SIGSEGV"]);
const DETAIL_LENGTH_MAX = 3000;

interface MemberExit {
  readonly id: number;
  readonly exitCode: number | null;
  readonly signal: string | null;
  readonly lastWords: string | null;
}

const exits: { readonly how: string; readonly report: string }[] = [];
const allowed: string[] = [];

/** Allows up to `times` such exits during the current test: "SIGKILL", "exit code 74". */
export function allowExit(how: string, times = 1): void {
  allowed.push(...Array.from({ length: times }, () => how));
}

export function reportExit(name: string, how: string, detail = ""): void {
  const report = `${name} exited unexpectedly (${how})\n${detail.slice(-DETAIL_LENGTH_MAX)}`;
  exits.push({ how, report: report.trimEnd() });
}

/** Reports the event `memberFailed` of a local ensemble. */
export function reportMemberExit({ id, exitCode, signal, lastWords }: MemberExit): void {
  reportExit(`Member ${id}`, signal ?? `exit code ${exitCode}`, lastWords ?? "");
}

/** A server may exit with 0, or by a signal that was sent with `child.kill`. */
export function watchServer(name: string, child: ChildProcess, readLog: () => string): void {
  child.once("exit", (code, signal) => {
    const isOrderly = signal === null ? code === 0 : child.killed && !CRASH_SIGNALS.has(signal);
    if (!isOrderly) reportExit(name, signal ?? `exit code ${code}`, readLog());
  });
}

/** Any other command may fail, since its test reads the exit code. It must not crash. */
export function watchCommand(name: string, child: ChildProcess): void {
  child.once("exit", (_, signal) => {
    if (signal !== null && CRASH_SIGNALS.has(signal)) reportExit(name, signal);
  });
}

/** Reports the exits that a log shows. */
export function findExits(source: string, log: string): void {
  for (const { index } of log.matchAll(UNCAUGHT)) {
    reportExit(source, "uncaught error", log.slice(0, index));
  }
  for (const [line, id, how = ""] of log.matchAll(MEMBER_TEXT))
    reportExit(`Member ${id}`, how, line);
  for (const [line] of log.matchAll(MEMBER_JSON)) reportMemberExit(JSON.parse(line) as MemberExit);
}

/** Returns a report for each exit that was not allowed, and resets exits and allowances. */
export function takeUnexpectedExits(): string[] {
  const unused = allowed.splice(0);
  return exits.splice(0).flatMap(({ how, report }) => {
    if (!unused.includes(how)) return report;
    unused.splice(unused.indexOf(how), 1);
    return [];
  });
}
