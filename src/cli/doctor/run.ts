/** Runs `ensemble doctor`: gathers the facts, evaluates them, and prints the report. */
import { RootLogin } from "../../admin/index.ts";
import { findTargets, gatherEnsemble, gatherFile, evaluate } from "../../diagnose/doctor/index.ts";
import type { Facts, GatherOptions, Report } from "../../diagnose/doctor/index.ts";
import { isCallerRejected } from "../../diagnose/index.ts";
import { ExitCode, exitCodeOfState } from "../exit-code.ts";
import { accessOf, type ConnectFlags } from "../shared/access/connect.ts";
import { readCount, readMs } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { chosenChecks, type DoctorFlags } from "./doctor-options.ts";
import { printReport } from "./print-report.ts";

export interface RunDoctorFlags extends DoctorFlags, ConnectFlags {
  readonly adminPort?: string;
  readonly D?: readonly string[];
}

/** With a file alone, it also asks the file's server if that runs. */
export async function runDoctor(
  { file, servers }: { readonly file: string | undefined; readonly servers: string | undefined },
  flags: RunDoctorFlags,
  deps: CommandDeps,
): Promise<void> {
  const { env, clock } = deps;
  const output = new Output(flags, deps);
  const access = accessOf(flags, env);
  const options: GatherOptions = {
    access: {
      ...access,
      login: new RootLogin(() => access),
      timeoutMs: readMs("--timeout", flags.timeout),
    },
    checks: chosenChecks(flags),
    nodesMax: readCount("--max-nodes", flags.maxNodes),
    clock,
    progress: output.progress,
  };
  const local = file === undefined ? null : await gatherFile(file, { env, D: flags.D }, options);
  const asked = servers ?? local?.running?.name;
  const targets =
    asked === undefined ? [] : await findTargets(asked, flags.adminPort, local, options);
  const facts = { ...(await gatherEnsemble(targets, options)), file: local?.facts ?? null };
  deps.setExitCode(showDiagnosis(facts, flags, output));
}

/** Evaluates the facts and prints the report. Returns the exit code. */
export function showDiagnosis(facts: Facts, flags: DoctorFlags, output: Output): number {
  const report = evaluate(facts, chosenChecks(flags));
  output.result(report, (result, paint) => printReport(result, paint, flags.verbose));
  return exitCodeOfReport(report, flags, isCallerRejected(facts.status?.members ?? []));
}

/** With `strict`, warnings other than advice fail, as does a check in `only` that lacks facts. */
export function exitCodeOfReport(
  { state, checks: results }: Report,
  { strict = false, only = [] }: { readonly strict?: boolean; readonly only?: readonly string[] },
  isRefused = false,
): number {
  if (state === "down" || state === "unknown") return exitCodeOfState(state, isRefused);
  const isOpen = results.some(
    ({ check, status, notChecked }) =>
      only.includes(check) && (status === "skipped" || notChecked.length > 0),
  );
  const warns = results.some(({ findings }) => findings.some(({ isAdvice }) => !isAdvice));
  const fails = state === "error" || (strict && (warns || isOpen));
  return fails ? ExitCode.refused : ExitCode.ok;
}
