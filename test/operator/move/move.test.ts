/**
 * What starts, blocks and ends a move, with the real controller and modelled members.
 * @module-tag slow
 */
import { describe, expect, test } from "vitest";
import { parseTenancy } from "../../../src/config/index.ts";
import type { Stored } from "../../kube/support/fake-api-server.ts";
import { textsOf } from "../reconcile/support/team.ts";
import { CERTIFICATE, LOGINS, ModelWorld } from "./support/model-world.ts";
import { USER, argsOf } from "./support/move-site.ts";

const CHOSEN = "chosen-by-the-team";

function openWithOwnPassword(): Promise<ModelWorld> {
  return ModelWorld.open({ passwordSecretName: "own" }, ({ site }) => {
    const labels = { "ensemble.dev/tenant-password": "true" };
    const metadata = { name: "own", namespace: "shop", labels };
    site.server.create("secrets", { metadata, data: { password: btoa(CHOSEN) } });
  });
}

async function whenBlocked(world: ModelWorld, message: string): Promise<void> {
  const { site } = world;
  await world.until(() => site.phase === "MoveBlocked" && site.message.includes(message));
  await world.until(() => world.ensembles.east.admits(site.secret()["password"]!));
  expect(site.server.all("jobs")).toEqual([]);
}

function hasTenant({ site }: ModelWorld, ensemble: string): boolean {
  return parseTenancy(site.fileOf(ensemble)!, "").tenants.some(({ name }) => name === USER);
}

function expectClosed(world: ModelWorld, copy: string, home: string): void {
  const { site } = world;
  expect(site.phase).toBe("MoveBlocked");
  expect(site.message).toContain(`Create the claim again with ${home}/${home}`);
  expect(hasTenant(world, copy)).toBe(false);
}

describe("A move", () => {
  test("leaves the source's data closed, and may return to it", async () => {
    const world = await ModelWorld.open(LOGINS);
    const { site, ensembles } = world;
    const { uid } = site.server.get("secrets", "app-ensemble", "shop")!.metadata;
    site.claim("west");
    await world.whenHome("west");
    await world.pass(5);
    expect(hasTenant(world, "east")).toBe(false);
    expect(ensembles.east.writes).not.toEqual([]);
    expect(ensembles.west.admits(CERTIFICATE)).toBe(true);
    expect(site.fileOf("west")).not.toContain("previousPassword");
    site.claim("east");
    await world.whenHome("east");
    expect(site.server.get("secrets", "app-ensemble", "shop")?.metadata.uid).toBe(uid);
  });

  test("keeps the team's own password, which the target refuses until the switch", async () => {
    const world = await openWithOwnPassword();
    for (const home of ["west", "east"] as const) {
      world.site.claim(home);
      await world.whenHome(home);
      expect(world.site.secret()).toMatchObject({ password: CHOSEN });
      expect(world.site.secret()).not.toHaveProperty("previousPassword");
    }
  });

  test("is not needed by a claim that has never been served", async () => {
    const world = await ModelWorld.open();
    const { site } = world;
    site.server.remove("ensembletenants", "app", "shop");
    await world.pass(5);
    site.claim("misspelt");
    await world.until(() => site.phase === "EnsembleUnavailable");
    site.claim("east");
    await world.whenHome("east");
    expect(site.status.copies).toBeUndefined();
  });

  test("gives its copier only the tenant's logins, and TLS where an ensemble has it", async () => {
    const world = await ModelWorld.open({ clientCertificateSecretName: "client" });
    const { site } = world;
    world.grant("west", {}, { tlsConnectString: "west:2281" });
    const { uid } = site.server.get("ensembles", "west", "west")!.metadata;
    const metadata = { name: "west-ca-bundle", namespace: "west", ownerReferences: [{ uid }] };
    site.server.create("configmaps", { metadata, data: { "ca.crt": "of the west" } });
    site.claim("west");
    await world.whenStep("Stopping");
    const [job] = site.server.all("jobs");
    const { name, namespace } = job!.metadata;
    const login = expect.stringMatching(/^digest:shop\.app:[\da-f]{48}$/u) as unknown;
    expect([namespace, site.secret(name)]).toEqual([
      "shop",
      {
        ...{ "source-auth-file": login, "stopped-auth-file": login, "target-auth-file": login },
        ...{ "control-token-file": expect.any(String) as unknown, "target-tls-ca": "of the west" },
      },
    ]);
    expect(argsOf(job!).join(" ")).toMatch(
      /east:2181\/east\/shop west:2281\/west\/shop .*--target-tls-ca .*--target-tls-cert /u,
    );
    const pod = { automountServiceAccountToken: false, restartPolicy: "Never" };
    expect(job).toMatchObject({ spec: { backoffLimit: 0, template: { spec: pod } } });
    const { ingress, egress } = site.server.get("networkpolicies", name, "shop")!["spec"];
    expect(JSON.stringify(ingress)).toContain("ensemble-system");
    expect(JSON.stringify(egress)).toMatch(/"east".*"west"/u);
  });
});

