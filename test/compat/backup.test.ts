/**
 * Backups of Apache ZooKeeper ensembles: nothing is installed there, and ZooKeeper servers start
 * from what was restored.
 */
import { cpSync } from "node:fs";
import { rm } from "node:fs/promises";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { CommandRun } from "../integration/support/command-run.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { Program } from "../support/ensemble/programs.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { untilSameDisks } from "../support/checks/same-state.ts";

const kinds: readonly Program[] = ["apache", "apache-3.8"];
const installers = (["3.9", "3.8"] as const).map((line) => () => installApacheZooKeeper(line));

await describeWithPeers("Backups of Apache ZooKeeper", installers, () => {
  let group: TestEnsemble;

  beforeAll(async () => {
    group = await layOutSteady(3);
  });

  afterAll(async () => {
    await group.dispose();
  });

  const command = (...args: string[]): CommandRun => new CommandRun(group.folder, ...args);

  test.each(kinds)("%s is archived, restored to a moment, and starts from that", async (kind) => {
    await group.start(kind);
    const client = await connect(group.connectString());
    await client.create("/app", "v1");
    const follow = ["backup", "archive", kind, "-s", group.connectString(), "--name", "old"];
    const first = command(...follow);
    await first.match(/^Archiving old from 0x/mu);
    await client.create("/app/lock-", null, { mode: "ephemeralSequential" });
    const { mzxid } = await client.setData("/app", "v2");
    first.child.kill("SIGKILL");
    await first.exit;
    await client.setData("/app", "v3");

    // The second run continues where the first one has ended.
    const second = command(...follow);
    await second.match(/^Archiving old from 0x/mu);
    expect(second.output).not.toContain("Base backup of");
    const last = await client.setData("/app", "v4");
    await eventually("everything is archived", async () => {
      const list = command("backup", "list", kind, "--json");
      await list.exit;
      const ranges = list.output.trim().split("\n");
      const { to } = JSON.parse(ranges[0] ?? "") as { to: { zxid: string } };
      return ranges.length === 1 && BigInt(to.zxid) >= last.mzxid;
    });
    second.child.kill("SIGINT");
    expect(await second.exit).toBe(0);
    const verify = command("backup", "verify", kind);
    expect(await verify.exit).toBe(0);
    await client.close();

    const restore = command("restore", kind, `${kind}-data`, "--zxid", `0x${mzxid.toString(16)}`);
    expect(await restore.exit).toBe(0);
    await group.stop();
    for (const { dataFolder } of group.members) {
      const data = path.join(dataFolder, "version-2");
      await rm(data, { recursive: true });
      cpSync(path.join(group.folder, `${kind}-data`, "version-2"), data, { recursive: true });
    }
    await group.start(kind);
    const next = await connect(group.connectString());
    expect((await next.getData("/app")).data?.toString()).toBe("v2");
    expect((await next.getChildren("/app")).children).toEqual([]);

    // The restored ensemble has a history of its own, also when only a snapshot can prove it.
    const create = async (): Promise<string> => {
      const base = command("backup", "create", ...follow.slice(2));
      expect(await base.exit, base.output).toBe(0);
      return base.output;
    };
    expect(await create()).toMatch(
      /since been restored\nwarning: Starting history 'old~2'\nBase backup of old~2: /u,
    );
    await Promise.all(Array.from({ length: 600 }, () => next.setData("/app", "x".repeat(100))));
    expect(await create()).toMatch(/^Base backup of old~2: /u);
    await next.close();
    await group.stop();
    for (const { dataFolder } of group.members) {
      await rm(path.join(dataFolder, "version-2"), { recursive: true });
    }
    expect(complaintsOf(group)).toEqual([]);
  });

  test.each(kinds)("%s starts from a moment that its own files lead to", async (kind) => {
    await group.start(kind);
    const client = await connect(group.connectString());
    await client.create("/app", "v1");
    await client.create("/app/lock-", null, { mode: "ephemeralSequential" });
    const { mzxid } = await client.setData("/app", "v2");
    await client.setData("/app", "v3");
    await client.close();
    await untilSameDisks(group);
    await group.stop();
    const [first] = group.members;
    const blame = command("blame", first!.dataFolder, "/app");
    expect(await blame.exit, blame.output).toBe(0);
    expect(blame.output).toMatch(/^'\/app\/lock-0+' was deleted because a client closed its/u);
    const restored = `${kind}-files`;
    const zxid = `0x${mzxid.toString(16)}`;
    const restore = command("restore", first!.dataFolder, restored, "--zxid", zxid);
    expect(await restore.exit, restore.output).toBe(0);
    for (const { dataFolder } of group.members) {
      const data = path.join(dataFolder, "version-2");
      await rm(data, { recursive: true });
      cpSync(path.join(group.folder, restored, "version-2"), data, { recursive: true });
    }
    await group.start(kind);
    const next = await connect(group.connectString());
    expect((await next.getData("/app")).data?.toString()).toBe("v2");
    expect((await next.getChildren("/app")).children).toEqual([]);
    await next.close();
    await group.stop();
    for (const { dataFolder } of group.members) {
      await rm(path.join(dataFolder, "version-2"), { recursive: true });
    }
  });
});
