/** The parts of a member's pod that let it spread over zones, and be fenced on a lost node. */
import { requiredApartOf } from "../api/pod-placement.ts";
import type { EnsembleSpec } from "../api/spec-schema.ts";
import type { Labels } from "./child.ts";

/** The label with the zone of a node. */
export const ZONE_LABEL = "topology.kubernetes.io/zone";

/** The variable by which a member knows the uid of its pod. */
export const POD_UID_VARIABLE = {
  name: "POD_UID",
  valueFrom: { fieldRef: { fieldPath: "metadata.uid" } },
} as const;

/**
 * Returns the constraint that spreads the pods with these labels. It is only a preference, so pods
 * also run on nodes without a zone, and in the zones that are left after a loss.
 */
export function zoneSpread(matchLabels: Labels): Readonly<Record<string, unknown>> {
  const labelSelector = { matchLabels };
  return {
    maxSkew: 1,
    topologyKey: ZONE_LABEL,
    whenUnsatisfiable: "ScheduleAnyway",
    labelSelector,
  };
}

/** Whether the user's anti-affinity or spread constraints make separate zones mandatory. */
export function requiresZoneSpread(pod: EnsembleSpec["podTemplate"]): boolean {
  return [
    ...requiredApartOf(pod.affinity),
    ...pod.topologySpreadConstraints.filter((one) => one["whenUnsatisfiable"] === "DoNotSchedule"),
  ].some((term) => term["topologyKey"] === ZONE_LABEL);
}

/** Whether a container has `POD_UID_VARIABLE`. */
export function exposesPodUid(
  container: { readonly env?: readonly { readonly name?: string }[] } | undefined,
): boolean {
  return container?.env?.some(({ name }) => name === POD_UID_VARIABLE.name) === true;
}
