/** Decides whether an object is new, so that `spec.placement` is on unless it says otherwise. */
import { podSpecOf } from "../../kube/index.ts";
import { zoneSpread } from "../desired/placement.ts";
import { componentLabels } from "../desired/pod-template.ts";
import { canonicalJson } from "../objects/canonical-json.ts";
import { isBeingDeleted } from "../objects/cluster-reader.ts";
import { componentOf } from "../plan/ensemble-view.ts";
import type { Observation } from "./observe/observe.ts";

/** Decides once, before anything is created. Pods of a former object are not replaced for it. */
export function hasPlacementDefaults({ ensemble, observed, pods }: Observation): boolean {
  if (observed.recorded.phase !== null) return ensemble.status?.placementDefaults === true;
  const spread = canonicalJson(zoneSpread(componentLabels(ensemble, "member")));
  return [...pods].every(([sid, pod]) => {
    if (componentOf(sid) !== "members" || isBeingDeleted(pod)) return true;
    const { topologySpreadConstraints: constraints = [] } = podSpecOf(pod);
    return constraints.some((constraint) => canonicalJson(constraint) === spread);
  });
}
