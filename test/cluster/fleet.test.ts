/** Ten ensembles of the previous release meet a broken image, a rollback, and a good image. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { PREVIOUS_RELEASE } from "../../src/base/index.ts";
import type { PodSpec } from "../../src/kube/index.ts";
import { PREVIOUS } from "../promises/support/recordings.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import { EnsembleOnCluster, OPERATOR_NAMESPACE } from "./support/ensemble-on-cluster.ts";
import { removeDefinitions, removeOperator } from "./support/ensemble-on-cluster.ts";
import { eventually } from "./support/eventually.ts";
import { helmUpgrade, prepareRelease } from "./support/helm.ts";
import { buildImage } from "./support/images.ts";
import { apply, get, kubectl, must } from "./support/kubectl.ts";
import { UnderLoad } from "./support/under-load.ts";
import { NEXT_VERSION, VERSION } from "./support/versions.ts";

const NAMESPACE = "fleet";
const PATIENCE_MS = 12 * 60_000;
const SMALL = {
  storage: { size: "100Mi" },
  resources: { requests: { cpu: "1m", memory: "32Mi" } },
};

/** The last two have three voters, so one of them goes first despite its name. */
const fleet = Array.from("abcdefghij").map((name) => new EnsembleOnCluster(NAMESPACE, name));
const [first, second] = fleet.slice(-2) as [EnsembleOnCluster, EnsembleOnCluster];
const backups = new BackupObjects(NAMESPACE);
let load: UnderLoad;

interface Listed {
  metadata: { name: string };
  spec: { template: { spec: PodSpec } };
  status: { upgrade: { reason: string } };
}

const list = async (kind: string) =>
  (await get<{ items: Listed[] }>(`${kind} -n ${NAMESPACE}`)).items;
const templates = async () =>
  Object.fromEntries(
    (await list("statefulsets")).map((set) => [set.metadata.name, set.spec.template]),
  );
const memberUids = async () =>
  (await Promise.all(fleet.map((one) => one.pods()))).flat().map(({ metadata }) => metadata.uid);
const plugin = (...args: string[]) =>
  must(process.execPath, [ENTRY_POINT, "kubectl", "list", "-A", ...args]);
const archiverImage = async () =>
  (await list("deployments"))[0].spec.template.spec.containers[0].image;

async function breakUpgrade(): Promise<void> {
  await helmUpgrade(".", "--set", "image.tag=broken");
  await first.whenReason("Upgraded", "UpgradeFailed");
  for (const one of fleet.filter((other) => other !== first))
    expect(await one.whenReason("Upgraded", "Halted")).toContain("fleet/i has failed");
}

