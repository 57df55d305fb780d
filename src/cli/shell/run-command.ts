/** Runs one command, and creates the context of commands from a session and streams. */
import type { Readable, Writable } from "node:stream";
import type { WatchEvent } from "../../client/index.ts";
import { findCommand } from "./commands.ts";
import { formatEvent } from "./format-event.ts";
import { parseArguments } from "./parse-arguments.ts";
import type { ShellArguments, ShellCommand, ShellContext } from "./shell-command.ts";
import type { ShellSession } from "./shell-session.ts";
import { splitLine } from "./split-line.ts";
import { escapeForTerminal } from "../output/terminal-text.ts";

/** The shell's input and output streams. */
export interface ShellStreams {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Writable & { readonly isTTY?: boolean };
  readonly stderr: Writable;
}

/** The parts of a context that differ between a terminal, a script and a single command. */
export type ContextOptions = Pick<ShellContext, "version"> &
  Partial<Pick<ShellContext, "confirm" | "isScript" | "isSingle" | "newWatch">>;

/** A valid command with its arguments. */
export interface GivenCommand {
  readonly command: ShellCommand;
  readonly args: ShellArguments;
}

/** Runs one command given as words. @throws ShellError, ZkError */
export async function runCommand(context: ShellContext, words: readonly string[]): Promise<void> {
  const { command, args } = readCommand(context, words);
  await command.run(context, args);
}

/** Parses words as a command, without running it. @throws ShellError `usage` */
export function readCommand(context: ShellContext, words: readonly string[]): GivenCommand {
  const [name = "", ...rest] = words;
  const command = findCommand(name);
  return { command, args: parseArguments(command, rest, context) };
}

export function createContext(
  session: ShellSession,
  { stdout, stderr }: Pick<ShellStreams, "stdout" | "stderr">,
  options: ContextOptions,
): ShellContext {
  const print = (line: string): void => {
    stdout.write(`${line}\n`);
  };
  const printEvent = (event: WatchEvent): void => {
    // When the user ends the session, the end of its watches is no news.
    const isNews = event.type !== "watchLost" || session.isLost;
    if (session.printsWatches && isNews) for (const line of formatEvent(event)) print(line);
  };
  const remark = (line: string): void => {
    stderr.write(`${line}\n`);
  };
  const context: ShellContext = {
    get client() {
      return session.client;
    },
    session,
    print,
    printData: (data) => {
      if (stdout.isTTY === true) print(escapeForTerminal(data));
      else stdout.write(Buffer.concat([data, Buffer.from("\n")]));
    },
    remark,
    newWatch: () => printEvent,
    printEvent,
    runLine: async (line) => runCommand(context, splitLine(line)),
    confirm: undefined,
    tolerate: (mistake) => {
      if (options.isScript !== true) throw mistake;
      remark(mistake.message);
    },
    isScript: false,
    isSingle: false,
    ...options,
  };
  return context;
}
