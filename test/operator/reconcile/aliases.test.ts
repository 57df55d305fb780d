/**
 * An ensemble keeps the names of the servers that it has replaced.
 * @module-tag slow
 */
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { World } from "./support/world.ts";

const servers = ["old1:2181", "old2:2181", "old3:2181"];
const MEMBERS = { "app.kubernetes.io/name": "ensemble", "app.kubernetes.io/instance": "zk" };
const OLD = { selector: { app: "old" }, ports: [{ port: 2181 }] };

let world: World;

const service = (name: string) => world.server.get("services", name);
const selectorOf = (name: string) => (service(name)?.["spec"] as Json | undefined)?.["selector"];
const endpoints = () =>
  world.server.get("endpointslices", "zk")?.["endpoints"] as Json[] | undefined;

function put(name: string, successor?: string): void {
  const annotations = successor === undefined ? {} : { "ensemble.dev/successor": successor };
  const metadata = { name, namespace: "default", annotations };
  world.server.create("services", { apiVersion: "v1", kind: "Service", metadata, spec: OLD });
}

async function takeOver(): Promise<void> {
  world.apply({ bootstrap: { import: { servers, takeOver: true } } });
  await world.until(() => world.condition("Imported") === "True/OldServersMayGo");
  await world.until(() => endpoints()?.length === 2);
}

beforeEach(async () => {
  world = await World.open();
  world.members().beginElsewhere(3);
  put("old", "zk");
  put("old-headless", "zk");
  const podAliases = { service: "old-headless", hosts: ["old-0", "old-1"] };
  const aliases = [{ name: "old", port: 2181, clusterIP: "10.0.0.7" }];
  const bootstrap = { import: { servers, takeOver: false } };
  world.apply({ replicas: 3, bootstrap, service: { aliases, podAliases } });
  world.startOperator();
  await world.until(() => world.condition("Imported") === "False/Joined");
  // Kubernetes gives a Service its address.
  const own = service("zk")!;
  world.server.patch("services", own, {
    spec: { ...(own["spec"] as Json), clusterIP: "10.0.0.9" },
  });
  await world.until(() => endpoints() !== undefined);
});

afterEach(() => world.close());

test("the old servers keep their names until they have left", async () => {
  expect([service("old")?.["spec"], service("old-headless")?.["spec"]]).toEqual([OLD, OLD]);
  expect(endpoints()).toEqual([]);
  await takeOver();
  await world.until(() =>
    ["old", "old-headless"].every((name) => !("app" in (selectorOf(name) as Json))),
  );
  expect(selectorOf("old")).toEqual(MEMBERS);
  expect(endpoints()).toMatchObject([
    { hostname: "old-0", addresses: ["10.0.0.9"] },
    { hostname: "old-1", addresses: ["10.0.0.9"] },
  ]);
});

test.each([undefined, "other"])("a Service with the successor %s stays unchanged", async (name) => {
  world.server.remove("services", "old");
  put("old", name);
  const before = service("old");
  await takeOver();
  await world.until(() => world.condition("Degraded") === "True/NameTaken");
  expect(service("old")).toBe(before);
});

test("a foreign Service for podAliases gets no endpoints, and loses earlier ones", async () => {
  await takeOver();
  await world.stopOperators();
  world.server.remove("services", "old-headless");
  put("old-headless");
  world.startOperator();
  await world.until(() => world.condition("Degraded") === "True/NameTaken");
  expect(endpoints()).toBeUndefined();
  world.server.remove("services", "old-headless");
  await world.until(() => endpoints()?.length === 2);
});

test("a deleted alias comes back with its address, and one that is not wanted goes", async () => {
  await takeOver();
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  world.server.remove("services", "old");
  await world.until(() => service("old") !== undefined);
  expect(service("old")?.["spec"]).toMatchObject({ clusterIP: "10.0.0.7", selector: MEMBERS });
  world.apply({ service: {} });
  await world.until(() =>
    [service("old"), service("old-headless"), endpoints()].every((one) => !one),
  );
});
