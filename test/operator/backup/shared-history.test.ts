/** Tests of schedules that archive one `Ensemble` to one location, on a fake API server. */
import { expect, onTestFinished, test, vi } from "vitest";
import type { EventNote } from "../../../src/kube/index.ts";
import { BackupController } from "../../../src/operator/backup/index.ts";
import * as context from "../../../src/operator/backup/backup-context.ts";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { openFixture } from "../../kube/support/fixture.ts";
import { settle } from "../../support/fake-timers.ts";
import { SLOW } from "../../support/scale.ts";

const SCHEDULES = "ensemblebackupschedules";
const SHORT = { retention: { all: "1d" } };
const SPEC = {
  ...{ ensemble: "zk", store: "main", schedule: "0 2 * * *", timeZone: "UTC" },
  ...{ baseAfter: 1000, suspended: false, retention: {} },
};
const AZURE = { account: "one", container: "backups" };
const STORES = {
  main: { azure: AZURE },
  twin: { azure: { container: "backups", endpoint: "https://one.example" } },
  folder: { azure: { ...AZURE, prefix: "long" } },
  account: { azure: { ...AZURE, account: "two" } },
  endpoint: { azure: { container: "backups", endpoint: "https://two.blob.core.windows.net" } },
};

/** The schedule `short` prunes. `react()` is too short for a poll, so only a watch can act. */
async function open() {
  const fixture = await openFixture();
  const { server, timers } = fixture;
  server.honoursSelectors = true;
  const events: EventNote[] = [];
  const start = (): BackupController => {
    const started = new BackupController({
      ...fixture.dependencies,
      events: { record: (_, note) => void events.push(note) },
      image: "ensemble:1.0.0",
      installation: { namespace: "ensemble-system", consoleNamespaces: [] },
      namespaces: [],
      mayAct: () => true,
      others: { find: () => Promise.resolve(null) },
      wake: () => undefined,
      ask: () => Promise.reject(new Error("silent")),
    });
    started.startCache();
    started.startWork();
    return started;
  };
  const create = (kind: string, name: string, spec: Json, status?: Json): void => {
    const creationTimestamp = new Date(timers.wallMs()).toISOString();
    const metadata = { name, namespace: "default", creationTimestamp };
    const object = { apiVersion: "ensemble.dev/v1", kind, metadata, spec };
    server.create(`${kind.toLowerCase()}s`, { ...object, ...(status && { status }) });
  };
  const pass = async (steps: number, stepMs: number): Promise<void> => {
    for (let step = 0; step < steps; step += 1) {
      await settle();
      timers.advanceSync(stepMs);
    }
  };
  const react = () => pass(15, 100);
  for (const [name, spec] of Object.entries(STORES))
    create("EnsembleBackupStore", name, { ...spec, recipients: [] });
  for (const name of ["zk", "other"])
    create("Ensemble", name, {}, { ensembleUid: `uid-${name}`, phase: "Running" });
  create("EnsembleBackupSchedule", "short", { ...SPEC, ...SHORT });
  let controller = start();
  onTestFinished(async () => {
    await controller.stop();
    await fixture.close();
  });
  await react();
  const site = {
    ...{ server, events, create, pass, react },
    add: (spec: Json) => {
      create("EnsembleBackupSchedule", "long", { ...SPEC, ...spec });
      return react();
    },
    edit: (name: string, spec: Json, plural = SCHEDULES) => {
      const object = server.get(plural, name)!;
      server.patch(plural, object, { spec: { ...(object["spec"] as Json), ...spec } });
      return react();
    },
    restart: async (meanwhile?: () => void) => {
      await controller.stop();
      meanwhile?.();
      controller = start();
      await react();
    },
    archiverOf: (name: string) => JSON.stringify(server.get("deployments", `${name}-archiver`)),
    statusOf: (name: string) => JSON.stringify(server.get(SCHEDULES, name)?.["status"]),
    /** An archiver needs both its retention and its pin file. */
    prunes: (name: string): boolean =>
      site.archiverOf(name).includes('"--keep"') &&
      server.get("configmaps", `${name}-archiver-pins`) !== undefined,
  };
  expect(site.prunes("short")).toBe(true);
  return site;
}

