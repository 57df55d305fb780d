/**
 * Tests of the reports to people, by `kubectl get` and `describe`, and to programs, by conditions.
 * @module-tag slow
 */
import { afterEach, expect, test } from "vitest";
import { MEMBER_CONTAINER } from "../../../src/operator/desired/pod-template.ts";
import { World } from "./support/world.ts";

let world: World;

afterEach(async () => {
  await world.close();
});

test("a refused pod is reported with the reason that Kubernetes gives", async () => {
  world = await World.open();
  const words = 'pods "zk-2" is forbidden: exceeded quota: small, requested: pods=1';
  world.cluster.refusalOf = (pod) => (pod === "zk-2" ? words : null);
  world.apply({ replicas: 3 });
  world.startOperator();
  await world.until(() => world.condition("Degraded") === "True/PodRefused");
  expect(messageOf("Degraded")).toBe(
    `Kubernetes rejected a pod: zk-2: Create Pod zk-2 in StatefulSet zk failed error: ${words}`,
  );
  expect(world.events()).toContain("PodRefused");
  world.cluster.refusalOf = () => null;
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  expect(world.condition("Degraded")).toBe("False/AsExpected");
});

test("data that nears the memory is reported early, with the largest subtrees", async () => {
  world = await World.open();
  world.apply({ replicas: 3 });
  world.startOperator();
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  expect(world.condition("MemorySufficient")).toBe("");
  const largest = [{ path: "/jobs" }, { path: "/app/logs" }];
  const room = { serverId: 2, memoryBytes: 256 * 2 ** 20, largest };
  const report = async (state: "ample" | "low" | "full" | null, condition: string) => {
    world.members().dataRoom = state === null ? undefined : { ...room, state };
    await world.until(() => world.condition("MemorySufficient") === condition);
  };
  await report("ample", "True/Sufficient");
  await report("low", "False/NearlyFull");
  expect(messageOf("MemorySufficient")).toMatch(/zk-1 has 256Mi.*: \/jobs, \/app\/logs$/u);
  await report("full", "False/WritesRefused");
  await report(null, "Unknown/NotObserved");
  await world.until(() => warnings().length === 2);
  expect(warnings()).toEqual(["NearlyFull", "WritesRefused"]);
});

test("a member that was killed for memory is reported as that, for an hour", async () => {
  world = await World.open();
  world.apply({ replicas: 3, resources: { limits: { memory: "256Mi" } } });
  world.members().dataRoom = { state: "ample", serverId: 1, memoryBytes: 2 ** 28, largest: [] };
  world.startOperator();
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  const lastState = { terminated: { exitCode: 137, reason: "OOMKilled", finishedAt: world.now() } };
  const setState = (state: object): void => {
    const pod = world.server.get("pods", "zk-2")!;
    const containerStatuses = [{ name: MEMBER_CONTAINER, state, lastState }];
    world.server.patch("pods", pod, {
      status: { ...(pod["status"] as object), containerStatuses },
    });
  };
  setState({ waiting: { reason: "CrashLoopBackOff" } });
  await world.until(() => world.condition("Degraded") === "True/MemberFailing");
  const words = "zk-2: OOMKilled at its memory limit of 256Mi";
  expect(messageOf("Degraded")).toContain(`(${words})`);
  expect(messageOf("MemorySufficient")).toBe(`${words}. Raise spec.resources.limits.memory`);
  await world.until(() => warnings().includes("OOMKilled"));
  setState({ running: {} });
  await world.until(() => world.condition("Degraded") === "False/AsExpected");
  expect(world.condition("MemorySufficient")).toBe("False/OOMKilled");
  world.moveClock(3_601_000);
  await world.until(() => world.condition("MemorySufficient") === "True/Sufficient");
});

test("the alerts of members become conditions, which stay while one is silent", async () => {
  world = await World.open();
  world.apply({ replicas: 3 });
  world.startOperator();
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  expect(world.condition("Healthy")).toBe("");
  const podUids = () => world.server.all("pods").map(({ metadata }) => metadata.uid);
  const before = podUids();
  const slow = { alert: "EnsembleDiskSlow", isFault: false };
  const differs = { alert: "EnsembleTreesDiffer", isFault: true };
  const report = async (alerts: Record<number, (typeof slow)[]>, condition: string) => {
    world.members().alerts = alerts;
    await world.until(() => world.condition("Healthy") === condition);
  };
  await report({ 1: [], 2: [], 3: [] }, "True/NoAlert");
  await report({ 1: [], 2: [slow], 3: [] }, "False/MemberWarning");
  expect(world.condition("Degraded")).toBe("False/AsExpected");
  await report({ 1: [], 2: [slow], 3: [differs] }, "False/MemberFault");
  expect(world.condition("Degraded")).toBe("True/MemberFault");
  expect(messageOf("Degraded")).toMatch(/^EnsembleTreesDiffer on zk-2: .*ensemble runbook/u);

  world.members().alerts = { 1: [], 2: [] };
  world.members().dataRoom = { serverId: 1, memoryBytes: 2 ** 28, largest: [], state: "ample" };
  await world.until(() => world.condition("MemorySufficient") === "True/Sufficient");
  expect(world.condition("Degraded")).toBe("True/MemberFault");
  // A silent member that had no alert is not awaited.
  await report({ 2: [], 3: [] }, "True/NoAlert");
  expect([world.condition("Degraded"), podUids()]).toEqual(["False/AsExpected", before]);
});

