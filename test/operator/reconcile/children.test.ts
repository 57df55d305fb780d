/**
 * Tests of the objects around an ensemble's pods. The operator leaves the objects of others alone.
 * When an object is refused that members can do without, the operator still manages the members.
 * @module-tag slow
 */

import { afterEach, expect, test } from "vitest";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { World } from "./support/world.ts";

let world: World;

afterEach(() => world.close());

const MONITORED = { metrics: { serviceMonitor: { enabled: true }, rules: { enabled: true } } };
const THEIRS = { spec: { selector: { app: "old" } }, data: { theirs: "yes" } };

const isReady = (): boolean => world.condition("Ready") === "True/AsWanted";

function messageOf(type: string): string {
  const { conditions } = world.ensemble()["status"] as {
    conditions: { type: string; message: string }[];
  };
  return conditions.find((condition) => condition.type === type)?.message ?? "";
}

const uidsOf = (plural: string): string[] =>
  world.server.all(plural).map(({ metadata }) => metadata.uid);

test.each([
  ["Service", "services"],
  ["ServiceAccount", "serviceaccounts"],
  ["PodDisruptionBudget", "poddisruptionbudgets"],
  ["NetworkPolicy", "networkpolicies"],
  ["ServiceMonitor", "servicemonitors"],
  ["PrometheusRule", "prometheusrules"],
])(
  "a %s that belongs to somebody else stays unchanged, and members still form",
  async (kind, plural) => {
    world = await World.open();
    world.server.put(plural, "zk", THEIRS);
    const before = world.server.get(plural, "zk");
    world.apply({ replicas: 3, ...MONITORED });
    world.startOperator();
    await world.until(isReady);
    expect(world.server.get(plural, "zk")).toBe(before);
    expect(world.condition("Degraded")).toBe("True/NameTaken");
    expect(messageOf("Degraded")).toBe(
      `${kind} zk exists and does not belong to this Ensemble: choose another name, or delete it`,
    );
    expect(world.events()).toContain("NameTaken");
    world.server.remove(plural, "zk");
    await world.until(() => world.condition("Degraded") === "False/AsExpected");
    expect(world.server.get(plural, "zk")?.metadata["ownerReferences"]).toHaveLength(1);
  },
);

test.each([
  ["StatefulSet zk", "statefulsets"],
  ["StatefulSet zk-observers", "statefulsets"],
  ["ConfigMap zk-config", "configmaps"],
  ["Service zk-members", "services"],
  ["Secret zk-admin", "secrets"],
])("no pod is created while %s belongs to somebody else", async (what, plural) => {
  world = await World.open();
  const name = what.split(" ")[1] ?? "";
  const spec = { ...THEIRS.spec, replicas: 0, template: { metadata: {} } };
  world.server.put(plural, name, { ...THEIRS, spec });
  world.apply({ replicas: 3 });
  world.startOperator();
  await world.until(() => world.condition("Progressing") === "False/NameTaken");
  for (let step = 0; step < 100; step += 1) await world.step();
  expect(messageOf("Progressing")).toContain(`${what} exists and does not belong to this Ensemble`);
  expect(world.server.get(plural, name)).toMatchObject({ data: THEIRS.data });
  expect(world.server.get(plural, name)?.metadata["ownerReferences"]).toBeUndefined();
  expect(world.ensemble()["status"]).not.toHaveProperty("phase");
  // Otherwise Helm, Flux and Argo CD would keep waiting, whatever the conditions say.
  const { generation } = world.ensemble().metadata;
  expect(world.ensemble()["status"]).toMatchObject({ observedGeneration: generation });
  expect(world.condition("Stalled")).toBe("True/NameTaken");
  expect(world.server.all("pods")).toEqual([]);
  world.server.remove(plural, name);
  await world.until(isReady);
});

