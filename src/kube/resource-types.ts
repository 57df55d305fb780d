/** The kinds of objects that every cluster has. */
import type { ResourceType } from "./kube-object.ts";

export const STATEFUL_SET = typeOf("apps", "v1", "StatefulSet");

export const DEPLOYMENT = typeOf("apps", "v1", "Deployment");

export const JOB = typeOf("batch", "v1", "Job");

export const POD = typeOf("", "v1", "Pod");

export const NODE = typeOf("", "v1", "Node");

export const CLAIM = typeOf("", "v1", "PersistentVolumeClaim");

export const VOLUME = typeOf("", "v1", "PersistentVolume");

export const CONFIG_MAP = typeOf("", "v1", "ConfigMap");

export const SECRET = typeOf("", "v1", "Secret");

export const SERVICE = typeOf("", "v1", "Service");

export const ENDPOINT_SLICE = typeOf("discovery.k8s.io", "v1", "EndpointSlice");

export const BUDGET = typeOf("policy", "v1", "PodDisruptionBudget");

export const NETWORK_POLICY: ResourceType = {
  group: "networking.k8s.io",
  version: "v1",
  kind: "NetworkPolicy",
  plural: "networkpolicies",
};

/** Events of the core API, which the StatefulSet controller uses. */
export const EVENT = typeOf("", "v1", "Event");

/** Returns a kind whose plural ends in a plain "s". */
export function typeOf(group: string, version: string, kind: string): ResourceType {
  return { group, version, kind, plural: `${kind.toLowerCase()}s` };
}
