/** The fields of third-party Kubernetes objects that a migration reads. */
import { isPodReady, type Container, type KubeObject, type PodSpec } from "../../../kube/index.ts";
import type { Labels } from "../../desired/child.ts";
import { isBeingDeleted, ownersOf } from "../../objects/cluster-reader.ts";

export type Variable = NonNullable<Container["env"]>[number];

interface SetSpec {
  readonly replicas: number;
  readonly serviceName?: string;
  readonly updateStrategy: { readonly type: string };
  readonly template: { readonly spec: PodSpec };
  readonly persistentVolumeClaimRetentionPolicy?: Readonly<Record<string, string>>;
}

interface ServiceSpec {
  readonly type?: string;
  readonly clusterIP?: string;
  readonly externalIPs?: readonly string[];
  readonly selector?: Labels;
  readonly ports?: readonly { readonly port: number; readonly targetPort?: number | string }[];
}

export interface Selector {
  readonly matchLabels?: Labels;
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
  }[];
}

export const setSpec = (set: KubeObject): SetSpec => set["spec"] as SetSpec;

export const serviceSpec = (service: KubeObject): ServiceSpec => service["spec"] as ServiceSpec;

/** Returns the JSON pointer to an annotation. */
export function annotationPath(key: string): string {
  return `/metadata/annotations/${key.replace("/", "~1")}`;
}

/** A StatefulSet also owns its claims, if its retention policy deletes them. */
export function podsOf(set: KubeObject, objects: readonly KubeObject[]): KubeObject[] {
  const pods = objects.filter(({ kind }) => kind === "Pod");
  return pods.filter((pod) => ownersOf(pod).some(({ uid }) => uid === set.metadata.uid));
}

export function isReady(pod: KubeObject): boolean {
  return isPodReady(pod) && !isBeingDeleted(pod);
}

/** Returns the update revision; null until Kubernetes has observed the latest generation. */
export function revisionOf({ metadata, status }: KubeObject): string | null {
  const seen = (status ?? {}) as { observedGeneration?: number; updateRevision?: string };
  return seen.observedGeneration === metadata["generation"] ? (seen.updateRevision ?? null) : null;
}

export function selects(selector: Selector, labels: Readonly<Record<string, unknown>>): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector;
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values }) => {
      const value = labels[key] as string | undefined;
      const isFound = value !== undefined && (values?.includes(value) ?? true);
      return isFound === (operator === "In" || operator === "Exists");
    })
  );
}