describe("It is blocked, while the source serves,", () => {
  test.each<[string, (world: ModelWorld) => unknown, string]>([
    ["without a grant", (world) => world.grant("west", null), "have a grant with the namespace"],
    ["by another team's grant", (world) => world.grant("west", { name: "b" }), "have a grant"],
    ["by an Open grant", (world) => world.grant("west", { acl: "Open" }), "Set acl: Enforced"],
    ["by an adopting grant", (world) => world.grant("west", { adopt: true }), "Remove adopt"],
    ["by the quota", (world) => world.grant("west", { quota: { znodes: 1 } }), "allows 1 znodes"],
    ["by a source of 0.6.0", ({ ensembles }) => (ensembles.east.isOld = true), "east has members"],
    ["by a target of 0.6.0", ({ ensembles }) => (ensembles.west.isOld = true), "west has members"],
    ["by a foreign path", ({ ensembles }) => (ensembles.west.isTaken = true), "is not a copy"],
    ["by other data", ({ ensembles }) => ensembles.west.writes.push(-1), "is not a copy"],
    [
      "by a missing client certificate",
      (world) => {
        const tls = {
          enabled: true,
          stage: "Required",
          clientAuthentication: "Need",
          plaintext: false,
        };
        world.grant("west", {}, { tlsConnectString: "west:2281", tls });
      },
      "Set spec.clientCertificateSecretName",
    ],
  ])("%s, until that is solved", async (_, obstruct, message) => {
    const world = await ModelWorld.open();
    const { site, ensembles } = world;
    obstruct(world);
    const before = [...ensembles.west.writes];
    site.claim("west");
    await whenBlocked(world, message);
    expect(ensembles.west.writes).toEqual(before);
    Object.assign(ensembles.west, { isOld: false, isTaken: false, writes: [] });
    ensembles.east.isOld = false;
    world.grant("west", {});
    await world.whenHome("west");
  });

  test("when the target withdraws its grant during the stop", async () => {
    const world = await ModelWorld.open();
    world.site.claim("west");
    await world.whenStep("Stopping");
    world.grant("west", null);
    await whenBlocked(world, "have a grant with the namespace");
  });

  test("after three stops that have timed out", async () => {
    const world = await ModelWorld.open();
    const { site } = world;
    world.canVerify = false;
    site.claim("west");
    for (let count = 1; count <= 3; count++) {
      await world.whenStep("Stopping");
      await world.pass(15);
      await world.restartOperatorAfter(120);
      await world.until(() => site.status.move?.failedStops === count);
      await world.restartOperatorAfter(60);
    }
    await whenBlocked(world, "3 stops have failed");
    expect(site.message).toContain("A znode differs");
    site.claim("east");
    await world.whenHome("east");
  });
});

describe("A stop", () => {
  async function whenStopping(prepare: (world: ModelWorld) => void): Promise<ModelWorld> {
    const world = await ModelWorld.open();
    prepare(world);
    world.site.claim("west");
    await world.whenStep("Stopping");
    return world;
  }

  test.each([
    ["switches when that ends", 150, undefined],
    ["gives up after maxSessionTimeout more", 170, 1],
  ])("that waits only for a session %s", async (_, seconds, failedStops) => {
    const world = await whenStopping((one) => (one.hasSilentHolder = true));
    await world.pass(15);
    await world.restartOperatorAfter(seconds - 20);
    await world.pass(5);
    expect(world.site.status.move?.failedStops).toBe(failedStops);
    world.hasSilentHolder = false;
    await world.whenHome("west");
  });

  test("ends in time although the copier never answers", async () => {
    const world = await whenStopping((one) => (one.canVerify = false));
    world.copiersAnswer = false;
    await world.pass(15);
    await world.hurry(110);
    await world.pass(5);
    expect(world.site.status.move?.message).toContain("the copier does not answer");
    await world.until(() => world.ensembles.east.admits(world.site.secret()["password"]!));
  });

  test("ends as soon as its status can be written again", async () => {
    const world = await whenStopping((one) => (one.canVerify = false));
    const { site } = world;
    await world.pass(15);
    const refusal = { code: 403, reason: "Forbidden", message: "denied" };
    site.server.refuses = ({ path }) => (path.endsWith("/app/status") ? refusal : null);
    await world.hurry(400);
    site.server.refuses = () => null;
    await world.pass(5);
    expect(site.status.move?.failedStops).toBe(1);
  });
});

