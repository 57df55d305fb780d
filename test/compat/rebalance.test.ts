/** `ensemble rebalance` beside servers that cannot shed clients. */
import { expect, onTestFinished, test } from "vitest";
import { registerAdminCommands } from "../../src/cli/admin/command.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { enableAdminServers } from "../support/clients/admin-client.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const install = (): Promise<unknown> => installApacheZooKeeper("3.9");
await describeWithPeers("Beside ZooKeeper", [install], () => {
  test("rebalance names the busy servers that cannot shed clients", async () => {
    const group = await layOutSteady(3);
    onTestFinished(() => group.dispose());
    await enableAdminServers(group);
    await group.start("ensemble", [2, 3]);
    await group.start("apache", 1);
    await Promise.all(Array.from({ length: 16 }, () => group.client(1)));
    const words = ["rebalance", "-s", group.connectString(), "-t", "30000"];
    const { lines, exitCode, error } = await runCommands([registerAdminCommands], words);
    expect([error, exitCode]).toEqual([undefined, 1]);
    expect(lines.slice(-2)).toEqual([
      `${group.connectString(1)} cannot shed clients: it is a ZooKeeper server`,
      "Clients are unbalanced: a busy server cannot shed clients",
    ]);
  });
});
