/** Ordinary mistakes around a restore lose no acknowledged write, and lead nobody to the source. */
import { expect, onTestFinished, test } from "vitest";
import { formatHex } from "../../src/wire/index.ts";
import { expectSameDigests, untilLevel } from "../support/checks/same-state.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { connect } from "../support/strict-client.ts";
import { CommandRun } from "./support/command-run.ts";

async function start(count: number, settings: Record<string, string> = {}): Promise<TestEnsemble> {
  const group = await layOutSteady(count, settings);
  onTestFinished(() => group.dispose());
  await group.start("ensemble");
  return group;
}

async function run(group: TestEnsemble, ...words: string[]): Promise<string> {
  const command = new CommandRun(group.folder, ...words);
  expect(await command.exit, command.output).toBe(0);
  return command.output;
}

/** Creates a node, and writes a base. Returns the words that restore its moment. */
async function backUp(group: TestEnsemble, node: string): Promise<string[]> {
  const client = await group.client();
  await client.create(node);
  await client.close();
  const archive = `${group.folder}/archive`;
  const output = await run(group, "backup", "create", archive, "-s", group.connectString());
  return ["restore", archive, "--zxid", formatHex(BigInt(/0x[0-9a-f]+/u.exec(output)![0]))];
}

async function nodesAt(group: TestEnsemble, id: number): Promise<string[]> {
  const client = await connect(group.connectString(id));
  const { children } = await client.getChildren("/");
  await client.close();
  return children.filter((name) => name !== "zookeeper").sort();
}

const into = (group: TestEnsemble, id: number) => ["--into", group.member(id).zooCfgPath];

test("one restored voter does not roll the others back, and its undo lets it join", async () => {
  const group = await start(3);
  const restore = await backUp(group, "/old");
  const [odd = 0] = await group.followers();
  const others = group.ids.filter((id) => id !== odd);
  await group.kill(odd);
  const output = await run(group, ...restore, ...into(group, odd), "--yes");
  expect(output).toContain("One lost disk needs no restore");
  await group.startServer(odd);
  const client = await group.client(others);
  await client.create("/new");
  await client.close();
  const leader = await group.whenLed(others);
  await group.kill(leader);
  await group.startServer(leader);
  await group.whenLed(others);
  for (const id of others) expect(await nodesAt(group, id)).toEqual(["new", "old"]);
  expect(await group.mode(odd)).toBeUndefined();

  await group.kill(odd);
  const undo = /To undo it: ensemble (.*)/u.exec(output)![1]!.split(" ");
  expect(await run(group, ...undo)).toContain("original files were put back");
  await group.start("ensemble", odd);
  expect(await nodesAt(group, odd)).toEqual(["new", "old"]);
});

test("the archive of another ensemble on one voter needs consent, and is not served", async () => {
  const staging = await start(1, { "ensemble.id": "staging" });
  const wrong = await backUp(staging, "/staging");
  await staging.kill();
  const group = await start(3, { "ensemble.id": "production" });
  const right = await backUp(group, "/production");
  await group.kill();
  await Promise.all([1, 2].map((id) => run(group, ...right, ...into(group, id))));
  const output = await run(group, ...wrong, ...into(group, 3), "--yes");
  expect(output).toContain("the data of 'staging'");
  expect(output).not.toContain("each other voter needs");
  for (const id of [3, 1, 2]) await group.startServer(id);
  await group.whenLed([1, 2]);
  expect(await nodesAt(group, 1)).toEqual(["production"]);
  expect(await group.mode(3)).toBeUndefined();

  await group.kill(3);
  await run(group, ...right, ...into(group, 3), "--yes");
  await group.start("ensemble", 3);
  expect(await nodesAt(group, 3)).toEqual(["production"]);
});

test("empty voters that restore at once have one tree, and a served copy names none", async () => {
  const group = await start(3, { reconfigEnabled: "true" });
  const restore = await backUp(group, "/kept");
  const served = new CommandRun(group.folder, "backup", "serve", restore[1]!, "--port", "0");
  const copy = await connect((await served.match(/ at (\S+:\d+)\n/u))[1]!);
  expect((await copy.getData("/zookeeper/config")).data?.toString() ?? "").toBe("");
  await copy.close();

  await group.kill();
  await group.wipe(group.ids);
  await Promise.all(group.members.map(({ dataFolder }) => run(group, ...restore, dataFolder)));
  await group.start("ensemble");
  for (const id of group.ids) expect(await nodesAt(group, id)).toEqual(["kept"]);
  await untilLevel(group, group.ids);
  await expectSameDigests(group, group.ids);
});