test("A copier starts only once its target is marked as a copy", async () => {
  const world = await ModelWorld.open();
  world.site.claim("west");
  await world.until(() => world.site.server.all("jobs").length > 0);
  expect(world.ensembles.west.reports().get(1)?.tenants).toMatchObject([{ isCopy: true }]);
});

test("A copier that does not answer is reported only once it has had time to listen", async () => {
  const world = await ModelWorld.open();
  const { site } = world;
  world.startsPods = false;
  site.claim("west");
  await world.whenStep("Copying");
  site.putPod(site.server.all("jobs")[0]!, { running: { startedAt: site.status.move!.since } });
  await world.pass(5);
  expect(site.message).toBe("Move to west/west: Starting the copier");
  await world.restartOperatorAfter(30);
  await world.until(() => site.message.includes("The copier does not answer"));
});

describe("A copier that cannot start blocks it, while the source serves,", () => {
  const refuse = ({ site }: ModelWorld, { metadata: { uid } }: Stored) =>
    site.server.create("events", {
      metadata: { name: "refusal", namespace: "shop" },
      ...{ reason: "FailedCreate", message: "exceeded quota", involvedObject: { uid } },
    });
  const failPull = ({ site }: ModelWorld, job: Stored) =>
    site.putPod(job, { waiting: { reason: "ImagePullBackOff", message: "no such image" } });

  test.each([
    ["Kubernetes rejected the pod: exceeded quota", refuse],
    ["no such image", failPull],
  ])("with: %s", async (message, obstruct) => {
    const world = await ModelWorld.open();
    const { site } = world;
    world.startsPods = false;
    site.claim("west");
    await world.whenStep("Copying");
    await world.pass(3);
    expect(site.phase).toBe("Moving");
    const job = site.server.all("jobs")[0]!;
    obstruct(world, job);
    await world.pass(3);
    expect([site.phase, site.message]).toEqual(["MoveBlocked", `Move to west/west: ${message}`]);
    expect(world.ensembles.east.admits(site.secret()["password"]!)).toBe(true);
    for (const { metadata } of site.server.all("pods"))
      if (metadata.namespace === "shop") site.server.remove("pods", metadata.name, "shop");
    world.startsPods = true;
    await world.whenHome("west");
  });
});

test("A move is blocked while the target refuses a znode", async () => {
  const world = await ModelWorld.open();
  const { site } = world;
  world.refusal = "TTL znodes are disabled at the target";
  site.claim("west");
  await world.until(() => site.phase === "MoveBlocked");
  expect(site.message).toBe(`Move to west/west: ${world.refusal}`);
  expect(world.ensembles.east.admits(site.secret()["password"]!)).toBe(true);
  world.refusal = null;
  await world.whenHome("west");
});

describe("A claim that is created again, without its status,", () => {
  async function recreate(world: ModelWorld, ensemble: string, spec = {}): Promise<void> {
    world.site.server.remove("ensembletenants", "app", "shop");
    await world.pass(5);
    await world.restartOperatorAfter(1);
    world.site.claim(ensemble, spec);
    await world.pass(5);
  }

  test("does not get the stale copy at the source", async () => {
    const world = await ModelWorld.open();
    world.site.claim("west");
    await world.whenHome("west");
    await recreate(world, "east");
    expectClosed(world, "east", "west");
    await recreate(world, "west");
    await world.whenHome("west");
  });

  test("does not get the incomplete copy at the target, until the grant adopts it", async () => {
    const world = await ModelWorld.open();
    const { site } = world;
    world.startsPods = false;
    site.claim("west");
    await world.whenStep("Copying");
    await recreate(world, "west");
    expectClosed(world, "west", "east");
    world.grant("west", null);
    await world.until(() => site.phase === "NotGranted");
    world.grant("west", {});
    await world.until(() => site.phase === "MoveBlocked");
    world.grant("west", { adopt: true });
    await world.until(() => site.phase === "Ready");
  });

  test("needs a new password of its own, also if it was deleted during a stop", async () => {
    const world = await openWithOwnPassword();
    world.site.claim("west");
    await world.until(() => world.site.fileOf("east")?.includes(CHOSEN) === false);
    await recreate(world, "east", { passwordSecretName: "own" });
    expect(world.site.message).toContain("expected a new password");
    expect(world.site.fileOf("east")).not.toContain(CHOSEN);
  });
});

