/**
 * Builds the `ensemble` program with all its commands. Building has no side effects, so the page of
 * commands and the tests see the same program as the user.
 */
import { Command } from "commander";
import { hideSecrets } from "../base/index.ts";
import { registerAdopt } from "./adopt/command.ts";
import { registerBackup } from "./backup/command.ts";
import { registerBlame } from "./blame/command.ts";
import { registerChanges } from "./changes/command.ts";
import { registerCompletion } from "./completion/command.ts";
import { registerConsole } from "./console/command.ts";
import type { ConsoleDeps } from "./console/console-options.ts";
import { registerContainer } from "./container/command.ts";
import { registerDecrypt } from "./decrypt/command.ts";
import { registerDocs } from "./docs/command.ts";
import { registerDoctor } from "./doctor/command.ts";
import { registerInspect } from "./inspect/command.ts";
import { addKubectlCommands, registerKubectl } from "./kubectl/command.ts";
import { registerMember, type MemberDeps } from "./member/command.ts";
import { registerMirror } from "./mirror/command.ts";
import { registerOperator } from "./operator/command.ts";
import { registerRecover } from "./recover/command.ts";
import { registerRejoin } from "./rejoin/command.ts";
import { registerRestore } from "./restore/command.ts";
import { registerRunbook } from "./runbook/command.ts";
import { registerScripts } from "./scripts/command.ts";
import type { ScriptDeps } from "./scripts/script-deps.ts";
import { registerServer } from "./server/command.ts";
import { addExamples } from "./shared/examples.ts";
import { layOutHelp } from "./shared/help.ts";
import { ExitCode, setUsageExitCode } from "./exit-code.ts";
import type { ServeDeps } from "./shared/serve.ts";
import { summaries } from "./shell/command-list.ts";
import { registerShell } from "./shell/command.ts";
import { registerStatus } from "./status/command.ts";
import { registerAdminCommands } from "./admin/command.ts";
import { registerSubtree } from "./subtree/command.ts";
import { registerUp } from "./up/command.ts";
import { registerVersion } from "./version/command.ts";
import { registerZkServer } from "./zk-server/command.ts";

/** What the commands need from the process that runs them. */
export interface ProgramDeps extends ConsoleDeps, ScriptDeps, ServeDeps {
  readonly version: string;
  /** The name of this machine. */
  readonly host: string;
  readonly workingFolder: string;
  /** The command line that starts this program again. */
  readonly self: readonly [string, ...string[]];
  readonly runAgain: MemberDeps["runAgain"];
  /** Returns the file that `ensemble up` runs when the user names none. */
  readonly quickstartFile: (dataFolder: string | undefined) => string;
}

export function createProgram(deps: ProgramDeps): Command {
  const program = createRoot("ensemble", deps).description(
    "A ZooKeeper-compatible coordination service that runs itself",
  );
  registerServingCommands(program, deps);
  registerStatus(program, deps);
  registerAdminCommands(program, deps);
  registerConsole(program, deps);
  registerDataCommands(program, deps);
  registerAdopt(program, deps);
  registerKubectl(program, deps);
  registerDocs(program, deps);
  registerCompletion(program, deps);
  registerVersion(program, deps);
  return addExamples(
    program.helpCommand("help [command]", "print the options and examples of a command"),
    ["up", "Try three members on this machine"],
    ["shell -s zk1:2181 ls /", "List znodes on Ensemble or Apache ZooKeeper"],
  );
}

/** Builds the program that runs under the name `kubectl-ensemble`. */
export function createPlugin(deps: ProgramDeps): Command {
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

/** Adds the commands that run servers. */
function registerServingCommands(program: Command, deps: ProgramDeps): void {
  const { env, clock } = deps;
  const podName = env["POD_NAME"] ?? null;
  // The flags of a shell may be meant for a ZooKeeper on the same machine.
  const memberEnv = { ...env, SERVER_JVMFLAGS: undefined, JVMFLAGS: undefined };
  registerUp(program, {
    ...deps,
    server: { command: [...deps.self, "member"], env: memberEnv },
    consoleProgram: {
      command: [...deps.self, "console", "--for-up"],
      env: { ...env, ENSEMBLE_SERVER: undefined },
    },
    print,
  });
  registerServer(program, {
    ...deps,
    print,
    checkEnvironment: async (config) => {
      const { checkEnvironment } = await import("../server/index.ts");
      return checkEnvironment(config, clock);
    },
    checkSafety: async (config) => {
      const { checkSafety } = await import("../server/index.ts");
      return checkSafety(config, clock);
    },
    readStoredRules: async (config) => {
      const { readStoredRules } = await import("../server/index.ts");
      return readStoredRules(config);
    },
    compareRunning: async (config) => {
      const { compareRunning } = await import("../diagnose/index.ts");
      return compareRunning(config);
    },
  });
  registerContainer(program, { ...deps, print });
  registerZkServer(program, deps);
  registerMember(program, {
    ...deps,
    podName,
    checkRestart: async (config) => {
      const { checkRestart } = await import("../server/index.ts");
      return checkRestart(config, clock);
    },
    podUid: env["POD_UID"] ?? null,
  });
  registerOperator(program, {
    ...deps,
    host: podName ?? deps.host,
    podNamespace: env["POD_NAMESPACE"] ?? null,
  });
}

/** Adds the commands that work on the nodes and files of an ensemble. */
function registerDataCommands(program: Command, deps: ProgramDeps): void {
  registerShell(program, deps);
  registerScripts(program, deps);
  registerBackup(program, deps);
  registerRestore(program, deps);
  registerRecover(program, deps);
  registerRejoin(program, deps);
  registerSubtree(program, deps);
  registerChanges(program, deps);
  registerMirror(program, deps);
  registerDoctor(program, deps);
  registerRunbook(program, deps);
  registerInspect(program, deps);
  registerBlame(program, deps);
  registerDecrypt(program, deps);
}

function print(line: string): void {
  console.log(line);
}
