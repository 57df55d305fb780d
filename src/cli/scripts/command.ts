/**
 * The command lines of `lock`, `elect` and `run-once`, which coordinate shell scripts. The
 * implementation is loaded only when a command runs.
 */
import { Option, type Command } from "commander";
import { addServerOptions } from "../shared/access/server-options.ts";
import { addExamples } from "../shared/examples.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import type { ElectFlags, LockFlags, RunOnceFlags, ScriptDeps } from "./script-deps.ts";

const EXIT_CODES = `
Exit codes:
  the command's own, or 128 + the signal that ended it
  124  --wait timed out
  125  the lock was lost, no server is serving, or the command line is invalid
  126  the command cannot be run
  127  the command was not found`;

export function registerScripts(program: Command, deps: ScriptDeps): void {
  registerLock(program, deps);
  registerElect(program, deps);
  registerRunOnce(program, deps);
}

function registerLock(program: Command, deps: ScriptDeps): void {
  const lock = addScriptCommand(program, "lock", "the lock's znode")
    .description("run a command while holding a lock; without one, hold it until a signal")
    .option("--holders <count>", "maximum number of concurrent holders", "1")
    .addOption(layoutOption("curator", "kazoo"))
    .action(async (path: string, command: string[], flags: LockFlags) => {
      const { runLock } = await import("./run-lock.ts");
      await runLock({ path, command, flags }, deps);
    });
  addExamples(
    addSharedOptions(lock),
    ["lock /locks/report --wait 30s -- ./report.sh", "Never run two reports at once"],
    ["lock /locks/cleanup --wait 0 -- ./cleanup.sh", "Skip the job if another host runs it"],
    ["lock /locks/workers --holders 3 -- ./worker", "Run at most three workers"],
  );
}

function registerElect(program: Command, deps: ScriptDeps): void {
  const elect = addScriptCommand(program, "elect", "the election's znode")
    .description("run a command while elected leader, or print the current leader")
    .addOption(readOnlyOption("--observe", "print the leader, and a line at each change"))
    .addOption(readOnlyOption("--status", "print the leader once; exit with 1 if none", "observe"))
    .addOption(layoutOption("curator", "curator-selector", "kazoo"))
    .action(async (path: string, command: string[], flags: ElectFlags) => {
      const { runElect } = await import("./run-elect.ts");
      await runElect({ path, command, flags }, deps);
    });
  addExamples(
    addSharedOptions(elect),
    ["elect /elections/cron --id web-1 -- ./scheduler", "Run the scheduler on one host"],
    ["elect /elections/cron --observe", "Watch for leader changes"],
  );
}

function registerRunOnce(program: Command, deps: ScriptDeps): void {
  const once = addScriptCommand(program, "run-once", "the znode that stores the result")
    .description("run a command on one host; the others wait and exit with its code")
    .option("--retry", "run the command again if the last run failed or was interrupted")
    .addOption(readOnlyOption("--status", "print the state of the last run", "retry", "reset"))
    .addOption(new Option("--reset", "clear the recorded result").conflicts("retry"))
    .action(async (path: string, command: string[], flags: RunOnceFlags) => {
      const { runOnce } = await import("./run-once.ts");
      await runOnce({ path, command, flags }, deps);
    });
  addExamples(
    addSharedOptions(once),
    ["run-once /migrations/2026-12 -- ./migrate.sh", "Migrate once, however many hosts start"],
    ["run-once /migrations/2026-12 --status", "See who ran it, and how it ended"],
    ["run-once /migrations/2026-12 --retry -- ./migrate.sh", "Run it again after a failure"],
  );
}

function addScriptCommand(program: Command, name: string, path: string): Command {
  return program
    .command(name)
    .helpGroup("Scripts:")
    .usage("[options] <path> [-- command...]")
    .argument("<path>", path)
    .argument("[command...]", "a program and its arguments; it gets $ENSEMBLE_LOCK_TOKEN")
    .option("-w, --wait <duration>", "give up after this time, such as 30s or 0 (default: never)")
    .option("--id <name>", "name shown to other contenders (default: the hostname)");
}

function addSharedOptions(command: Command): Command {
  return addServerOptions(addOutputOptions(command)).addHelpText("after", EXIT_CODES);
}

/** Returns an option with which the command only looks, and takes no lock. */
function readOnlyOption(
  flag: string,
  description: string,
  ...conflicts: readonly string[]
): Option {
  return new Option(flag, description).conflicts(["wait", "id", ...conflicts]);
}

function layoutOption(...names: readonly string[]): Option {
  return new Option("--layout <library>", "use the znode layout of this library's recipe")
    .choices(names)
    .default("curator");
}
