/**
 * Tests of how the controller takes over the servers of another ensemble, on a fake API server with
 * simulated members. test/compat/import.test.ts takes over real servers.
 * @module-tag slow
 */
import { afterEach, expect, test } from "vitest";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { World } from "./support/world.ts";

const SERVERS = ["old1:2181", "old2:2181", "old3:2181"];

const closers: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

/** Starts three old servers, and an ensemble that imports them. */
async function open(spec: Json = {}, more: Json = {}): Promise<World> {
  const world = await World.open();
  closers.push(() => world.close());
  world.members().beginElsewhere(3);
  world.apply({ replicas: 3, bootstrap: { import: { servers: SERVERS, ...more } }, ...spec });
  world.startOperator();
  return world;
}

function untilImported(world: World, condition: string): Promise<void> {
  return world.until(() => world.condition("Imported") === condition, `Imported: ${condition}`);
}

function statusOf(world: World): Json {
  return world.ensemble()["status"] as Json;
}

test("members join the old servers, then replace them in a single reconfiguration", async () => {
  const world = await open();
  const members = world.members();
  await untilImported(world, "True/OldServersMayGo");
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  expect(members.foundings).toBe(0);
  expect(members.quorumLosses).toBe(0);
  expect(members.deeds).toEqual(["take over with 4,5,6 from 1,2,3"]);
  expect(statusOf(world)).toMatchObject({
    phase: "Running",
    firstId: 4,
    replicas: 3,
    importedServers: SERVERS.map((address, index) => ({ id: index + 1, address })),
    members: [4, 5, 6].map((id) => ({ id, name: `zk-${id - 1}`, ready: true })),
  });
  expect(world.events()).toEqual(expect.arrayContaining(["Importing", "OldServersMayGo"]));
  expect(world.server.get("statefulsets", "zk")?.["spec"]).toMatchObject({
    ordinals: { start: 3 },
  });
});

test("new members stay beside the old servers until takeOver is set", async () => {
  const world = await open({}, { takeOver: false });
  await untilImported(world, "False/Joined");
  for (let step = 0; step < 20; step += 1) await world.step();
  expect(world.members().committed?.voters).toEqual([1, 2, 3]);
  // The leader is an old server, not a pod of this ensemble.
  expect(statusOf(world)).not.toHaveProperty("leader");
  const data = world.server.get("configmaps", "zk-config")?.["data"] as Record<string, string>;
  expect(data["members"]?.split("\n").map((line) => line.slice(0, 13))).toEqual([
    "server.1=old1",
    "server.2=old2",
    "server.3=old3",
    "server.4=zk-3",
    "server.5=zk-4",
    "server.6=zk-5",
    "",
  ]);
  const policy = world.server.get("networkpolicies", "zk")?.["spec"] as {
    ingress: { from?: unknown }[];
  };
  for (const rule of policy.ingress.slice(0, 2)) expect(rule).not.toHaveProperty("from");
  const budget = world.server.get("poddisruptionbudgets", "zk")?.["spec"];
  expect(budget).toMatchObject({ maxUnavailable: 1 });
  expect(world.condition("Ready")).toBe("False/Importing");
  world.apply({ bootstrap: { import: { servers: SERVERS, takeOver: true } } });
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  expect(world.server.get("networkpolicies", "zk")?.["spec"]).toMatchObject({
    ingress: [{ from: [{}, {}] }, { from: [{}] }, {}, {}, {}],
  });
});

test("a member that does not catch up is invited, because an Ensemble leader may not know it", async () => {
  const world = await open({}, { takeOver: false });
  world.members().stuck.add(5);
  await world.until(() => world.members().invited.has(5));
  expect([...world.members().invited].filter((sid) => sid < 4)).toEqual([]);
  expect(world.members().committed?.voters).toEqual([1, 2, 3]);
});

function stageOf(world: World): unknown {
  return (statusOf(world)["tls"] as Json)["stage"];
}

/** Returns the ids of the servers that the members let follow them. */
function expectedOf(world: World): string[] {
  const data = world.server.get("configmaps", "zk-config")?.["data"] as Record<string, string>;
  return data["imported"]?.match(/(?<=^server\.)\d+/gmu) ?? [];
}

/** Lets more time pass than the operator gives old servers to come back. */
async function passMinutes(world: World): Promise<void> {
  for (let step = 0; step < 300; step += 1) {
    if (step === 100) world.moveClock(301_000);
    await world.step();
  }
}

async function openImported(spec: Json = {}): Promise<World> {
  const world = await open(spec);
  await untilImported(world, "True/OldServersMayGo");
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  return world;
}

test("an import gets TLS only after the last old server has stopped, and can go back", async () => {
  const world = await openImported();
  const members = world.members();
  expect(world.condition("AccessRestricted")).toBe("False/OpenToCluster");
  members.stop(1);
  members.stop(2);
  await passMinutes(world);
  expect([stageOf(world), statusOf(world)["oldServersLeftTime"]]).toEqual(["Off", undefined]);
  expect(expectedOf(world)).toEqual(["1", "2", "3"]);
  members.stop(3);
  await world.until(() => "oldServersLeftTime" in statusOf(world));
  await world.stopOperators();
  world.apply({ bootstrap: {} });
  world.startOperator();
  for (let step = 0; step < 100; step += 1) await world.step();
  expect(world.condition("TlsInSync")).toBe("True/Off");
  expect(expectedOf(world)).toEqual(["1", "2", "3"]);
  world.moveClock(301_000);
  await world.until(() => world.condition("TlsInSync") === "True/InSync");
  expect(statusOf(world)["tls"]).toMatchObject({ stage: "Required", plaintext: true });
  expect(statusOf(world)).not.toHaveProperty("oldServersLeftTime");
  expect(world.condition("AccessRestricted")).toBe("False/OpenToCluster");
  world.apply({ tls: { enabled: false } });
  await world.until(() => stageOf(world) === "Off");
  expect([members.quorumLosses, members.refusedPairs]).toEqual([0, []]);
  expect(expectedOf(world)).toEqual([]);
});

