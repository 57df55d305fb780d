/** The worst troubles with backups elsewhere, each as a statement that holds for real servers. */
import { cpSync, readdirSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { ArchiverReport } from "../../src/backup/archiver/archiver-status.ts";
import { FolderStore, createBase, createSource, openArchive } from "../../src/backup/index.ts";
import { Replay } from "../../src/backup/point-in-time/rebuild-tree.ts";
import { nullLogger } from "../../src/base/index.ts";
import { verifyFolders } from "../../src/storage/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { TreeRecovery } from "../../src/tree/index.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { eventually } from "../support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";

const PAIRS = 50;
let ensemble: TestEnsemble;

beforeAll(async () => {
  const purge = { snapCount: 200, "autopurge.purgeInterval": 1, "autopurge.snapRetainCount": 3 };
  ensemble = await TestEnsemble.start(3, { ...FAILOVER, "ensemble.joiners": "true", ...purge });
});

afterAll(() => ensemble.dispose());

test("each of 20 backups under load is a moment of history, alone", async () => {
  const store = new FolderStore(temporaryFolder());
  const client = await connect(ensemble.connectString());
  for (let pair = 0; pair < PAIRS; pair++) {
    for (const side of ["l", "r"]) await client.create(`/${side}${pair}`, "-1");
  }
  let isStopped = false;
  const write = async (): Promise<number> => {
    let value = 0;
    for (; !isStopped; value++) {
      const data = String(value);
      await client.multi([
        { type: "setData", path: `/l${value % PAIRS}`, data },
        { type: "setData", path: `/r${value % PAIRS}`, data },
      ]);
    }
    return value;
  };
  const writing = write();
  for (let count = 0; count < 20; count++) {
    const source = createSource({ servers: ensemble.connectString(), sid: BigInt(900 + count) });
    await createBase({ store, name: "demo", source, clock: systemTimers });
  }
  isStopped = true;
  expect(await writing).toBeGreaterThan(100);
  await client.close();
  const { bases } = await openArchive(store, "demo");
  expect(bases).toHaveLength(20);
  for (const base of bases) {
    // This also compares the digest after the last transaction.
    const { tree } = await Replay.begin({ store }, base);
    const valuesOf = (side: string): (string | undefined)[] =>
      Array.from({ length: PAIRS }, (_, pair) => tree.getNode(`/${side}${pair}`)?.data?.toString());
    expect(valuesOf("l")).toEqual(valuesOf("r"));
  }
});

test("an archiver that was away for too long names the gap, and a new base follows", async () => {
  const folder = temporaryFolder();
  const archive = (): CommandRun => {
    const options = ["-s", ensemble.connectString(), "--id", "950", "--health-port", "0"];
    return new CommandRun(folder, "backup", "archive", "archive", ...options);
  };
  const first = archive();
  await first.match(/^Archiving /mu);
  first.child.kill("SIGKILL");
  await first.exit;
  const client = await connect(ensemble.connectString());
  for (let count = 0; count < 3000; count++) await client.setData("/l0", String(count));
  await client.close();
  const second = archive();
  const [, url = ""] = await second.match(/^Status: (\S+)$/mu);
  await second.match(/^Base backup of /mu);
  const report = async (): Promise<ArchiverReport> =>
    (await (await fetch(url)).json()) as ArchiverReport;
  await eventually("the status names the gap", async () => (await report()).gaps.length === 1);
  const [gap] = (await report()).gaps;
  const [warning] = await second.match(/^warning: .* has a gap: .* can be restored$/mu);
  for (const time of [gap!.from, gap!.to]) expect(warning).toContain(time);
  const verify = new CommandRun(folder, "backup", "verify", "archive");
  expect(await verify.exit).toBe(0);
  expect(verify.output).toContain(warning);
  const middle = new Date((Date.parse(gap!.from) + Date.parse(gap!.to)) / 2).toISOString();
  const restore = new CommandRun(folder, "restore", "archive", "data", "--time", middle);
  expect(await restore.exit).toBe(1);
  expect(restore.output).toContain(gap!.from);
  expect(restore.output).toContain(gap!.to);
  expect(readdirSync(folder)).not.toContain("data");
});

test("an archiver gives up a leader that hangs, long before a minute has passed", async () => {
  const options = ["-s", ensemble.connectString()];
  const archiver = new CommandRun(temporaryFolder(), "backup", "archive", "archive", ...options);
  await archiver.match(/^Archiving /mu);
  // It learns the tick from the first PINGs.
  await sleep(3000);
  const leader = await ensemble.whenLed();
  await ensemble.pause(leader);
  try {
    const [, seconds] = await archiver.match(/sent nothing for (\d+) s/u);
    expect(Number(seconds)).toBeLessThan(60);
    await archiver.match(/sent nothing[^]*^Archiving /mu);
  } finally {
    ensemble.resume(leader);
  }
  await ensemble.whenServing();
});

test("restored data survives a kill of all servers right after their start", async () => {
  const folder = temporaryFolder();
  const base = ["backup", "create", "archive", "-s", ensemble.connectString(), "--id", "960"];
  expect(await new CommandRun(folder, ...base).exit).toBe(0);
  const restore = new CommandRun(folder, "restore", "archive", "data");
  expect(await restore.exit, restore.output).toBe(0);
  const digestOf = async (dataDir: string): Promise<bigint> => {
    const recovery = new TreeRecovery();
    await verifyFolders({ dataDir, dataLogDir: dataDir, logger: nullLogger }, recovery);
    return recovery.tree.digest;
  };
  const restored = await digestOf(path.join(folder, "data"));
  await ensemble.kill(ensemble.ids);
  await ensemble.wipe(ensemble.ids);
  for (const id of ensemble.ids) {
    const data = path.join(ensemble.member(id).dataFolder, "version-2");
    cpSync(path.join(folder, "data", "version-2"), data, { recursive: true });
    await ensemble.startServer(id);
  }
  await ensemble.whenServing();
  await ensemble.kill(ensemble.ids);
  for (const id of ensemble.ids) {
    expect(await digestOf(ensemble.member(id).dataFolder)).toBe(restored);
    await ensemble.startServer(id);
  }
  await ensemble.whenServing();
});

test("with --wait, a backup outlasts a time in which no server accepts a session", async () => {
  const pair = await TestEnsemble.start(2, { "ensemble.joiners": "true" });
  onTestFinished(() => pair.dispose());
  await pair.kill(2);
  const folder = temporaryFolder();
  const create = (...flags: string[]) =>
    new CommandRun(folder, "backup", "create", "archive", "-s", pair.connectString(), ...flags);
  const waiting = create("--wait", "3m");
  // This one starts later, so by its end the other has failed once too.
  await sleep(1000);
  expect(await create().exit).toBe(4);
  await pair.start("ensemble", 2);
  expect(await waiting.exit, waiting.output).toBe(0);
  expect(waiting.output).toContain("Retrying for up to");
});
