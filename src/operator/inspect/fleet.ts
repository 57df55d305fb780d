/** Lists Ensembles from their recorded statuses, without asking any member. */
import { EnsembleError } from "../../base/index.ts";
import type { KubeObject } from "../../kube/index.ts";
import { attempt, type Cluster } from "../../kube/user/index.ts";
import type { UpgradeStatus } from "../api/upgrades-schema.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import { findFault } from "./condition-severity.ts";
import { targetOf, type ClusterEnsemble } from "./find-ensemble.ts";
import { findOperator, type OperatorState } from "./operator-state.ts";

export interface FleetRow {
  readonly namespace: string;
  readonly name: string;
  /** Null while the members' versions differ. */
  readonly version: string | null;
  /** Ready and desired members, such as 3/3. */
  readonly members: string | null;
  readonly health: "well" | "changing" | "degraded" | "down" | "hibernated" | "unknown";
  /** Why it is not well. */
  readonly problem: string | null;
  readonly isPinned: boolean;
  readonly upgrade: UpgradeStatus | null;
}

export async function readFleet(
  cluster: Cluster,
  { isGlobal, wallMs }: { readonly isGlobal: boolean; readonly wallMs: number },
): Promise<FleetRow[]> {
  const objects = await (isGlobal ? cluster.listAll(ENSEMBLE) : cluster.list(ENSEMBLE));
  const operators = new Map<string | undefined, OperatorState | EnsembleError>();
  const rows: FleetRow[] = [];
  for (const object of objects) {
    const { namespace = cluster.namespace, name } = object.metadata;
    const target = targetOf(cluster.in(namespace), name, object);
    const { spec, status } = target.ensemble;
    const known = status?.operator && operators.get(status.operator);
    const operator = known || (await attempt(findOperator(target, wallMs)));
    operators.set(status?.operator, operator);
    const isStopped = !(operator instanceof EnsembleError) && operator.isRunning === false;
    rows.push({
      namespace,
      name,
      version: status?.version || null,
      members: status?.memberSummary ?? null,
      ...(isStopped ? { health: "unknown", problem: operator.advice } : judge(target, object)),
      isPinned: spec.version !== undefined,
      upgrade: status?.upgrade ?? null,
    });
  }
  return rows;
}

function judge(
  { ensemble: { status } }: ClusterEnsemble,
  { metadata }: KubeObject,
): Pick<FleetRow, "health" | "problem"> {
  const { conditions = [], observedGeneration } = status ?? {};
  const ready = conditions.find(({ type }) => type === "Ready");
  const fault = findFault(conditions);
  if (ready === undefined || observedGeneration !== metadata["generation"]) {
    const problem = fault?.message ?? "The operator has not reconciled the latest spec";
    return { health: "unknown", problem };
  }
  if (ready.status === "Unknown") return { health: "unknown", problem: ready.message };
  if (ready.reason === "Hibernated") return { health: "hibernated", problem: null };
  if (fault !== undefined)
    return { health: ready.reason === "NoQuorum" ? "down" : "degraded", problem: fault.message };
  if (ready.status === "True") return { health: "well", problem: null };
  return { health: "changing", problem: ready.message };
}
