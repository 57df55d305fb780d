/**
 * Objects and volumes that were made for another Ensemble. The fake cluster has one namespace, so a
 * test lets an ensemble serve, and then rewrites its objects as if they had come from "prod".
 * @module-tag slow
 */
import { afterEach, describe, expect, test } from "vitest";
import type { EnsembleStatus } from "../../../src/operator/api/status-schema.ts";
import type { Json, Stored } from "../../kube/support/fake-api-server.ts";
import { World } from "./support/world.ts";

const HOME = "ensemble.dev/made-for";
const SOURCE = { ensemble: "prod/zk", ensembleUid: "uid-of-ensemble-1" };
const CLAIMS = "persistentvolumeclaims";
const KINDS = ["statefulsets", "configmaps", "secrets", "services", CLAIMS];

let world: World;

afterEach(() => world.close());

const status = () => (world.ensemble()["status"] ?? {}) as EnsembleStatus;
const dataOf = (plural: string, name: string) =>
  world.server.get(plural, name)?.["data"] as Record<string, string>;
const annotationsOf = ({ metadata }: Stored) => (metadata["annotations"] ?? {}) as Json;
const homes = () => world.server.all(CLAIMS).map((claim) => annotationsOf(claim)[HOME]);
const secrets = () => ({
  ...dataOf("secrets", "zk-member-tls"),
  ...dataOf("secrets", "zk-own-ca"),
});

async function untilReady(): Promise<void> {
  await world.until(() => world.condition("Ready") === "True/AsWanted");
  await world.until(() => homes().every((home) => home === "default/zk"));
}

/** Brings back the objects of an ensemble that has served, without owners and status. */
async function restore(kinds: readonly string[], change: (text: string) => string): Promise<void> {
  world = await World.open();
  world.apply({ replicas: 3 });
  world.startOperator();
  await untilReady();
  await world.stopOperators();
  const saved = kinds.flatMap((kind) => world.server.all(kind).map((one) => [kind, one] as const));
  world.server.remove("ensembles", "zk");
  for (let step = 0; step < 3; step += 1) await world.step();
  for (const [kind, { metadata, ...rest }] of saved) {
    const { name, namespace, labels, annotations } = metadata;
    const text = JSON.stringify({ ...rest, metadata: { name, namespace, labels, annotations } });
    if (world.server.get(kind, name) !== undefined) world.server.remove(kind, name);
    world.server.create(kind, JSON.parse(change(text)) as Stored);
  }
}

function begin(spec: Json = {}): void {
  world.apply({ replicas: 3, ...spec });
  world.startOperator();
}

const fromProd = (text: string) =>
  text
    .replaceAll("default/zk", "prod/zk")
    .replaceAll(".default.svc", ".prod.svc")
    .replace(/(?<="record\.json":")[^"]+/u, (data) =>
      btoa(atob(data).replace("default/", "prod/")),
    );
const ofOldRelease = (text: string) => text.replaceAll(HOME, "example.com/unused");

/** Makes members exit as they do with a copied volume, until their pods are replaced. */
function refuse(...pods: string[]): void {
  const message = `The volume was made for Ensemble ${SOURCE.ensemble} (${SOURCE.ensembleUid})`;
  const containerStatuses = [
    { name: "ensemble", state: { terminated: { exitCode: 65, message } } },
  ];
  for (const name of pods) {
    const pod = world.server.get("pods", name)!;
    world.server.patch("pods", pod, { status: { ...(pod["status"] as Json), containerStatuses } });
  }
}

async function expectOwnEnsemble(): Promise<void> {
  await world.until(() => status().recovery !== undefined);
  await untilReady();
  expect(status().ensembleUid).not.toBe(SOURCE.ensembleUid);
  expect(status().recovery?.copiedFrom).toEqual(SOURCE);
  expect(world.members().foundings).toBe(1);
  expect(world.events().filter((reason) => reason === "Copied")).toHaveLength(1);
  expect(dataOf("configmaps", "zk-config")["members"]).not.toContain(".prod.");
  // A volume of the source that turns up from now on starts empty.
  expect(dataOf("configmaps", "zk-config")["recovery"]).not.toContain("copy=");
}

