/** The line of an Ensemble in the console's list, from the status that the operator has written. */
import type { KubeObject } from "../../kube/index.ts";
import type { Ensemble } from "../../operator/index.ts";
import { findFault } from "../../operator/inspect/index.ts";
import type { EnsembleList } from "../api/session.ts";

type Summary = EnsembleList["ensembles"][number];

export function summarise(object: KubeObject): Summary {
  const { namespace = "", name } = object.metadata;
  const ensemble = object as Partial<Ensemble>;
  const { readyReplicas = 0, replicas } = ensemble.status ?? {};
  const members = replicas === undefined ? "" : `${readyReplicas} of ${replicas}`;
  return { namespace, name, members, ...evaluate(ensemble) };
}

function evaluate({ spec, status }: Partial<Ensemble>): Pick<Summary, "state" | "health"> {
  const conditions = status?.conditions ?? [];
  const has = (type: string): boolean => {
    return conditions.some((condition) => condition.type === type && condition.status === "True");
  };
  if (spec?.hibernated === true) return { state: "hibernated", health: null };
  if (conditions.length === 0) return { state: "no status", health: null };
  const quorum = conditions.find(({ type }) => type === "QuorumAvailable");
  if (quorum?.status === "Unknown") return { state: "unknown", health: "warn" };
  if (!has("QuorumAvailable")) return { state: "not serving", health: "bad" };
  if (findFault(conditions.filter(({ type }) => type !== "Ready")) !== undefined)
    return { state: "degraded", health: "warn" };
  if (conditions.some(({ type, status: is }) => type === "Healthy" && is === "False")) {
    return { state: "has warnings", health: "warn" };
  }
  return has("Ready") ? { state: "well", health: "good" } : { state: "changing", health: "warn" };
}