describe("After a restore", () => {
  /** The objects return without their status, and the operator's Secrets do not return. */
  async function restoreObjects(world: ModelWorld, ensemble: string): Promise<void> {
    const { site } = world;
    await site.stopOperator();
    for (const plural of ["ensembles", "ensembletenants", "secrets"])
      for (const { metadata } of site.server.all(plural))
        site.server.remove(plural, metadata.name, metadata.namespace);
    await world.pass(5);
    for (const name of ["east", "west"] as const) world.grant(name, {});
    site.claim(ensemble);
    site.startOperator();
    await world.pass(15);
  }

  /** Returns a function that restores the target's data to the middle of the copy. */
  async function moveWest(world: ModelWorld): Promise<() => void> {
    const { west } = world.ensembles;
    world.site.claim("west");
    await world.until(() => west.writes.length > 0);
    const restore = west.save();
    await world.whenHome("west");
    return restore;
  }

  function expectMarked({ site, ensembles, proofs }: ModelWorld, copy: "east" | "west"): void {
    expect(site.phase).toBe("MoveBlocked");
    expect(site.message).toContain(`${copy}/${copy} has only a stale or incomplete copy`);
    expect([...proofs].filter((one) => ensembles[copy].admits(one))).toEqual([]);
  }

  test("of the running target, the incomplete copy is closed until it is adopted", async () => {
    const world = await ModelWorld.open(LOGINS);
    const { site, ensembles } = world;
    const restoreData = await moveWest(world);
    restoreData();
    await world.hurry(40);
    expectMarked(world, "west");
    world.grant("west", { adopt: true });
    await world.until(() => site.phase === "Ready");
    world.grant("west", {});
    await world.pass(5);
    expect(ensembles.west.admits(site.secret()["password"]!)).toBe(true);
  });

  /** Holds the move at Switching, and returns a function that restores the incomplete copy. */
  async function beginSwitch(world: ModelWorld): Promise<() => void> {
    const { west } = world.ensembles;
    world.site.claim("west");
    await world.until(() => west.writes.length > 0);
    const restore = west.save();
    await world.whenStep("Switching");
    west.silent = 1;
    await world.pass(5);
    return restore;
  }

  const RESTORED = { ensembleUid: "restored" };
  const STAGING = { staging: { ...RESTORED, source: "http://undo", checksum: "sum" } };

  test.each([
    ["has staged it", STAGING],
    ["has lost its quorum", RESTORED],
  ])("during the switch, a target that %s keeps the copy closed", async (_, status) => {
    const world = await ModelWorld.open();
    const { site, ensembles } = world;
    const restoreData = await beginSwitch(world);
    world.grant("west", {}, status);
    await world.pass(5);
    expect(site.status.move?.step).toBe("Switching");
    restoreData();
    expect(ensembles.west.admits(site.secret()["password"]!)).toBe(false);
    world.grant("west", {}, RESTORED);
    ensembles.west.silent = undefined;
    await world.hurry(60);
    expectMarked(world, "west");
    world.grant("west", { adopt: true }, RESTORED);
    await world.until(() => site.phase === "Ready");
    expect(site.status.move).toBeUndefined();
  });

  test("of the target during the switch, the advice leads back to the source", async () => {
    const world = await ModelWorld.open();
    const { site, ensembles } = world;
    const restoreData = await beginSwitch(world);
    world.grant("west", {}, RESTORED);
    await world.pass(5);
    restoreData();
    ensembles.west.silent = undefined;
    await world.hurry(60);
    expect(site.message).toContain("create the claim again on the former Ensemble, with adopt");
    site.server.remove("ensembletenants", "app", "shop");
    await world.pass(5);
    world.grant("east", { adopt: true });
    site.claim("east");
    await world.until(() => site.phase === "Ready");
    const password = site.secret()["password"]!;
    expect([ensembles.east.admits(password), ensembles.west.admits(password)]).toEqual([
      true,
      false,
    ]);
  });

  test("that is cancelled during the switch, the move ends", async () => {
    const world = await ModelWorld.open();
    world.site.claim("west");
    await world.whenStep("Stopping");
    world.grant("west", {}, STAGING);
    await world.until(() => world.site.phase === "MoveBlocked");
    world.grant("west", {});
    await world.whenHome("west");
  });

  test("of the target during the stop, the copy is verified again", async () => {
    const world = await ModelWorld.open();
    const { site } = world;
    site.claim("west");
    await world.whenStep("Stopping");
    world.grant("west", {}, RESTORED);
    await world.until(() => site.status.move?.step !== "Stopping");
    expect(site.status.move).toMatchObject({ step: "Waiting", failures: 1 });
    await world.whenHome("west");
  });

  test("of data from before the switch and objects from after it, it is closed", async () => {
    const world = await ModelWorld.open();
    const restoreData = await moveWest(world);
    restoreData();
    await restoreObjects(world, "west");
    expectMarked(world, "west");
    expect(world.site.secret()).toEqual({});
  });

  test("during the copy, the target stays closed, and the claim may name the source", async () => {
    const world = await ModelWorld.open();
    const { site } = world;
    world.startsPods = false;
    site.claim("west");
    await world.whenStep("Copying");
    await restoreObjects(world, "west");
    expectMarked(world, "west");
    site.claim("east");
    await world.whenHome("east");
    world.startsPods = true;
    site.claim("west");
    await world.whenHome("west");
  });

  test("the target of a finished move serves, and its stale copy stays closed", async () => {
    const world = await ModelWorld.open();
    await moveWest(world);
    await restoreObjects(world, "west");
    await world.whenHome("west");
    await restoreObjects(world, "east");
    expectMarked(world, "east");
  });

  test("data that has blocked a move is no copy", async () => {
    const world = await ModelWorld.open();
    const { site, ensembles } = world;
    ensembles.west.writes.push(-1);
    site.claim("west");
    await whenBlocked(world, "is not a copy");
    await restoreObjects(world, "west");
    expect(site.phase).toBe("Ready");
  });
});

