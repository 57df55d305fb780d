/**
 * The members' part in a restore, without Kubernetes: they stage the data while they serve, and
 * switch to it in their own processes. The test plays the operator.
 */
import { randomBytes } from "node:crypto";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  describeOffer,
  fixedOffer,
  offerRestored,
  portOf,
  type Offer,
} from "../../src/backup/index.ts";
import { askAdminJson } from "../support/clients/admin-client.ts";
import { form, layOutPods } from "../support/ensemble/pods.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";

const ALL = [1, 2, 3];
const ROLES = { 1: "participant", 2: "participant", 3: "participant" } as const;
const NEW = "5f1f3b9a-0000-4000-8000-000000000002";

/** Starts three members whose `/value` is "later", and offers the moment when it was "earlier". */
async function prepare(settings: Record<string, string> = {}, footprintBytes = 0) {
  const { pods, configMap } = await layOutPods(3);
  configMap.settings = settings;
  await form({ pods, configMap }, ALL);
  const client = await pods.client(ALL);
  await client.create("/value", "earlier");
  const folder = temporaryFolder();
  for (const words of [
    ["backup", "create", "archive", "--allow-plaintext", "-s", pods.connectString()],
    ["restore", "archive", "restored"],
  ]) {
    const run = new CommandRun(folder, ...words);
    expect(await run.exit, run.output).toBe(0);
  }
  await client.setData("/value", "later");
  const restored = { zxid: 1n, timeMs: 0, nodeCount: 1, warnings: [] };
  const dataDir = path.join(folder, "restored");
  const data = await describeOffer({ dataDir, restored, footprintBytes, archive: "a" });
  const server = await offerRestored(fixedOffer(data), "t", 0);
  const withdraw = (): void => server.close().closeAllConnections();
  onTestFinished(withdraw);
  const source = `http://127.0.0.1:${portOf(server)}/t/`;
  const { checksum } = (await (await fetch(source)).json()) as Offer;
  const lostUid = configMap.ensembleUid;
  const stateOf = (id: number) =>
    askAdminJson(pods.member(id).ports.admin, "/commands/member_state").catch(() => null);
  const stagedOf = async (id: number) =>
    (await stateOf(id))?.["staged_restore"] as { is_whole: boolean; problem: string } | null;
  return {
    ...{ pods, configMap, client, withdraw, stagedOf },
    extras: (id: number) =>
      readdirSync(pods.member(id).dataFolder).filter((name) => /^(restor|before)/u.test(name)),
    order: (ids: number[], sum = checksum, uid = NEW) =>
      configMap.order(ids, { staging: `ensembleUid=${uid}\nsource=${source}\nchecksum=${sum}\n` }),
    whenStaged: async (ids: number[]) => {
      for (const id of ids) {
        await eventually(`${id} has the data`, async () => (await stagedOf(id))?.is_whole === true);
      }
    },
    switchOver: async (id: number) => {
      configMap.order([id], { recovery: `lostUid=${lostUid}\n`, switch: "epoch=5\n" });
      configMap.ensembleUid = NEW;
      configMap.write([id], ROLES);
      configMap.order([id], { staging: null });
    },
    whenSwitched: async (id: number) => {
      const isNew = async () => (await stateOf(id))?.["ensemble_id"] === NEW;
      // A switch is a stop and a start, so it has the time of a start.
      await eventually(`${id} has switched`, isNew).catch((cause: unknown) => {
        const log = JSON.stringify(pods.log(id).slice(-12), null, 1);
        throw new Error(`Member ${id} has not switched. Its log ends with ${log}`, { cause });
      });
    },
    valueAt: async (id: number) => {
      await pods.whenServing(id);
      return (await (await pods.client(id)).getData("/value")).data?.toString();
    },
  };
}

