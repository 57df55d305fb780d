/**
 * The operator's TLS, with real certificates and simulated members that load their files one after
 * another. In every test, any two members can connect to each other at all times.
 */
import { afterEach, describe, expect, test } from "vitest";
import type { EnsembleStatus } from "../../../src/operator/api/status-schema.ts";
import { issueLeaf, issueRoot } from "../../../src/operator/certificates/issue.ts";
import { formatCertificates, formatKey } from "../../../src/operator/certificates/stores.ts";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { SLOW } from "../../support/scale.ts";
import { certificatesIn } from "./support/fake-tls.ts";
import { World } from "./support/world.ts";

const DAY_MS = 86_400_000;
const HOSTS = ["*.zk-members.default.svc.cluster.local", "zk.default.svc.cluster.local"];

let world: World;

afterEach(async () => {
  await world.close();
  expect(world.members().refusedPairs).toEqual([]);
});

const status = () => world.ensemble()["status"] as EnsembleStatus;
const message = () => status().conditions?.find(({ type }) => type === "TlsInSync")?.message;
const podUids = () => world.server.all("pods").map(({ metadata }) => metadata.uid);
const entry = (plural: string, name: string, key: string) =>
  (world.server.get(plural, name)?.["data"] as Record<string, string> | undefined)?.[key] ?? "";
const settings = () => entry("configmaps", "zk-config", "zoo.cfg");
const bundle = () => certificatesIn(entry("configmaps", "zk-ca-bundle", "ca.crt"));
const shown = (use: "quorum" | "client") => world.members().tlsOf(1)[use]!.own;

async function until(tls: string): Promise<void> {
  await world.until(
    () =>
      world.condition("TlsInSync").endsWith(`/${tls}`) &&
      status().observedGeneration === world.ensemble().metadata["generation"],
  );
}

async function untilReady(tls = "InSync"): Promise<void> {
  await until(tls);
  await world.until(() => world.condition("Ready") === "True/AsWanted");
}

async function start(spec: Json = {}, prepare?: () => void): Promise<void> {
  world = await World.open();
  prepare?.();
  world.apply({ replicas: 3, ...spec });
  world.startOperator();
}

async function steps(count: number): Promise<void> {
  for (let step = 0; step < count; step += 1) await world.step();
}

/** Restarts the operator, which then reads all Secrets. */
async function comeBackAfter(ms: number): Promise<void> {
  await world.stopOperators();
  world.moveClock(ms);
  world.startOperator();
}

/** Writes a Secret as cert-manager does, with only the newest authority in ca.crt. */
function issue(name: string, hosts = HOSTS) {
  const request = { nowMs: Date.parse(world.now()), days: 90 };
  const root = issueRoot({ ...request, commonName: "Company" });
  const { key, chain } = issueLeaf({ ...request, commonName: "zk" }, hosts, root);
  const data = {
    "tls.key": btoa(formatKey(key)),
    "tls.crt": btoa(formatCertificates(chain)),
    "ca.crt": btoa(formatCertificates(root.chain)),
  };
  world.server.put("secrets", name, { data });
  return chain[0].fingerprint256;
}

