/** Probes of the objects that the operator has written. */
import { ARCHIVES_LABEL } from "../../../src/operator/desired/backup-pods.ts";
import { CONSOLE_LABELS, OPERATOR_LABELS } from "../../../src/operator/desired/child.ts";
import { ACCESS } from "./marks.ts";
import type { Probe } from "./row.ts";

type Labels = Readonly<Record<string, string>>;

interface Selector {
  readonly matchLabels?: Labels;
  readonly matchExpressions?: readonly { key: string; operator: string; values: string[] }[];
}

interface Policy {
  readonly podSelector: { readonly matchLabels: Labels };
  readonly ingress: readonly {
    readonly ports: readonly { port: string | number }[];
    readonly from?: readonly { namespaceSelector?: Selector; podSelector?: Selector }[];
  }[];
}

type Pod = readonly [namespace: string, labels: Labels];

const OWN_NAMESPACE = "default";
const OPERATOR: Pod = ["ensemble-system", OPERATOR_LABELS];

/** An operator other than `In` counts as a match, so that it fails the row. */
function matches({ matchLabels = {}, matchExpressions = [] }: Selector = {}, labels: Labels) {
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every((one) => one.operator !== "In" || one.values.includes(labels[one.key]!))
  );
}

function admits({ ingress }: Policy, port: readonly unknown[], [namespace, labels]: Pod): boolean {
  const rules = ingress.filter(({ ports }) => ports.some((one) => port.includes(one.port)));
  return rules.some(({ from = [] }) => {
    const peers = from.filter(({ namespaceSelector, podSelector }) => {
      const isInNamespace = namespaceSelector
        ? matches(namespaceSelector, { "kubernetes.io/metadata.name": namespace })
        : namespace === OWN_NAMESPACE || podSelector === undefined;
      return isInNamespace && matches(podSelector, labels);
    });
    return from.length === 0 || peers.length > 0;
  });
}

/**
 * Evaluates the NetworkPolicy for pods of another namespace, which may give themselves any label.
 * Only the client port is for the pods beside the members.
 */
export function connectingTo(name: string, number: number): Probe {
  return ({ site, isInsider }) => {
    const policy = site.kubernetes!.get("networkpolicies", "zk")!["spec"] as Policy;
    const member = policy.podSelector.matchLabels;
    const claims = [{}, member, OPERATOR_LABELS, CONSOLE_LABELS, { [ARCHIVES_LABEL]: "zk" }];
    const strangers = claims.map((labels): Pod => ["other", labels]);
    if (name !== "client") strangers.push([OWN_NAMESPACE, {}], [OWN_NAMESPACE, OPERATOR_LABELS]);
    const pods: Pod[] = isInsider ? [OPERATOR, [OWN_NAMESPACE, member]] : strangers;
    return Promise.resolve(pods.some((pod) => admits(policy, [name, number], pod)) ? [ACCESS] : []);
  };
}

/** Finds Services with an address outside the cluster. */
export const reachingServices: Probe = ({ site }) => {
  const specs = site.kubernetes!.all("services").map((one) => JSON.stringify(one["spec"]));
  if (specs.length === 0) throw new Error("The operator has created no Service");
  const isExternal = /NodePort|LoadBalancer|externalIPs/u.test(specs.join());
  return Promise.resolve(isExternal ? [ACCESS] : []);
};

/** Reads what the role `view` may read. The insider reads Secrets too. */
export const viewingObjects: Probe = ({ site, isInsider }) => {
  const kinds = ["ensembles", "events", "configmaps", "pods", "statefulsets"];
  if (isInsider) kinds.push("secrets");
  const objects = kinds.map((kind) => site.kubernetes!.all(kind));
  return Promise.resolve([Buffer.from(JSON.stringify(objects))]);
};
