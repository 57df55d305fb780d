/**
 * Members with Secrets, keys for their disks and logins. In every test, any two members can connect
 * to each other at all times.
 * @module-tag slow
 */
import { afterEach, describe, expect, test } from "vitest";
import type { EnsembleStatus } from "../../../src/operator/api/status-schema.ts";
import { parseKeys } from "../../../src/storage/index.ts";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { digestJaas, kerberosJaas } from "../../support/quorum-jaas.ts";
import { POD_REFERENCES } from "../api/pod-references.ts";
import { World } from "./support/world.ts";

const FOLDER = "/etc/ensemble-secrets/zk-files";
const PLAIN = { tls: { enabled: false }, podTemplate: { secrets: [{ name: "zk-files" }] } };
const [OLD_KEY, NEW_KEY] = ["1".repeat(64), "2".repeat(64)];
const OLD_ID = parseKeys(OLD_KEY, "keys").all[0]!.id;
const ENCRYPTED = { "ensemble.encryption.keyFile": `${FOLDER}/keys` };
const JAAS = { "java.security.auth.login.config": `${FOLDER}/jaas` };
const SASL = {
  ...JAAS,
  "quorum.auth.enableSasl": true,
  "quorum.auth.learnerRequireSasl": true,
  "quorum.auth.serverRequireSasl": true,
};

let world: World;

afterEach(async () => {
  await world.close();
  expect(world.members().refusedPairs).toEqual([]);
});

const status = () => world.ensemble()["status"] as EnsembleStatus;
const podUids = () => world.server.all("pods").map(({ metadata }) => metadata.uid);
const settings = () =>
  String((world.server.get("configmaps", "zk-config")?.["data"] as Json)["zoo.cfg"]);

function putFiles(files: Record<string, string> = {}): void {
  const all = Object.entries({ keys: OLD_KEY, jaas: digestJaas(), ...files });
  const data = Object.fromEntries(all.map(([name, text]) => [name, btoa(text)]));
  world.server.put("secrets", "zk-files", { data });
}

async function until(type: string, state: string): Promise<string> {
  await world.until(
    () =>
      world.condition(type) === state &&
      status().observedGeneration === world.ensemble().metadata["generation"],
  );
  return status().conditions?.find((condition) => condition.type === type)?.message ?? "";
}

const untilReady = () => until("Ready", "True/AsWanted");
const untilHeld = () => until("Degraded", "True/FilesUnusable");

async function start(spec: Json): Promise<void> {
  world = await World.open();
  putFiles();
  world.apply({ ...PLAIN, ...spec });
  world.startOperator();
}

async function steps(count: number): Promise<void> {
  for (let step = 0; step < count; step += 1) await world.step();
}

describe("Secrets and files that members need", () => {
  const mounting = (volume: Json, mount: Json = {}) => {
    const volumeMounts = [{ name: "more", mountPath: "/more", ...mount }];
    return { volumes: [{ name: "more", ...volume }], volumeMounts };
  };
  const keysAt = (path: string) => ({ "ensemble.encryption.keyFile": path });
  const renamed = { secretName: "zk-files", items: [{ key: "keys", path: "a/b" }] };

  test.each<[string, Json]>([
    ["Secret other not found", { podTemplate: { secrets: [{ name: "other" }] } }],
    ["ConfigMap realm not found", { podTemplate: mounting({ configMap: { name: "realm" } }) }],
    [
      "Secret zk-files has no entry 'flags'",
      {
        podTemplate: {
          env: [{ name: "A", valueFrom: { secretKeyRef: { name: "zk-files", key: "flags" } } }],
        },
      },
    ],
    [`${FOLDER}/key not found in Secret zk-files`, { config: keysAt(`${FOLDER}/key`) }],
    ["is not in any Secret of spec.podTemplate.secrets", { config: ENCRYPTED, podTemplate: {} }],
    [
      "/more/keys not found in Secret zk-files",
      { config: keysAt("/more/keys"), podTemplate: mounting({ secret: renamed }) },
    ],
    [`${FOLDER}/jaas:1: expected a key of 32 bytes`, { config: keysAt(`${FOLDER}/jaas`) }],
    [
      `${FOLDER}/jaas: expected a section 'Peers'`,
      { config: { ...SASL, "quorum.auth.server.saslLoginContext": "Peers" } },
    ],
  ])("hold back a new ensemble: %s", async (problem, spec) => {
    await start(spec);
    expect(await untilHeld()).toContain(problem);
    await steps(10);
    expect(podUids()).toEqual([]);
  });

  test.each<[string, string, Json]>([
    ["under another name", "/more/a/b", mounting({ secret: renamed })],
    ["as a single file", "/more", mounting({ secret: renamed }, { subPath: "a/b" })],
    [
      "in a projection",
      "/more/keys",
      mounting({ projected: { sources: [{ secret: { name: "zk-files" } }] } }),
    ],
    ["by a driver", "/more/keys", mounting({ csi: { driver: "vault" } })],
    ["by a webhook", "/vault/keys", mounting({ configMap: { name: "none", optional: true } })],
  ])("may be mounted %s", async (_, path, podTemplate) => {
    await start({ config: keysAt(path), podTemplate });
    await untilReady();
    expect(world.condition("Degraded")).toBe("False/AsExpected");
  });

  test("are awaited before a running ensemble gets its first new setting or pod", async () => {
    await start({});
    await untilReady();
    const before = [podUids(), settings()];
    putFiles({ jaas: kerberosJaas(`${FOLDER}/keytab`, "zkquorum/_HOST") });
    world.apply({ config: SASL });
    expect(await untilHeld()).toContain(`${FOLDER}/keytab not found in Secret zk-files`);
    await steps(50);
    expect([podUids(), settings()]).toEqual(before);
    putFiles();
    await untilReady();
  });

  test("keep all members running when they are deleted, whatever the spec asks for", async () => {
    await start({ config: ENCRYPTED });
    await untilReady();
    const before = podUids();
    world.server.remove("secrets", "zk-files");
    // The operator has not read the Secret again yet.
    world.apply({ hibernated: true });
    expect(await untilHeld()).toContain("Secret zk-files not found");
    world.apply({ hibernated: false, version: "2.0.0" });
    await steps(50);
    expect(podUids()).toEqual(before);
    expect(world.events()).toContain("FilesUnusable");
    putFiles();
    await untilReady();
  });

  test("must keep the keys that disks need", async () => {
    await start({ config: ENCRYPTED });
    world.members().diskKeys = [OLD_ID];
    await untilReady();
    const before = podUids();
    putFiles({ keys: NEW_KEY });
    expect(await untilHeld()).toContain(`disks need the key ${OLD_ID}, which ${FOLDER}/keys lacks`);
    putFiles({ keys: `${NEW_KEY}\n${OLD_KEY}` });
    await until("Degraded", "False/AsExpected");
    world.apply({ config: {} });
    expect(await untilHeld()).toContain("Set ensemble.encryption.decryptOnly");
    await steps(20);
    expect(podUids()).toEqual(before);
    world.members().diskKeys = [];
    await untilReady();
  });

  test("raise no alarm if members get a new key before the operator sees it", async () => {
    await start({ config: ENCRYPTED });
    await untilReady();
    putFiles({ keys: `${NEW_KEY}\n${OLD_KEY}` });
    world.members().diskKeys = [OLD_ID, parseKeys(NEW_KEY, "keys").all[0]!.id];
    await steps(150);
    expect(world.events()).not.toContain("FilesUnusable");
  });
});

