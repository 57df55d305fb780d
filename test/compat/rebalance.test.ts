/** `ensemble rebalance` beside servers that cannot shed clients. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { registerAdminCommands } from "../../src/cli/admin/command.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { THIRD } from "../promises/support/recordings.ts";
import { unpack } from "../promises/support/unpack.ts";
import { enableAdminServers } from "../support/clients/admin-client.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const install = (): Promise<unknown> => installApacheZooKeeper("3.9");
await describeWithPeers("Beside ZooKeeper and Ensemble 0.2.0", [install], () => {
  test("rebalance names the busy servers that cannot shed clients", async () => {
    const folder = mkdtempSync(path.join(tmpdir(), "ensemble-release-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const release = unpack(THIRD, folder).entry;
    const group = await layOutSteady(3, undefined, {
      argsOf: ({ id, zooCfgPath }) => [id === 2 ? release : ENTRY_POINT, "server", zooCfgPath],
    });
    onTestFinished(() => group.dispose());
    await enableAdminServers(group);
    await group.start("ensemble", [2, 3]);
    await group.start("apache", 1);
    await Promise.all(Array.from({ length: 16 }, (_, index) => group.client(1 + (index % 2))));
    const words = ["rebalance", "-s", group.connectString(), "-t", "30000"];
    const { lines, exitCode, error } = await runCommands([registerAdminCommands], words);
    expect([error, exitCode]).toEqual([undefined, 1]);
    expect(lines.slice(-3)).toEqual([
      `${group.connectString(1)} cannot shed clients: it is a ZooKeeper server`,
      `${group.connectString(2)} cannot shed clients: its version lacks the admin command shed_connections`,
      "Clients are unbalanced: a busy server cannot shed clients",
    ]);
  });
});