test.each<[string, Json]>([
  ["no retention", {}],
  ["a longer one", { retention: { all: "30d" } }],
  ["more monthly backups", { retention: { all: "1d", monthly: 12 } }],
  ["a second store for the location", { store: "twin" }],
  ["a store that is missing", { store: "later" }],
  ["no archiver for now", { suspended: true }],
])("nothing is pruned beside a schedule with %s", async (_, spec) => {
  const site = await open();
  await site.add(spec);
  expect(site.archiverOf("short")).toContain("--schedule");
  expect(JSON.stringify(site.server.all("deployments"))).not.toContain("--keep");
  const sentence = "Nothing is pruned, because EnsembleBackupSchedule long";
  expect(site.statusOf("short")).toContain(sentence);
  expect(site.events.find(({ note }) => note.includes(sentence))?.type).toBe("Warning");
});

test.each<[string, Json]>([
  ["the same retention", SHORT],
  ["another Ensemble", { ensemble: "other" }],
  ["another prefix", { store: "folder" }],
  ["another account", { store: "account" }],
  ["another account's endpoint", { store: "endpoint" }],
])("an archiver stays as it is beside a schedule with %s", async (_, spec) => {
  const site = await open();
  const before = site.archiverOf("short");
  await site.add(spec);
  expect(site.archiverOf("long")).toContain("--schedule");
  expect([site.archiverOf("short"), site.prunes("short")]).toEqual([before, true]);
  expect(site.statusOf("short") + site.statusOf("long")).not.toContain("Nothing is pruned");
});

test("pruning follows each change of the other schedule and of its store", async () => {
  const site = await open();
  const both = () => ["short", "long"].map(site.prunes);
  await site.add(SHORT);
  await site.edit("long", { retention: { all: "30d" } });
  expect(both()).toEqual([false, false]);
  await site.edit("long", { store: "folder" });
  expect(both()).toEqual([true, true]);
  await site.edit("folder", STORES.main, "ensemblebackupstores");
  expect(both()).toEqual([false, false]);
  site.server.remove(SCHEDULES, "long");
  await site.react();
  expect(site.prunes("short")).toBe(true);
  expect(site.statusOf("short")).not.toContain("Nothing is pruned");
});

test("the archiver of a refused schedule stops pruning too", async () => {
  const site = await open();
  await site.edit("short", { schedule: "at night" });
  expect([site.statusOf("short").includes("Refused"), site.prunes("short")]).toEqual([true, true]);
  await site.add({});
  expect(site.prunes("short")).toBe(false);
  await site.restart();
  expect(site.prunes("short")).toBe(false);
  site.server.remove(SCHEDULES, "long");
  await site.react();
  expect(site.prunes("short")).toBe(true);
});

test("a refused schedule's archiver does not prune by a retention that both have left", async () => {
  const site = await open();
  const longer = { retention: { all: "30d" } };
  await site.add(SHORT);
  await site.edit("short", { ...longer, schedule: "at night" });
  await site.edit("long", longer);
  await site.restart();
  expect(site.archiverOf("short")).toContain('"--keep","1d"');
  expect(["short", "long"].map(site.prunes)).toEqual([false, true]);
  await site.edit("short", { schedule: SPEC.schedule });
  expect(site.archiverOf("short")).toContain('"--keep","30d"');
  expect(["short", "long"].map(site.prunes)).toEqual([true, true]);
});

test.each<[string, Json]>([
  ["store", { store: "folder" }],
  ["Ensemble", { ensemble: "other" }],
])("a refused schedule's archiver has the rivals of its former %s", async (_, spec) => {
  const site = await open();
  await site.edit("short", { ...spec, schedule: "at night" });
  expect(site.prunes("short")).toBe(true);
  await site.add({});
  expect(site.prunes("short")).toBe(false);
});

test("a lone archiver prunes only by the retention that its schedule has now", async () => {
  const site = await open();
  await site.edit("short", { retention: { all: "7d" } });
  expect(site.prunes("short")).toBe(true);
  await site.edit("short", { retention: { all: "30d" }, schedule: "at night" });
  expect(site.prunes("short")).toBe(false);
});

