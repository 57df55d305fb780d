/**
 * Defines `kubectl ensemble`: commands for an Ensemble on Kubernetes, with the caller's kubeconfig
 * and permissions. They are the group `ensemble kubectl`, or the whole program `kubectl-ensemble`.
 */
import type { Command } from "commander";
import { registerAdopt } from "../adopt/command.ts";
import { addExamples } from "../shared/examples.ts";
import { defineWriteCommands } from "./write-commands.ts";
import { addClusterOptions, definerFor, type KubectlDeps } from "./define-command.ts";
import { defineReadCommands } from "./read-commands.ts";

/** Adds the group `kubectl` to `program`. */
export function registerKubectl(program: Command, deps: KubectlDeps): void {
  addKubectlCommands(program.command("kubectl").helpGroup("Run:"), deps);
}

/** Adds the commands of the plugin to `parent`. */
export function addKubectlCommands(parent: Command, deps: KubectlDeps): Command {
  const prefix = parent.parent === null ? "" : "kubectl ";
  parent
    .description("inspect, back up and restore an Ensemble on Kubernetes")
    .enablePositionalOptions();
  const define = definerFor(addClusterOptions(parent), prefix, deps);
  defineReadCommands(define);
  defineWriteCommands(define);
  registerAdopt(parent, deps, prefix);
  return addExamples(parent, [`${prefix}status -n prod`, "Start troubleshooting here"]);
}