test.each([
  ["a namespace", fromProd],
  ["a namespace of 0.2.0", (text: string) => ofOldRelease(fromProd(text))],
])("the copy of %s gets its own identity and certificates", async (_, change) => {
  await restore(KINDS, change);
  const before = secrets();
  begin();
  await world.until(() => status().recovery !== undefined && world.members().alive.length === 0);
  await world.until(() => world.members().alive.length > 0);
  const first = secrets();
  await expectOwnEnsemble();
  expect(secrets()).toEqual(first);
  const same = Object.keys(before).filter((entry) => before[entry] === first[entry]);
  expect(same).toEqual(["archiver.cfg"]);
  expect(atob(first["quorum-ca.pem"]!)).toBe(atob(first["tls.crt"]!));
  expect(atob(first["client-ca.pem"]!)).toBe(atob(first["tls.crt"]!));
});

describe("The superuser's password of the source", () => {
  const password = () => atob(dataOf("secrets", "zk-admin")["password"]!);
  const textOfSecrets = () =>
    ["zk-admin", "zk-admin-state"]
      .flatMap((name) => Object.values(dataOf("secrets", name)).map((data) => atob(data)))
      .join();

  async function expectReplaced(copied: string): Promise<void> {
    await untilReady();
    await world.until(() => world.condition("PasswordRotated") === "True/Rotated");
    const own = password();
    await world.upgradeOperator(world.image);
    for (let step = 0; step < 50; step += 1) await world.step();
    const members = world.members();
    expect([members.refusing(copied), members.refusing(own)]).toEqual([[1, 2, 3], []]);
    expect([password(), members.lockouts]).toEqual([own, 0]);
    expect(textOfSecrets()).not.toContain(copied);
  }

  test.each([false, true])("is replaced once in a copy, with restarts: %s", async (restarts) => {
    await restore(KINDS, fromProd);
    world.server.remove("secrets", "zk-admin-state");
    world.restartsOperator = restarts;
    const copied = password();
    begin({ superuser: { overlapSeconds: 86_400 } });
    await expectOwnEnsemble();
    await expectReplaced(copied);
  });

  test("does not lock the operator out of a copy with members of 0.6.0", async () => {
    await restore(KINDS, fromProd);
    world.members().withoutRotation.add(world.image);
    const copied = password();
    begin();
    await expectOwnEnsemble();
    expect([world.members().refusing(password()), world.members().lockouts]).toEqual([[], 0]);
    await world.upgradeOperator("ensemble:2.0.0");
    await expectReplaced(copied);
  });

  test("is reported in an immutable Secret of 0.6.0, until that is deleted", async () => {
    await restore(KINDS, fromProd);
    const { server } = world;
    const copied = password();
    server.remove("secrets", "zk-admin-state");
    const data = { username: btoa("operator"), password: btoa(copied) };
    server.patch("secrets", server.get("secrets", "zk-admin")!, { immutable: true, data });
    begin();
    await expectOwnEnsemble();
    await world.until(() => world.condition("PasswordRotated") === "False/SecretImmutable");
    server.delete("secrets", "zk-admin");
    await expectReplaced(copied);
  });

  test("stays in a clone that 0.6.0 has finished, until its Secret is deleted", async () => {
    await restore([CLAIMS], fromProd);
    begin();
    await expectOwnEnsemble();
    await untilReady();
    const { server } = world;
    const copied = password();
    const template = () => JSON.stringify(server.get("statefulsets", "zk")!["spec"]);
    const before = template();
    server.remove("secrets", "zk-admin-state");
    const data = { username: btoa("operator"), password: btoa(copied) };
    server.patch("secrets", server.get("secrets", "zk-admin")!, { immutable: true, data });
    await world.upgradeOperator(world.image);
    for (let step = 0; step < 50; step += 1) await world.step();
    expect(status().recovery?.copiedFrom).toBeDefined();
    expect([password(), template()]).toEqual([copied, before]);
    server.delete("secrets", "zk-admin");
    await world.until(() => template() !== before);
    await expectReplaced(copied);
  });

  test.each([
    ["is restored under its own name", KINDS, (text: string) => text],
    ["has copied only the volumes", [CLAIMS], fromProd],
  ])("causes no rotation in an ensemble that %s", async (_, kinds, change) => {
    await restore(kinds, change);
    begin();
    await untilReady();
    expect(status().conditions?.map(({ type }) => type)).not.toContain("PasswordRotated");
  });
});