test.each([
  ['{"format":1,"ensemble":"zk","retention":{"all":"1d"},"place":{"kind":"container"}}', true],
  ['{"format":1,"ensemble":"zk","retention":{"all":"1h"},"place":{"kind":"container"}}', false],
  ['{"format":2}', false],
  ["not JSON", false],
])("a refused schedule's archiver with the annotation %s prunes: %s", async (text, prunes) => {
  const site = await open();
  await site.edit("short", { schedule: "at night" });
  const archiver = site.server.get("deployments", "short-archiver")!;
  const annotations = { "ensemble.dev/pruning": text };
  const metadata = { ...(archiver["metadata"] as Json), annotations };
  site.server.patch("deployments", archiver, { metadata });
  await site.restart();
  expect(site.prunes("short")).toBe(prunes);
});

test("a valid edit of the retention keeps the pin file", async () => {
  const site = await open();
  const before = site.server.get("configmaps", "short-archiver-pins");
  await site.edit("short", { retention: { all: "7d" } });
  expect(site.archiverOf("short")).toContain('"--keep","7d"');
  expect(site.server.get("configmaps", "short-archiver-pins")).toEqual(before);
});

test("a refused schedule says why nothing is pruned", async () => {
  const site = await open();
  await site.edit("short", { schedule: "at night" });
  expect(site.statusOf("short")).not.toContain("Nothing is pruned");
  await site.edit("short", { retention: { all: "30d" } });
  expect(site.statusOf("short")).toContain("Nothing is pruned, because the archiver still has");
  await site.add({});
  expect(site.statusOf("short")).toContain("because EnsembleBackupSchedule long");
});

test("the annotation names the store of the arguments, even if the cache has moved on", async () => {
  const site = await open();
  const { findStore } = context;
  const spy = vi
    .spyOn(context, "findStore")
    .mockImplementation((tools, _, namespace) => findStore(tools, "folder", namespace));
  onTestFinished(() => spy.mockRestore());
  await site.edit("short", { baseAfter: 2000 });
  expect(site.archiverOf("short")).toContain(String.raw`\"path\":\"/backups/long/\"`);
});