beforeAll(async () => {
  const old = await prepareRelease(PREVIOUS_RELEASE, PREVIOUS);
  await buildImage(
    "test/cluster/broken-version",
    "ensemble:broken",
    "--build-arg",
    `IMAGE=ensemble:${VERSION}`,
  );
  await removeDefinitions();
  await helmUpgrade(old);
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
  for (const [index, one] of fleet.entries())
    await one.want({ ...SMALL, replicas: index < 8 ? 1 : 3 });
  for (const one of fleet) await one.whenReady();
  await backups.storeOnVolume("near");
  await backups.apply("EnsembleBackupSchedule", "j", { ensemble: second.name, store: "near" });
  await backups.whenPhase("ensemblebackupschedule j", "Archiving");
  load = await UnderLoad.start(first.connectString);
}, 20 * 60_000);

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} --ignore-not-found --timeout=280s`);
  await must("helm", ["uninstall", "ensemble-operator", "-n", OPERATOR_NAMESPACE]);
  await removeOperator();
}, PATIENCE_MS);

test(
  "a broken image fails one pod, and a rollback repairs it",
  { timeout: PATIENCE_MS },
  async () => {
    const [before, uids] = [await templates(), await memberUids()];
    await breakUpgrade();
    const countNew = async () => (await memberUids()).filter((uid) => !uids.includes(uid)).length;
    expect(await countNew()).toBe(1);
    const changed = { i: expect.anything(), "i-observers": expect.anything() };
    expect(await templates()).toEqual({ ...before, ...changed });
    expect(await archiverImage()).toBe(`ensemble:${PREVIOUS_RELEASE}`);
    await backups.whenPhase("ensemblebackupschedule j", "Archiving");
    const table = await plugin();
    expect(table).toMatch(/^fleet +i +- +2\/3 +degraded +UpgradeFailed +- +\S+:broken$/mu);
    const halted = table.matchAll(/ (\S+) +\d\/\d +well +Halted +fleet\/i +\S+:broken$/gmu);
    expect(Array.from(halted, ([, version]) => version)).toEqual(Array(9).fill(PREVIOUS_RELEASE));

    await must("helm", ["rollback", "ensemble-operator", "1", "-n", OPERATOR_NAMESPACE, "--wait"]);
    await eventually(
      "the old template is back",
      async () => JSON.stringify(await templates()) === JSON.stringify(before),
    );
    await first.whenReady();
    expect(await countNew()).toBe(1);
  },
);

test(
  "a corrected image reaches the failed ensemble, then four at a time",
  { timeout: PATIENCE_MS },
  async () => {
    await breakUpgrade();
    await helmUpgrade(".", "--set", `image.tag=${VERSION},upgrades.maxConcurrent=4`);
    const most = { before: 0, after: 0 };
    const countUpgraded = async (): Promise<number> => {
      const reasons = (await list("ensembles")).map(({ status }) => status.upgrade.reason);
      const count = (wanted: string) => reasons.filter((reason) => reason === wanted).length;
      const time = count("Upgraded") === 0 ? "before" : "after";
      most[time] = Math.max(most[time], count("Upgrading"));
      return count("Upgraded");
    };
    await expect.poll(countUpgraded, { timeout: PATIENCE_MS, interval: 2000 }).toBe(10);
    expect(most).toEqual({ before: 1, after: 4 });
    const { ensembles } = JSON.parse(await plugin("--json")) as {
      ensembles: Record<string, string>[];
    };
    expect(ensembles.map(({ version, health }) => `${version} ${health}`)).toEqual(
      Array(10).fill(`${VERSION} well`),
    );
    expect(await archiverImage()).toBe(`ensemble:${VERSION}`);
    expect(await load.finish()).toEqual([]);
  },
);

test("deleting the Secret of the previous release replaces the superuser's password", async () => {
  const secret = `secret ${first.name}-admin -n ${NAMESPACE}`;
  const passwordOf = () => kubectl(`get ${secret} -o jsonpath={.data.password}`);
  const [uids, before] = [await memberUids(), await passwordOf()];
  await kubectl(`delete ${secret}`);
  await first.whenReason("PasswordRotated", "Overlap");
  expect(await passwordOf()).not.toBe(before);
  await first.want({ ...SMALL, replicas: 3, superuser: { overlapSeconds: 0 } });
  await first.whenReason("PasswordRotated", "Rotated");
  await first.whenReady();
  expect(await memberUids()).toEqual(uids);
});

test("a wave soaks, and a rollback waits for no window", { timeout: PATIENCE_MS }, async () => {
  const [early, late, ...others] = fleet as [EnsembleOnCluster, EnsembleOnCluster];
  const patch = ({ name }: EnsembleOnCluster, spec: object) =>
    kubectl(`patch ensemble ${name} -n ${NAMESPACE} --type=merge -p ${JSON.stringify({ spec })}`);
  const whenVersion = async (version: string) => {
    const runs = async () => (await early.observe()).status?.version === version;
    await eventually(`${early.name} runs ${version}`, runs);
    return early.whenReason("Upgraded", "Upgraded");
  };
  for (const one of others) await patch(one, { paused: true });
  await patch(late, { upgrades: { wave: 1 } });
  await helmUpgrade(".", "--set", `image.tag=${NEXT_VERSION},upgrades.soakSeconds=3600`);
  await whenVersion(NEXT_VERSION);
  await late.whenReason("Upgraded", "AwaitsSoak");

  const window = { schedule: "@yearly", minutes: 1 };
  await patch(early, { upgrades: { wave: 2, window } });
  await must("helm", ["rollback", "ensemble-operator", "-n", OPERATOR_NAMESPACE, "--wait"]);
  expect(await whenVersion(VERSION)).toContain("The rollback to");
  expect((await late.observe()).status?.version).toBe(VERSION);
});
