/**
 * `ensemble recover` from end to end. Two of three servers lose their disks permanently, and the
 * third becomes an ensemble of its own. The others join it with empty disks and become voters
 * again.
 */
import {
  appendFileSync,
  chmodSync,
  readFileSync,
  readdirSync,
  statSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { askServer } from "../../src/admin/index.ts";
import { parseVolumeRecord, type VolumeRecord } from "../../src/wire/index.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { connect } from "../support/strict-client.ts";
import { dumpTree, formatDump } from "../support/checks/tree-dump.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { eventually } from "../support/eventually.ts";
import { CommandRun } from "./support/command-run.ts";

test("recover refuses beside members without a leader, unless their disks are empty", async () => {
  const group = await TestEnsemble.start(3);
  onTestFinished(() => group.dispose());
  const leader = await group.whenLed();
  const [one = 0, other = 0] = group.ids.filter((id) => id !== leader);
  // Only with their client ports can the command ask the others.
  const { zooCfgPath, folder } = group.member(leader);
  const settings = readFileSync(zooCfgPath, "utf8").replaceAll(/^server\..*\n/gmu, "");
  const lines = group.members.map(
    ({ id, host, ports }) => `${group.serverLine(id).split(";")[0]};${host}:${ports.client}\n`,
  );
  writeFileSync(zooCfgPath, settings.replaceAll(/^clientPort.*\n/gmu, "") + lines.join(""));
  const recover = async (): Promise<string> => {
    const run = new CommandRun(folder, "recover", zooCfgPath, "--accept-data-loss");
    await run.exit;
    return run.output;
  };
  await group.kill(leader);
  expect(await recover()).toMatch(/are in service|may elect a leader/u);
  await group.kill(one);
  await eventually("it has no leader", async () => (await group.mode(other)) === undefined);
  expect(await recover()).toContain(`may elect a leader: ${other}.`);

  await group.kill(other);
  await group.wipe([one, other]);
  for (const id of [one, other]) await group.startServer(id);
  for (const id of [one, other]) {
    const { host, ports } = group.member(id);
    await eventually("it reports its disk", async () => {
      const answer = await askServer({ host, port: ports.client });
      return answer.ok && answer.value.volumeState === "empty";
    });
  }
  expect(await recover()).toContain("is the only voter now");
});

describe("ensemble recover", () => {
  let ensemble: TestEnsemble;

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(3, { "ensemble.bootstrap": "explicit" });
  });

  afterAll(() => ensemble.dispose());

  const recover = (id: number, ...flags: string[]) => {
    const { zooCfgPath, folder } = ensemble.member(id);
    const args = [ENTRY_POINT, "recover", zooCfgPath, ...flags];
    return runCommand(process.execPath, args, { cwd: folder, allowFailure: true });
  };

  const read = async (node: string, ids: readonly number[]): Promise<string | undefined> => {
    const client = await connect(ensemble.connectString(ids));
    const { data } = await client.getData(node);
    await client.close();
    return data?.toString();
  };

  test("refuses a running server, one beside a leader, and one without data", async () => {
    const running = await recover(1, "--accept-data-loss");
    expect(running.exitCode).toBe(1);
    expect(running.stderr).toContain("another server is running on it");
    await ensemble.kill(3);
    await ensemble.whenServing([1, 2]);
    expect((await recover(3)).stderr).toMatch(/are open: 1, 2\. .* needs no recovery/u);
    const config = readFileSync(ensemble.member(3).zooCfgPath);
    expect(await recover(3, "--accept-data-loss")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("are open: 1, 2"),
    });
    expect(readFileSync(ensemble.member(3).zooCfgPath)).toEqual(config);
    await ensemble.wipe(3);
    expect((await recover(3, "--accept-data-loss")).exitCode).toBe(1);
    await ensemble.startServer(3);
    await ensemble.whenServing();
  });

  test("turns the survivor into an ensemble, which the others join with empty disks", async () => {
    const client = await connect(ensemble.connectString([1]));
    await client.create("/kept", "by all");
    await client.close();
    // Server 1 stops gracefully, because writes that only the other two have on disk would rightly
    // be lost.
    await ensemble.process(1).stop();
    await ensemble.kill([2, 3]);
    await ensemble.wipe([2, 3]);
    const before = ensemble.ids.map((id) => readFileSync(ensemble.member(id).zooCfgPath, "utf8"));
    const { zooCfgPath } = ensemble.member(1);
    appendFileSync(zooCfgPath, Buffer.from("# für uns\n", "latin1"));
    chmodSync(zooCfgPath, 0o600);
    const own = readFileSync(zooCfgPath);

    const volumeFile = path.join(ensemble.member(1).dataFolder, "version-2", "volume.json");
    // As in a hot copy during which the log rolled.
    const note = '{"version":1,"first":"0x900000001","last":"0x900000001"}\n';
    writeFileSync(path.join(path.dirname(volumeFile), "newestLog"), note);
    const volume = (): VolumeRecord => parseVolumeRecord(readFileSync(volumeFile, "utf8"));
    const { ensembleId, historyId } = volume();
    expect(historyId).toBeDefined();

    const asked = await recover(1);
    expect(asked.exitCode).toBe(1);
    expect(asked.stdout).toContain("Possible data loss: all writes acknowledged after 0x");
    expect(asked.stderr).toContain("Nothing was changed");
    expect(readFileSync(zooCfgPath)).toEqual(own);

    const done = await recover(1, "--accept-data-loss");
    expect(done.stderr).toBe("");
    expect(done.exitCode).toBe(0);
    const names = readdirSync(ensemble.member(1).folder);
    const dynamicName = names.find((name) => name.startsWith("zoo.cfg.dynamic."))!;
    const backup = names.find((name) => name.startsWith("zoo.cfg.before-"))!;
    const backupPath = path.join(ensemble.member(1).folder, backup);
    expect(readFileSync(backupPath)).toEqual(own);
    for (const file of [zooCfgPath, backupPath]) expect(statSync(file).mode & 0o777).toBe(0o600);

    await ensemble.startServer(1);
    await ensemble.whenServing([1]);
    expect(await read("/kept", [1])).toBe("by all");
    expect(volume().ensembleId).toBe(ensembleId);
    expect([undefined, historyId]).not.toContain(volume().historyId);

    // The others get the survivor's membership, and then their data from the survivor.
    const dynamicFile = path.join(ensemble.member(1).folder, dynamicName);
    for (const id of [2, 3]) {
      const { zooCfgPath } = ensemble.member(id);
      const kept = before[id - 1]!.replaceAll(/^server\..*\n/gmu, "");
      const added = `standaloneEnabled=false\ndynamicConfigFile=${dynamicFile}\n`;
      writeFileSync(zooCfgPath, kept + added);
      await ensemble.startServer(id);
    }
    await ensemble.whenServing();
    expect(await read("/kept", [3])).toBe("by all");

    // All servers have the data now. As voters again, the other two can do without the survivor.
    await ensemble.kill([1, 2, 3]);
    for (const id of ensemble.ids) {
      writeFileSync(ensemble.member(id).zooCfgPath, before[id - 1]!);
      await ensemble.startServer(id);
    }
    await ensemble.whenServing();
    const dumps = await Promise.all(
      ensemble.ids.map((id) => dumpTree(ensemble.connectString([id]))),
    );
    const [first, ...others] = dumps.map(formatDump);
    for (const other of others) expect(other).toEqual(first);
    await ensemble.kill(1);
    await ensemble.whenServing([2, 3]);
    expect(await read("/kept", [2, 3])).toBe("by all");
  });
});