test("a new operator leaves the archiver without its retention, and is then idle", async () => {
  const site = await open();
  await site.add({});
  const before = site.archiverOf("short");
  await site.restart();
  expect([site.archiverOf("short"), site.prunes("short")]).toEqual([before, false]);
  const count = site.server.requests.length;
  await site.pass(20, 2000);
  const paths = site.server.requests.slice(count).map(({ path }) => path);
  expect(paths.filter((path) => /archiver|schedules\//u.test(path))).toEqual([]);
});

type Site = Awaited<ReturnType<typeof open>>;

function containerOf(archiver: Json | undefined): { args: string[] } {
  const spec = archiver?.["spec"] as { template: { spec: { containers: [{ args: string[] }] } } };
  return spec.template.spec.containers[0];
}

const argsOf = ({ server }: Site) => containerOf(server.get("deployments", "short-archiver")).args;

function change({ server }: Site, plural: string, name: string, parts: Record<string, Json>): void {
  for (const [part, fields] of Object.entries(parts)) {
    const object = server.get(plural, name)!;
    server.patch(plural, object, { [part]: { ...(object[part] as Json), ...fields } });
  }
}

/** Why the operator does not update the archiver of `short`. */
const OBSTACLES: Record<string, (site: Site) => void> = {
  "a refused schedule": (site) => change(site, SCHEDULES, "short", { spec: { schedule: "late" } }),
  "an invalid Ensemble": (site) => change(site, "ensembles", "zk", { spec: { replicas: "many" } }),
  "a missing Ensemble": ({ server }) => server.remove("ensembles", "zk"),
  "members of an old release": (site) =>
    change(site, "ensembles", "zk", { status: { members: [{ id: 1, oldRelease: "0.5.0" }] } }),
};

/** Returns a site whose new operator has found an archiver of 0.6.0, and cannot update it. */
async function openUpgraded(obstacle = "a refused schedule", moreArgs: string[] = []) {
  const site = await open();
  await site.restart(() => {
    const archiver = structuredClone(site.server.get("deployments", "short-archiver")!);
    const { args } = containerOf(archiver);
    args.splice(args.indexOf("--pin-file"), 2, ...moreArgs);
    const metadata = { ...archiver.metadata, annotations: {} };
    site.server.patch("deployments", archiver, { metadata });
    site.server.remove("configmaps", "short-archiver-pins");
    OBSTACLES[obstacle]!(site);
  });
  return site;
}

test.each(Object.keys(OBSTACLES))(
  "despite %s, an archiver of 0.6.0 loses its retention beside a rival, and nothing else",
  SLOW,
  async (obstacle) => {
    const site = await openUpgraded(obstacle);
    const before = argsOf(site);
    expect(before.slice(-2)).toEqual(["--keep", "1d"]);
    expect(site.statusOf("short")).not.toContain("pruned");
    await site.add({ retention: { all: "30d" } });
    expect(argsOf(site)).toEqual(before.slice(0, -2));
    expect(site.statusOf("short")).toContain("Nothing is pruned until the archiver is updated");
  },
);

test.each<[string, Json]>([
  ["the same retention", SHORT],
  ["another Ensemble", { ensemble: "other" }],
  ["another prefix", { store: "folder" }],
])("an archiver of 0.6.0 stays as it is beside a schedule with %s", SLOW, async (_, spec) => {
  const site = await openUpgraded();
  const before = site.archiverOf("short");
  await site.add(spec);
  expect(site.archiverOf("short")).toBe(before);
});

test.each<[string, Json, Json | null]>([
  ["a longer retention", { retention: { all: "30d" } }, null],
  ["no retention", { retention: {} }, null],
  ["a rival in its former store", { store: "folder" }, {}],
  ["a rival for its former Ensemble", { ensemble: "other" }, {}],
])("an archiver of 0.6.0 stops pruning if its schedule has %s", SLOW, async (_, edit, rival) => {
  const site = await openUpgraded();
  await site.edit("short", edit);
  if (rival !== null) await site.add(rival);
  expect(argsOf(site)).not.toContain("--keep");
});

test("an archiver of 0.6.0 does not expire a history that its schedule no longer names", async () => {
  const site = await openUpgraded("a refused schedule", ["--former", "uid-earlier"]);
  expect(argsOf(site).join(" ")).not.toMatch(/--keep|--former|uid-earlier/u);
});

test.each([
  ["a refused schedule", "main", false],
  ["a missing Ensemble", "main", false],
  ["a refused schedule", "folder", true],
])(
  "with %s and a backup in %s, an archiver of 0.6.0 prunes: %s",
  SLOW,
  async (cause, store, prunes) => {
    const site = await openUpgraded(cause);
    const status = { phase: "Complete", archive: "uid-zk", zxid: "0x100000004" };
    site.create("EnsembleBackup", "first", { ensemble: "zk", store, deadlineSeconds: 60 }, status);
    await site.react();
    expect(argsOf(site).includes("--keep")).toBe(prunes);
  },
);

test("a schedule warns while its archiver of 0.6.0 cannot be stopped, and recovers", async () => {
  const site = await openUpgraded();
  const refusal = { code: 403, reason: "Forbidden", message: "not today" };
  site.server.refuses = ({ path }) => (path.endsWith("/short-archiver") ? refusal : null);
  await site.add({});
  expect(site.statusOf("short")).toMatch(/Backups may be pruned.*not today/u);
  site.server.refuses = () => null;
  await site.pass(12, 1000);
  expect(argsOf(site)).not.toContain("--keep");
  site.server.remove(SCHEDULES, "long");
  await site.edit("short", { schedule: SPEC.schedule });
  expect(site.prunes("short")).toBe(true);
});

test.each([
  ["/backups", false],
  ["/other", true],
])("beside a PVC on the export %s, an NFS store is pruned: %s", async (path, prunes) => {
  const site = await open();
  const nfs = { server: "nas", path: "/backups" };
  const metadata = { name: "claim", namespace: "default" };
  const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata };
  site.server.create("persistentvolumeclaims", { ...claim, spec: { volumeName: "share" } });
  site.server.create("persistentvolumes", {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "share", namespace: "" },
    spec: { nfs: { ...nfs, path } },
  });
  site.create("EnsembleBackupStore", "export", { nfs, recipients: [] });
  site.create("EnsembleBackupStore", "claim", { volume: { claimName: "claim" }, recipients: [] });
  await site.edit("short", { store: "export" });
  await site.add({ store: "claim", retention: { all: "30d" } });
  await site.react();
  expect(["short", "long"].map(site.prunes)).toEqual([prunes, prunes]);
});