describe("The own authority", () => {
  test("secures a new ensemble from its first pod on, and no pod gets its key", SLOW, async () => {
    await start({ tls: { dnsNames: ["zk.example.com"] } });
    await untilReady();
    expect(world.members().tlsOf(1).stage).toBe("Required");
    expect(world.members().deeds).toEqual([]);
    expect(world.events()).not.toContain("OutOfDate");
    expect(settings()).toContain("ensemble.ssl.required=false");
    expect(shown("client").verify(bundle()[0]!.publicKey)).toBe(true);
    const hosts = ["zk", "zk.default.svc", "zk-7.zk-members.default", "zk.example.com"];
    expect(hosts.filter((host) => !shown("client").checkHost(host))).toEqual([]);
    expect(JSON.stringify(world.server.all("pods"))).not.toContain("zk-own-ca");
  });

  test(
    "is replaced without a restart, at the pace of the slowest member and the clients",
    SLOW,
    async () => {
      await start();
      await untilReady();
      const [pods, old] = [podUids(), shown("quorum").issuer];
      world.members().inattentive.add(3);
      world.apply({ tls: { caGeneration: 2 } });
      await world.until(() => message()?.startsWith("Member zk-2 must trust") === true);
      await steps(20);
      expect(shown("quorum").issuer).toBe(old);
      world.members().inattentive.clear();
      world.cluster.remount();
      await until("AwaitingClients");
      expect(shown("quorum").issuer).not.toBe(old);
      expect(shown("client").issuer).toBe(old);
      expect(world.condition("Ready")).toBe("True/AsWanted");
      await comeBackAfter(7 * DAY_MS);
      await world.until(() => message()?.includes("certificates from the old CA") === true);
      expect(shown("client").issuer).not.toBe(old);
      expect(bundle()).toHaveLength(2);
      await comeBackAfter(7 * DAY_MS);
      await until("InSync");
      expect(bundle().map(({ subject }) => subject)).toEqual([shown("client").issuer]);
      expect(podUids()).toEqual(pods);
    },
  );

  test("can be replaced again at any point of a replacement, by any operator", SLOW, async () => {
    await start();
    await untilReady();
    for (let caGeneration = 2; caGeneration < 10; caGeneration += 1) {
      world.apply({ tls: { caGeneration, overlapSeconds: 0 } });
      await steps(3 * caGeneration);
      await comeBackAfter(0);
    }
    await until("InSync");
    const [authority] = certificatesIn(atob(entry("secrets", "zk-own-ca", "tls.crt")));
    expect(world.members().tlsOf(2).quorum?.trusted.map(String)).toEqual([String(authority)]);
  });

  test("renews certificates after 60 days, and expired ones without a quorum", async () => {
    await start();
    await untilReady();
    const { issuer } = shown("quorum");
    const isFresh = () =>
      (["quorum", "client"] as const).every(
        (use) => shown(use).validToDate.getTime() > Date.parse(world.now()) + 89 * DAY_MS,
      );
    await comeBackAfter(59 * DAY_MS);
    await steps(30);
    expect(isFresh()).toBe(false);
    await comeBackAfter(2 * DAY_MS);
    await world.until(isFresh);
    world.members().stuck.add(1).add(2);
    await comeBackAfter(200 * DAY_MS);
    await world.until(() => {
      world.cluster.remount();
      return isFresh();
    });
    expect(shown("quorum").issuer).toBe(issuer);
  });

  test.each(["zk-member-tls", "zk-own-ca"])(
    "survives the loss of Secret %s",
    SLOW,
    async (name) => {
      await start({ tls: { overlapSeconds: 0 } });
      await untilReady();
      const before = shown("quorum").fingerprint256;
      world.server.remove("secrets", name);
      await comeBackAfter(0);
      await world.until(() => shown("quorum").fingerprint256 !== before);
      await untilReady();
    },
  );

  test.each(["zk-member-tls", "zk-own-ca"])(
    "leaves somebody's Secret %s alone",
    SLOW,
    async (name) => {
      await start({}, () => world.server.put("secrets", name, { data: { a: "Yg==" } }));
      await until("SecretUnusable");
      expect(message()).toContain(`Secret ${name} exists and does not belong to this Ensemble`);
      expect(world.server.get("secrets", name)?.["data"]).toEqual({ a: "Yg==" });
      expect(podUids()).toEqual([]);
    },
  );
});

describe("A Secret of the user", () => {
  const tls = { quorum: { secretName: "mine" }, client: { secretName: "mine" }, overlapSeconds: 0 };

  test(
    "is awaited, may change its authority at once, and reaches members only if it fits",
    SLOW,
    async () => {
      await start({ tls });
      await until("SecretUnusable");
      expect(podUids()).toEqual([]);
      const first = issue("mine");
      await untilReady();
      const pods = podUids();
      expect(world.server.get("secrets", "zk-own-ca")).toBeUndefined();
      issue("mine", ["other.example.com"]);
      await world.until(() => world.condition("Degraded") === "True/SecretUnusable");
      expect(message()).toContain(
        `Secret mine: expected a certificate with the DNS name ${HOSTS[0]}`,
      );
      expect(shown("quorum").fingerprint256).toBe(first);
      const second = issue("mine");
      await untilReady();
      expect(shown("quorum").fingerprint256).toBe(second);
      expect(podUids()).toEqual(pods);
    },
  );

  test("is served before its stricter rules apply to clients", SLOW, async () => {
    await start();
    await untilReady();
    world.apply({ replicas: 5, tls: { client: { secretName: "mine" } } });
    await world.until(() => world.members().committed?.voters.length === 5);
    await world.until(() => world.condition("Ready") === "False/TlsDiffers");
    expect(settings()).toContain("ensemble.ssl.required=false");
    const mine = issue("mine");
    await untilReady("AwaitingClients");
    expect(shown("client").fingerprint256).toBe(mine);
    expect(settings()).toMatch(/ensemble.ssl.required=true.*ssl.clientAuth=need/s);
  });
});

