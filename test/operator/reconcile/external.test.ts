/**
 * `spec.service.external.advertisedHost`, on the fake API server.
 * @module-tag slow
 */
import { expect, onTestFinished, test } from "vitest";
import type { EnsembleStatus } from "../../../src/operator/api/status-schema.ts";
import { coversHost } from "../../../src/operator/certificates/stores.ts";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { certificatesIn } from "./support/fake-tls.ts";
import { World } from "./support/world.ts";

const advertisedHost = "{pod}.zk.example.com";
const ADVERTISED = { service: { external: { advertisedHost } } };

let world: World;

const listOf = (...pods: (number | string)[]): string =>
  pods.map((pod) => `zk-${pod}.zk.example.com:2181`).join(",");
const status = () => world.ensemble()["status"] as EnsembleStatus;
const dataOf = (plural: string, name: string) =>
  world.server.get(plural, name)?.["data"] as Record<string, string>;
const settings = () => dataOf("configmaps", "zk-config")["zoo.cfg"];
const services = () =>
  world.server.all("services").filter(({ metadata }) => metadata.name.endsWith("-external"));
const portOf = (service: Json) => (service["spec"] as { ports: Json[] }).ports[0]!;
const targets = () => [...new Set(services().map((one) => portOf(one)["targetPort"]))].join();

function isSettled(): boolean {
  const isSeen = status()?.observedGeneration === world.ensemble().metadata["generation"];
  return isSeen && world.condition("Ready") === "True/AsWanted";
}

async function start(spec: Json): Promise<void> {
  world = await World.open();
  onTestFinished(() => world.close());
  const networkPolicy = { clients: [{ ipBlock: { cidr: "192.0.2.0/24" } }] };
  world.apply({ replicas: 3, tls: { enabled: false }, networkPolicy, ...spec });
  world.startOperator();
}

/** Changes the spec, and runs `check` at each step until the change is complete. */
async function change(spec: Json, check: () => void = () => undefined): Promise<void> {
  world.apply(spec);
  await world.until(() => {
    check();
    return isSettled();
  });
}

test("a new ensemble never shows outside clients the internal names", async () => {
  await start(ADVERTISED);
  await change({}, () => expect(targets()).not.toContain("client"));
  expect(targets()).toBe("external");
  expect(status().externalConnectString).toBe(listOf(0, 1, 2));
  expect(settings()).toContain("ensemble.advertisedAddress={name}.zk.example.com:2181\n");
});

test("existing Services switch only after all members listen, and switch back first", async () => {
  await start({ service: { external: {} } });
  await world.until(isSettled);
  const members = world.members();
  const checkTargets = (): void => {
    const isListening = members.alive.every((sid) => members.hasExternalPort(sid));
    if (!isListening)
      expect([targets(), status().externalConnectString]).toEqual(["client", undefined]);
  };
  await change(ADVERTISED, checkTargets);
  expect([targets(), status().externalConnectString]).toEqual(["external", listOf(0, 1, 2)]);
  await change({ service: { external: {} } }, checkTargets);
  expect(targets()).toBe("client");
});

test("scaling restarts nobody, and a member keeps its Service until it has left", async () => {
  await start({ ...ADVERTISED, tls: {} });
  await world.until(isSettled);
  const [members, before] = [world.members(), settings()];
  const { starts } = members;
  await change({ replicas: 5, observers: 1 }, () => expect(targets()).toBe("external"));
  expect(status().externalConnectString).toBe(listOf(0, 1, 2, 3, 4, "observers-0"));
  expect([settings(), members.starts]).toEqual([before, starts + 3]);
  const pem = Buffer.from(dataOf("secrets", "zk-member-tls")["client.pem"]!, "base64").toString();
  expect(coversHost(certificatesIn(pem)[0]!, "zk-observers-0.zk.example.com")).toBe(true);
  await change({ replicas: 3, observers: 0 }, () => {
    const { voters, observers } = members.committed!;
    expect(services().length).toBeGreaterThanOrEqual(voters.length + observers.length);
  });
  await world.until(() => services().length === 3);
  expect(status().externalConnectString).toBe(listOf(0, 1, 2));
});

test("NodePort Services advertise their node ports, without a restart", async () => {
  await start({ replicas: 1, service: { external: { type: "NodePort", advertisedHost } } });
  await world.until(isSettled);
  expect(status().externalConnectString).toBeUndefined();
  // The fake API server allocates none, and a running operator would apply the Service again.
  await world.stopOperators();
  const service = services()[0]!;
  const ports = [{ ...portOf(service), nodePort: 30_123 }];
  world.server.patch("services", service, { spec: { ...(service["spec"] as Json), ports } });
  world.startOperator();
  await world.until(() => status().externalConnectString === "zk-0.zk.example.com:30123");
  await world.until(() => settings()!.includes("Address.1=zk-0.zk.example.com:30123\n"));
  await world.until(() => world.condition("ConfigurationInSync").startsWith("True"));
  expect(world.members().starts).toBe(1);
});
