/** Rescues and copies that people know from ZooKeeper never end worse with Ensemble. */
import { cpSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import type { ZooCfg } from "../support/ensemble/member-layout.ts";
import { homeOf, nodesOn, replaceFolder, runAlone } from "../support/ensemble/mistakes.ts";
import { command, whenReported, write } from "../support/ensemble/mistakes.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

type Program = "apache" | "ensemble";

async function layOut(config: ZooCfg = {}, count = 3): Promise<TestEnsemble> {
  const group = await layOutSteady(count, config);
  onTestFinished(() => group.dispose());
  return group;
}

/** Starts three servers with the znode `/a`. */
async function startThree(program: Program, config: ZooCfg = {}): Promise<TestEnsemble> {
  const group = await layOut(config);
  await group.start(program);
  await write(group, [1], "/a");
  await expectNodes(group, ["a"]);
  return group;
}

function runStandalone(group: TestEnsemble, program: Program, id: number, node: string) {
  return runAlone(group, id, () => write(group, [id], node), { program });
}

async function startInOrder(group: TestEnsemble, program: Program): Promise<void> {
  await group.start(program, [1, 2]);
  await group.start(program, 3);
}

async function expectNodes(group: TestEnsemble, nodes: string[], ids = group.ids): Promise<void> {
  for (const id of ids) expect(await nodesOn(group, id), `server ${id}`).toEqual(nodes);
}

/** Stops the servers, and returns a copy whose log was read before its other files. */
async function takeHotCopy(group: TestEnsemble): Promise<string> {
  const copy = path.join(group.folder, "copy");
  await group.pause(1);
  replaceFolder(homeOf(group, 1), copy);
  group.resume(1);
  await write(group, [1], "/later");
  await group.stop(1);
  await group.stop([2, 3]);
  const filter = (file: string): boolean => /(?:version-2|\.json)$/u.test(file);
  cpSync(homeOf(group, 1), copy, { recursive: true, filter });
  return copy;
}

function testRescues(program: Program): void {
  test("the survivor of an outage keeps its writes", async () => {
    const group = await startThree(program);
    await group.kill();
    await runStandalone(group, program, 1, "/b");
    await startInOrder(group, program);
    await expectNodes(group, ["a", "b"]);
  });

  test("clones of a standalone server follow the original", async () => {
    const group = await layOut();
    await runStandalone(group, program, 1, "/a");
    for (const id of [2, 3]) {
      replaceFolder(homeOf(group, 1), homeOf(group, id));
      await runAlone(group, id, () => Promise.resolve(), { program });
    }
    await runStandalone(group, program, 1, "/b");
    await startInOrder(group, program);
    await expectNodes(group, ["a", "b"]);
  });

  test("a hot copy restores on all voters, and on one", async () => {
    const group = await startThree(program);
    const copy = await takeHotCopy(group);
    for (const id of group.ids) replaceFolder(copy, homeOf(group, id));
    const { stderr } = await command("inspect", "verify", group.member(1).dataFolder);
    expect(stderr.includes("as in a hot copy")).toBe(program === "ensemble");
    await group.start(program);
    await expectNodes(group, ["a"]);

    await group.kill();
    await group.wipe([2, 3]);
    await group.initialize([2, 3]);
    replaceFolder(copy, homeOf(group, 1));
    for (const id of [1, 2]) await group.startServer(id);
    // Ensemble waits for the third disk, which might have the missing commits.
    await (program === "apache"
      ? group.whenServing([1, 2])
      : whenReported(group, 1, "incompleteDisk"));
    await group.start(program, 3);
    await expectNodes(group, ["a"]);
  });

  test("a copy with reconfigEnabled stays apart, and all hosts can be re-addressed", async () => {
    const production = await startThree(program, { reconfigEnabled: true });
    const staging = await layOut({ reconfigEnabled: true });
    await production.stop(3);
    for (const id of staging.ids) replaceFolder(homeOf(production, 3), homeOf(staging, id));
    await staging.start(program);
    await write(staging, [3], "/staging");
    await expectNodes(staging, ["a", "staging"]);
    await expectNodes(production, ["a"], [1, 2]);

    await Promise.all([staging.kill(), production.stop([1, 2])]);
    for (const { folder } of production.members) {
      for (const name of readdirSync(folder).filter((one) => one.startsWith("zoo.cfg"))) {
        const file = path.join(folder, name);
        writeFileSync(file, readFileSync(file, "utf8").replaceAll("=127.0.0.1:", "=127.0.0.9:"));
      }
    }
    await production.start(program);
    await expectNodes(production, ["a"]);
  });
}

/** ZooKeeper loses acknowledged writes in each of these. */
function testMistakes(program: Program): void {
  test("new servers with `initialize` start before the one with the data", async () => {
    const group = await layOut();
    await runStandalone(group, program, 1, "/a");
    await group.start(program, [2, 3]);
    await nodesOn(group, 2);
    await group.startServer(1);
    if (program === "ensemble") {
      const { next } = await whenReported(group, 1, "otherBranch");
      expect(next[0]).toMatch(
        /^to keep the data of server 1 .* stop the other voters, then start/u,
      );
      await group.stop([2, 3]);
      for (const id of [2, 3]) await group.start(program, id);
    }
    await expectNodes(group, program === "ensemble" ? ["a"] : [], [2, 3]);
  });

  test("one voter has the directory of another ZooKeeper ensemble", async () => {
    const foreign = await layOut({}, 2);
    for (const home of foreign.ids.map((id) => homeOf(foreign, id))) {
      mkdirSync(home);
      for (const name of ["acceptedEpoch", "currentEpoch"])
        writeFileSync(path.join(home, name), "30");
    }
    await foreign.start("apache");
    await write(foreign, [1], "/foreign");
    await foreign.stop();
    const group = await startThree(program);
    await group.stop();
    replaceFolder(homeOf(foreign, 1), homeOf(group, 1));
    if (program === "apache") {
      await group.start(program, [1, 2]);
      expect(await nodesOn(group, 2)).toEqual(["foreign"]);
      return;
    }
    for (const id of [1, 2]) await group.startServer(id);
    await whenReported(group, 1, "otherBranch");
    await group.start(program, 3);
    await expectNodes(group, ["a"], [2, 3]);
    expect(await group.mode(1)).toBeUndefined();
  });

  test("a lagging voter and a wiped one with `initialize` form a quorum, and purge its logs", async () => {
    const group = await startThree(program, { snapCount: 20 });
    await group.stop(3);
    await write(group, [1], "/b");
    await group.stop([1, 2]);
    await group.wipe(2);
    await group.initialize(2);
    await group.start(program, [2, 3]);
    const client = await group.client(3);
    for (let count = 0; count < 100; count++) await client.setData("/a", "");
    await client.close();
    await group.stop([2, 3]);
    for (const id of [2, 3]) rmSync(path.join(homeOf(group, id), "log.100000001"), { force: true });
    await group.start(program, [2, 3]);
    await group.startServer(1);
    if (program === "apache") await expectNodes(group, ["a"]);
    else expect((await whenReported(group, 1, "lostWrites")).state).toBe("degraded");
  });
}

await describeWithPeers("ZooKeeper's procedures", [installApacheZooKeeper], () => {
  describe.each(["apache", "ensemble"] as const)("%s", (program) => {
    testRescues(program);
    testMistakes(program);
  });
});
