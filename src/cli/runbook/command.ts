/** The command line of `ensemble runbook`: what an alert means, and what to do about it. */
import type { Command } from "commander";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import type { RunbookFlags } from "./run.ts";

/** Adds the command. Its action rejects with `EnsembleError`. */
export function registerRunbook(program: Command, deps: CommandDeps): void {
  const command = program
    .command("runbook")
    .helpGroup("Inspect:")
    .description("print an alert's runbook, or list all alerts")
    .argument("[alert]", "the alert's name, or a part of it")
    .option("-s, --server <addresses>", "print the commands for these servers")
    .option("--kubernetes <namespace/name>", "print the commands for this Ensemble")
    .option("--pod <name>", "print the commands for this pod");
  addOutputOptions(command).action(async (alert: string | undefined, flags: RunbookFlags) => {
    const { runRunbook } = await import("./run.ts");
    runRunbook(alert, flags, deps);
  });
  addExamples(
    command,
    ["runbook", "List the alerts"],
    ["runbook EnsembleHasNoLeader", "Print one runbook"],
    ["runbook disk-full --kubernetes prod/zk --pod zk-1", "Get commands that are ready to paste"],
  );
}
