/**
 * `ensemble shell`: reads and changes the tree of a running Ensemble or ZooKeeper ensemble, with
 * the commands of zkCli. If a command follows on the command line, the shell runs it and ends; with
 * -w it first waits for the event of the watch. Otherwise the shell reads commands line by line.
 */
import type { Command } from "commander";
import { connect, fixedSession } from "../client/index.ts";
import type { WatchEvent, Watcher } from "../client/index.ts";
import { addAccessOptions } from "./access/access-options.ts";
import type { Environment } from "./access/access-options.ts";
import { readAccess } from "./access/read-access.ts";
import { readTextLines } from "./read-text-lines.ts";
import { listCommands } from "./shell/commands.ts";
import { explainNoServer } from "./access/explain-no-server.ts";
import { createContext, readCommand } from "./shell/run-command.ts";
import type { ShellStreams } from "./shell/run-command.ts";
import { runLines } from "./shell/run-lines.ts";
import { ShellError } from "./shell/shell-error.ts";
import { ShellSession } from "./shell/shell-session.ts";
import type { Connect } from "./shell/shell-session.ts";
import { Terminal } from "./shell/terminal.ts";
import { respellOptions } from "./shell/zkcli-options.ts";

/** Milliseconds of waiting for a connection after which the shell prints a notice. */
const NOTICE_MS = 2000;

/** Dependencies of the command, which the process provides. */
export interface ShellDeps extends ShellStreams {
  readonly env: Environment;
}

interface ShellFlags {
  readonly server: string;
  readonly timeout: string;
  readonly sessionTimeout: string;
  readonly readOnly?: true;
  readonly stopOnError?: boolean;
}

/** Adds the command to `program`. Its action rejects with `ZkError` or `ShellError`. */
export function registerShell(program: Command, deps: ShellDeps): void {
  // Options after a command of the shell belong to that command: the `-s` in `ls -s /` names no
  // server.
  program.enablePositionalOptions();
  const command = program
    .command("shell")
    .description("read and change the nodes of a running ensemble")
    .argument("[command...]", "run this command and exit; without it, start an interactive shell")
    .option("-s, --server <servers>", "host:port,host:port/chroot", "127.0.0.1:2181")
    .option("-t, --timeout <ms>", "how long to search for a server", "10000")
    .option("--session-timeout <ms>", "how long servers keep a silent session", "30000")
    .option("-r, --read-only", "also accept a read-only server without a quorum")
    .option("--stop-on-error", "stop a script at the first failed command")
    .passThroughOptions()
    .addHelpText("after", () => `\n${listCommands().join("\n")}`)
    .action(async (words: string[], flags: ShellFlags) => {
      let outputError: Error | undefined;
      deps.stdout.on("error", (error: NodeJS.ErrnoException) => {
        // The reader of the output, such as `head`, may have closed the pipe.
        if (error.code !== "EPIPE") outputError ??= error;
      });
      const session = new ShellSession(connectWith(flags, deps));
      try {
        const version = program.version() ?? "";
        if (words.length > 0) await runOnce(session, words, { flags, deps, version });
        else await runInput(session, { flags, deps, version });
      } finally {
        await session.close();
      }
      if (outputError !== undefined) throw outputError;
    });
  addAccessOptions(command);
  const parseOptions = command.parseOptions.bind(command);
  command.parseOptions = (words) => parseOptions(respellOptions(words));
}

function connectWith(flags: ShellFlags, { stderr, env }: ShellDeps): Connect {
  const options = {
    ...fixedSession,
    ...readAccess(flags, env),
    firstConnectTimeoutMs: parseMs("--timeout", flags.timeout),
    sessionTimeoutMs: parseMs("--session-timeout", flags.sessionTimeout),
    readOnly: flags.readOnly ?? false,
  };
  return async (servers) => {
    const notice = setTimeout(() => {
      if (options.firstConnectTimeoutMs <= NOTICE_MS) return;
      stderr.write(`No server has accepted a session yet; retrying for ${flags.timeout} ms\n`);
    }, NOTICE_MS);
    try {
      return await connect(servers, options);
    } catch (error) {
      throw await explainNoServer(error, servers, options);
    } finally {
      clearTimeout(notice);
    }
  };
}

function parseMs(option: string, text: string): number {
  if (/^[1-9]\d{0,8}$/u.test(text)) return Number(text);
  const problem = `${option} is '${text}': expected milliseconds`;
  throw new ShellError("usage", `Cannot run shell: ${problem}`);
}

/** The context of one run of the shell, apart from the words of its command. */
interface ShellCall {
  readonly flags: ShellFlags;
  readonly deps: ShellDeps;
  readonly version: string;
}

/** Runs the lines of a terminal or a script. */
async function runInput(
  session: ShellSession,
  { flags: { server, stopOnError = false }, deps, version }: ShellCall,
): Promise<void> {
  await session.connect(server);
  if (deps.stdin.isTTY !== true || deps.stdout.isTTY !== true) {
    const context = createContext(session, deps, { version, isScript: true });
    const chunks = deps.stdin as AsyncIterable<Uint8Array>;
    await runLines(context, readTextLines(chunks, "standard input"), { stopOnError });
    return;
  }
  const terminal = new Terminal(deps, session);
  const confirm = terminal.confirm.bind(terminal);
  const context = createContext(session, deps, { version, confirm });
  context.print("Type 'help' for the commands, 'quit' to leave.");
  try {
    await runLines(context, terminal);
  } finally {
    terminal.close();
  }
}

/** Runs one command and, when it sets a watch, waits for the event. */
async function runOnce(
  session: ShellSession,
  words: readonly string[],
  { flags, deps, version }: ShellCall,
): Promise<void> {
  const events: Promise<WatchEvent>[] = [];
  const newWatch = (): Watcher => {
    let tell: Watcher | undefined;
    events.push(
      new Promise((resolve) => {
        tell = resolve;
      }),
    );
    return (event) => tell?.(event);
  };
  const context = createContext(session, deps, { version, newWatch, isSingle: true });
  // Checks the command before connecting, so that a typing mistake is reported at once.
  const { command, args } = readCommand(context, words);
  if (command.isLocal !== true) await session.connect(flags.server);
  await command.run(context, args);
  for (const event of events) context.printEvent(await event);
}