describe("An ensemble without TLS", () => {
  test(
    "of the first version stays as it is, until it asks; then it can go back",
    SLOW,
    async () => {
      await start({ tls: { enabled: false } });
      await untilReady("Off");
      await world.stopOperators();
      const pods = podUids();
      world.apply({ tls: {} });
      const before = { ...status() };
      delete before.tls;
      world.server.patch("ensembles", world.ensemble(), { status: before });
      world.startOperator();
      await untilReady("Off");
      await steps(20);
      expect([podUids(), status().tls]).toEqual([pods, undefined]);
      expect(settings()).not.toMatch(/ssl|Unification/);

      world.apply({ tls: { enabled: true } });
      await untilReady();
      const members = world.members();
      expect(members.alive.map((sid) => members.tlsOf(sid).stage).join()).toMatch(
        /^(Required,?)+$/,
      );
      expect([members.plainLearners.size, members.starts]).toEqual([0, 6]);
      world.apply({ tls: { enabled: false } });
      await untilReady("Off");
      expect(JSON.stringify(world.server.all("pods"))).not.toContain("zk-member-tls");
      expect([members.quorumLosses, members.elections]).toEqual([0, 0]);
    },
  );

  test("may change its mind in every stage", SLOW, async () => {
    await start({ tls: { enabled: false } });
    await untilReady("Off");
    const turns = ["Accepting", "Off", "Dialling", "Accepting", "Required", "Dialling", "Required"];
    for (const [index, stage] of turns.entries()) {
      world.apply({ tls: { enabled: index % 2 === 0 } });
      await world.until(() => status().tls?.stage === stage);
    }
    await untilReady();
    expect(world.members().quorumLosses).toBe(0);
  });

  test("with one voter restarts its observers to end their plain links", SLOW, async () => {
    await start({ replicas: 1, observers: 1, tls: { enabled: false } });
    await untilReady("Off");
    world.apply({ tls: { enabled: true } });
    await untilReady();
    expect(world.members().plainLearners.size).toBe(0);
  });

  test("is what a spec with its own TLS keys gets, and it cannot have both", SLOW, async () => {
    await start({ config: { portUnification: "true" } });
    await untilReady("Off");
    world.apply({ tls: { enabled: true } });
    await world.until(() => world.condition("Stalled") === "True/SpecRefused");
  });

  test(
    "that is imported gets it after the old servers have left, without a restart",
    SLOW,
    async () => {
      const bootstrap = { import: { servers: ["a:2181", "b:2181", "c:2181"], takeOver: true } };
      await start({ bootstrap, tls: { enabled: true } }, () => world.members().beginElsewhere(3));
      await world.until(() => status()?.phase === "Running");
      for (const sid of [1, 2, 3]) world.members().stop(sid);
      await untilReady();
      expect(world.members().starts).toBe(3);
    },
  );

  test("keeps its plain pods when its status is lost", SLOW, async () => {
    await start({ tls: { enabled: false } });
    await untilReady("Off");
    await world.stopOperators();
    world.apply({ tls: {} });
    world.server.patch("ensembles", world.ensemble(), { status: {} });
    world.startOperator();
    await untilReady("Off");
    expect(world.members().starts).toBe(3);
  });
});

test.each([
  ["the members", HOSTS, "zk-0.zk-members.default.svc.cluster.local:2181"],
  ["only the Service", HOSTS.slice(1), "zk.default.svc.cluster.local:2281"],
])("the TLS connection string fits a certificate for %s", async (_, hosts, expected) => {
  const spec = { tls: { client: { secretName: "own" } }, service: { client: { port: 2281 } } };
  await start({ ...spec, replicas: 1 }, () => issue("own", hosts));
  await untilReady();
  expect(status().tlsConnectString).toBe(expected);
  expect(entry("configmaps", "zk-connection", "ENSEMBLE_TLS_SERVER")).toBe(expected);
});
