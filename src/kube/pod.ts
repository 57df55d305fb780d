/** The fields of a pod that are read. They may be missing: a new pod has hardly any status. */
import type { KubeObject } from "./kube-object.ts";

export interface Container {
  readonly name: string;
  readonly image?: string;
  /** `Always` makes an init container a sidecar. */
  readonly restartPolicy?: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: readonly {
    readonly name: string;
    readonly value?: string | undefined;
    readonly valueFrom?: { readonly secretKeyRef?: { readonly name?: string } } | undefined;
  }[];
  readonly resources?: Partial<Record<"requests" | "limits", { readonly memory?: string }>>;
  readonly ports?: readonly { readonly name?: string; readonly containerPort: number }[];
  readonly securityContext?: {
    readonly runAsUser?: number;
    readonly runAsGroup?: number;
    readonly privileged?: boolean;
    readonly capabilities?: { readonly add?: readonly string[] };
  };
  readonly startupProbe?: { readonly httpGet?: { readonly path?: string } };
  readonly lifecycle?: { readonly postStart?: object };
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string }[];
}

export interface PodSpec {
  readonly containers: readonly Container[];
  readonly initContainers?: readonly Container[];
  readonly volumes?: readonly {
    readonly name: string;
    readonly emptyDir?: object;
    readonly persistentVolumeClaim?: { readonly claimName: string };
  }[];
  readonly dnsConfig?: object;
  readonly hostAliases?: readonly object[];
  readonly nodeName?: string;
  readonly nodeSelector?: Readonly<Record<string, string>>;
  readonly tolerations?: readonly object[];
  readonly topologySpreadConstraints?: readonly object[];
}

export interface StatusReason {
  readonly reason?: string;
  readonly message?: string;
}

interface ContainerState {
  readonly running?: { readonly startedAt?: string };
  readonly waiting?: StatusReason;
  readonly terminated?: StatusReason & { readonly exitCode: number; readonly finishedAt?: string };
}

interface ContainerStatus {
  readonly name: string;
  readonly ready?: boolean;
  readonly restartCount?: number;
  readonly state?: ContainerState;
  readonly lastState?: ContainerState;
}

export interface PodStatus extends StatusReason {
  readonly phase?: string;
  readonly podIP?: string;
  readonly conditions?: readonly (StatusReason & {
    readonly type: string;
    readonly status: string;
    readonly lastTransitionTime?: string;
  })[];
  readonly containerStatuses?: readonly ContainerStatus[];
  readonly initContainerStatuses?: readonly ContainerStatus[];
}

/** Returns the `spec` of a pod, or of a template of pods. */
export function podSpecOf(pod: object | undefined): PodSpec {
  return { containers: [], ...(pod as { readonly spec?: object } | undefined)?.spec };
}

/** Returns the template of a StatefulSet, a Deployment or a Job; empty for other objects. */
export function templateOf(owner: object | undefined): {
  readonly metadata?: {
    readonly annotations?: Readonly<Record<string, string>>;
    readonly labels?: Record<string, string>;
  };
} {
  return (owner as { readonly spec?: { readonly template?: object } })?.spec?.template ?? {};
}

/** Returns the name of a pod's node; null while it has none. */
export function nodeNameOf(pod: KubeObject): string | null {
  return podSpecOf(pod).nodeName ?? null;
}

export function statusOf(pod: KubeObject | undefined): PodStatus {
  return pod?.["status"] ?? {};
}

export function conditionOf({ conditions = [] }: PodStatus, type: string) {
  return conditions.find((condition) => condition.type === type);
}

/** Finds a container by its name, because webhooks may have added others. */
export function containerOf({ containerStatuses = [] }: PodStatus, name: string) {
  return containerStatuses.find((container) => container.name === name);
}

export function isPodReady(pod: KubeObject | undefined): boolean {
  return conditionOf(statusOf(pod), "Ready")?.status === "True";
}

/** Returns the IP address of a running pod; null if it has none. */
export function podIpOf(pod: KubeObject): string | null {
  const { phase, podIP } = statusOf(pod);
  return phase === "Running" && podIP !== undefined && podIP !== "" ? podIP : null;
}

/** Returns the scheduler's answer if it has found no node for a pod. */
export function unscheduledOf(pod: KubeObject | undefined): StatusReason | undefined {
  const scheduled = conditionOf(statusOf(pod), "PodScheduled");
  return scheduled?.status === "False" ? scheduled : undefined;
}
