/** Empty Ensemble servers with default settings, beside a ZooKeeper server. */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { nodesOn, whenReported, write } from "../support/ensemble/mistakes.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

async function layOut(): Promise<TestEnsemble> {
  const group = await layOutSteady(3, {}, { awaitsAllVoters: true });
  onTestFinished(() => group.dispose());
  return group;
}

/** Starts server 1 as ZooKeeper, and the others as Ensemble. */
async function startMixed(group: TestEnsemble): Promise<void> {
  for (const id of group.ids)
    await group.startServer(id, { program: id === 1 ? "apache" : "ensemble" });
  await group.whenServing();
}

await describeWithPeers("Beside ZooKeeper", [() => installApacheZooKeeper("3.9")], () => {
  test("a new ensemble begins by itself, and two replaced disks do not outvote it", async () => {
    const group = await layOut();
    await startMixed(group);
    await write(group, [2], "/kept");
    expect(await nodesOn(group, 1)).toEqual(["kept"]);

    // ZooKeeper keeps running, so it still has its votes from the first election.
    await group.kill([2, 3]);
    await group.wipe([2, 3]);
    const begunCount = (id: number) => group.logText(id).split("voting with an empty disk").length;
    const before = [2, 3].map(begunCount);
    for (const id of [2, 3]) await group.startServer(id);
    await whenReported(group, 2, "tooFewWholeDisks");
    expect([2, 3].map(begunCount)).toEqual(before);
  });

  test("a standalone ZooKeeper server grows to three", async () => {
    const group = await layOut();
    const { zooCfgPath, ports } = group.member(1);
    const text = readFileSync(zooCfgPath, "utf8");
    const alone = text.replaceAll(/^(?:server\.|clientPort=).*\n/gmu, "");
    writeFileSync(zooCfgPath, `${alone}clientPort=${ports.client}\n`);
    await group.start("apache", 1);
    await write(group, [1], "/kept");
    await group.stop(1);
    writeFileSync(zooCfgPath, text);
    await startMixed(group);
    for (const id of group.ids) expect(await nodesOn(group, id)).toEqual(["kept"]);
  });
});