test("an object that somebody else creates at the same moment stays unchanged", async () => {
  world = await World.open();
  world.server.refuses = ({ verb, path }) => {
    const isNow = verb === "POST" && path.endsWith("/services");
    if (isNow && !world.server.get("services", "zk")) world.server.put("services", "zk", THEIRS);
    return null;
  };
  world.apply({ replicas: 1 });
  world.startOperator();
  await world.until(() => world.condition("Degraded") === "True/NameTaken");
  expect(world.server.get("services", "zk")).toMatchObject(THEIRS);
});

test("a recreated ensemble adopts the orphaned objects of the deleted one", async () => {
  world = await World.open();
  world.apply({ replicas: 3 });
  world.startOperator();
  await world.until(isReady);
  const pods = uidsOf("pods");
  const children = ["statefulsets", "configmaps", "services", "secrets", "serviceaccounts"];
  for (const plural of [...children, "poddisruptionbudgets", "networkpolicies"]) {
    for (const child of world.server.all(plural)) {
      const metadata = { ...child.metadata, ownerReferences: [] };
      world.server.patch(plural, child, { metadata });
    }
  }
  world.server.remove("ensembles", "zk");
  world.apply({ replicas: 3 });
  const { uid } = world.ensemble().metadata;
  await world.until(isReady);
  const owner = [expect.objectContaining({ uid })];
  for (const plural of ["statefulsets", "services", "poddisruptionbudgets"]) {
    await world.until(() => world.condition("Degraded") === "False/AsExpected");
    expect(world.server.get(plural, "zk")?.metadata["ownerReferences"]).toEqual(owner);
  }
  expect(uidsOf("pods")).toEqual(pods);
  expect(world.members().foundings).toBe(1);
});

test("an annotation removed from the spec is also removed from a newly created Service", async () => {
  world = await World.open();
  const client = (annotations: Json): Json => ({ service: { client: { annotations } } });
  world.apply({ replicas: 1, ...client({ "example.com/a": "1", "example.com/b": "2" }) });
  world.startOperator();
  await world.until(isReady);
  const annotations = (): Json =>
    world.server.get("services", "zk")?.metadata["annotations"] as Json;
  expect(annotations()).toMatchObject({ "example.com/a": "1" });
  world.apply(client({ "example.com/b": "2" }));
  await world.until(() => !("example.com/a" in annotations()));
  expect(annotations()).toMatchObject({ "example.com/b": "2" });
});

test.each([
  ["the right to monitoring is withheld", /servicemonitors|prometheusrules/, 403, "Forbidden"],
  ["a webhook is down", /prometheusrules/, 500, "InternalError"],
  ["a quota is used up", /\/services(\/zk)?$/, 403, "Forbidden"],
  ["budgets and policies are refused", /poddisruptionbudgets|networkpolicies/, 422, "Invalid"],
])("members form, scale and heal while %s", async (_, path, code, reason) => {
  world = await World.open();
  const message = "no, says the API server";
  let isOver = false;
  world.server.refuses = (request) => {
    const isWrite = request.verb !== "LIST" && request.verb !== "WATCH";
    const isVital = request.body["metadata"] !== undefined && isMembersService(request.body);
    return isWrite && !isOver && !isVital && path.test(request.path)
      ? { code, reason, message }
      : null;
  };
  world.apply({ replicas: 3, ...MONITORED });
  world.startOperator();
  await world.until(isReady);
  expect(world.condition("Degraded")).toBe("True/ObjectRefused");
  expect(messageOf("Degraded")).toContain(`zk was rejected: ${message}`);
  expect(world.events()).toContain("ObjectRefused");
  world.apply({ replicas: 5, config: { tickTime: "3000" } });
  await world.until(() => world.members().committed?.voters.length === 5 && isReady());
  world.members().wipe(5);
  await world.until(() => !isReady());
  await world.until(isReady);
  isOver = true;
  await world.until(() => world.condition("Degraded") === "False/AsExpected");
});