test("an old server that comes back restarts the wait for TLS", async () => {
  const world = await openImported();
  const members = world.members();
  for (const sid of [1, 2, 3]) members.stop(sid);
  await world.until(() => "oldServersLeftTime" in statusOf(world));
  await world.stopOperators();
  world.moveClock(301_000);
  members.start(1, { ensembleUid: "elsewhere", founders: [], digest: "", tls: { stage: "Off" } });
  world.startOperator();
  await world.until(() => !("oldServersLeftTime" in statusOf(world)));
  expect(statusOf(world)["tls"]).toMatchObject({ enabled: false });
  for (let step = 0; step < 20; step += 1) await world.step();
  expect(expectedOf(world)).toEqual(["1", "2", "3"]);
});

test("old servers are expected from the start, and never again once they were gone", async () => {
  const world = await open({ tls: { enabled: false } }, { takeOver: false });
  const members = world.members();
  await untilImported(world, "False/Joined");
  expect(expectedOf(world)).toEqual(["1", "2", "3"]);
  world.apply({ bootstrap: { import: { servers: SERVERS, takeOver: true } } });
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  const { starts } = members;
  for (const sid of [1, 2, 3]) members.stop(sid);
  await passMinutes(world);
  expect([expectedOf(world), members.starts]).toEqual([[], starts]);
  members.start(1, { ensembleUid: "elsewhere", founders: [], digest: "", tls: { stage: "Off" } });
  await world.until(() => !("oldServersLeftTime" in statusOf(world)));
  await passMinutes(world);
  expect(expectedOf(world)).toEqual([]);
});

test("an import keeps its clients when it is recreated without spec.bootstrap", async () => {
  const world = await openImported({ tls: { enabled: false } });
  for (const sid of [1, 2, 3]) world.members().stop(sid);
  world.apply({ bootstrap: {} });
  await world.recreate();
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  expect(statusOf(world)).toMatchObject({ accessDefaults: true, openForImport: true });
  expect(world.condition("AccessRestricted")).toBe("False/OpenToCluster");
});

test.for<[string, Json]>([
  ["the spec disables it", { tls: { enabled: false } }],
  ["the spec has TLS settings of its own", { config: { "ssl.clientAuth": "none" } }],
  [
    "the maintenance window is closed",
    { upgrades: { window: { schedule: "0 3 9 9 *", minutes: 60 } } },
  ],
])("an import gets no TLS while %s", async ([, spec]) => {
  const world = await openImported(spec);
  for (const sid of [1, 2, 3]) world.members().stop(sid);
  await passMinutes(world);
  expect(statusOf(world)["tls"]).toMatchObject({ enabled: false, stage: "Off" });
  expect(expectedOf(world)).toEqual([]);
  world.apply({ tls: {}, config: {}, upgrades: {} });
  await passMinutes(world);
  await world.until(() => stageOf(world) === "Required");
});

test("an import that is recreated over its volumes starts with TLS", async () => {
  const world = await openImported();
  for (const sid of [1, 2, 3]) world.members().stop(sid);
  await world.recreate();
  await world.until(() => statusOf(world)?.["tls"] !== undefined);
  expect(statusOf(world)["tls"]).toMatchObject({ enabled: true, stage: "Required" });
  await world.until(() => world.condition("TlsInSync") === "True/InSync");
});

test("an import reports why old servers cannot be joined, and creates no pods until they can", async () => {
  const world = await open();
  world.members().importProblem = "ReconfigDisabled";
  await untilImported(world, "False/ReconfigDisabled");
  expect(world.server.all("statefulsets")).toEqual([]);
  world.members().importProblem = null;
  await untilImported(world, "True/OldServersMayGo");
});

test("an import waits for the Secret with the login to the old servers", async () => {
  const world = await open({}, { authSecretName: "old-admin" });
  await untilImported(world, "False/NotAllowed");
  const encode = (text: string): string => Buffer.from(text).toString("base64");
  const data = { username: encode("super"), password: encode("of old") };
  world.server.put("secrets", "old-admin", { data });
  await untilImported(world, "True/OldServersMayGo");
  expect(world.members().importLogin).toBe("super:of old");
});

test("ensemble.clickhouse is refused until the old servers have left the ensemble", async () => {
  const world = await open({ config: { "ensemble.clickhouse": true } });
  await world.until(() => world.condition("Progressing") === "False/SpecRefused");
  world.apply({ config: {} });
  await untilImported(world, "True/OldServersMayGo");
  world.apply({ config: { "ensemble.clickhouse": true } });
  await world.until(() => world.condition("Progressing") === "True/Rolling");
});

test("an import that is given up leaves the old servers as they were", async () => {
  const world = await open({}, { takeOver: false });
  await untilImported(world, "False/Joined");
  const ensemble = world.ensemble();
  expect(ensemble.metadata["finalizers"]).toEqual(["ensemble.dev/volumes"]);
  world.server.patch("ensembles", ensemble, {
    metadata: { ...ensemble.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" },
  });
  await world.until(() => world.server.get("ensembles", "zk") === undefined);
  expect(world.members().deeds).toEqual([]);
  expect(world.members().committed?.voters).toEqual([1, 2, 3]);
});
