/** Who is admitted, through the life of an `Ensemble` on the fake API server. */
import { expect, onTestFinished, test } from "vitest";
import type { EnsembleStatus } from "../../../src/operator/api/status-schema.ts";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { SLOW } from "../../support/scale.ts";
import { World } from "./support/world.ts";

const CLAIMS = "persistentvolumeclaims";
const MARK = "ensemble.dev/access-defaults";
const SMALL = { replicas: 1, tls: { enabled: false } };
const OPEN_SERVICE = { service: { external: {} } };

let world: World;

const status = () => world.ensemble()["status"] as EnsembleStatus;
const message = (of = "AccessRestricted") =>
  status().conditions?.find(({ type }) => type === of)?.message;
const rules = () =>
  (world.server.get("networkpolicies", "zk")?.["spec"] as { ingress: { from?: Json[] }[] }).ingress;
const marks = () =>
  world.server.all(CLAIMS).map(({ metadata }) => MARK in (metadata["annotations"] as Json));

async function start(spec: Json = {}): Promise<void> {
  world = await World.open();
  onTestFinished(() => world.close());
  world.apply({ ...SMALL, ...spec });
  world.startOperator();
}

function settle(access: string, ready = "True/AsWanted"): Promise<void> {
  return world.until(
    () =>
      status()?.observedGeneration === world.ensemble().metadata["generation"] &&
      world.condition("AccessRestricted") === access &&
      world.condition("Ready") === ready,
  );
}

/** Leaves the object as the previous operator writes it, which has accepted `spec`. */
async function rollBack(spec: Json = {}): Promise<void> {
  await world.stopOperators();
  world.apply(spec);
  const older = { ...status() };
  Reflect.deleteProperty(older, "accessDefaults");
  const accepted = older.acceptedSpec && { acceptedSpec: JSON.stringify(world.ensemble()["spec"]) };
  world.server.patch("ensembles", world.ensemble(), { status: { ...older, ...accepted } });
  world.startOperator();
}

test("a new ensemble admits its own namespace, also when it is recreated", async () => {
  await start();
  await settle("True/Restricted");
  expect(message()).toBe("Clients from namespace default");
  expect(rules()[2]?.from?.[0]).toEqual({ podSelector: {} });
  await world.recreate();
  await settle("True/Restricted");
  expect(world.members().foundings).toBe(1);
});

test("an older ensemble keeps its clients and its open Service, also when it is recreated", async () => {
  await start();
  await settle("True/Restricted");
  await rollBack();
  await settle("False/OpenToCluster");
  await world.until(() => !marks().includes(true));
  await rollBack(OPEN_SERVICE);
  await settle("False/OpenExternally");
  expect(message()).toContain("Set its loadBalancerSourceRanges");
  await world.recreate();
  await settle("False/OpenExternally");
  expect(rules()[2]).not.toHaveProperty("from");
  expect(world.server.get("services", "zk-0-external")).toBeDefined();
  expect(world.events()).not.toContain("SpecRefused");
});

test.for([
  ["a new", false, "True/Restricted"],
  ["an older", true, "False/OpenToCluster"],
] as const)("%s paused standby keeps its choice until it starts", async ([, isOlder, access]) => {
  await start({ paused: true });
  await world.until(() => status()?.accessDefaults === true);
  if (isOlder) await rollBack();
  world.apply({ paused: false });
  await settle(access);
});

test("a new ensemble with an open Service gets no objects until that is restricted", async () => {
  await start(OPEN_SERVICE);
  await world.until(() => world.condition("Stalled") === "True/SpecRefused");
  expect(message("Stalled")).toContain("spec.service.external: a LoadBalancer Service");
  expect(world.server.all("services")).toEqual([]);
  world.apply({ service: { external: { loadBalancerSourceRanges: ["192.0.2.0/24"] } } });
  await settle("True/Restricted");
  expect(message()).toBe("Clients from namespace default, 192.0.2.0/24");
});

test("an ensemble heals while an open Service is refused", SLOW, async () => {
  await start({ replicas: 3 });
  await settle("True/Restricted");
  world.apply(OPEN_SERVICE);
  await world.until(() => world.condition("Stalled") === "True/SpecRefused");
  world.server.remove("statefulsets", "zk");
  await world.until(() => world.server.get("statefulsets", "zk") !== undefined);
  await settle("True/Restricted");
  expect(world.server.get("services", "zk-0-external")).toBeUndefined();
});

test("a Service that relies on certificates appears after the last restart", SLOW, async () => {
  await start({ replicas: 3, tls: {} });
  await settle("True/Restricted");
  const podUids = () => world.server.all("pods").map(({ metadata }) => metadata.uid);
  const plain = podUids();
  world.apply({ tls: { client: {} } });
  await world.until(() => status().acceptedSpec?.includes('"client":{') === true);
  world.apply(OPEN_SERVICE);
  await world.until(() => world.server.get("services", "zk-0-external") !== undefined);
  expect(podUids().filter((uid) => plain.includes(uid))).toEqual([]);
  await settle("True/Authenticated");
});

