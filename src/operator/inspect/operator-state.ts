/** Finds out whether an operator manages an ensemble. Without one, its status is out of date. */
import { EnsembleError } from "../../base/index.ts";
import { LEASE, nameOf, parseLease } from "../../kube/index.ts";
import { attempt } from "../../kube/user/index.ts";
import type { ClusterEnsemble } from "./find-ensemble.ts";

export type OperatorState =
  /** Null if the operator has no lease, or has had no time to answer. */
  | { readonly isRunning: true | null; readonly lease: string | null }
  | { readonly isRunning: false; readonly lease: string | null; readonly advice: string };

/** Far longer than a lease lasts, because the caller's clock may differ from the operator's. */
const SILENCE_MS_MAX = 60_000;
const FIRST_RECONCILE_MS_MAX = 20_000;

/** @throws EnsembleError if the lease cannot be read. */
export async function findOperator(
  target: ClusterEnsemble,
  wallMs: number,
): Promise<OperatorState> {
  const { cluster, ensemble, object } = target;
  const lease = ensemble.status?.operator ?? null;
  if (lease === null) {
    if (object instanceof EnsembleError || ensemble.status !== null)
      return { isRunning: null, lease };
    const ageMs = wallMs - Date.parse(String(object.metadata["creationTimestamp"]));
    if (ageMs < FIRST_RECONCILE_MS_MAX) return { isRunning: null, lease };
    const hint = "kubectl get pods -A -l app.kubernetes.io/name=ensemble-operator";
    const advice = `Never reconciled. Check that an operator watches this namespace: ${hint}`;
    return { isRunning: false, lease, advice };
  }
  const { namespace = cluster.namespace, name } = nameOf(lease);
  const found = await attempt(cluster.in(namespace).get(LEASE, name));
  if (found instanceof EnsembleError && found.code !== "noNode") throw found;
  const record = found instanceof EnsembleError ? null : parseLease(found);
  const isHeld = record !== null && record.holder !== "";
  if (isHeld && wallMs - Date.parse(record.renewTime) < SILENCE_MS_MAX) {
    return { isRunning: true, lease };
  }
  const advice = `The operator is not running. Check: kubectl get deploy,pods -n ${namespace}`;
  return { isRunning: false, lease, advice };
}
