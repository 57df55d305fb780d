/**
 * Builds the `ensemble` program. Building has no side effects, so the page of commands and the
 * tests see the same program as the user.
 */
import { Command } from "commander";
import { hideSecrets } from "../base/index.ts";
import { loadCommands } from "./command-table.ts";
import { findOwnConfig } from "./container/own-config.ts";
import { ExitCode, setUsageExitCode } from "./exit-code.ts";
import type { ProgramDeps } from "./program-deps.ts";
import { addExamples } from "./shared/examples.ts";
import { layOutHelp } from "./shared/help.ts";
import { summaries } from "./shell/command-list.ts";

/** Builds the program with the commands that `deps.args` needs; without arguments, with all. */
export async function createProgram(deps: ProgramDeps): Promise<Command> {
  const program = createRoot("ensemble", deps).description(
    "A ZooKeeper-compatible coordination service that runs itself",
  );
  program.hook("preAction", (_, chosen) => findOwnConfig(chosen, deps.env));
  for (const register of await loadCommands(deps.args[0])) register(program, deps);
  return addExamples(
    program.helpCommand("help [command]", "print the options and examples of a command"),
    ["up", "Try three members on this machine"],
    ["shell -s zk1:2181 ls /", "List znodes on Ensemble or Apache ZooKeeper"],
  );
}

/** Builds the program that runs under the name `kubectl-ensemble`. */
export async function createPlugin(deps: ProgramDeps): Promise<Command> {
  const { addKubectlCommands } = await import("./kubectl/command.ts");
  const { registerVersion } = await import("./version/command.ts");
  const program = addKubectlCommands(createRoot("kubectl ensemble", deps), deps);
  registerVersion(program, deps);
  return program.helpCommand("help [command]", "print the options and examples of a command");
}

function createRoot(name: string, { version }: ProgramDeps): Command {
  const program: Command = new Command(name)
    .version(version, "-V, --version", "print the version")
    .configureOutput({
      outputError: (text, write) => {
        const word = /^error: unknown command '([^']*)'/u.exec(text)?.[1] ?? "";
        const hint = adviseOnCommand(program.args.slice(0, program.args.indexOf(word) + 1), name);
        const message = hint === undefined ? text : `error: unknown command '${word}': ${hint}\n`;
        write(hideSecrets(message.replace(/^error: /u, "ensemble: ")));
      },
    })
    // Options after a command belong to that command, so the first word decides what is loaded.
    .enablePositionalOptions()
    .commandsGroup("Other:");
  return layOutHelp(setUsageExitCode(program, ExitCode.usage));
}

/** Returns the way to do what an unknown command asks for, where its spelling would mislead. */
function adviseOnCommand(words: readonly string[], program: string): string | undefined {
  const command = words.join(" ");
  if (summaries.some(({ name }) => name === command)) return `run it in '${program} shell'`;
  if (command === "backup restore") return `run '${program} restore'`;
  if (program !== "ensemble" || !["stop", "down"].includes(command)) return undefined;
  return "press Ctrl-C in 'ensemble up', or send SIGTERM to the server";
}
