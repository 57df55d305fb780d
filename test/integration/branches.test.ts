/** No disk overrules a quorum: starts without the other voters, foreign disks, and old ones. */
import { once } from "node:events";
import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { clockEpoch, makeZxid } from "../../src/wire/index.ts";
import { CommandRun } from "./support/command-run.ts";
import { connectRequest } from "./support/raw-client.ts";
import type { ZooCfg } from "../support/ensemble/member-layout.ts";
import { command, givenUp, homeOf, nodesOn, replaceFolder } from "../support/ensemble/mistakes.ts";
import { restartLeader, runAlone, whenReported, write } from "../support/ensemble/mistakes.ts";
import { withoutServers } from "../support/ensemble/mistakes.ts";
import { layOutReconfigurable, startListing } from "../support/ensemble/reconfiguration.ts";
import { startWithStaleFile } from "../support/ensemble/stale-file.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { allowExit } from "../support/processes/exit-watch.ts";

async function startWithData(settings: ZooCfg = {}): Promise<TestEnsemble> {
  const group = await TestEnsemble.start(3, { syncLimit: 20, ...settings });
  onTestFinished(() => group.dispose());
  await write(group, [3], "/before");
  return group;
}

async function rejoin(group: TestEnsemble, id: number): Promise<void> {
  await group.stop(id);
  const done = await command("rejoin", group.member(id).zooCfgPath, "--accept-data-loss");
  expect(done).toMatchObject({ exitCode: 0, stderr: "" });
  await group.start("ensemble", id);
}

/** Recovers from server 3, and starts the others as its observers. */
async function recoverFrom3(group: TestEnsemble): Promise<void> {
  const { stdout } = await command("recover", group.member(3).zooCfgPath, "--accept-data-loss");
  const lines = stdout.match(/^server\..*\n/gmu)!.join("");
  for (const { zooCfgPath } of group.members.slice(0, 2)) {
    const kept = withoutServers(readFileSync(zooCfgPath, "utf8"));
    writeFileSync(zooCfgPath, `${kept}standaloneEnabled=false\n${lines}`);
  }
  await group.start("ensemble");
}

test("a member that has lost its lines refuses to start, and rejoins with them", async () => {
  const group = await startWithData();
  await group.stop(3);
  const { zooCfgPath, folder } = group.member(3);
  const text = readFileSync(zooCfgPath, "utf8");
  const home = homeOf(group, 3);
  const files = () =>
    readdirSync(home).map((name) => [name, readFileSync(path.join(home, name), "base64")]);
  const before = files();
  writeFileSync(zooCfgPath, withoutServers(text));
  for (const flags of [["--check"], [], []]) {
    const run = new CommandRun(folder, "server", ...flags, zooCfgPath);
    expect(await run.exit, run.output).toBe(1);
    expect(run.output).toMatch(/member of a quorum.*lines back.*ENSEMBLE_RUN_ALONE=true/u);
  }
  expect(files()).toEqual(before);

  await write(group, [1, 2], "/acknowledged");
  writeFileSync(zooCfgPath, text);
  await group.start("ensemble", 3);
  expect(await nodesOn(group, 3)).toEqual(["acknowledged", "before"]);
});

test("three servers become one with the variable, which later starts do not need", async () => {
  const group = await startWithData();
  await group.stop();
  const { zooCfgPath } = group.member(3);
  writeFileSync(zooCfgPath, withoutServers(readFileSync(zooCfgPath, "utf8")));
  await group.startServer(3, { env: { ENSEMBLE_RUN_ALONE: "true" } });
  await group.whenServing([3]);
  await group.kill(3);
  expect((await command("server", "--check", zooCfgPath)).exitCode).toBe(0);
  await group.start("ensemble", 3);
  expect(await nodesOn(group, 3)).toEqual(["before"]);
});

