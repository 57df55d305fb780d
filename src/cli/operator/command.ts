/**
 * The command line of `ensemble operator`, which manages the Ensembles of a Kubernetes cluster
 * until it is asked to stop or loses its lease. The implementation is in `run.ts`, which
 * is loaded only when the command runs.
 */
import { InvalidArgumentError, Option, type Command } from "commander";
import { addExamples } from "../shared/examples.ts";
import type { OperatorDeps, OperatorFlags } from "./operator-options.ts";
import { portArgument, readCount } from "../shared/option-values.ts";
import { addKubeconfigOptions } from "../kubectl/define-command.ts";

const PORT_DEFAULT = 8080;
const SOAK_SECONDS_MAX = 30 * 86_400;

/** Adds the command to `program`. */
export function registerOperator(program: Command, deps: OperatorDeps): void {
  const command = program
    .command("operator", { hidden: true })
    .description("run the Kubernetes operator")
    .requiredOption("--image <image>", "image of the members, unless an Ensemble names another")
    .addOption(
      new Option("--namespace <name>", "namespace to watch; repeatable")
        .argParser((name: string, others: readonly string[]) => [...others, name])
        .default([], "all"),
    )
    .addOption(
      new Option("--console-namespace <name>", "also admit a console in this namespace; repeatable")
        .argParser(addNamespace)
        .default([], "none"),
    )
    .option(
      "--max-concurrent-upgrades <count>",
      "Ensembles that get a new image at a time, after the first; 0 upgrades all at once",
      (text) => readCount("--max-concurrent-upgrades", text),
      3,
    )
    .option(
      "--upgrade-soak-seconds <seconds>",
      "how long a wave must serve with a new image before the next one starts",
      parseSoakSeconds,
      0,
    )
    .option("--no-leader-elect", "skip leader election; only with a single operator")
    .option(
      "--lease-namespace <name>",
      "namespace of the lease (default: the pod's, or the first --namespace)",
    )
    .option(
      "--lease-name <name>",
      "name of the lease, shared by operators that can replace each other",
      parseLeaseName,
      "ensemble-operator",
    )
    .option("--health-port <port>", "port of /healthz and /readyz", portArgument, PORT_DEFAULT)
    .option(
      "--metrics-port <port>",
      "port of /metrics; may be the health port",
      portArgument,
      PORT_DEFAULT,
    )
    .addOption(
      new Option("--log-level <level>", "lowest level to log")
        .choices(["debug", "info", "warn", "error"])
        .default("info"),
    )
    .action(async (flags: OperatorFlags) => {
      const { runOperator } = await import("./run.ts");
      await runOperator(flags, deps);
    });
  addExamples(addKubeconfigOptions(command), [
    "operator --image ensemble:dev --namespace demo --no-leader-elect",
    "Run the operator on your own machine, with your kubeconfig",
  ]);
}

/** Kubernetes would reject every NetworkPolicy with an invalid name in it. */
function addNamespace(name: string, others: readonly string[]): string[] {
  if (/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/u.test(name)) return [...others, name];
  throw new InvalidArgumentError("Expected a name of lower-case letters, digits and '-'.");
}

function parseSoakSeconds(text: string): number {
  if (/^\d+$/u.test(text) && Number(text) <= SOAK_SECONDS_MAX) return Number(text);
  throw new InvalidArgumentError(`Expected seconds, 0 to ${SOAK_SECONDS_MAX} (30 days).`);
}

function parseLeaseName(text: string): string {
  if (/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/u.test(text)) return text;
  throw new InvalidArgumentError("Expected a name of lower-case letters, digits, '-' and '.'.");
}
