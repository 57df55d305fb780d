/** Runs the `doctor` checks on the ensemble. They read no values, and write nothing. */
import { RESPONSE_TIMEOUT_MS } from "../../admin/index.ts";
import { CHECK_NAMES, NODES_MAX } from "../../diagnose/doctor/check-names.ts";
import { evaluate, gatherEnsemble } from "../../diagnose/doctor/index.ts";
import { aimAtResponding } from "../../diagnose/index.ts";
import type { ChecksView } from "../api/diagnosis.ts";
import type { EnsembleContext } from "../ensemble-context.ts";
import { StatusPoller } from "../overview/status-poller.ts";

export async function runChecks(ensemble: EnsembleContext): Promise<ChecksView> {
  const { target, clock, nodeOf, checksAs } = ensemble.options;
  const atMs = clock.wallMs();
  const { timeoutMs = RESPONSE_TIMEOUT_MS } = target.options;
  const placed = (await target.find()).members.map(async (member) => {
    return { ...member, placement: nodeOf && { node: await nodeOf(member) } };
  });
  const facts = await gatherEnsemble(await Promise.all(placed), {
    access: { ...ensemble.askOptions, ...checksAs, timeoutMs },
    checks: CHECK_NAMES,
    nodesMax: NODES_MAX,
    clock,
    progress: { of: () => () => undefined },
  });
  const { state, errors, warnings, checks } = evaluate(facts);
  const { probes } = await ensemble.part(StatusPoller).poll();
  return { atMs, state, errors, warnings, checks, command: aimAtResponding(target.doctor, probes) };
}