describe("The switch", () => {
  test("publishes the Secret before the target has removed the mark of the copy", async () => {
    const world = await ModelWorld.open({}, (one) => {
      for (const name of ["east", "west"] as const) one.grant(name, { identities: [] });
    });
    const { site, ensembles } = world;
    site.claim("west");
    await world.until(() => site.secret()["ENSEMBLE_SERVER"]!.startsWith("west"));
    const [tenant] = ensembles.west.reports().get(1)!.tenants!;
    expect([site.status.move?.step, tenant?.isCopy]).toEqual(["Switching", true]);
    await world.whenHome("west");
  });

  test("ends if an earlier operator has recorded no verified identity", async () => {
    const world = await ModelWorld.open();
    const { site } = world;
    world.grant("west", {}, { ensembleUid: undefined });
    site.claim("west");
    await world.whenStep("Switching");
    world.grant("west", {});
    await world.whenHome("west");
  });

  test.each(["east", "west"] as const)("waits for a silent member of the %s", async (side) => {
    const world = await ModelWorld.open();
    world.site.claim("west");
    await world.whenStep("Stopping");
    world.ensembles[side].silent = 3;
    await world.pass(10);
    expect(world.site.status.move?.step).toBe("Stopping");
    world.ensembles[side].silent = undefined;
    await world.whenHome("west");
  });

  test("does not happen once the source's grant is withdrawn", async () => {
    const world = await ModelWorld.open();
    const { site } = world;
    site.claim("west");
    await world.whenStep("Stopping");
    world.grant("east", null);
    await world.pass(10);
    expect(site.status).toMatchObject({ ensemble: { name: "east" }, move: { step: "Waiting" } });
    expect([hasTenant(world, "east"), hasTenant(world, "west")]).toEqual([false, false]);
    world.grant("east", {});
    await world.whenHome("west");
  });

  test("does not happen for a deleted claim, whose logins end on both sides", async () => {
    const world = await ModelWorld.open();
    const { site } = world;
    site.claim("west");
    await world.whenStep("Stopping");
    site.server.remove("ensembletenants", "app", "shop");
    await world.pass(10);
    expect([hasTenant(world, "east"), hasTenant(world, "west")]).toEqual([false, false]);
    expect(site.server.all("jobs")).toEqual([]);
    site.claim("east");
    await world.whenHome("east");
  });

  test("finds both sides still held after the operator could not see the claim", async () => {
    const world = await ModelWorld.open();
    const { site } = world;
    site.claim("west");
    await world.until(() => site.status.move?.step === "Stopping" && !world.ensembles.east.holder);
    await site.stopOperator();
    const secrets = () =>
      ["east", "west"].map((one) =>
        textsOf(site.server.get("secrets", `${one}-member-tenants`, one)),
      );
    const before = secrets();
    site.namespaces = ["east", "west"];
    site.startOperator();
    await world.pass(10);
    expect(secrets()).toEqual(before);
    await site.stopOperator();
    site.namespaces = [];
    site.startOperator();
    await world.whenHome("west");
  });
});
