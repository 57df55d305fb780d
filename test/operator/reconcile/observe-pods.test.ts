/**
 * Tests of what the operator reads from pods. The member's own container is told from the others,
 * wherever it stands among them.
 */
import { expect, test } from "vitest";
import type { KubeClient, KubeObject } from "../../../src/kube/index.ts";
import { findMountFailure } from "../../../src/operator/objects/pod-failures.ts";
import {
  findFailedContainer,
  memberContainerOf,
  observePod,
} from "../../../src/operator/reconcile/observe/observe-pods.ts";

const PROXY = { name: "istio-proxy", image: "proxy:1" };
const MEMBER = { name: "ensemble", image: "ensemble:2" };

function podWith(proxy: object, member: object) {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "zk-0", namespace: "default", uid: "a", resourceVersion: "1" },
    spec: { containers: [PROXY, MEMBER] },
    status: {
      phase: "Running",
      containerStatuses: [
        { name: "istio-proxy", ...proxy },
        { name: "ensemble", ...member },
      ],
    },
  };
}

test("a sidecar's image, restarts and troubles are not the member's", () => {
  const waiting = { state: { waiting: { reason: "CrashLoopBackOff" } } };
  const pod = podWith({ restartCount: 9, ...waiting }, { restartCount: 1, state: { running: {} } });
  expect(memberContainerOf(pod)?.image).toBe("ensemble:2");
  expect(observePod(pod, undefined, null, 0)).toMatchObject({ restarts: 1, trouble: null });
  const failing = podWith({ restartCount: 0 }, { restartCount: 9, ...waiting });
  expect(observePod(failing, undefined, null, 0)).toMatchObject({
    restarts: 9,
    trouble: "crashLooping",
  });
});

test("a pod is an orphan if garbage collection will never delete it", () => {
  const ownedBy = (uid: string) => ({ ownerReferences: [{ kind: "Any", uid }] });
  const objectOf = (metadata: object): KubeObject => ({
    apiVersion: "v1",
    kind: "Any",
    metadata: { name: "zk-0", uid: "a", resourceVersion: "1", ...metadata },
  });
  const isOrphan = (pod: object, set?: object) =>
    observePod(objectOf(pod), set && objectOf(set), null, 0).isOrphan;
  expect(isOrphan({})).toBe(true);
  expect(isOrphan({ deletionTimestamp: "2026-01-01T00:00:00Z" })).toBe(false);
  expect(isOrphan(ownedBy("set"))).toBe(false);
  // As `kubectl delete ensemble zk --cascade=orphan` leaves them.
  expect(isOrphan(ownedBy("set"), { uid: "set" })).toBe(true);
  expect(isOrphan(ownedBy("former"), { uid: "set" })).toBe(false);
  expect(isOrphan(ownedBy("set"), { uid: "set", ...ownedBy("ensemble") })).toBe(false);
});

const NOW_MS = Date.parse("2026-12-18T14:00:00Z");
const ago = (seconds: number) => new Date(NOW_MS - seconds * 1000).toISOString();
const ended = (exitCode: number, reason = "Error") => ({ terminated: { exitCode, reason } });
const waiting = (reason: string, message?: string) => ({ state: { waiting: { reason, message } } });
const running = (seconds: number, ready = true) => {
  return { ready, state: { running: { startedAt: ago(seconds) } } };
};

function podWithAgent(kind: "sidecar" | "init", agent: object, status: object = {}) {
  const own = {
    name: "agent",
    image: "a:1",
    ...(kind === "sidecar" && { restartPolicy: "Always" }),
  };
  const pod = podWith({}, { ready: true });
  return {
    ...pod,
    spec: { ...pod.spec, initContainers: [own] },
    status: { ...pod.status, initContainerStatuses: [{ name: "agent", ...agent }], ...status },
  };
}

test.each<["sidecar" | "init", object, string | undefined]>([
  ["init", waiting("PodInitializing"), undefined],
  ["init", running(5, false), undefined],
  ["init", { ready: true, state: ended(0), lastState: ended(1) }, undefined],
  ["init", { state: ended(2) }, "exited with code 2"],
  ["init", { ...running(99, false), lastState: ended(2) }, "exited with code 2"],
  ["init", waiting("ImagePullBackOff"), "cannot pull a:1"],
  ["init", waiting("CreateContainerConfigError", "no secret"), "cannot start: no secret"],
  ["sidecar", running(5), undefined],
  ["sidecar", { state: ended(0) }, "exited with code 0"],
  [
    "sidecar",
    { ...waiting("CrashLoopBackOff"), lastState: ended(137, "OOMKilled") },
    "was OOMKilled",
  ],
  ["sidecar", { ...running(29), lastState: ended(1) }, "exited with code 1"],
  ["sidecar", { ...running(30), lastState: ended(1) }, undefined],
  ["sidecar", { ...running(-3600), lastState: ended(1) }, undefined],
])("a container (%s) in the state %j: %s", (kind, agent, failure) => {
  const { detail } = findFailedContainer(podWithAgent(kind, agent), NOW_MS) ?? {};
  expect(detail).toBe(failure && `container agent ${failure}`);
});

test("a failing container is the member's trouble only if it keeps it from starting", () => {
  const observe = (status: object) =>
    observePod(podWithAgent("sidecar", { state: ended(1) }, status), undefined, null, NOW_MS);
  const containerTrouble = "crashLooping";
  expect(observe({})).toMatchObject({ isReady: true, trouble: null, containerTrouble });
  const blocked = observe({ phase: "Pending", containerStatuses: [] });
  expect(blocked).toMatchObject({ isReady: false, trouble: "crashLooping", restarts: 0 });
});

test("a sidecar that ends with its pod has not failed", () => {
  const pod = podWithAgent("sidecar", { state: ended(143) });
  const metadata = { ...pod.metadata, deletionTimestamp: ago(0) };
  expect(findFailedContainer({ ...pod, metadata })).toBeNull();
});

test("a volume that cannot be mounted is reported beside init containers too", async () => {
  const list = () => Promise.resolve({ objects: [{ message: "no such driver" }] });
  const find = (agent: object) => {
    const pod = podWithAgent("init", agent);
    const metadata = { ...pod.metadata, creationTimestamp: ago(60) };
    return findMountFailure({ list } as unknown as KubeClient, { ...pod, metadata }, NOW_MS);
  };
  expect(await find(waiting("PodInitializing"))).toBe("no such driver");
  expect(await find(running(5, false))).toBeNull();
});
