/** The options that `ensemble doctor` and `kubectl ensemble doctor` share. */
import { InvalidArgumentError, type Command } from "commander";
import { nearestName } from "../../base/index.ts";
import { CHECK_NAMES, NODES_MAX } from "../../diagnose/doctor/check-names.ts";
import { addOutputOptions, type OutputFlags } from "../shared/output/output.ts";

export interface DoctorFlags extends OutputFlags {
  readonly verbose?: boolean;
  readonly strict?: boolean;
  readonly only?: readonly string[];
  readonly skip?: readonly string[];
  readonly maxNodes: string;
}

export function addDoctorOptions(command: Command): Command {
  command
    .option("-v, --verbose", "also list the checks that have passed")
    .option("--strict", "exit with 1 for warnings too")
    .option("--only <checks>", `run only these, of: ${CHECK_NAMES.join(", ")}`, addChecks)
    .option("--skip <checks>", "skip these checks", addChecks)
    .option("--max-nodes <count>", "maximum znodes to scan for too-large", String(NODES_MAX));
  return addOutputOptions(command);
}

/** Returns the names of the checks to run. */
export function chosenChecks({ only = CHECK_NAMES, skip = [] }: DoctorFlags): string[] {
  return only.filter((name) => !skip.includes(name));
}

function addChecks(text: string, before: readonly string[] = []): string[] {
  const names = text.split(",").map((name) => name.trim());
  const wrong = names.find((name) => !CHECK_NAMES.includes(name));
  if (wrong === undefined) return [...before, ...names];
  const meant = nearestName(wrong, CHECK_NAMES);
  const hint = meant === null ? `expected ${CHECK_NAMES.join(", ")}` : `did you mean '${meant}'?`;
  throw new InvalidArgumentError(`There is no check '${wrong}': ${hint}`);
}
