/** The status of a pod. Fields may be missing: a new pod has hardly any. */
import type { KubeObject } from "../../kube/index.ts";

export interface Explained {
  readonly reason?: string;
  readonly message?: string;
}

interface ContainerState {
  readonly running?: object;
  readonly waiting?: Explained;
  readonly terminated?: Explained & { readonly exitCode: number; readonly finishedAt?: string };
}

export interface PodStatus extends Explained {
  readonly phase?: string;
  readonly podIP?: string;
  readonly conditions?: readonly (Explained & { readonly type: string; readonly status: string })[];
  readonly containerStatuses?: readonly {
    readonly name: string;
    readonly restartCount?: number;
    readonly state?: ContainerState;
    readonly lastState?: ContainerState;
  }[];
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