describe("SASL between the members", () => {
  test("is in force from the first pod on, and new members are guests", async () => {
    await start({ config: { ...SASL, "ensemble.quorum.auth.guests": "backup.example" } });
    await untilReady();
    expect(status().quorumSaslStep).toBe(3);
    world.apply({ replicas: 4 });
    await untilReady();
    expect(world.members().starts).toBe(4);
    expect(settings()).toMatch(/guests=backup\.example,zk-0\..*,zk-3\.zk-members\.default\.svc/u);
  });

  test("goes on and off in three rolls each, across restarts of the operator", async () => {
    await start({});
    await untilReady();
    world.apply({ config: SASL });
    await world.until(() => status().quorumSaslStep === 2);
    expect(world.condition("Ready")).toMatch(/^False/u);
    await world.stopOperators();
    world.startOperator();
    await untilReady();
    expect(status().quorumSaslStep).toBe(3);
    expect(world.members().starts).toBe(3 + 3 * 3);
    world.apply({ config: {} });
    expect(await untilHeld()).toContain("must stay set until SASL between the members is off");
    world.apply({ config: JAAS });
    await untilReady();
    expect(status().quorumSaslStep).toBeUndefined();
    expect(settings()).not.toContain("quorum.auth");
    expect(world.members().quorumLosses).toBe(0);
  });

  test("stops at one member if logins fail, and can be taken back", async () => {
    await start({});
    await untilReady();
    world.members().failsLogins = true;
    world.apply({ config: SASL });
    await world.until(() => status().quorumSaslStep === 2);
    await steps(100);
    expect(status()).toMatchObject({ quorumSaslStep: 2, readyReplicas: 2 });
    world.apply({ config: JAAS });
    await untilReady();
    expect(world.members().quorumLosses).toBe(0);
  });

  test("can be taken back in one edit before any member logs in", async () => {
    await start({});
    await untilReady();
    world.members().stuck.add(3);
    world.apply({ config: SASL });
    await world.until(() => world.members().starts === 4);
    world.apply({ config: {}, podTemplate: {} });
    world.members().stuck.clear();
    await untilReady();
    expect(world.members().quorumLosses).toBe(0);
  });

  test("takes all steps at once while the ensemble hibernates", async () => {
    await start({ config: SASL });
    await untilReady();
    world.apply({ hibernated: true });
    await world.until(() => podUids().length === 0);
    world.apply({ config: {}, podTemplate: {} });
    await world.until(() => status().quorumSaslStep === undefined);
    world.apply({ hibernated: false });
    await untilReady();
    expect(world.members().starts).toBe(6);
  });
});

describe("Rotation", () => {
  async function countRestarts(rotate: () => unknown): Promise<number> {
    await untilReady();
    await steps(5);
    rotate();
    world.skip(61_000);
    await steps(15);
    await untilReady();
    expect(world.members().quorumLosses).toBe(0);
    return world.members().starts - 3;
  }

  test.each(POD_REFERENCES)("of $field restarts members: $restartsMembers", async (row) => {
    const put = (text: string) =>
      world.server.put(row.plural, "source", { data: { entry: btoa(text) } });
    await start({ podTemplate: row.podTemplate });
    put("old");
    expect(await countRestarts(() => put("new"))).toBe(row.restartsMembers ? 3 : 0);
  });

  test.each([
    ["jaas", `${digestJaas()}\n`, 3],
    ["keys", `${NEW_KEY}\n${OLD_KEY}`, 0],
  ])("of the file %s restarts members only if they do not reload it", async (name, text, count) => {
    await start({ config: { ...JAAS, ...ENCRYPTED } });
    expect(await countRestarts(() => putFiles({ [name]: text }))).toBe(count);
  });
});
