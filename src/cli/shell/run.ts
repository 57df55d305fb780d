/**
 * Runs the shell: one command if words are given, else the lines of a terminal or of a script.
 * Other commands may call it with servers of their own choice.
 */
import { EnsembleError } from "../../base/index.ts";
import { connectByFlags, type ConnectFlags } from "../shared/access/connect.ts";
import { readMs } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import type { OutputFlags } from "../shared/output/output.ts";
import { readTextLines } from "../shared/read-text-lines.ts";
import { HistoryFile } from "./history-file.ts";
import { isFailure, runCommand, showFailure, type Shell } from "./run-command.ts";
import { runLines } from "./run-lines.ts";
import { createOutput } from "./shell-output.ts";
import { ShellSession, type Connect } from "./shell-session.ts";
import { Terminal } from "./terminal.ts";
import { readTrailingServer } from "./trailing-server.ts";

/** Milliseconds of waiting for a connection after which the shell prints a notice. */
const NOTICE_MS = 2000;

/** The options of `ensemble shell`. Those of `addAccessOptions` may be among them. */
export interface ShellFlags extends ConnectFlags, OutputFlags {
  readonly readOnly?: boolean;
  readonly stopOnError?: boolean;
  /** Whether the caller has written `-server`, and so expects zkCli's exit codes. */
  readonly zkcli?: boolean;
  /** Whether `server` is the default, or comes from the environment. */
  readonly isServerDefault?: boolean;
}

export interface ShellCall {
  /** One command with its words; none for the lines of standard input. */
  readonly words: readonly string[];
  readonly flags: ShellFlags;
  /** The version of this program. */
  readonly version: string;
}

/**
 * Runs the shell to its end, and sets the exit code if it is not 0.
 *
 * @throws EnsembleError or ZkError when a single command fails, or there is no session.
 */
export async function runShell(call: ShellCall, deps: CommandDeps): Promise<void> {
  const { words, flags, version } = call;
  const session = new ShellSession(connectWith(call, deps));
  const isSingle = words.length > 0;
  const isZkCli = flags.zkcli === true;
  const isScript = !isSingle && (deps.stdin.isTTY !== true || deps.stdout.isTTY !== true);
  const shell = { session, deps, flags, version, isSingle, isScript, isZkCli, user: undefined };
  // The reader of the output, such as `head`, may have closed the pipe.
  deps.stdout.on("error", () => session.stopCommand?.());
  try {
    if (isZkCli) await (await import("./check-launcher.ts")).checkLauncher(deps.env);
    const exitCode = isSingle ? await runOne(shell, call) : await runInput(shell, flags);
    if (exitCode !== 0) deps.setExitCode(exitCode);
  } catch (error) {
    if (!isSingle) showFailure(createOutput(shell, flags), error, isZkCli);
    if (!isZkCli || !isFailure(error)) throw error;
    throw new EnsembleError("refused", error.message, { cause: error });
  } finally {
    await session.close();
  }
}

function connectWith({ words, flags }: ShellCall, { stderr, env }: CommandDeps): Connect {
  // A lone `watch` owns no nodes, so it can outlive its first session.
  const options = { readOnly: flags.readOnly ?? false, renewSession: words[0] === "watch" };
  return async (server) => {
    const timeoutMs = readMs("--timeout", flags.timeout);
    const notice = setTimeout(() => {
      if (timeoutMs <= NOTICE_MS) return;
      stderr.write(`No server has accepted a session yet; retrying for ${timeoutMs} ms\n`);
    }, NOTICE_MS);
    try {
      return await connectByFlags({ ...flags, server }, env, options);
    } finally {
      clearTimeout(notice);
    }
  };
}

function runOne(shell: Shell, { words: given, flags }: ShellCall): Promise<number> {
  const chosen = { server: flags.server, isDefault: flags.isServerDefault === true };
  const { words, server } = readTrailingServer(given, chosen, createOutput(shell, flags).remark);
  const prepare = (): Promise<void> => shell.session.connect(server);
  return runCommand({ ...shell, prepare }, words);
}

/** Runs the lines of a terminal or a script. */
async function runInput(shell: Shell, flags: ShellFlags): Promise<number> {
  const { session, deps } = shell;
  await session.connect(flags.server);
  if (shell.isScript) {
    const lines = readTextLines(deps.stdin as AsyncIterable<Uint8Array>, "standard input");
    return runLines(shell, lines, { stopOnError: flags.stopOnError ?? false });
  }
  const { remark } = createOutput(shell, flags);
  session.currentPath = "/";
  session.readsMarks = true;
  remark("Type 'help' for the commands, 'quit' to leave.");
  const terminal = new Terminal(deps, session, new HistoryFile(deps.env, remark));
  try {
    return await runLines({ ...shell, user: terminal }, terminal);
  } finally {
    terminal.close();
  }
}