test.each([
  ["as a standalone server", () => ""],
  [
    "with its own line",
    (group: TestEnsemble) => `standaloneEnabled=false\n${group.serverLine(3)}\n`,
  ],
])("a member that ran %s, and was only read, rejoins by itself", async (_, ownLine) => {
  const group = await startWithData({ "ensemble.bootstrap": "explicit" });
  for (let start = 0; start < 2; start++) {
    await runAlone(group, 3, () => nodesOn(group, 3), { ownLine: ownLine(group) });
  }
  await write(group, [1, 2], "/acknowledged");
  await group.start("ensemble", 3);
  await restartLeader(group, [1, 2, 3]);
  expect(await nodesOn(group, 3)).toEqual(["acknowledged", "before"]);
  expect(givenUp(group, 3)).toEqual([]);
  expect((await whenReported(group, 3, null)).state).toBe("well");
});

test("members that all ran alone form their quorum again", async () => {
  const group = await startWithData();
  await group.stop();
  for (const id of group.ids) await runAlone(group, id, () => nodesOn(group, id));
  await group.start("ensemble");
  expect(await nodesOn(group, 1)).toEqual(["before"]);
});

test("a member that took a write alone stays out, until a person gives that write up", async () => {
  const group = await startWithData();
  await runAlone(group, 3, () => write(group, [3], "/alone"));
  await write(group, [1, 2], "/acknowledged");
  await group.startServer(3);
  await restartLeader(group, [1, 2]);
  expect(await nodesOn(group, 1)).toEqual(["acknowledged", "before"]);

  const { state, next } = await whenReported(group, 3, "otherBranch");
  expect(state).toBe("degraded");
  expect(next[0]).toMatch(/discard the writes of server 3 .* after 0x1.*'ensemble rejoin /u);
  expect(next[1]).toMatch(
    /run alone from 0x1.*discard the writes of the leader.*'ensemble recover /u,
  );

  const { zooCfgPath } = group.member(3);
  expect((await command("rejoin", zooCfgPath, "--accept-data-loss")).stderr).toContain(
    "is running",
  );
  // On the wrong machine, the command loses nothing.
  await rejoin(group, 1);
  expect(givenUp(group, 1)).toEqual([]);
  await group.stop(3);
  expect((await command("rejoin", zooCfgPath)).exitCode).toBe(1);
  await group.startServer(3);
  await whenReported(group, 3, "otherBranch");

  await rejoin(group, 3);
  expect(await nodesOn(group, 3)).toEqual(["acknowledged", "before"]);
  await group.stop();
  await command("restore", ...givenUp(group, 3), "--into", zooCfgPath);
  await runAlone(group, 3, async () =>
    expect(await nodesOn(group, 3)).toEqual(["alone", "before"]),
  );
});

test("a member that took a write alone stays out also if its record is deleted", async () => {
  const group = await startWithData();
  const note = path.join(homeOf(group, 3), "newestLog");
  await eventually("the log is noted", () => existsSync(note));
  await runAlone(group, 3, () => write(group, [3], "/alone"));
  await write(group, [1, 2], "/after");
  rmSync(path.join(homeOf(group, 3), "volume.json"));
  await group.startServer(3);
  await restartLeader(group, [1, 2]);
  await whenReported(group, 3, "otherBranch");
  await rejoin(group, 3);
  expect(await nodesOn(group, 3)).toEqual(["after", "before"]);
  expect(givenUp(group, 3)).toHaveLength(1);
});

test("a member that took a write alone does not drop it because its files are damaged", async () => {
  const group = await startWithData();
  await runAlone(group, 3, () => write(group, [3], "/alone"));
  const home = homeOf(group, 3);
  for (const name of readdirSync(home)) {
    if (name.startsWith("snapshot.")) writeFileSync(path.join(home, name), "damaged");
  }
  allowExit("exit code 1");
  await group.startServer(3);
  expect(await group.process(3).exited).toBe("exit code 1");
  expect(group.logText(3)).toContain("'ensemble rejoin zoo.cfg --accept-data-loss'");
  await rejoin(group, 3);
  expect(await nodesOn(group, 3)).toEqual(["before"]);
});

test("a recovery from the odd member takes the others along, with their data set aside", async () => {
  const group = await startWithData();
  await runAlone(group, 3, () => write(group, [3], "/alone"));
  await write(group, [1, 2], "/given-up");
  await group.stop([1, 2]);
  await recoverFrom3(group);
  expect(await nodesOn(group, 1)).toEqual(["alone", "before"]);
  expect([1, 2].map((id) => givenUp(group, id).length)).toEqual([1, 1]);
});

test("three servers shrink to one, which grows to three again", async () => {
  const group = await startWithData();
  await group.stop([3, 2, 1]);
  await runAlone(group, 3, () => write(group, [3], "/alone"));
  await group.wipe([1, 2]);
  await group.start("ensemble", [3, 1, 2]);
  await restartLeader(group, [1, 2, 3]);
  expect(await nodesOn(group, 2)).toEqual(["alone", "before"]);
});

test("another ensemble's disk with a higher epoch stays out, also without ensemble.id", async () => {
  const [group, staging] = [await startWithData(), await startWithData()];
  for (let round = 0; round < 3; round++) await restartLeader(staging, staging.ids);
  await write(staging, [3], "/staging");
  await Promise.all([group.stop(), staging.stop()]);
  replaceFolder(homeOf(staging, 3), homeOf(group, 3));
  await Promise.all([group.startServer(3), group.startServer(1)]);
  const { state, next } = await whenReported(group, 3, "otherBranch");
  expect([state, next[0]]).toEqual(["down", expect.stringContaining("start server 2")]);
  await group.start("ensemble", 2);
  expect(await nodesOn(group, 1)).toEqual(["before"]);
});

test("a member keeps committed writes that a rolled-back majority lacks", async () => {
  const group = await startWithData();
  await group.stop();
  for (const id of [1, 2]) replaceFolder(homeOf(group, id), path.join(group.folder, `old-${id}`));
  await group.start("ensemble");
  await write(group, [3], "/acknowledged");
  await group.stop([3, 2, 1]);
  for (const id of [1, 2]) replaceFolder(path.join(group.folder, `old-${id}`), homeOf(group, id));
  await group.start("ensemble", [1, 2]);
  // The epoch passes that of server 3.
  for (let round = 0; round < 4; round++) await restartLeader(group, [1, 2]);
  await write(group, [1], "/later");
  await group.startServer(3);
  expect((await whenReported(group, 3, "lostWrites")).state).toBe("degraded");
  await rejoin(group, 3);
  expect(await nodesOn(group, 3)).toEqual(["before", "later"]);
  expect(givenUp(group, 3)).toHaveLength(1);
});

test("a member that lacks a log between two epochs has no vote", async () => {
  const group = await startWithData();
  for (const node of ["/middle", "/last"]) {
    await group.stop([3, 2, 1]);
    await group.start("ensemble");
    await write(group, [3], node);
  }
  await group.stop([3, 2, 1]);
  const logs = readdirSync(homeOf(group, 3)).filter((name) => name.startsWith("log."));
  rmSync(path.join(homeOf(group, 3), logs.sort()[1]!));
  await Promise.all([group.startServer(1), group.startServer(3)]);
  expect((await whenReported(group, 3, "incompleteDisk")).state).toBe("down");
  await group.start("ensemble", 2);
  expect(await nodesOn(group, await group.whenLed())).toEqual(["before", "last", "middle"]);
});

test("a recovered member gets no rival if its observers become voters before it stops", async () => {
  const group = await startWithData();
  await group.stop([3, 2, 1]);
  const former = group.members.map(({ zooCfgPath }) => readFileSync(zooCfgPath, "utf8"));
  const putBack = (id: number) => writeFileSync(group.member(id).zooCfgPath, former[id - 1]!);
  await recoverFrom3(group);
  await group.stop([1, 2]);
  [1, 2].forEach(putBack);
  for (const id of [1, 2]) {
    await group.startServer(id);
    await eventually("it waits", () => group.logText(id).includes("still lead as the only voter"));
  }
  await write(group, [3], "/acknowledged");
  await whenReported(group, 1, "formerVoters");
  await group.stop(3);
  putBack(3);
  await group.start("ensemble", 3);
  await group.whenServing();
  expect(await nodesOn(group, 1)).toEqual(["acknowledged", "before"]);
});

test("restored data without its record stays out, and a majority with it serves", async () => {
  const group = await startWithData();
  await group.stop(1);
  const restored = path.join(group.member(1).folder, "restored");
  expect((await command("restore", group.member(1).dataFolder, restored)).exitCode).toBe(0);
  rmSync(path.join(restored, "version-2", "volume.json"));
  await write(group, [2, 3], "/after");
  replaceFolder(path.join(restored, "version-2"), homeOf(group, 1));
  await group.startServer(1);
  await restartLeader(group, [2, 3]);
  const { next } = await whenReported(group, 1, "otherBranch");
  expect(next.join("\n")).toContain("a restore to an unknown point");
  expect(await nodesOn(group, 2)).toEqual(["after", "before"]);
  await group.stop(2);
  replaceFolder(path.join(restored, "version-2"), homeOf(group, 2));
  await group.startServer(2);
  await group.whenServing([1, 2]);
  expect(await nodesOn(group, 1)).toEqual(["before"]);
  await whenReported(group, 3, "otherBranch");
  expect(givenUp(group, 3)).toEqual([]);
});

test("a client of one restore connects after the next, whose zxid has no clock epoch", async () => {
  const group = await startWithData();
  await group.stop([3, 2, 1]);
  const { dataFolder, host, ports } = group.member(3);
  const epochIn = (name: string) => Number(readFileSync(path.join(homeOf(group, 3), name), "utf8"));
  const lastZxidSeen = makeZxid(clockEpoch(Date.now())!, 7);
  rmSync(homeOf(group, 3), { recursive: true });
  await command("restore", group.member(1).dataFolder, dataFolder);
  // With the clock's epoch, a voter that is restored by mistake would win the next election.
  expect(epochIn("currentEpoch")).toBe(1024);
  await runAlone(group, 3, async () => {
    const socket = connect(ports.client, host);
    socket.write(connectRequest({ lastZxidSeen }));
    const answer: unknown[] = await Promise.race([once(socket, "data"), once(socket, "close")]);
    socket.destroy();
    expect(answer[0]).toBeInstanceOf(Buffer);
  });
});

test("a restored majority that is told to rejoin does not overrule the third member", async () => {
  const group = await startWithData();
  await group.stop([3, 2, 1]);
  for (const { dataFolder, zooCfgPath } of group.members.slice(0, 2)) {
    expect((await command("restore", dataFolder, "--into", zooCfgPath)).exitCode).toBe(0);
    await command("rejoin", zooCfgPath, "--accept-data-loss");
  }
  for (const id of group.ids) await group.startServer(id);
  const { next } = await whenReported(group, 3, "tooFewWholeDisks");
  expect(next[0]).toMatch(/'ensemble recover zoo.cfg' on server 3/u);
  expect(givenUp(group, 3)).toEqual([]);
});

test("status sides with the serving quorum against a stale file, in any order", async () => {
  const group = await layOutReconfigurable(3);
  onTestFinished(() => group.dispose());
  await startWithStaleFile(group);
  await whenReported(group, 1, "staleMembers");
  for (const ids of [
    [1, 2, 3],
    [3, 2, 1],
    [1, 2],
  ]) {
    const servers = ids.map((id) => group.connectString([id])).join();
    const { stdout } = await command("status", "-s", servers);
    expect(stdout).toMatch(/^DEGRADED .* 2 of 3 voters are in sync/u);
    expect(stdout).toContain("(rule unproven-members)");
    expect(stdout).toMatch(/Next: copy .*activeConfig into the configuration of server 1 /u);
    expect(stdout).not.toMatch(/\bother ensemble|start server/u);
  }
  await group.stop(1);
  await startListing(group, 1, group.ids);
  await whenReported(group, 1, null);
});
