/** Simulates what a kubelet reports about sidecars and init containers. */
import { conditionOf, podSpecOf, type PodStatus } from "../../../../src/kube/index.ts";
import type { Json, Stored } from "../../../kube/support/fake-api-server.ts";

export const CRASHED = {
  state: { waiting: { reason: "CrashLoopBackOff" } },
  lastState: { terminated: { exitCode: 3 } },
  restartCount: 20,
};

export class FakeContainers {
  /** The status of containers that fail before the member starts, by image. */
  readonly blocking = new Map<string | undefined, Json>();
  /** The images of sidecars that crash beside a running member. */
  readonly crashing = new Set<string | undefined>();

  /** Returns the status of a pod whose member cannot start; null if it can. */
  blockedStatusOf(pod: Stored): Json | null {
    const { initContainers = [] } = podSpecOf(pod);
    const failing = initContainers.find(({ image }) => this.blocking.has(image));
    if (failing === undefined) return null;
    return { initContainerStatuses: [{ name: failing.name, ...this.blocking.get(failing.image) }] };
  }

  runningStatusOf(pod: Stored, isMemberReady: boolean, now: string): Json {
    const { initContainers = [] } = podSpecOf(pod);
    const initContainerStatuses = initContainers.map(({ name, image }) =>
      this.crashing.has(image) ? { name, ready: false, ...CRASHED } : { name, ready: true },
    );
    const isReady = isMemberReady && initContainerStatuses.every(({ ready }) => ready);
    const ready = { type: "Ready", status: isReady ? "True" : "False" };
    if (initContainers.length === 0) return { conditions: [ready] };
    const before = conditionOf(pod["status"] as PodStatus, "Ready");
    return {
      conditions: [
        before?.status === ready.status ? before : { ...ready, lastTransitionTime: now },
      ],
      containerStatuses: [{ name: "ensemble", ready: isMemberReady }],
      initContainerStatuses,
    };
  }
}
