/** Runs `rebalance`: checks ensemble health, rebalances the clients, and reports. */
import { balancesOf, rebalance } from "../../admin/actions/index.ts";
import { acceptsClients, type TargetEnsemble } from "../../admin/index.ts";
import { EnsembleError, formatCount } from "../../base/index.ts";
import { evaluateStatus, gatherStatus } from "../../diagnose/index.ts";
import { escapeLine } from "../../system/index.ts";
import { ExitCode } from "../exit-code.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";
import { withEnsemble, type AdminFlags } from "./with-ensemble.ts";

export async function runRebalance(flags: AdminFlags, deps: CommandDeps): Promise<void> {
  const result = await withEnsemble(flags, deps, async (scope, serving) => {
    await requireHealthy(scope.ensemble.options.target, serving.length);
    const all = balancesOf(serving.filter(({ report }) => acceptsClients(report)));
    const reason = await rebalance(scope, all);
    const servers = all.map(({ server: { id, member }, before, clients, closed, problem }) => {
      return { id, name: member.name, before, after: clients, closed, problem };
    });
    return { even: reason === null, reason, servers };
  });
  new Output(flags, deps).result(result, ({ reason, servers }) => [
    ...formatTable(
      ["ID", "SERVER", "BEFORE", "CLOSED", "NOW"],
      servers.map(({ id, name, before, closed, after }) => {
        return [String(id ?? "-"), escapeLine(name), ...[before, closed, after].map(formatCount)];
      }),
    ),
    "",
    ...servers.flatMap(({ name, problem }) =>
      problem === null ? [] : escapeLine(`${name} cannot shed clients: ${problem}`),
    ),
    reason === null ? "Clients are balanced" : escapeLine(`Clients are unbalanced: ${reason}`),
  ]);
  if (!result.even) deps.setExitCode(ExitCode.refused);
}

/** Clients disconnected from an unhealthy ensemble may be unable to reconnect. */
async function requireHealthy(target: TargetEnsemble, servingCount: number): Promise<void> {
  const observation = await gatherStatus(await target.find(), target.options);
  const { state, reason, members } = evaluateStatus(observation, target.doctor);
  if (state === "well" && members.length === servingCount) return;
  const why = state === "well" ? "has servers that are unreachable from here" : reason;
  const message = `No client was moved, because the ensemble ${why}; 'status' shows the next step`;
  throw new EnsembleError("conditionNotMet", escapeLine(message));
}
