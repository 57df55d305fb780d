/** Decides whether an object is new, and so gets the defaults for placement and resources. */
import { podSpecOf } from "../../kube/index.ts";
import { zoneSpread } from "../desired/placement.ts";
import { DEFAULT_REQUESTS, componentLabels } from "../desired/pod-template.ts";
import { canonicalJson } from "../objects/canonical-json.ts";
import { isBeingDeleted } from "../objects/cluster-reader.ts";
import { componentOf } from "../plan/ensemble-view.ts";
import { memberContainerOf } from "./observe/observe-pods.ts";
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

/** Decides in the same way about the default resource requests. */
export function hasResourceDefaults({ ensemble, observed, pods }: Observation): boolean {
  if (observed.recorded.phase !== null) return ensemble.status?.resourceDefaults === true;
  return [...pods.values()]
    .filter((pod) => !isBeingDeleted(pod))
    .every(
      (pod) => memberContainerOf(pod)?.resources?.requests?.memory === DEFAULT_REQUESTS.memory,
    );
}
