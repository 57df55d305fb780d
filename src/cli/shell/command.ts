/**
 * `ensemble shell`: reads and changes the tree of a running Ensemble or ZooKeeper ensemble, with
 * the commands of zkCli and some more. `ensemble watch` is the shell's `watch` as a command of its
 * own.
 */
import { Option, type Command } from "commander";
import { ZKCLI_OPTION } from "../shared/access/access-options.ts";
import { addServerOptions } from "../shared/access/server-options.ts";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import { listCommands } from "./command-list.ts";
import type { ShellFlags } from "./run.ts";
import { KAFKA_TLS_OPTION, translateOptions } from "./zkcli-options.ts";

interface WatchFlags extends ShellFlags {
  readonly recursive?: boolean;
  readonly count?: string;
}

type RunShell = (words: readonly string[], flags: ShellFlags) => Promise<void>;

/** Adds `shell` and `watch` to `program`. */
export function registerShell(program: Command, deps: CommandDeps): void {
  const run: RunShell = async (words, flags) => {
    const { runShell } = await import("./run.ts");
    await runShell({ words, flags, version: program.version() ?? "" }, deps);
  };
  // Options after a command of the shell belong to that command: the `-s` in `ls -s /` names no
  // server.
  program.enablePositionalOptions();
  defineShell(program.command("shell"), run);
  defineWatch(program.command("watch"), run);
}

function defineShell(command: Command, run: RunShell): void {
  command
    .description("read and modify znodes in a running ensemble")
    .helpGroup("Data:")
    .argument("[command...]", "run this command and exit; without it, start an interactive shell")
    .option("-r, --read-only", "also accept a read-only server without a quorum")
    .option("--stop-on-error", "stop a script at the first failed command")
    .addOption(new Option(ZKCLI_OPTION).hideHelp())
    .addOption(new Option(`${KAFKA_TLS_OPTION} <file>`).hideHelp().implies({ zkcli: true }))
    .passThroughOptions()
    .addHelpText("after", () => `\n${listCommands().join("\n")}`)
    .action((words: string[], flags: ShellFlags) =>
      run(words, { ...flags, isServerDefault: command.getOptionValueSource("server") !== "cli" }),
    );
  addOutputOptions(addServerOptions(command));
  addExamples(
    command,
    ["shell -s zk1:2181,zk2:2181", "Type commands; Tab completes them"],
    ["shell tree -L 2 /", "Show the first two levels of the tree"],
    ["shell find / --bytes '>500k' --sort bytes", "Find the largest znodes"],
    ["shell --json get /app", "Print a znode's data and stat as JSON"],
  );
  const parseOptions = command.parseOptions.bind(command);
  command.parseOptions = (words) => parseOptions(translateOptions(words));
}

function defineWatch(command: Command, run: RunShell): void {
  command
    .description("print a line for each change of a znode, and run a command")
    .helpGroup("Data:")
    .argument("<path>", "the znode, which need not exist yet")
    .argument("[command...]", "after '--': run this after each change")
    .option("-R, --recursive", "also watch everything below the znode")
    .option("--count <number>", "stop after this many events")
    .action(async (path: string, program: string[], flags: WatchFlags) => {
      const words = [
        ...(flags.recursive === true ? ["-R"] : []),
        ...(flags.count === undefined ? [] : [`--count=${flags.count}`]),
      ];
      await run(["watch", ...words, path, "--", ...program], flags);
    });
  addOutputOptions(addServerOptions(command));
  addExamples(
    command,
    ["watch -R /services", "Follow everything below a znode"],
    ["watch /app/config -- systemctl reload app", "Reload a service when its znode changes"],
  );
}