test("members serve while they stage, and keep nothing of a cancelled restore", async () => {
  const { configMap, client, order, whenStaged, stagedOf, extras } = await prepare();
  order([1], "wrong", "first");
  await eventually("it says why", async () => Boolean((await stagedOf(1))?.problem));
  expect((await stagedOf(1))?.problem).toContain("the offered data has changed");
  order(ALL);
  await whenStaged(ALL);
  expect(extras(1)).toEqual([`restored-${NEW}`]);
  configMap.order(ALL, { staging: null });
  await eventually("the data is gone", () => ALL.every((id) => extras(id).length === 0));
  expect(await stagedOf(1)).toBeNull();
  expect((await client.getData("/value")).data?.toString()).toBe("later");
});

test("data that would not fit into a member's memory is not staged", async () => {
  const { order, stagedOf, extras } = await prepare({}, 2 ** 50);
  order([1]);
  await eventually("it says why", async () => Boolean((await stagedOf(1))?.problem));
  expect((await stagedOf(1))?.problem).toContain("Raise spec.resources.limits.memory");
  expect(extras(1)).toEqual([]);
});

test("members switch one by one without their source, and the majority decides", async () => {
  const { pods, order, whenStaged, withdraw, extras, ...steps } = await prepare();
  const { switchOver, whenSwitched, valueAt } = steps;
  order(ALL);
  await whenStaged(ALL);
  withdraw();
  const leader = await pods.whenLed(ALL);
  const [second = 0, third = 0] = ALL.filter((id) => id !== leader);
  await switchOver(leader);
  await whenSwitched(leader);
  await pods.whenLed([second, third]);
  expect(await valueAt(second)).toBe("later");
  expect(await pods.mode(leader)).toBeUndefined();

  await switchOver(second);
  await whenSwitched(second);
  expect(await valueAt(leader)).toBe("earlier");
  expect(await pods.mode(third)).toBeUndefined();
  await (await pods.client([leader, second])).setData("/value", "newest");
  await switchOver(third);
  await whenSwitched(third);
  expect(await valueAt(third)).toBe("newest");
  for (const id of ALL) expect(extras(id)).toEqual([`before-${NEW}`]);
});

test("a dead member holds up no switch, and the data is encrypted from the start", async () => {
  const keyFile = path.join(temporaryFolder(), "keys");
  writeFileSync(keyFile, `${randomBytes(32).toString("base64")}\n`, { mode: 0o600 });
  const { pods, order, whenStaged, ...steps } = await prepare({
    "ensemble.encryption.keyFile": keyFile,
  });
  const { switchOver, whenSwitched, valueAt } = steps;
  await pods.kill(3);
  order([1, 2]);
  await whenStaged([1, 2]);
  const staged = path.join(pods.member(1).dataFolder, `restored-${NEW}`);
  for (const name of readdirSync(staged)) {
    expect(readFileSync(path.join(staged, name), "latin1")).not.toContain("earlier");
  }
  // One of the two misses the order, and follows it at its next start.
  await pods.kill(2);
  for (const id of ALL) await switchOver(id);
  await pods.startServer(2);
  await whenSwitched(1);
  expect(await valueAt(1)).toBe("earlier");
  await pods.startServer(3);
  expect(await valueAt(3)).toBe("earlier");
});

test("a member that could not start again is not ready for the switch", async () => {
  const keyFile = path.join(temporaryFolder(), "keys");
  const key = randomBytes(32).toString("base64");
  writeFileSync(keyFile, key);
  const { order, whenStaged, stagedOf } = await prepare({ "ensemble.encryption.keyFile": keyFile });
  writeFileSync(keyFile, randomBytes(32).toString("base64"));
  order([1]);
  await eventually("it says why", async () => Boolean((await stagedOf(1))?.problem));
  expect((await stagedOf(1))?.problem).toContain("it needs the key");
  writeFileSync(keyFile, key);
  await whenStaged([1]);
  expect(await stagedOf(1)).toMatchObject({ problem: null });
});
