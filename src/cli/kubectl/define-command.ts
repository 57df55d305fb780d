/** What all commands of `kubectl ensemble` have in common: the name, and kubectl's options. */
import { Option, type Command } from "commander";
import { EnsembleError, capitalise, withContext } from "../../base/index.ts";
import type { ConsoleDeps } from "../console/console-options.ts";
import { addExamples, type Example } from "../shared/examples.ts";

export interface KubectlDeps extends ConsoleDeps {
  readonly version: string;
}

export interface Definition<Flags> {
  readonly name: string;
  readonly group: "Run:" | "Inspect:" | "Data:" | "Backup:";
  readonly summary: string;
  /** More sentences for the command's own help. */
  readonly details?: string;
  /** Whether the command is about all Ensembles, and so takes no name. @default false */
  readonly isForAll?: boolean;
  /** Their lines begin after the name of the command. */
  readonly examples: readonly Example[];
  /** Loads the code of the command. */
  readonly load: () => Promise<
    (ensemble: string | undefined, flags: Flags, deps: KubectlDeps) => Promise<void>
  >;
}

export type Define = <Flags>(definition: Definition<Flags>) => Command;

/** Returns the function that adds a command to `parent`. */
export function definerFor(parent: Command, prefix: string, deps: KubectlDeps): Define {
  return <Flags>(definition: Definition<Flags>) => {
    const { name, group, summary, details, examples, load, isForAll = false } = definition;
    const command: Command = parent
      .command(name)
      .helpGroup(group)
      .summary(summary)
      .description([`${capitalise(summary)}.`, details ?? []].flat().join(" "))
      .action(async () => {
        const [ensemble] = command.processedArgs as (string | undefined)[];
        const run = await load();
        await run(ensemble, command.optsWithGlobals() as Flags, deps).catch(rethrowFor(command));
      });
    if (!isForAll) command.argument("[name]", "the Ensemble, if the namespace has several");
    const lines = examples.map(([line, meaning]): Example => [
      `${prefix}${name} ${line}`.trim(),
      meaning,
    ]);
    return addExamples(addClusterOptions(command), ...lines);
  };
}

/** Returns a handler that adds the caller's context to the commands that an error suggests. */
export function rethrowFor(command: Command): (error: unknown) => never {
  return (error) => {
    if (error instanceof EnsembleError)
      error.message = withContext(error.message, command.optsWithGlobals());
    throw error;
  };
}

/** As with kubectl, these options may stand before or after the command. */
export function addClusterOptions(command: Command): Command {
  const option = new Option(
    "-n, --namespace <name>",
    "the namespace (default: that of the context)",
  );
  return addKubeconfigOptions(command.addOption(option.helpGroup("Cluster:")));
}

export function addKubeconfigOptions(command: Command): Command {
  const options = [
    new Option("--context <name>", "the context of the kubeconfig"),
    new Option("--kubeconfig <file>", "the kubeconfig (default: $KUBECONFIG, or ~/.kube/config)"),
  ];
  for (const option of options) command.addOption(option.helpGroup("Cluster:"));
  return command;
}
