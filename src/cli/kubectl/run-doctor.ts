/** `kubectl ensemble doctor`: the doctor's checks, with what Kubernetes knows about the pods. */
import { CHECK_NAMES } from "../../diagnose/doctor/check-names.ts";
import { gatherEnsemble, evaluate } from "../../diagnose/doctor/index.ts";
import type { Facts, ServerFacts, GatherOptions } from "../../diagnose/doctor/index.ts";
import type { ClusterFlags } from "../../kube/index.ts";
import { UnavailableList } from "../../kube/user/index.ts";
import {
  placePods,
  findEnsemble,
  chooseOptions,
  listMemberPods,
  MemberPorts,
  requireRunning,
  type ClusterEnsemble,
} from "../../operator/inspect/index.ts";
import { escapeLine } from "../../system/index.ts";
import { chosenChecks, type DoctorFlags } from "../doctor/doctor-options.ts";
import { printReport } from "../doctor/print-report.ts";
import { showDiagnosis } from "../doctor/run.ts";
import { readAccess } from "../shared/access/read-access.ts";
import { readCount } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { operatorLogin } from "./operator-login.ts";

type Tools = CommandDeps & { readonly output: Output; readonly unavailable: UnavailableList };

export async function runDoctor(
  name: string | undefined,
  flags: DoctorFlags & ClusterFlags,
  deps: CommandDeps,
): Promise<void> {
  const scope = { checks: chosenChecks(flags), nodesMax: readCount("--max-nodes", flags.maxNodes) };
  const target = await findEnsemble(name, flags, deps.env);
  const output = new Output(flags, deps);
  const unavailable = new UnavailableList();
  const facts = await gatherFacts(target, flags, scope, { ...deps, output, unavailable });
  for (const reason of unavailable.reasons)
    output.remark(`Zones are not checked. ${escapeLine(reason)}`);
  deps.setExitCode(showDiagnosis(facts, flags, output));
}

/** Returns the lines for a report. The checks that need the nodes are left out. */
export async function describeDiagnosis(
  target: ClusterEnsemble,
  flags: object,
  tools: Tools,
): Promise<string[]> {
  const checks = CHECK_NAMES.filter((check) => check !== "too-large" && check !== "systems");
  const facts = await gatherFacts(target, flags, { checks, nodesMax: 0 }, tools);
  return printReport(evaluate(facts, checks), (_, text) => text, true);
}

async function gatherFacts(
  target: ClusterEnsemble,
  flags: object,
  scope: Pick<GatherOptions, "checks" | "nodesMax">,
  { env, clock, output, unavailable }: Tools,
): Promise<Facts> {
  const pods = await placePods(target, await listMemberPods(target), unavailable);
  requireRunning(target, pods);
  const access = await chooseOptions(target, readAccess(flags, env));
  const members = (await new MemberPorts(target).reach(pods)).map((member, index) => {
    const { node, zone } = pods[index]!;
    return { ...member, placement: { node: node ?? undefined, zone: zone ?? undefined } };
  });
  const facts = await gatherEnsemble(members, {
    ...scope,
    access: { ...access, login: operatorLogin(target, access) },
    clock,
    progress: output.progress,
  });
  const servers = facts.servers.map((server, index): ServerFacts => {
    const { isRunning, state } = pods[index]!;
    const message = `its pod is ${state}`;
    return isRunning
      ? server
      : { ...server, state: { kind: "silent", code: "connectionRefused", message } };
  });
  return { ...facts, servers };
}