test("certificates that wait for their Secret are not reported as a guard", async () => {
  await start();
  await settle("True/Restricted");
  const tls = { client: { secretName: "missing" } };
  world.apply({ networkPolicy: { enabled: false }, tls });
  await world.until(() => world.condition("AccessRestricted") !== "True/Restricted");
  expect(world.condition("AccessRestricted")).toBe("False/OpenToCluster");
});

test("an external Service waits for the policy that guards it", async () => {
  await start({ ...OPEN_SERVICE, networkPolicy: { clients: [{ ipBlock: { cidr: "typo" } }] } });
  const refusal = { code: 422, reason: "Invalid", message: "not a valid CIDR" };
  world.server.refuses = ({ path, body }) =>
    path.includes("networkpolicies") && JSON.stringify(body).includes("typo") ? refusal : null;
  await settle("Unknown/NotApplied");
  expect(world.server.get("services", "zk")).toBeDefined();
  expect(world.server.get("services", "zk-0-external")).toBeUndefined();
  world.apply({ networkPolicy: { clients: [{ ipBlock: { cidr: "192.0.2.0/24" } }] } });
  await world.until(() => world.server.get("services", "zk-0-external") !== undefined);
});

test("the condition names the peers, whatever their form", SLOW, async () => {
  await start();
  const named = { matchLabels: { "kubernetes.io/metadata.name": "shop" } };
  const kafka = { matchLabels: { app: "kafka" } };
  const teams = { matchExpressions: [{ key: "team", operator: "NotIn", values: ["a", "b"] }] };
  const block = (cidr: string, except?: string[]) => ({ ipBlock: { cidr, except } });
  const admitting = (...clients: Json[]) => ({ networkPolicy: { clients } });
  const cases: [Json, string, string][] = [
    [admitting({ namespaceSelector: named }), "True/Restricted", "from namespace shop"],
    [admitting({ podSelector: kafka }), "True/Restricted", "app=kafka in namespace default"],
    [admitting({ namespaceSelector: teams }), "True/Restricted", "with team notin (a,b)"],
    [admitting(block("10.0.0.0/8", ["10.1.0.0/16"])), "True/Restricted", "/8 except 10.1.0.0/16"],
    [admitting({ podSelector: { matchExpressions: [7] } }), "True/Restricted", "pods with ?"],
    [
      admitting({ namespaceSelector: {}, podSelector: kafka }),
      "False/OpenToCluster",
      "app=kafka in all namespaces",
    ],
    [{ networkPolicy: { enabled: false } }, "False/OpenToCluster", "networkPolicy.enabled"],
    [{ ...admitting(block("0.0.0.0/0")), ...OPEN_SERVICE }, "False/OpenExternally", "anybody"],
    [
      {
        ...admitting(block("192.0.2.0/24")),
        config: { "enforce.auth.enabled": true, "enforce.auth.schemes": "super" },
      },
      "True/Restricted",
      "Authenticated clients from 192.0.2.0/24",
    ],
    [
      { networkPolicy: {} },
      "True/Authenticated",
      "Authenticated clients from all namespaces and addresses",
    ],
  ];
  for (const [spec, access, text] of cases) {
    world.apply(spec);
    await settle(access);
    expect(message()).toContain(text);
  }
});

test.each([
  [["default"], "Clients from namespace default"],
  [["default", "shop"], "Clients from namespace default, namespace shop"],
])("the own namespace is named once beside %j", async (values, expected) => {
  const matchExpressions = [{ key: "kubernetes.io/metadata.name", operator: "In", values }];
  const clients = [{ podSelector: {} }, { namespaceSelector: { matchExpressions } }];
  await start({ networkPolicy: { clients } });
  await settle("True/Restricted");
  expect(message()).toBe(expected);
});

test("a policy that is not in place is not reported as a restriction", async () => {
  await start();
  await settle("True/Restricted");
  world.apply({ paused: true });
  await world.until(() => world.condition("Progressing") === "False/Paused");
  world.server.remove("networkpolicies", "zk");
  await world.until(() => world.condition("AccessRestricted") === "Unknown/NotApplied");
});

test("the policy follows an operator to its namespace, and admits other consoles", async () => {
  await start();
  await settle("True/Restricted");
  await world.stopOperators();
  world.installation = { namespace: "moved", consoleNamespaces: ["tools"] };
  world.startOperator();
  await world.until(() => !JSON.stringify(rules()).includes("ensemble-system"));
  const inside = (...values: string[]) => ({
    namespaceSelector: { matchExpressions: [{ values }] },
  });
  expect(rules()[4]?.from).toMatchObject([inside("moved"), inside("moved", "tools")]);
});
