/**
 * The parts of a pod's placement that the operator reads. The CRD passes them through, and
 * Kubernetes validates them only in a pod, so they are checked here before a builder gets them.
 */
import * as v from "valibot";
import { isRecord } from "../../base/index.ts";

export const REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution";

function object<const Fields extends v.ObjectEntries>(fields: Fields) {
  return v.pipe(v.custom<object>(isRecord, "an object"), v.looseObject(fields));
}

function objects<const Item extends v.GenericSchema>(item: Item) {
  return v.nullish(v.pipe(v.array(item, "a list of objects"), v.readonly()));
}

const SELECTOR = object({ matchExpressions: objects(object({})) });
const TERM = object({ labelSelector: v.nullish(SELECTOR) });
const NODES = object({ [REQUIRED]: v.nullish(object({ nodeSelectorTerms: objects(SELECTOR) })) });
const AFFINITY = object({
  nodeAffinity: v.nullish(NODES),
  podAntiAffinity: v.nullish(object({ [REQUIRED]: objects(TERM) })),
});
const PLACEMENT = object({
  affinity: v.optional(AFFINITY),
  topologySpreadConstraints: objects(TERM),
});

export type Selector = v.InferOutput<typeof SELECTOR>;
export type Term = v.InferOutput<typeof TERM>;
export type Affinity = v.InferOutput<typeof AFFINITY>;
export type Placement = v.InferOutput<typeof PLACEMENT>;

/** Returns what is malformed in the placement of `spec.podTemplate`. */
export function findPlacementIssues(podTemplate: object): readonly v.BaseIssue<unknown>[] {
  return v.safeParse(PLACEMENT, podTemplate).issues ?? [];
}

export function requiredNodesOf(affinity: Affinity | undefined): readonly Selector[] | null {
  return affinity?.nodeAffinity?.[REQUIRED]?.nodeSelectorTerms ?? null;
}

export function requiredApartOf(affinity: Affinity | undefined): readonly Term[] {
  return affinity?.podAntiAffinity?.[REQUIRED] ?? [];
}
