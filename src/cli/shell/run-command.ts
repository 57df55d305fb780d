/** Runs one command of the shell: parses its words, creates its context, and reports a failure. */
import { EnsembleError } from "../../base/index.ts";
import { ZkError, type WatchEvent, type Watcher } from "../../client/index.ts";
import { isValidPath } from "../../wire/index.ts";
import { ExitCode, exitCodeOf } from "../exit-code.ts";
import type { OutputFlags } from "../shared/output/output.ts";
import { findCommand } from "./commands.ts";
import { nameMissingParent } from "./missing-parents.ts";
import { parseArguments } from "./parse-arguments.ts";
import { readLine, type ParsedLine } from "./read-line.ts";
import type { ShellContext, ShellSetting } from "./shell-context.ts";
import { createOutput, type ShellOutput } from "./shell-output.ts";
import { zkCliLineOf } from "./zkcli-errors.ts";

/** One run of the shell. */
export interface Shell extends ShellSetting {
  readonly flags: OutputFlags;
  /** Opens the session, if a single command needs one. */
  readonly prepare?: () => Promise<void>;
}

/** An error that the user can act on. Any other error is a bug in Ensemble. */
type Failure = Error & { readonly code: unknown };

/** The words of a command, or a line that was typed or read from a script. */
type Given = readonly string[] | string;

/**
 * Runs a command and returns its exit code. A single command that sets a watch waits for the event.
 *
 * @throws EnsembleError, ZkError; with `--json` it has printed the error as a result.
 */
export async function runCommand(shell: Shell, given: Given): Promise<number> {
  const reading = typeof given === "string" ? readLine(given, shell) : { words: given };
  const { words } = reading;
  const ownWords = words.includes("--") ? words.slice(0, words.indexOf("--")) : words;
  const json = shell.flags.json === true || ownWords.includes("--json");
  const output = createOutput(shell, { ...shell.flags, json });
  try {
    return await execute(shell, output, reading);
  } catch (caught) {
    const error = await explain(shell, caught);
    showFailure(output, error, shell.isZkCli);
    throw error;
  } finally {
    output.progress.end();
  }
}

/** Refuses a quote that is not closed. zkCli drops it, which does no harm before a single word. */
function checkQuotes(reading: ParsedLine, { remark, tolerate }: ShellContext): void {
  const { words, openQuote: rest = null, isAmbiguous = false } = reading;
  if (isAmbiguous) {
    const shown = words.map((word) => `<${word}>`).join(" ");
    remark(`The line is read as ${shown}; quotes around a whole word keep its spaces`);
  }
  if (rest === null) return;
  const quote = `the quote ${rest.charAt(0)} is not closed`;
  const mistake = new EnsembleError("usage", `Cannot read the line: ${quote}`);
  if (/\s/u.test(rest)) throw mistake;
  tolerate(mistake, `A quote is ignored: ${quote}`);
}

export function isFailure(error: unknown): error is Failure {
  return error instanceof Error && "code" in error;
}

/** Returns the exit code of a failure. zkCli has one code for all. */
export function shellExitCode(failure: Failure, isZkCli: boolean): number {
  return isZkCli ? ExitCode.refused : exitCodeOf(failure, "shell");
}

/** Prints a failure as a result, which only JSON output shows, or else as zkCli would. */
export function showFailure(output: ShellOutput, error: unknown, isZkCli: boolean): void {
  if (!isFailure(error)) return;
  const { show, remark, isJson } = output;
  const line = isZkCli && !isJson ? zkCliLineOf(error) : null;
  if (line !== null) remark(line);
  const { code, message } = error;
  const path = error instanceof ZkError ? error.path : undefined;
  show({ error: { code, message, path, exitCode: shellExitCode(error, isZkCli) } });
}

async function explain({ session }: Shell, error: unknown): Promise<unknown> {
  if (!(error instanceof ZkError)) return error;
  if (error.code === "badArguments" && !isValidPath(error.path ?? "/")) {
    return new EnsembleError("usage", error.message, { cause: error });
  }
  return session.state === "connected" ? nameMissingParent(session.client, error) : error;
}

async function execute(shell: Shell, output: ShellOutput, reading: ParsedLine): Promise<number> {
  const [name = "", ...words] = reading.words;
  let exitCode: number = ExitCode.ok;
  const events: Promise<WatchEvent>[] = [];
  const awaitedWatch = (): Watcher => {
    const { promise, resolve } = Promise.withResolvers<WatchEvent>();
    events.push(promise);
    return resolve;
  };
  const context: ShellContext = {
    ...shell,
    ...output,
    get client() {
      return shell.session.client;
    },
    setExitCode: (code) => {
      exitCode = shell.isZkCli ? Math.min(code, ExitCode.refused) : code;
    },
    newWatch: shell.isSingle ? awaitedWatch : () => output.printEvent,
    runLine: async (line) => {
      exitCode = await execute(shell, output, readLine(line, shell));
    },
    tolerate: (mistake, notice) => {
      if (!shell.isScript || !shell.isZkCli) throw mistake;
      output.remark(notice);
    },
  };
  // Checks the command before connecting, so that a typing mistake is reported at once.
  checkQuotes(reading, context);
  const command = findCommand(name);
  const args = parseArguments(command, words, context);
  if (command.isLocal !== true) await shell.prepare?.();
  await command.run(context, args);
  for (const event of events) output.printEvent(await event);
  return exitCode;
}