test("an operator that keeps failing says so, until it works again", async () => {
  world = await World.open();
  let refusals = 0;
  world.server.refuses = ({ path }) => {
    if (!path.includes("/secrets")) return null;
    refusals += 1;
    return { code: 403, reason: "Forbidden", message: "no" };
  };
  world.apply({ replicas: 3 });
  world.startOperator();
  await world.until(() => refusals > 1);
  expect(world.condition("Stalled")).toBe("");
  const endMs = Date.parse(world.now()) + 302_000;
  await world.until(() => Date.parse(world.now()) > endMs);
  // Each change ends the long wait for the next attempt.
  world.apply({ replicas: 3, config: { tickTime: 2500 } });
  await world.until(() => world.condition("Stalled") === "True/OperatorFails");
  world.server.refuses = () => null;
  world.apply({ replicas: 3, config: { tickTime: 3000 } });
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  expect(world.condition("Stalled")).toBe("False/NotStalled");
});

test("a member that cannot start is reported in its own words, or in those of its node", async () => {
  world = await World.open();
  world.apply({ replicas: 3 });
  world.startOperator();
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  const lastState = { terminated: { exitCode: 2, message: "A log line\nensemble: No such key\n" } };
  const wait = (reason: string): void => {
    const pod = world.server.get("pods", "zk-1")!;
    const containerStatuses = [
      { name: MEMBER_CONTAINER, state: { waiting: { reason } }, lastState },
    ];
    world.server.patch("pods", pod, {
      status: { ...(pod["status"] as object), containerStatuses },
    });
  };
  wait("CrashLoopBackOff");
  await world.until(() => world.condition("Degraded") === "True/MemberFailing");
  expect(messageOf("Degraded")).toMatch(/ \(zk-1: No such key\)$/u);
  const message = "MountVolume.SetUp failed: driver vault not found";
  const involvedObject = { uid: world.server.get("pods", "zk-1")!.metadata.uid };
  world.server.put("events", "zk-1.mount", { reason: "FailedMount", message, involvedObject });
  wait("ContainerCreating");
  await world.until(() => world.condition("Degraded") === "True/PodRefused");
  expect(messageOf("Degraded")).toBe(`Kubernetes rejected a pod: zk-1: ${message}`);
});

test("a refused specification sets Stalled, and each mistake gets its own Event", async () => {
  world = await World.open();
  world.apply({ replicas: 1 });
  world.startOperator();
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  expect(world.condition("Stalled")).toBe("False/NotStalled");
  for (const key of ["portUnification", "ssl.clientAuth"]) {
    world.apply({ config: { [key]: "true" } });
    await world.until(() => messageOf("Stalled").includes(`spec.config.${key}: `));
    expect(world.condition("Stalled")).toBe("True/SpecRefused");
  }
  const refusals = () => world.events().filter((reason) => reason === "SpecRefused");
  await world.until(() => refusals().length === 2);
  world.apply({ config: {} });
  await world.until(() => world.condition("Stalled") === "False/NotStalled");
});

test("members that the operator itself stops cause no warnings", async () => {
  world = await World.open();
  const isReady = () => world.condition("Ready") === "True/AsWanted";
  world.apply({ replicas: 3 });
  world.startOperator();
  await world.until(isReady);
  for (const spec of [
    { replicas: 5 },
    { replicas: 3 },
    { config: { tickTime: 3000 } },
    { hibernated: true },
    { hibernated: false },
  ]) {
    world.apply(spec);
    await world.until(() => !isReady());
    const isAsleep = () => world.condition("Progressing") === "False/Hibernated";
    await world.until(spec.hibernated === true ? isAsleep : isReady);
  }
  world.server.delete("ensembles", "zk");
  await world.until(() => world.server.all("pods").length === 0);
  world.apply({ replicas: 3 });
  await world.until(isReady);
  expect(warnings()).toEqual([]);

  world.cluster.refusalOf = () => "no";
  world.server.remove("pods", "zk-1");
  await world.until(() => world.condition("Degraded") !== "False/AsExpected");
  expect(warnings()).toHaveLength(1);
});

function messageOf(type: string): string {
  const status = world.ensemble()["status"] as
    | { conditions?: { type: string; message: string }[] }
    | undefined;
  return status?.conditions?.find((condition) => condition.type === type)?.message ?? "";
}

function warnings(): unknown[] {
  const events = world.server.all("events").filter(({ type }) => type === "Warning");
  return events.map(({ reason }) => reason);
}
