/**
 * Checks that `ensemble inspect` counts the same as ZooKeeper's tools, in files of either server.
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { countOf } from "../../src/base/index.ts";
import { registerInspect } from "../../src/cli/index.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { removeUnfinishedSnapshot } from "./support/apache-snapshots.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { busyTreeConfig, writeRound } from "./support/busy-tree.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { inspect } from "../support/checks/same-state.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

async function runTool(className: string, args: readonly string[]): Promise<string> {
  const { classPath } = await installApacheZooKeeper();
  const quick = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
  const java = [
    ...quick,
    "-Densemble.log.level=WARN",
    "-cp",
    classPath,
    `org.apache.zookeeper.server.${className}`,
  ];
  const { stdout } = await runCommand("java", [...java, ...args]);
  return stdout;
}

await describeWithPeers("inspect and ZooKeeper's tools", [installApacheZooKeeper], () => {
  let group: TestEnsemble;

  afterEach(async () => {
    await group.dispose();
  });

  test.each(["apache", "ensemble"] as const)(
    "return the same counts for files of %s",
    async (kind) => {
      group = await layOutSteady(1, { ...busyTreeConfig, snapCount: 60 });
      await group.start(kind);
      await writeRound(group.connectString(1), 1);
      await group.stop();
      await removeUnfinishedSnapshot(group, 1);
      const folder = join(group.member(1).dataFolder, "version-2");
      const files = (await readdir(folder)).map((name) => join(folder, name));
      const byZxid = (left: string, right: string): number =>
        Number.parseInt(left.split(".").at(-1) ?? "", 16) -
        Number.parseInt(right.split(".").at(-1) ?? "", 16);
      const snapshots = files.filter((file) => file.includes("/snapshot.")).sort(byZxid);
      const [newest = "", older = ""] = snapshots.toReversed();

      const summary = await runTool("SnapshotRecursiveSummary", [newest, "/", "1"]);
      const theirs = [...summary.matchAll(/ (\/\S*)\n\S*\s+children: (\d+)\n\S*\s+data: (\d+)/gu)];
      const ours = (await inspect("summary", newest)).slice(1).map((line) => line.split(/\s+/u));
      expect(theirs.length).toBeGreaterThan(1);
      expect(ours).toEqual(theirs.map(([, ...row]) => row).sort());

      const compared = await runTool("SnapshotComparer", [
        ...["-l", older, "-r", newest],
        ...["-b", "1", "-n", "1"],
      ]);
      const totals = [...compared.matchAll(/Node count: (\d+)\nTotal size: (\d+)/gu)];
      const sides = (await inspect("compare", older, newest)).slice(0, 2);
      expect(sides).toEqual(
        totals.map(
          ([, nodes, bytes], at) =>
            `${at === 0 ? "left" : "right"}: ${countOf(Number(nodes), "node")}, ${bytes} bytes`,
        ),
      );

      // Each log needs a start of Java, and two logs show as much as all of them.
      const logs = files.filter((file) => file.includes("/log.")).sort(byZxid);
      for (const log of logs.slice(-2)) {
        const dumped = await runTool("persistence.TxnLogToolkit", [log]);
        const count = /EOF reached after (\d+) txns/u.exec(dumped)?.[1];
        const lines = await inspect("log", log);
        expect(lines.at(-1)).toMatch(new RegExp(`^${count} transactions, up to`, "u"));
        expect(lines).toHaveLength(Number(count) + 1);
      }
      const verify = ["inspect", "verify", join(folder, "..")];
      const verified = await runCommands([registerInspect], verify);
      expect(verified).toMatchObject({ remarks: [], error: undefined });
    },
  );
});
