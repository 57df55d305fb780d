/** A member whose logs are deleted, lost or not mounted must not help to lose acknowledged writes. */
import {
  appendFileSync,
  cpSync,
  existsSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parseVolumeRecord } from "../../src/wire/index.ts";
import { whenReported } from "../support/ensemble/mistakes.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { runCommand } from "../support/processes/run-command.ts";

async function start() {
  const group = await TestEnsemble.layOut(3);
  onTestFinished(() => group.dispose());
  const logsOf = (id: number): string => join(group.member(id).folder, "logs");
  for (const { id, zooCfgPath } of group.members) {
    appendFileSync(zooCfgPath, `\ndataLogDir=${logsOf(id)}\n`);
  }
  await group.start("ensemble");
  const losses = (id: number): number =>
    group.log(id).filter(({ message }) => message.startsWith("The transaction log is lost")).length;
  return { group, logsOf, losses };
}

test("the member waits for the one that has the writes, also when its old log is back", async () => {
  const { group, logsOf, losses } = await start();
  const unmounted = `${logsOf(3)}-unmounted`;
  const changes = [
    () => renameSync(logsOf(3), unmounted),
    () => {
      rmSync(logsOf(3), { recursive: true });
      renameSync(unmounted, logsOf(3));
    },
  ];
  for (const [round, change] of changes.entries()) {
    await group.stop(1);
    await group.whenLed();
    const writer = await group.client([2, 3]);
    await writer.create(`/acknowledged-${round}`, "");
    await writer.close();
    await group.kill();
    change();
    await group.startServer(1);
    await group.startServer(3);
    await eventually("the loss is noticed", () => losses(3) > round);
    // With a vote, 3 would form a quorum with 1 by the time that 2 has started.
    await eventually("3 looks for a leader", () =>
      group.logText(3).includes("It cannot vote until"),
    );
    expect(await group.mode(1)).toBeUndefined();
    await group.start("ensemble", 2);
    await group.whenServing();
    for (const id of group.ids) {
      const client = await group.client(id);
      expect(await client.exists(`/acknowledged-${round}`)).not.toBeNull();
      await client.close();
    }
  }
  await group.stop(3);
  await group.start("ensemble", 3);
  expect(losses(3)).toBe(2);
});

test("older logs beside a new epoch do not win against the member that has the writes", async () => {
  const { group, logsOf } = await start();
  const leader = await group.whenLed();
  const [odd, other] = group.ids.filter((id) => id !== leader) as [number, number];
  const writer = await group.client(odd);
  await writer.create("/earlier", "");
  await writer.create("/saved", "");
  cpSync(logsOf(odd), `${logsOf(odd)}-older`, { recursive: true });
  await writer.create("/acknowledged", "");
  const { czxid } = (await writer.exists("/acknowledged"))!;
  await writer.close();
  await group.stop(leader);
  // The next regular record is ten seconds away.
  const record = join(group.member(odd).dataFolder, "version-2", "volume.json");
  const recorded = () => parseVolumeRecord(readFileSync(record, "utf8")).committedZxid ?? 0n;
  await eventually("the new epoch is recorded", () => recorded() >= czxid, 4000);
  await group.kill();
  rmSync(logsOf(odd), { recursive: true });
  renameSync(`${logsOf(odd)}-older`, logsOf(odd));
  await group.startServer(leader);
  await group.startServer(odd);
  await eventually("it has no vote", () => group.logText(odd).includes("It cannot vote until"));
  await group.start("ensemble", other);
  await group.whenServing();
  const reader = await group.client(odd);
  expect(await reader.exists("/acknowledged")).not.toBeNull();
  await reader.close();
});

test("a member without the log of an earlier epoch votes only with all data", async () => {
  const { group, logsOf } = await start();
  // As beside a ZooKeeper server, no comparison of the trees repairs it later.
  for (const { zooCfgPath } of group.members)
    appendFileSync(zooCfgPath, "ensemble.resyncOnMismatch=false\n");
  const logs = join(logsOf(3), "version-2");
  const isLogged = (text: string): boolean =>
    readdirSync(logs).some((name) => readFileSync(join(logs, name)).includes(text));
  for (const path of ["/acknowledged", "/later"]) {
    const writer = await group.client(3);
    await writer.create(path, "");
    await expect(writer.create(path, "")).rejects.toMatchObject({ code: "nodeExists" });
    await writer.create(`${path}/last`, "");
    await writer.close();
    // The other two are a quorum, so 3 may answer before its own log has the writes.
    await eventually("3 has logged them", () => isLogged(`${path}/last`));
    await group.kill();
    if (path === "/acknowledged") await group.start("ensemble");
  }
  rmSync(join(logsOf(3), "version-2", "log.100000001"));
  await group.startServer(3);
  await eventually("3 has no vote", () => group.logText(3).includes("It cannot vote until"));
  await group.start("ensemble", [1, 2]);
  for (const isRestart of [false, true]) {
    if (isRestart) await group.kill(3).then(() => group.startServer(3));
    await group.whenServing();
    const reader = await group.client(3);
    expect(await reader.exists("/acknowledged")).not.toBeNull();
    await reader.close();
  }
  expect(group.logText(3).split("Committed transactions are missing")).toHaveLength(2);
});

