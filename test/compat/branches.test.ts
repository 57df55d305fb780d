/** An Ensemble server beside two ZooKeeper servers neither overrules them, nor loses what it knows. */
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { THIRD } from "../promises/support/recordings.ts";
import { unpack } from "../promises/support/unpack.ts";
import { command, homeOf, nodesOn, replaceFolder } from "../support/ensemble/mistakes.ts";
import { restartLeader, runAlone, whenReported, write } from "../support/ensemble/mistakes.ts";
import { withoutServers } from "../support/ensemble/mistakes.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const APACHE = [1, 2];
const OURS = 3;

async function startMixed(): Promise<TestEnsemble> {
  const group = await layOutSteady(3);
  onTestFinished(() => group.dispose());
  await group.start("apache", APACHE);
  await group.start("ensemble", OURS);
  await write(group, [OURS], "/before");
  return group;
}

await describeWithPeers("Branches beside ZooKeeper", [installApacheZooKeeper], () => {
  test("ours rejoins after a start alone, but not after a write or a restore", async () => {
    const group = await startMixed();
    await runAlone(group, OURS, () => nodesOn(group, OURS));
    await write(group, APACHE, "/first");
    await group.start("ensemble", OURS);
    expect(await nodesOn(group, OURS)).toEqual(["before", "first"]);

    const { zooCfgPath, dataFolder } = group.member(OURS);
    const mistakes = {
      alone: () => runAlone(group, OURS, () => write(group, [OURS], "/alone")),
      restored: async () => {
        // A log after the leader's snapshot proves the moment.
        await nodesOn(group, OURS);
        await group.stop(OURS);
        const restored = await command("restore", dataFolder, "--into", zooCfgPath, "--yes");
        expect(restored.exitCode, restored.stderr).toBe(0);
      },
    };
    for (const [name, mistake] of Object.entries(mistakes)) {
      await mistake();
      await write(group, APACHE, `/after-${name}`);
      await group.startServer(OURS);
      await restartLeader(group, APACHE);
      await whenReported(group, OURS, "otherBranch");
      await group.stop(OURS);
      await command("rejoin", zooCfgPath, "--accept-data-loss");
      await group.start("ensemble", OURS);
    }
    expect(await nodesOn(group, OURS)).toEqual([
      "after-alone",
      "after-restored",
      "before",
      "first",
    ]);
  });

  test.each(["ZooKeeper", "0.2.0"])("a late voter joins a restore beside %s", async (other) => {
    const group = await layOutSteady(3);
    onTestFinished(() => group.dispose());
    await group.start("ensemble");
    await write(group, [1], "/before");
    await group.stop();
    const backup = path.join(group.folder, "backup");
    replaceFolder(homeOf(group, 1), path.join(backup, "version-2"));
    const first = other === "0.2.0" ? unpack(THIRD, temporaryFolder()).entry : ENTRY_POINT;
    for (const { id, zooCfgPath } of group.members) {
      const entry = id === OURS ? ENTRY_POINT : first;
      await runCommand(process.execPath, [entry, "restore", backup, "--into", zooCfgPath]);
    }
    await group.startServer(1, { program: other === "ZooKeeper" ? "apache" : "ensemble" });
    await group.start("ensemble", 2);
    await write(group, [2], "/after");
    await group.start("ensemble", OURS);
    expect(await nodesOn(group, OURS)).toEqual(["after", "before"]);
  });

  test("a ZooKeeper member's disk starts alone only if ZooKeeper has run it so", async () => {
    const group = await layOutSteady(3);
    onTestFinished(() => group.dispose());
    await group.start("apache");
    for (const id of [2, 3]) await write(group, [id], `/on-${id}`);
    await group.stop(OURS);
    const { zooCfgPath } = group.member(OURS);
    const text = readFileSync(zooCfgPath, "utf8");
    writeFileSync(zooCfgPath, withoutServers(text));
    for (let start = 0; start < 2; start++)
      expect((await command("server", zooCfgPath)).exitCode).toBe(1);
    writeFileSync(zooCfgPath, text);
    await group.start("ensemble", OURS);
    await write(group, [OURS], "/rejoined");
    expect(await nodesOn(group, 2)).toEqual(["on-2", "on-3", "rejoined"]);

    await group.stop();
    await runAlone(group, 2, () => write(group, [2], "/alone"), { program: "apache" });
    const converted = group.member(2).zooCfgPath;
    writeFileSync(converted, withoutServers(readFileSync(converted, "utf8")));
    await group.start("ensemble", 2);
    expect(await nodesOn(group, 2)).toContain("alone");
  });

  test("ours refuses a ZooKeeper leader that has lost committed writes", async () => {
    const group = await startMixed();
    await group.pause(APACHE);
    for (const id of APACHE) replaceFolder(homeOf(group, id), path.join(group.folder, `old-${id}`));
    for (const id of APACHE) group.resume(id);
    await write(group, [OURS], "/acknowledged");
    await group.stop(OURS);
    await group.kill(APACHE);
    for (const id of APACHE) replaceFolder(path.join(group.folder, `old-${id}`), homeOf(group, id));
    await group.start("apache", APACHE);
    await group.startServer(OURS);
    await whenReported(group, OURS, "lostWrites");
    await runAlone(group, OURS, async () => {
      expect(await nodesOn(group, OURS)).toEqual(["acknowledged", "before"]);
    });
  });
});
