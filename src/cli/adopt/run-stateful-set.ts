/**
 * `adopt statefulset/NAME`: prints the migration plan for a ZooKeeper StatefulSet, and executes or
 * rolls it back after confirmation. Progress is recorded on the StatefulSet.
 */
import { EnsembleError, wrongValue } from "../../base/index.ts";
import { STATEFUL_SET, type ClusterFlags, type KubeObject } from "../../kube/index.ts";
import { Cluster, attempt } from "../../kube/user/index.ts";
import {
  Migrator,
  describeMigration,
  findManagers,
  manifestOf,
  planMigration,
  readMigration,
  surveySet,
} from "../../operator/adopt/index.ts";
import type { DescribedStep, Finding, Goal, Migration } from "../../operator/adopt/index.ts";
import { escapeLine } from "../../system/index.ts";
import { ExitCode } from "../exit-code.ts";
import { PhaseWaiter, formatManifest } from "../kubectl/phase-waiter.ts";
import { byName, confirm, consentOf, requireConsentSource } from "../shared/confirm.ts";
import { readDuration } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { checkNames, formatFindings, type AdoptFlags } from "./run.ts";

export interface MoveFlags extends AdoptFlags, Omit<ClusterFlags, "namespace"> {
  readonly namespace?: string;
  readonly apply?: true;
  readonly cancel?: true;
  readonly joinOnly?: true;
  readonly yes?: true;
  readonly managerStopped?: true;
  readonly dnsWait: string;
  readonly timeout: string;
}

const RISK = "This changes the StatefulSet";

interface Plan {
  /** Null if too little is known for a plan. */
  readonly move: Migration | null;
  readonly findings: readonly Finding[];
}

/** @param names - of the StatefulSet, and of the Ensemble if the user has chosen one. */
export async function runAdoptSet(
  names: { readonly set: string; readonly name: string | undefined },
  flags: MoveFlags,
  deps: CommandDeps,
): Promise<void> {
  if (names.set === "") throw wrongValue("<servers>", "statefulset/", "a name after the '/'");
  const goal = goalOf(flags);
  if (goal !== null) requireConsentSource(consentOf(flags, deps), RISK);
  const dnsWaitMs = readDuration("--dns-wait", flags.dnsWait);
  const output = new Output(flags, deps);
  const cluster = Cluster.open(flags, deps.env);
  const set = await cluster.get(STATEFUL_SET, names.set);
  const begun = readMigration(set);
  if (begun !== null && (names.name ?? begun.name) !== begun.name) {
    throw wrongValue("--name", names.name ?? "", `'${begun.name}', with which the migration began`);
  }
  if (goal === "Cancelled" && begun === null) {
    output.result({ phase: goal }, () => [`No migration of ${names.set} is in progress`]);
    return;
  }
  const { move, findings } = await plan(cluster, set, names.name, { ...flags, goal });
  if (move !== null && goal !== "Cancelled") {
    const described = {
      manifest: manifestOf(set, move),
      steps: describeMigration(names.set, move),
    };
    output.result({ ...described, findings }, ({ manifest }) => formatManifest(manifest));
    if (!output.isJson) for (const line of formatSteps(move, described.steps)) output.remark(line);
  } else if (output.isJson) output.result({ findings }, () => []);
  if (!output.isJson) for (const line of formatFindings({ findings })) output.remark(line);
  if (move === null || findings.some(({ kind }) => kind === "blocks")) {
    output.remark("\nNothing was changed.");
    deps.setExitCode(ExitCode.refused);
    return;
  }
  if (goal === null) {
    output.remark(
      begun === null ? "\nNothing was changed. Add --apply to begin." : STATE[move.stage],
    );
    return;
  }
  const waiter = new PhaseWaiter(flags, deps, output);
  if (goal === "Cancelled") output.remark(describeCancel(names.set, move));
  await confirm(consentOf(flags, deps, waiter.stop), byName(RISK, "StatefulSet", names.set));
  const mover = new Migrator(cluster, set, { goal, dnsWaitMs, clock: deps.clock });
  if (begun === null) await mover.begin(move);
  const outcome = await attempt(waiter.untilOutcome(() => mover.advance(), [goal]));
  if (outcome instanceof EnsembleError) {
    const rest = outcome.code === "timedOut" ? "\nRun the command again to continue" : "";
    throw new EnsembleError(outcome.code, `${outcome.message}${rest}`, { cause: outcome });
  }
  output.result({ ...outcome, ensemble: move.name }, ({ message }) => [`# ${message}`]);
}

const STATE: Readonly<Record<Migration["stage"], string>> = {
  Joining: "\nThe migration has started. Continue with --apply, or undo it with --cancel.",
  TakingOver: "\nThe migration is past the point of no return. Complete it with --apply.",
  Cancelling: "\nThe migration is being rolled back. Complete that with --cancel.",
  Done: "\nThe migration is complete.",
};

function goalOf({ apply, cancel, joinOnly }: MoveFlags): Goal | null {
  if (apply === undefined && cancel === undefined) {
    if (joinOnly === undefined) return null;
    throw new EnsembleError("usage", "--join-only works only with --apply");
  }
  if (cancel === true) return "Cancelled";
  return joinOnly === true ? "Joined" : "Complete";
}

async function plan(
  cluster: Cluster,
  set: KubeObject,
  given: string | undefined,
  { managerStopped, goal }: { readonly managerStopped?: true; readonly goal: Goal | null },
): Promise<Plan> {
  const begun = readMigration(set);
  const isUndisturbed = managerStopped === true || goal === "Cancelled" || begun?.stage === "Done";
  const managers = isUndisturbed ? [] : await findManagers(cluster, set);
  if (begun !== null) return { move: begun, findings: managers };
  const name = given ?? `${set.metadata.name}-ensemble`;
  checkNames({ name });
  const { move, findings } = planMigration(await surveySet(cluster, set, name));
  return { move, findings: [...managers, ...findings] };
}

function formatSteps({ setUp }: Migration, steps: readonly DescribedStep[]): string[] {
  const lines = steps.flatMap(({ change, wayBack }, index) => [
    `  ${index + 1}. ${change}`,
    `     Rollback: ${wayBack}`,
  ]);
  return ["", `The plan for ${setUp}:`, ...lines].map(escapeLine);
}

function describeCancel(set: string, { name, variables }: Migration): string {
  const restarts = variables.length === 0 ? "" : `, and restarts the pods of ${set} as they were`;
  return escapeLine(`This deletes the Ensemble ${name} with its volumes${restarts}.`);
}
