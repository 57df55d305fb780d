/** `kubectl ensemble list`: the version and health of each Ensemble, and what it waits for. */
import { orDash } from "../../base/index.ts";
import type { ClusterFlags } from "../../kube/index.ts";
import { Cluster } from "../../kube/user/index.ts";
import { nameUpgradeState, readFleet, type FleetRow } from "../../operator/inspect/index.ts";
import { escapeLine } from "../../system/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";

const HEADING = [
  "NAMESPACE",
  "NAME",
  "VERSION",
  "MEMBERS",
  "HEALTH",
  "UPGRADE",
  "WAITS FOR",
  "TARGET",
];

export async function runList(
  _name: string | undefined,
  flags: OutputFlags & ClusterFlags & { readonly allNamespaces?: boolean },
  deps: CommandDeps,
): Promise<void> {
  const cluster = Cluster.open(flags, deps.env);
  const isGlobal = flags.allNamespaces === true;
  const ensembles = await readFleet(cluster, { isGlobal, wallMs: deps.clock.wallMs() });
  const none = isGlobal ? "No Ensembles" : `No Ensembles in ${cluster.namespace}; -A lists all`;
  new Output(flags, deps).result({ ensembles }, () => {
    if (ensembles.length === 0) return [none];
    const problems = ensembles.flatMap(({ namespace, name, problem }) =>
      problem === null ? [] : escapeLine(`${namespace}/${name}: ${problem}`),
    );
    const table = formatTable(HEADING, ensembles.map(formatRow));
    return problems.length === 0 ? table : [...table, "", ...problems];
  });
}

export function formatRow(row: FleetRow): string[] {
  const { namespace, name, version, members, health, isPinned, upgrade } = row;
  const state = (upgrade && nameUpgradeState(upgrade)) ?? (isPinned ? "Pinned" : null);
  const awaited = upgrade?.waitsFor ?? upgrade?.notBefore ?? null;
  const target = upgrade === null || upgrade.reason === "Upgraded" ? null : upgrade.to;
  const cells = [version, members, health, state, awaited, target];
  return [namespace, name, ...cells.map((cell) => orDash(cell, escapeLine))];
}
