/** The Job whose pod finds out whether a node can run a member. It prints its version, and ends. */
import type { AddedContainer, PodAdditions } from "../api/pod-additions.ts";
import { REQUIRED, requiredApartOf, requiredNodesOf } from "../api/pod-placement.ts";
import type { Placement, Selector, Term } from "../api/pod-placement.ts";
import { MANAGED_BY, SCHEDULED_LABEL, buildChild, type Owner, type SpecObject } from "./child.ts";
import { serviceAccountName } from "./identity.ts";
import { ZONE_LABEL } from "./placement.ts";
import { HOST, MEMBER_CONTAINER, placement, resourcesOf, type PodOptions } from "./pod-template.ts";
import { buildPod } from "./pod.ts";
import { volumesOf } from "./stateful-set.ts";

/** The annotation with the placement constraints that the probe tests. */
export const QUESTION = "ensemble.dev/question";

/** How long a probe waits for a node, and how long its result is kept, in seconds. */
const TIMES = { activeDeadlineSeconds: 240, ttlSecondsAfterFinished: 60 };

const LOST_TAINTS: unknown[] = ["node.kubernetes.io/unreachable", "node.kubernetes.io/not-ready"];

export interface ProbeOptions extends Pick<PodOptions, "component" | "image"> {
  /** The name of the member's pod. */
  readonly pod: string;
  readonly question: string;
  /** The pods whose nodes it must avoid, and the zones. */
  readonly apartFrom: readonly string[];
  readonly zones: readonly string[];
  readonly requiredZone?: string;
  /** The members' pods that have `SCHEDULED_LABEL`. */
  readonly scheduled: readonly string[];
  /** For a dry run, which validates them. @default stand-ins for the added containers */
  readonly additions?: PodAdditions | undefined;
  /** That of the members' next pods. @default that of the spec */
  readonly placement?: Placement | undefined;
}

const POD_NAME = "statefulset.kubernetes.io/pod-name";

export function probeName(pod: string): string {
  return `${pod}-probe`;
}

export function buildProbeJob(owner: Owner, options: ProbeOptions): SpecObject {
  const { ensemble } = owner;
  const { image, podTemplate } = ensemble.spec;
  const name = probeName(options.pod);
  const container = {
    name: MEMBER_CONTAINER,
    image: options.image,
    args: ["--version"],
    resources: resourcesOf(ensemble),
  };
  const toleratesLostNodes = podTemplate.tolerations.some(
    ({ key, effect }) => effect !== "NoExecute" && (!key || LOST_TAINTS.includes(key)),
  );
  const apartFrom = [...options.apartFrom, ...(toleratesLostNodes ? [options.pod] : [])];
  // The scheduler counts the requests of the user's containers, but none of them runs.
  const standIns = (command: readonly string[], added: readonly AddedContainer[] = []) =>
    added.map(({ name: own, resources = {} }) => {
      return {
        name: own,
        image: options.image,
        imagePullPolicy: image.pullPolicy,
        command,
        resources,
      };
    });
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
      ...narrow(options.placement ?? placement(ensemble, options), { ...options, apartFrom }),
    },
    container: { ...container, imagePullPolicy: image.pullPolicy, env: [], volumeMounts: [] },
    // Added containers may mount the members' volumes.
    volumes: Object.keys(options.additions ? volumesOf(ensemble) : {}).map((volume) => {
      return { name: volume, emptyDir: {} };
    }),
    additions: options.additions ?? {
      initContainers: standIns(["true"], podTemplate.initContainers),
      sidecars: standIns(["sleep", "infinity"], podTemplate.sidecars),
    },
  });
  const annotations = { [QUESTION]: options.question };
  const content = { spec: { backoffLimit: 0, ...TIMES, template } };
  return buildChild(owner, { apiVersion: "batch/v1", kind: "Job", name, annotations, content });
}

/**
 * Adds the places to avoid. The member's present pod does not count, because it will be gone.
 * Karpenter adds no node for a pod whose node affinity has `matchFields` or the host name.
 * Anti-affinity is mutual, so it selects a member only with a label that its next pod lacks.
 */
function narrow(given: Placement, options: ProbeOptions): Placement {
  const { pod, apartFrom, zones, requiredZone, scheduled } = options;
  const { affinity = {}, topologySpreadConstraints: spread } = given;
  const { nodeAffinity, podAntiAffinity } = affinity;
  const match = (key: string, operator: string, values: readonly string[]): Selector[] =>
    values.length === 0 ? [] : [{ key, operator, values }];
  const extend = (selector: Selector, added: readonly Selector[]): Selector => {
    return { ...selector, matchExpressions: [...(selector.matchExpressions ?? []), ...added] };
  };
  const only = (term: Term, added: readonly Selector[]): Term =>
    term.labelSelector ? { ...term, labelSelector: extend(term.labelSelector, added) } : term;
  const withoutOwn = (term: Term): Term => only(term, match(POD_NAME, "NotIn", [pod]));
  const oneWay = (term: Term): Term[] => [
    only(term, match(POD_NAME, "NotIn", scheduled)),
    only(term, [{ key: SCHEDULED_LABEL, operator: "Exists" }]),
  ];
  const within = match(ZONE_LABEL, "In", requiredZone ? [requiredZone] : []);
  const zonal = [...match(ZONE_LABEL, "NotIn", zones), ...within];
  const terms = requiredNodesOf(affinity) ?? [{}];
  const required = { nodeSelectorTerms: terms.map((term) => extend(term, zonal)) };
  const labelSelector = { matchExpressions: match(POD_NAME, "In", apartFrom) };
  const own = apartFrom.length === 0 ? [] : [{ labelSelector, topologyKey: HOST }];
  const apart = [...requiredApartOf(affinity).map(withoutOwn), ...own];
  return {
    ...given,
    affinity: {
      ...affinity,
      // An empty term would match no node.
      ...(zonal.length > 0 && { nodeAffinity: { ...nodeAffinity, [REQUIRED]: required } }),
      podAntiAffinity: { ...podAntiAffinity, [REQUIRED]: apart.flatMap(oneWay) },
    },
    ...(spread && { topologySpreadConstraints: spread.map(withoutOwn) }),
  };
}