test("no pod starts with the source's identity if only the claims are copied", async () => {
  await restore([CLAIMS], fromProd);
  begin();
  await world.until(() => world.server.all("pods").length > 0);
  expect(dataOf("configmaps", "zk-config")["zoo.cfg"]).not.toContain(SOURCE.ensembleUid);
  await expectOwnEnsemble();
});

test("members report the copied claims of 0.2.0", async () => {
  await restore([CLAIMS], ofOldRelease);
  for (const sid of [1, 2, 3]) world.members().stuck.add(sid);
  begin();
  await world.until(() => world.members().alive.length === 3);
  refuse("zk-1");
  await world.until(() => status().recovery !== undefined);
  world.members().stuck.clear();
  await expectOwnEnsemble();
});

test("clones without labels and marks become a copy if most founders have one", async () => {
  await restore([CLAIMS], (text) => {
    const { metadata, ...rest } = JSON.parse(text) as Stored;
    return JSON.stringify({ ...rest, metadata: { name: metadata.name, namespace: "default" } });
  });
  for (const sid of [1, 2, 3]) world.members().stuck.add(sid);
  begin();
  await world.until(() => world.members().alive.length === 3);
  refuse("zk-0");
  await world.until(() => world.condition("Degraded") === "True/VolumeForeign");
  expect(status().phase).toBe("Forming");
  refuse("zk-2");
  await world.until(() => status().recovery !== undefined);
  world.members().stuck.clear();
  await expectOwnEnsemble();
  expect(status().recovery?.earlierEnsembleUids).toEqual(["uid-of-ensemble-2"]);
});

const SNAPSHOT = { apiGroup: "snapshot.storage.k8s.io", kind: "VolumeSnapshot", name: "monday" };
const CLONE = { spec: { dataSource: SNAPSHOT } };

function createClaim(
  name: string,
  { spec, metadata }: { spec?: Json; metadata?: Json } = {},
): void {
  const requests = { storage: "100Gi" };
  world.server.create(CLAIMS, {
    ...{ apiVersion: "v1", kind: "PersistentVolumeClaim" },
    metadata: { name, namespace: "default", ...metadata },
    spec: { resources: { requests }, ...spec },
    status: { phase: "Bound", capacity: requests },
  });
}

async function expectHeld(claim: string): Promise<void> {
  await world.until(() => world.condition("Stalled") === "True/TooFewClones");
  for (let step = 0; step < 20; step += 1) await world.step();
  const { message } = status().conditions!.find(({ type }) => type === "Stalled")!;
  expect(message).toContain(`To start empty, delete ${claim}`);
  expect(world.server.all("statefulsets")).toEqual([]);
}

test.each([
  ["a data source", "data-zk-1", CLONE],
  ["a reference to one", "data-zk-1", { spec: { dataSourceRef: SNAPSHOT } }],
  ["a mark", "data-zk-1", { metadata: { annotations: { "ensemble.dev/ensemble-uid": "other" } } }],
  ["a volume that a user has named", "data-zk-1", { spec: { volumeName: "retained" } }],
  ["a selector", "data-zk-1", { spec: { selector: { matchLabels: { disk: "retained" } } } }],
  ["an ordinal that no member has", "data-zk-4", CLONE],
])("one claim with %s keeps it from forming until that is deleted", async (_, name, fields) => {
  world = await World.open();
  createClaim("data-zk-0");
  createClaim(name, fields);
  begin();
  await expectHeld(name);
  world.server.remove(CLAIMS, name);
  await world.until(() => world.condition("Ready") === "True/AsWanted");
});

