/** The console backs up an Apache ZooKeeper ensemble, and restores a part of it. */
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { ImportRequest } from "../../src/console/api/imports.ts";
import { ConsoleProcess } from "../integration/console/support/console-process.ts";
import { finish } from "../integration/console/support/finish-job.ts";
import { connect } from "../support/strict-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";

await describeWithPeers("Backups in the console", [() => installApacheZooKeeper("3.9")], () => {
  test("a backup of ZooKeeper brings back a node while its clients stay", async () => {
    const group = await layOutSteady(2);
    onTestFinished(() => group.dispose());
    await group.start("apache");
    const archive = path.join(group.folder, "archive");
    const site = await ConsoleProcess.start(group.connectString(), "--archive", archive);
    onTestFinished(() => site.stop());
    const client = await connect(group.connectString());
    onTestFinished(() => client.close());
    await client.create("/app/config", "v1", { parents: "persistent" });
    await site.call("backUp", {});
    expect(await site.call("backups", {})).toMatchObject({
      archive: "zookeeper",
      bases: [{}],
      warnings: [expect.stringContaining("The servers have no ensemble id")],
    });

    await client.delete("/app/config");
    await client.create("/app/lock", "", { mode: "ephemeral" });
    const from = { kind: "backup", when: { kind: "latest" } } as const;
    const order: ImportRequest = { from, path: "/", mode: "exact", counters: true };
    const { zxid, fingerprint, ...counts } = await finish(site.call("compareImport", order));
    expect(counts).toMatchObject({ created: 1, changed: 0, deleted: 0, extra: 1 });
    const when = { kind: "zxid", zxid } as const;
    await site.call("importNodes", { ...order, from: { ...from, when }, fingerprint });
    await client.sync("/app");
    expect((await client.getData("/app/config")).data?.toString()).toBe("v1");
    expect(await client.exists("/app/lock")).not.toBeNull();
  });
});
