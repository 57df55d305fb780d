/** Restores into the folders of Apache ZooKeeper servers, which know nothing of it. */
import { writeFileSync } from "node:fs";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { SWITCH_GUARD_NAME } from "../../src/storage/index.ts";
import { CommandRun } from "../integration/support/command-run.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { eventually } from "../support/eventually.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { restoreInTurns } from "../support/restore-in-turns.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { describeWithPeers } from "./support/real-peers.ts";

await describeWithPeers("Restores into Apache ZooKeeper", [installApacheZooKeeper], () => {
  test("voters that know different things are restored, and the newest data wins the undo", async () => {
    const group = await layOutSteady(4, {}, { observers: [4] });
    onTestFinished(() => group.dispose());
    await restoreInTurns(group, "apache");
    for (const id of group.ids) expect(group.logText(id)).not.toContain("First digest mismatch");
  });

  test("a standalone server is restored, and does not start amid a switch", async () => {
    const dataLogDir = temporaryFolder();
    const group = await layOutSteady(1, { dataLogDir });
    onTestFinished(() => group.dispose());
    const { dataFolder, zooCfgPath } = group.member(1);
    const restore = (...words: string[]) => new CommandRun(group.folder, "restore", ...words);
    const serve = async (node: string): Promise<string[]> => {
      await group.start("apache");
      const client = await group.client();
      await client.create(node);
      const { children } = await client.getChildren("/");
      await client.close();
      await group.kill();
      return children.sort();
    };
    await serve("/a");
    const first = restore(dataFolder, "--into", zooCfgPath);
    expect(await first.exit, first.output).toBe(0);
    expect(await serve("/b")).toEqual(["a", "b", "zookeeper"]);

    // The server has its restored snapshot still, but that is not all its data any more.
    const withoutLogs = restore(dataFolder, "out");
    expect(await withoutLogs.exit).toBe(1);
    expect(withoutLogs.output).toContain("--data-log-dir");
    const undo = restore(
      .../To undo it: ensemble restore (.*)/u.exec(first.output)![1]!.split(" "),
    );
    expect(await undo.exit, undo.output).toBe(0);
    expect(await serve("/c")).toEqual(["a", "c", "zookeeper"]);
    expect(group.logText(1)).not.toMatch(/digest.* (?:not match|mismatch)/iu);

    writeFileSync(
      path.join(dataLogDir, "version-2", SWITCH_GUARD_NAME),
      "A restore was interrupted",
    );
    await group.startServer(1);
    await eventually("the server has ended", () => !group.isRunning(1));
    expect(group.logText(1)).toContain("invalid magic number");
  });
});
