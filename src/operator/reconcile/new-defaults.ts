/** Decides whether an object is new, and gets the defaults for placement, resources and access. */
import { podSpecOf } from "../../kube/index.ts";
import { zoneSpread } from "../desired/placement.ts";
import { DEFAULT_REQUESTS, componentLabels } from "../desired/pod-template.ts";
import { canonicalJson } from "../objects/canonical-json.ts";
import { annotationsOf, isBeingDeleted } from "../objects/cluster-reader.ts";
import { ENSEMBLE_UID } from "../objects/resources.ts";
import { componentOf } from "../plan/ensemble-view.ts";
import { memberContainerOf } from "./observe/observe-pods.ts";
import { hasAccessMark, hasImportMark } from "./observe/claim-marks.ts";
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

/**
 * Decides about the defaults for access. An ensemble may have clients anywhere if an earlier
 * operator has observed it, such as a paused standby, or has marked the volumes that it resumes.
 */
export function hasAccessDefaults({ ensemble, observed, claims }: Observation): boolean {
  const { accessDefaults = false, target } = ensemble.status ?? {};
  if (observed.recorded.phase !== null) return accessDefaults;
  if (target !== undefined && !accessDefaults) return false;
  return resumedOf(claims).every(hasAccessMark);
}

/** The clients of an import may be anywhere. Its volumes record that; its archive does not. */
export function isOpenForImport(observation: Observation): boolean {
  const { ensemble, observed, claims } = observation;
  if (!hasAccessDefaults(observation)) return false;
  if (observed.recorded.phase !== null) return ensemble.status?.openForImport === true;
  return ensemble.spec.bootstrap.import !== undefined || resumedOf(claims).some(hasImportMark);
}

function resumedOf(claims: Observation["claims"]): Observation["claims"] {
  return claims.filter((claim) => ENSEMBLE_UID in annotationsOf(claim) && !isBeingDeleted(claim));
}
