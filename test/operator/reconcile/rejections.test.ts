/**
 * A rejected spec or write blocks only itself.
 * @module-tag slow
 */
import { afterEach, expect, test } from "vitest";
import type { EnsembleStatus } from "../../../src/operator/api/status-schema.ts";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { INVALID_SPECS, rejectInvalid } from "./support/invalid-specs.ts";
import { World } from "./support/world.ts";

const CLAIMS = "persistentvolumeclaims";
const DENIED = { code: 403, reason: "Forbidden", message: "denied by a policy" };

let world: World;

afterEach(() => world.close());

const status = () => world.ensemble()["status"] as EnsembleStatus;
const conditionOf = (type: string) => status().conditions!.find((one) => one.type === type)!;
const until = (type: string, state: string) => world.until(() => world.condition(type) === state);
const setSpec = () => JSON.stringify(world.server.get("statefulsets", "zk")?.["spec"]);

async function form(spec: Json = {}, refuses = rejectInvalid): Promise<void> {
  world = await World.open();
  world.server.refuses = refuses;
  world.apply(spec);
  world.startOperator();
  await until("Ready", "True/AsWanted");
}

async function expectHealing(): Promise<void> {
  const claim = world.server.get(CLAIMS, "data-zk-0")!;
  world.server.patch(CLAIMS, claim, { status: { ...(claim["status"] as Json), phase: "Lost" } });
  await world.until(() => world.events().includes("VolumeDeleted"));
}

async function expectRenewal(): Promise<void> {
  const stores = () => JSON.stringify(world.server.all("secrets").map(({ data }) => data));
  const before = stores();
  world.moveClock(360 * 86_400_000);
  await world.until(() => stores() !== before);
}

test.each(INVALID_SPECS)("the accepted spec outlasts $quote and a restart", async (invalid) => {
  await form();
  const before = setSpec();
  world.apply({ replicas: 5, ...invalid.spec });
  await until("Progressing", `False/${invalid.reason}`);
  expect(conditionOf("Progressing").message).toContain(invalid.quote);
  expect(conditionOf("Ready")).not.toMatchObject({ status: "True", observedGeneration: 2 });
  await world.stopOperators();
  world.server.remove("statefulsets", "zk");
  world.startOperator();
  await world.until(() => setSpec() === before);
  await expectHealing();
  world.members().stuck.add(1).add(2);
  await until("Ready", "False/NoQuorum");
});

test.each([INVALID_SPECS[0], INVALID_SPECS[2], INVALID_SPECS[3]])(
  "members are healed and certificates renewed if $quote predates the upgrade",
  async ({ spec, reason }) => {
    await form();
    await world.stopOperators();
    const before = setSpec();
    const earlier = { ...status(), acceptedSpec: undefined };
    world.server.patch("ensembles", world.ensemble(), { status: earlier, spec });
    world.startOperator();
    await until("Stalled", `True/${reason}`);
    await expectRenewal();
    await expectHealing();
    expect(setSpec()).toBe(before);
  },
);

test("a window with a date is refused before that date", async () => {
  await form();
  world.apply({ upgrades: { window: { schedule: "2999-01-09T02:00:00", minutes: 60 } } });
  await until("Stalled", "True/SpecRefused");
  expect(conditionOf("Stalled").message).toContain("expected a cron expression");
});

test("a pause takes effect beside a rejected change", async () => {
  await form();
  world.apply({ ...INVALID_SPECS[0].spec, paused: true });
  await until("ScaleAllowed", "False/Paused");
});

test.each([403, 500])("a step that fails with %i is quoted, and starves no other", async (code) => {
  await form();
  world.server.refuses = ({ verb, path }) =>
    verb !== "GET" && path.includes("/pods/") ? { ...DENIED, code } : null;
  world.apply({ version: "2.0.0" });
  await until("Stalled", "True/ObjectRefused");
  expect(conditionOf("Stalled").message).toBe(DENIED.message);
  await expectRenewal();
  world.server.refuses = () => null;
  await until("Stalled", "False/NotStalled");
});

test("a pod that is gone before its deletion is no failure", async () => {
  await form();
  world.server.refuses = ({ verb }) => (verb === "DELETE" ? { ...DENIED, code: 404 } : null);
  world.apply({ version: "2.0.0" });
  await world.until(() => world.server.count("DELETE") > 2);
  expect(world.condition("Stalled")).toBe("False/NotStalled");
  expect(world.events()).not.toContain("ActionFailed");
});

test("the conditions become Unknown while nothing can be observed", async () => {
  await form();
  world.server.refuses = ({ verb }) => (verb === "GET" ? DENIED : null);
  world.apply({ replicas: 5 });
  await until("Ready", "Unknown/NotObserved");
  expect(world.condition("QuorumAvailable")).toBe("Unknown/NotObserved");
});

test("a new ensemble gets the defaults beside its own settings", async () => {
  await form({ config: { leaderServes: false }, podTemplate: { affinity: { nodeAffinity: {} } } });
  for (const part of ["256Mi", "podAntiAffinity", "nodeAffinity", "not-accepting-clients"]) {
    expect(setSpec()).toContain(part);
  }
});

test("a new storage class restarts nothing, and leaves bound claims alone", async () => {
  await form({ storage: { storageClassName: "slow" } });
  const deleted: string[] = [];
  world.server.onDelete = (plural) => deleted.push(plural);
  world.apply({ storage: { storageClassName: "fast" } });
  await world.until(() => conditionOf("Progressing").message.includes("kubectl ensemble move"));
  expect(setSpec()).toContain("fast");
  expect(deleted).toEqual(["statefulsets", "statefulsets"]);
});

test("a storage class that a policy denies deletes no StatefulSet", async () => {
  await form({}, ({ path, body }) =>
    path.includes("/statefulsets") && JSON.stringify(body).includes("typo") ? DENIED : null,
  );
  world.apply({ storage: { storageClassName: "typo" } });
  await until("Stalled", "True/ObjectRefused");
  expect(world.server.count("DELETE")).toBe(0);
});

test.each([429, 500])("a pod check that fails with %i accepts nothing", async (code) => {
  await form();
  let failures = 0;
  world.server.refuses = (request) =>
    request.verb === "POST" && request.path.endsWith("/jobs") && (failures += 1) === 1
      ? { ...DENIED, code }
      : rejectInvalid(request);
  world.apply(INVALID_SPECS[3].spec);
  await world.until(() => failures > 1 || setSpec().includes("bad key"));
  expect(setSpec()).not.toContain("bad key");
});

test("a denied optional write blocks neither the others nor healing", async () => {
  await form();
  world.server.refuses = ({ path }) => (path.includes("/poddisruptionbudgets") ? DENIED : null);
  world.server.remove("poddisruptionbudgets", "zk");
  world.server.remove("services", "zk");
  await world.until(() => JSON.stringify(status()).includes(DENIED.message));
  await world.until(() => world.server.get("services", "zk") !== undefined);
  await expectHealing();
});