test("a dashboard comes and goes without a change of the pods", async () => {
  world = await World.open();
  world.apply({ replicas: 3 });
  world.startOperator();
  await world.until(isReady);
  const vitals = () => [uidsOf("pods"), world.server.get("statefulsets", "zk")?.["spec"]];
  const before = vitals();
  const find = () => world.server.get("configmaps", "zk-dashboard");
  expect(find()).toBeUndefined();
  world.apply({ metrics: { dashboard: { enabled: true } } });
  await world.until(() => find() !== undefined && isReady());
  world.server.remove("configmaps", "zk-dashboard");
  await world.until(() => find() !== undefined && isReady());
  world.apply({ metrics: { dashboard: { enabled: false } } });
  await world.until(() => find() === undefined && isReady());
  expect(vitals()).toEqual(before);
});

test("a ConfigMap of somebody else with the dashboard's name stays unchanged", async () => {
  world = await World.open();
  world.server.put("configmaps", "zk-dashboard", THEIRS);
  const before = world.server.get("configmaps", "zk-dashboard");
  world.apply({ replicas: 1, metrics: { dashboard: { enabled: true } } });
  world.startOperator();
  await world.until(() => world.condition("Degraded") === "True/NameTaken");
  world.apply({ metrics: { dashboard: { enabled: false } } });
  await world.until(() => world.condition("Degraded") === "False/AsExpected");
  expect(world.server.get("configmaps", "zk-dashboard")).toBe(before);
});

test("a Service that is no longer wanted is deleted, but not somebody's copy of it", async () => {
  world = await World.open();
  world.apply({
    replicas: 1,
    service: { external: { loadBalancerSourceRanges: ["192.0.2.0/24"] } },
  });
  world.startOperator();
  await world.until(isReady);
  const made = world.server.get("services", "zk-0-external")!;
  const metadata = { ...made.metadata, ownerReferences: [], name: "copy" };
  world.server.create("services", { ...made, metadata });
  world.apply({ service: {} });
  await world.until(() => world.server.get("services", "zk-0-external") === undefined);
  for (let step = 0; step < 20; step += 1) await world.step();
  expect(world.server.get("services", "copy")).toBeDefined();
  expect(world.events()).not.toContain("ObjectRefused");
});

test("an ensemble without monitoring needs no right to it", async () => {
  world = await World.open();
  const refusal = { code: 403, reason: "Forbidden", message: "no" };
  world.server.refuses = ({ path }) => (path.includes("monitoring.coreos.com") ? refusal : null);
  world.apply({ replicas: 1 });
  world.startOperator();
  await world.until(isReady);
  expect(world.condition("Degraded")).toBe("False/AsExpected");
});

function isMembersService(body: Json): boolean {
  return (body["metadata"] as Json)["name"] === "zk-members";
}

test("Services get their appProtocol in place, and no member restarts for it", async () => {
  world = await World.open();
  world.apply({});
  world.startOperator();
  await world.until(isReady);
  await world.stopOperators();
  for (const service of world.server.all("services")) {
    const spec = service["spec"] as { ports: Json[] };
    const ports = spec.ports.map(({ appProtocol: _, ...port }) => port);
    world.server.patch("services", service, { spec: { ...spec, ports } });
  }
  const before = [uidsOf("pods"), uidsOf("services"), world.server.all("statefulsets")];
  const protocolsOf = (name: string) =>
    (world.server.get("services", name)!["spec"] as { ports: Json[] }).ports
      .map((port) => `${String(port["name"])}=${String(port["appProtocol"])}`)
      .join(" ");
  world.startOperator();
  await world.until(
    () => protocolsOf("zk-members") === "client=tcp quorum=tcp election=tcp metrics=http",
  );
  await world.until(isReady);
  expect(protocolsOf("zk")).toBe("client=tcp");
  expect([uidsOf("pods"), uidsOf("services"), world.server.all("statefulsets")]).toEqual(before);
});
