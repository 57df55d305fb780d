/** With default settings, an empty disk never helps to outvote data, and a new ensemble forms. */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { command } from "../support/ensemble/mistakes.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const NAMES = Array.from({ length: 100 }, (_, index) => `n${index}`).sort();

async function layOut(): Promise<TestEnsemble> {
  const group = await TestEnsemble.layOut(3, {}, { awaitsAllVoters: true });
  onTestFinished(() => group.dispose());
  return group;
}

async function write(group: TestEnsemble, id: number): Promise<void> {
  await using client = await group.client(id);
  await client.create("/kept");
  await Promise.all(NAMES.map((name) => client.create(`/kept/${name}`)));
}

async function expectAllData(group: TestEnsemble, ids = group.ids): Promise<void> {
  await group.whenServing(ids);
  for (const id of ids) {
    await using client = await group.client(id);
    await client.sync("/kept");
    expect((await client.getChildren("/kept")).children.toSorted()).toEqual(NAMES);
  }
}

async function adviceOf(group: TestEnsemble): Promise<string> {
  const { stdout } = await command("status", "-s", group.connectString(), "-t", "30000", "--json");
  return (JSON.parse(stdout) as { next: string[] }).next.join("\n");
}

test("a replaced disk and a lagging server wait for the server with the data", async () => {
  const group = await layOut();
  await group.start("ensemble");
  await group.stop(3);
  await write(group, 1);
  await group.stop();
  await group.wipe(2);
  for (const id of [2, 3]) await group.startServer(id);

  await expect.poll(() => group.logText(2)).toContain("waits for server 1. If no quorum");
  await expect
    .poll(() => adviceOf(group))
    .toMatch(/without server 1 .*'ensemble recover .* on server 3/u);
  expect([await group.mode(2), await group.mode(3)]).toEqual([undefined, undefined]);
  await group.startServer(1);
  await expectAllData(group);
});

test("two replaced disks form no quorum with the survivor, also after a restart", async () => {
  const group = await layOut();
  await group.start("ensemble");
  await write(group, 1);
  await group.stop([2, 3]);
  await group.wipe([2, 3]);
  for (let start = 0; start < 2; start += 1) {
    for (const id of [2, 3]) await group.startServer(id);
    await expect.poll(() => adviceOf(group)).toContain("'ensemble recover zoo.cfg' on server 1");
    for (const id of group.ids) expect(await group.mode(id)).toBeUndefined();
    await group.kill([2, 3]);
  }
});

test("a new ensemble waits for its last voter, says so, and then begins by itself", async () => {
  const group = await layOut();
  for (const id of [1, 2]) await group.startServer(id);
  await expect.poll(() => group.logText(1)).toContain("waits for server 3. A new");
  await expect.poll(() => adviceOf(group)).toMatch(/without server 3 .*'initialize'/u);
  await group.kill(1);
  for (const id of [1, 3]) await group.startServer(id);
  await group.whenServing();
  await write(group, 1);
  await expectAllData(group);
});

test("the file 'initialize' lets waiting servers begin without the last voter", async () => {
  const group = await layOut();
  for (const id of [1, 2]) await group.startServer(id);
  await expect.poll(() => adviceOf(group)).toMatch(/without server 3 .*'initialize'/u);
  await group.stop();
  await group.initialize([1, 2]);
  await group.start("ensemble", [1, 2]);
  await write(group, 1);
  await group.startServer(3);
  await expectAllData(group);
});

test.for([
  [1, 2, 3],
  [3, 2, 1],
])("a single server grows to three, started in the order %j", async (order) => {
  const group = await layOut();
  const { zooCfgPath, ports } = group.member(1);
  const text = readFileSync(zooCfgPath, "utf8");
  writeFileSync(
    zooCfgPath,
    `${text.replaceAll(/^(?:server\.|clientPort=).*\n/gmu, "")}clientPort=${ports.client}\n`,
  );
  await group.start("ensemble", 1);
  await write(group, 1);
  await group.stop(1);
  writeFileSync(zooCfgPath, text);
  for (const id of order) await group.startServer(id);
  await expectAllData(group);
});

test("a server that has waited for other voters can still run alone", async () => {
  const group = await layOut();
  await group.startServer(1);
  await expect.poll(() => group.logText(1)).toContain("waits for servers 2, 3.");
  await group.stop(1);
  const { zooCfgPath, ports } = group.member(1);
  const text = readFileSync(zooCfgPath, "utf8").replaceAll(/^(?:server\.|clientPort=).*\n/gmu, "");
  writeFileSync(zooCfgPath, `${text}clientPort=${ports.client}\n`);
  await group.start("ensemble", 1);
  await write(group, 1);
  await expectAllData(group, [1]);
});
