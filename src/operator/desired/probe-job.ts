/** The Job whose pod finds out whether a node can run a member. It prints its version, and ends. */
import type { PodAdditions } from "../api/pod-additions.ts";
import { MANAGED_BY, buildChild, type Owner, type SpecObject } from "./child.ts";
import { serviceAccountName } from "./identity.ts";
import { ZONE_LABEL } from "./placement.ts";
import { MEMBER_CONTAINER, placement, resourcesOf, type PodOptions } from "./pod-template.ts";
import { buildPod } from "./pod.ts";

/** The annotation with the placement constraints that the probe tests. */
export const QUESTION = "ensemble.dev/question";

/** How long a probe waits for a node, and how long its result is kept, in seconds. */
const TIMES = { activeDeadlineSeconds: 240, ttlSecondsAfterFinished: 60 };

export interface ProbeOptions extends Pick<PodOptions, "component" | "image"> {
  /** The name of the member's pod. */
  readonly pod: string;
  readonly question: string;
  /** Where it must not run. */
  readonly nodes: readonly string[];
  readonly zones: readonly string[];
  readonly requiredZone?: string;
  readonly additions?: PodAdditions;
}

interface Selector {
  readonly matchExpressions?: readonly object[];
  readonly matchFields?: readonly object[];
}

interface Term {
  readonly labelSelector?: Selector;
}

const REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution";

interface Placement {
  readonly affinity?: {
    readonly nodeAffinity?: { readonly [REQUIRED]?: { readonly nodeSelectorTerms: Selector[] } };
    readonly podAntiAffinity?: { readonly [REQUIRED]?: readonly Term[] };
  };
  readonly topologySpreadConstraints?: readonly Term[];
}

export function probeName(pod: string): string {
  return `${pod}-probe`;
}

export function buildProbeJob(owner: Owner, options: ProbeOptions): SpecObject {
  const { ensemble } = owner;
  const { image } = ensemble.spec;
  const name = probeName(options.pod);
  const container = {
    name: MEMBER_CONTAINER,
    image: options.image,
    args: ["--version"],
    resources: resourcesOf(ensemble),
  };
  const template = buildPod(ensemble, {
    // No Service, budget or StatefulSet of the members selects these labels.
    labels: {
      "app.kubernetes.io/name": "ensemble-probe",
      "app.kubernetes.io/instance": name,
      ...MANAGED_BY,
    },
    annotations: {},
    spec: {
      automountServiceAccountToken: false,
      serviceAccountName: serviceAccountName(ensemble),
      restartPolicy: "Never",
      terminationGracePeriodSeconds: 1,
      ...narrow(placement(ensemble, options), options),
    },
    container: { ...container, imagePullPolicy: image.pullPolicy, env: [], volumeMounts: [] },
    volumes: [],
    additions: options.additions ?? {},
  });
  const annotations = { [QUESTION]: options.question };
  const content = { spec: { backoffLimit: 0, ...TIMES, template } };
  return buildChild(owner, { apiVersion: "batch/v1", kind: "Job", name, annotations, content });
}

/** Adds the places to avoid. The member's present pod does not count, because it will be gone. */
function narrow(given: Placement, { pod, nodes, zones, requiredZone }: ProbeOptions): Placement {
  const { affinity = {}, topologySpreadConstraints: spread } = given;
  const { nodeAffinity, podAntiAffinity } = affinity;
  const notIn = (key: string, values: readonly string[]): object[] =>
    values.length === 0 ? [] : [{ key, operator: "NotIn", values }];
  const withoutOwn = (term: Term): Term => {
    const { labelSelector: selector } = term;
    const others = notIn("statefulset.kubernetes.io/pod-name", [pod]);
    const matchExpressions = [...(selector?.matchExpressions ?? []), ...others];
    return selector ? { ...term, labelSelector: { ...selector, matchExpressions } } : term;
  };
  const within = requiredZone ? [{ key: ZONE_LABEL, operator: "In", values: [requiredZone] }] : [];
  const nodeSelectorTerms = (nodeAffinity?.[REQUIRED]?.nodeSelectorTerms ?? [{}]).map((term) => ({
    matchExpressions: [...(term.matchExpressions ?? []), ...notIn(ZONE_LABEL, zones), ...within],
    matchFields: [
      ...(term.matchFields ?? []),
      ...nodes.flatMap((node) => notIn("metadata.name", [node])),
    ],
  }));
  const apart = podAntiAffinity?.[REQUIRED]?.map(withoutOwn);
  return {
    ...given,
    affinity: {
      ...affinity,
      nodeAffinity: { ...nodeAffinity, [REQUIRED]: { nodeSelectorTerms } },
      ...(apart && { podAntiAffinity: { ...podAntiAffinity, [REQUIRED]: apart } }),
    },
    ...(spread && { topologySpreadConstraints: spread.map(withoutOwn) }),
  };
}