test("too few clones become a copy once a majority is seeded, with restarts", async () => {
  world = await World.open();
  world.restartsOperator = true;
  createClaim("data-zk-0", CLONE);
  for (const sid of [1, 2, 3]) world.members().stuck.add(sid);
  begin();
  await expectHeld("data-zk-0");
  createClaim("data-zk-2", CLONE);
  await world.until(() => world.members().alive.length === 3);
  refuse("zk-0", "zk-2");
  await world.until(() => status().recovery !== undefined);
  expect(status().recovery?.copiedFrom).toEqual(SOURCE);
});

test("claims that are all bound by hand form it, but make no majority for a clone", async () => {
  world = await World.open();
  const bind = (name: string) => createClaim(name, { spec: { volumeName: name } });
  createClaim("data-zk-0", CLONE);
  for (const name of ["data-zk-1", "data-zk-2"]) bind(name);
  begin();
  await expectHeld("data-zk-0");
  await world.stopOperators();
  world.server.remove(CLAIMS, "data-zk-0");
  bind("data-zk-0");
  world.startOperator();
  await world.until(() => status().phase === "Running");
});

test("it forms with empty claims, beside clones of others, and without one member", async () => {
  world = await World.open();
  const annotations = { "pv.kubernetes.io/bound-by-controller": "yes" };
  createClaim("data-zk-0", { spec: { volumeName: "provisioned" }, metadata: { annotations } });
  for (const name of ["data-other-0", "data-zk-1-0"]) createClaim(name, CLONE);
  world.cluster.nodeOf = (pod) => (pod === "zk-2" ? null : undefined);
  begin();
  await world.until(() => status().phase === "Running");
});

test("a running ensemble only excludes a member with a clone", async () => {
  world = await World.open();
  begin();
  await untilReady();
  world.server.remove(CLAIMS, "data-zk-0");
  createClaim("data-zk-0", CLONE);
  world.members().stuck.add(1);
  refuse("zk-0");
  await world.until(() => world.condition("Degraded") === "True/VolumeForeign");
  expect([status().phase, world.condition("Stalled")]).toEqual(["Running", "False/NotStalled"]);
});

test("pods stay until Velero has filled their volumes", async () => {
  const waiting = '"initContainers":[{"name":"restore-wait"}],"containers":';
  await restore(KINDS, (text) => fromProd(text).replace('"containers":', waiting));
  await world.step();
  const pods = world.server.all("pods").map(({ metadata }) => metadata.uid);
  begin();
  const progressing = () => status().conditions?.find(({ type }) => type === "Progressing");
  await world.until(() => progressing()?.message.includes("wait for the volume restore") === true);
  expect(world.server.all("pods").map(({ metadata }) => metadata.uid)).toEqual(pods);
  for (const pod of world.server.all("pods")) {
    world.server.patch("pods", pod, { spec: { ...(pod["spec"] as Json), initContainers: [] } });
  }
  await expectOwnEnsemble();
});

test("only a new consent recovers a copy that has no quorum", async () => {
  await restore([CLAIMS], fromProd);
  for (const sid of [2, 3]) world.server.remove(CLAIMS, `data-zk-${sid - 1}`);
  const consent = { survivor: 1, zxid: "0x64", acceptDataLoss: true };
  begin({ recovery: { ...consent, ensembleUid: SOURCE.ensembleUid } });
  await world.until(() => world.members().alive.length === 1);
  for (let step = 0; step < 100; step += 1) await world.step();
  const { ensembleUid = "", recovery } = status();
  expect(recovery?.lostEnsembleUid).toBe(SOURCE.ensembleUid);
  world.apply({ recovery: { ...consent, ensembleUid } });
  await world.until(() => status().recovery?.lostEnsembleUid === ensembleUid);
  expect(status().recovery?.copiedFrom).toEqual(SOURCE);
});

test.each([
  ["this release", (text: string) => text],
  ["0.2.0", ofOldRelease],
])("a namespace of %s under its own name keeps identity and certificates", async (_, change) => {
  await restore(KINDS, change);
  const before = secrets();
  begin();
  await untilReady();
  expect(status().ensembleUid).toBe(SOURCE.ensembleUid);
  expect(status().recovery).toBeUndefined();
  expect(secrets()).toEqual(before);
});