test("the file 'initialize' accepts the loss of all logs", async () => {
  const { group, logsOf, losses } = await start();
  await group.kill();
  for (const id of group.ids) {
    rmSync(logsOf(id), { recursive: true });
    await group.startServer(id);
  }
  const hasNoVote = (id: number): boolean => group.logText(id).includes("It cannot vote until");
  await eventually("no member votes", () => group.ids.every(hasNoVote));
  await group.kill();
  for (const { dataFolder } of group.members) writeFileSync(join(dataFolder, "initialize"), "");
  await group.start("ensemble");
  expect(group.ids.map(losses)).toEqual([1, 1, 1]);
});

test("status names the rule, and advises 'initialize' if a majority has lost its logs", async () => {
  const { group, logsOf } = await start();
  await (await group.client(1)).create("/kept", "");
  await group.kill();
  for (const id of [2, 3]) rmSync(logsOf(id), { recursive: true });
  for (const id of group.ids) await group.startServer(id);
  await whenReported(group, 1, "tooFewWholeDisks");
  const { members, next } = await whenReported(group, 2, "tooFewWholeDisks");
  expect(members[1]).toMatchObject({ volumeState: "lost", restraint: { rule: "lost-disk" } });
  expect(members[1]!.detail).toMatch(/of server 3, whose disk was .*\(rule lost-disk\)$/u);
  expect(next.join()).toMatch(/'initialize' in each dataDir, and start server 1 /u);
  await group.kill();
  for (const { dataFolder } of group.members) writeFileSync(join(dataFolder, "initialize"), "");
  await group.startServer(1);
  await group.start("ensemble", 2);
  await group.start("ensemble", 3);
  expect(await (await group.client(3)).exists("/kept")).not.toBeNull();
});

test("running members replace deleted and emptied files, and survive a kill", async () => {
  const { group, logsOf, losses } = await start();
  const writer = await group.client();
  await writer.create("/before", "");
  const homeOf = (id: number): string => join(group.member(id).dataFolder, "version-2");
  const has = (folder: string, name: string): boolean =>
    existsSync(folder) && readdirSync(folder).some((one) => one.startsWith(name));
  const isNoted = (id: number): boolean => has(homeOf(id), "newestLog");
  await eventually("the logs are noted", () => group.ids.every(isNoted));
  const oldLogs = group.ids.map((id) => readdirSync(join(logsOf(id), "version-2")));
  for (const id of [1, 2]) {
    for (const folder of [homeOf(id), logsOf(id)]) rmSync(folder, { recursive: true });
  }
  const logs = join(logsOf(3), "version-2");
  for (const name of readdirSync(logs)) truncateSync(join(logs, name));
  await writer.create("/after", "");
  const isReplaced = (): boolean =>
    /snapshot is required[^]*Snapshot written/u.test(group.logText(3));
  const isBack = (id: number): boolean =>
    has(homeOf(id), "snapshot.") &&
    has(homeOf(id), "currentEpoch") &&
    oldLogs[id - 1]!.every((name) => has(join(logsOf(id), "version-2"), name));
  await eventually("all is back", () => isBack(1) && isBack(2) && isReplaced());
  await group.kill();
  await group.start("ensemble");
  for (const id of group.ids) {
    const client = await group.client(id);
    expect(await client.exists("/before")).not.toBeNull();
    expect(await client.exists("/after")).not.toBeNull();
  }
  expect(group.ids.map(losses)).toEqual([0, 0, 0]);
});

test("a member without its lines and its log is told to put the lines back", async () => {
  const { group, logsOf } = await start();
  await (await group.client(1)).create("/kept", "");
  await group.stop();
  rmSync(logsOf(1), { recursive: true });
  const { zooCfgPath, ports } = group.member(1);
  const text = readFileSync(zooCfgPath, "utf8").replaceAll(/^(?:server\.|clientPort=).*\n/gmu, "");
  writeFileSync(zooCfgPath, `${text}clientPort=${ports.client}\n`);
  for (const flags of [["--check"], []]) {
    const args = [ENTRY_POINT, "server", ...flags, zooCfgPath];
    const { stdout, stderr } = await runCommand(process.execPath, args, { allowFailure: true });
    expect(stdout + stderr).toContain("Put the server.N lines back");
    expect(stdout + stderr).not.toContain("initialize");
  }
});
