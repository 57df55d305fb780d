/**
 * What silent members and idle tenants cost, with the real controllers and simulated members.
 * @module-tag slow
 */
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { WORKERS_MAX } from "../../../src/operator/reconcile/controller.ts";
import { openBackupWorld } from "./support/backup-world.ts";
import { Team, grantOf } from "./support/team.ts";
import { World } from "./support/world.ts";

const PLAIN = { tls: { enabled: false } };

const namesOf = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${index}`);

async function open() {
  const world = await World.open();
  onTestFinished(() => world.close());
  world.hasTenants = true;
  const pass = async (seconds: number): Promise<void> => {
    for (let step = 0; step < seconds * 5; step += 1) await world.step();
  };
  return {
    world,
    pass,
    whenReady: (...names: string[]) =>
      world.until(() => names.every((name) => world.condition("Ready", name) === "True/AsWanted")),
    /** Returns the calls, apart from watches, in so many seconds. */
    callsIn: async (seconds: number): Promise<string[]> => {
      const from = world.server.requests.length;
      await pass(seconds);
      const calls = world.server.requests.slice(from).filter(({ verb }) => verb !== "WATCH");
      return calls.map(({ verb, path }) => `${verb} ${path}`);
    },
  };
}

async function openWithTeams(count: number) {
  const rig = await open();
  const namespaces = namesOf("team-", count);
  const teams = namespaces.map((namespace) => new Team(rig.world, namespace));
  const tenants = [...namespaces, "late"].map((namespace) => grantOf(namespace));
  rig.world.apply({ ...PLAIN, tenancy: { tenants } });
  for (const team of teams) team.claim();
  rig.world.startOperator();
  for (const team of teams) await team.when("Ready");
  await rig.whenReady("zk");
  await rig.pass(10);
  return { ...rig, teams, late: new Team(rig.world, "late") };
}

test("more silent ensembles than workers hold up no other ensemble or claim", async () => {
  const { world, whenReady } = await open();
  const silent = namesOf("silent", WORKERS_MAX + 1);
  for (const name of silent) world.apply({ ...PLAIN, replicas: 1, tenancy: {} }, name);
  let waiting = 0;
  world.beforeReports = async ({ ensemble, members }, signal) => {
    if (ensemble.metadata.name === "zk" || members.length === 0) return;
    waiting += 1;
    if (!signal.aborted) await once(signal, "abort");
  };
  world.startOperator();
  // One request of each controller for each ensemble.
  await world.until(() => waiting === 2 * silent.length);
  const shop = new Team(world, "shop");
  world.apply({ ...PLAIN, tenancy: { tenants: [grantOf("shop")] } });
  shop.claim();
  await whenReady("zk");
  await shop.when("Ready");
  expect(waiting).toBe(2 * silent.length);
});

test("more silent archivers than workers hold up no other schedule", async () => {
  const { world, backups, create, want, whenPhase } = await openBackupWorld();
  const { ask } = backups;
  const release = Promise.withResolvers<null>();
  const waiting = new Set<string>();
  backups.ask = async (pod, ...request) => {
    if (pod?.metadata.name.startsWith("silent") === true) {
      waiting.add(pod.metadata.name);
      await release.promise;
    }
    return ask(pod, ...request);
  };
  try {
    want();
    for (const name of namesOf("silent", 5)) {
      create("EnsembleBackupStore", name, { s3: { bucket: name } });
      create("EnsembleBackupSchedule", name, { store: name });
    }
    world.startOperator();
    await world.until(() => waiting.size === 5);
    create("EnsembleBackupSchedule");
    await whenPhase("backupschedule", "zk", "Archiving");
    expect(waiting.size).toBe(5);
  } finally {
    release.resolve(null);
  }
});

test("an edit is applied in a hurry, but no pod is deleted in one", async () => {
  const { world, whenReady } = await open();
  world.hasTenants = false;
  world.apply(PLAIN);
  world.startOperator();
  await whenReady("zk");
  let mayHurry = false;
  world.beforeReports = ({ hurry }) => Promise.resolve(void (mayHurry = hurry !== undefined));
  const hurried = { applies: new Set<boolean>(), deletions: [] as boolean[] };
  world.server.onDelete = () => void hurried.deletions.push(mayHurry);
  world.server.refuses = ({ verb, path, query }) => {
    const isApply = verb === "PATCH" && path.includes("/statefulsets/") && !query.has("dryRun");
    if (isApply) hurried.applies.add(mayHurry);
    return null;
  };
  world.apply({ config: { tickTime: 1000 } });
  await world.until(() => world.members().starts === 6);
  await whenReady("zk");
  expect(hurried).toEqual({ applies: new Set([true]), deletions: [false, false, false] });
  expect(world.members().quorumLosses).toBe(0);
});

test("a leader that is too slow for a hurry does not count as a lost quorum", async () => {
  const { world, pass, whenReady } = await open();
  world.hasTenants = false;
  world.apply(PLAIN);
  world.startOperator();
  await whenReady("zk");
  const { silent, leader } = world.members();
  world.beforeReports = ({ hurry }) => {
    if (hurry?.aborted === true) silent.add(leader!);
    else silent.clear();
    return Promise.resolve();
  };
  const seen = new Set<string>();
  const metadata = { ...world.ensemble().metadata, annotations: { edited: "1" } };
  world.server.patch("ensembles", world.ensemble(), { metadata });
  for (let second = 0; second < 10; second += 1) {
    await pass(1);
    seen.add(world.condition("Ready"));
  }
  expect(seen).toEqual(new Set(["True/AsWanted"]));
});

test("a restarted operator lists volumes once for all ensembles", async () => {
  const { world, whenReady, callsIn } = await open();
  const names = namesOf("zk", 3);
  for (const name of names) world.apply({ ...PLAIN, replicas: 1 }, name);
  world.startOperator();
  await whenReady(...names);
  await world.upgradeOperator(world.image);
  const lists = (await callsIn(20)).filter((call) => call.endsWith("/persistentvolumes"));
  expect(lists).toHaveLength(1);
});

test("after a restart, an edit does not wait for the unchanged ensembles", async () => {
  const { world, whenReady, pass } = await open();
  const names = namesOf("zk", 4 * WORKERS_MAX);
  for (const name of names) world.apply({ ...PLAIN, replicas: 1 }, name);
  world.startOperator();
  await whenReady(...names);
  await world.stopOperators();
  const [during, after] = names.slice(-2) as [string, string];
  const edit = (name: string) => world.apply({ progressDeadlineSeconds: 900 }, name);
  edit(during);
  const asked = new Set<string>();
  world.beforeReports = ({ ensemble }) => {
    if (asked.size === 0) edit(after);
    return Promise.resolve(void asked.add(ensemble.metadata.name));
  };
  world.startOperator();
  await pass(5);
  expect([...asked].slice(0, 3 * WORKERS_MAX)).toEqual(expect.arrayContaining([during, after]));
});

test("idle tenants cost no call, and a refused claim adds only its own", async () => {
  const { late, callsIn, pass } = await openWithTeams(30);
  expect(await callsIn(60)).toEqual([]);
  late.claim({ passwordSecretName: "missing" });
  await late.when("Refused");
  await pass(10);
  expect((await callsIn(60)).filter((call) => !call.includes("/namespaces/late/"))).toEqual([]);
});

test("a new claim lists only the claims in granted namespaces", async () => {
  const { world, late } = await openWithTeams(1);
  const from = world.server.requests.length;
  late.claim();
  await late.when("Ready");
  const lists = world.server.requests.slice(from).filter(({ verb }) => verb === "LIST");
  expect(new Set(lists.map(({ path }) => path.split("/").slice(-2).join("/")))).toEqual(
    new Set(["team-0/ensembletenants", "late/ensembletenants"]),
  );
});

test("between its turns, an idle ensemble of a large fleet only has its members asked", async () => {
  const { world, pass, whenReady } = await open();
  world.hasTenants = false;
  // Each counts for the length of a round, and costs no more than its refusal.
  for (const name of namesOf("refused", 90)) world.apply({ replicas: "none" }, name);
  world.apply(PLAIN);
  world.startOperator();
  await whenReady("zk");
  await pass(1);
  // Only the requests of a reconcile lack the members' client port.
  const polls = { checks: 0, reconciles: 0 };
  world.beforeReports = ({ clientPort }) =>
    Promise.resolve(void (polls[clientPort === undefined ? "reconciles" : "checks"] += 1));
  await pass(235);
  expect(polls.checks + polls.reconciles).toBe(15);
  expect(polls.reconciles).toBeOneOf([1, 2]);
  const members = world.members();
  const follower = members.leader === 1 ? 2 : 1;
  members.alerts = { [follower]: [{ alert: "EnsembleDiskFull", isFault: true }] };
  await pass(32);
  expect(world.condition("Healthy")).toMatch(/^False/u);
  members.silent.add(members.leader!);
  await pass(17);
  expect(world.condition("Ready")).not.toBe("True/AsWanted");
});

test("among 500 ensembles, an idle one has its members asked every 40 s", async () => {
  const { world, pass, whenReady } = await open();
  world.hasTenants = false;
  for (const name of namesOf("refused", 499)) world.apply({ replicas: "none" }, name);
  world.apply(PLAIN);
  world.startOperator();
  await whenReady("zk");
  await pass(20);
  let polls = 0;
  world.beforeReports = () => Promise.resolve(void (polls += 1));
  await pass(240);
  // A turn is followed by a check after 15 s.
  expect(polls).toBeOneOf([5, 6, 7]);
});

test("a silent member causes no reads of Secrets, but a lost Secret returns for a new pod", async () => {
  const { world, pass, whenReady, callsIn } = await open();
  world.apply({});
  world.startOperator();
  await whenReady("zk");
  world.members().silent.add(1);
  await pass(20);
  const reads = (await callsIn(20)).filter((call) => call.includes("/secrets/"));
  expect(reads).toEqual([]);
  world.cluster.nodeOf = () => null;
  world.server.remove("secrets", "zk-member-tls");
  world.server.remove("pods", "zk-0");
  await pass(10);
  expect(world.server.get("secrets", "zk-member-tls")).toBeDefined();
});
