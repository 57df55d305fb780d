/** The console's overview of Apache ZooKeeper. Server 1 allows all words, the others only `srvr`. */
import { appendFile } from "node:fs/promises";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { ConsoleProcess } from "../integration/console/support/console-process.ts";
import { connect } from "../support/strict-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const patient = { interval: 200 };

await describeWithPeers("The overview of ZooKeeper's servers", [installApacheZooKeeper], () => {
  let group: TestEnsemble;
  let site: ConsoleProcess;
  const view = () => site.call("overview", { events: 100 });

  beforeAll(async () => {
    group = await layOutSteady(3, { "4lw.commands.whitelist": "srvr" });
    await appendFile(group.member(1).zooCfgPath, "4lw.commands.whitelist=*\n");
    await group.start("apache");
    site = await ConsoleProcess.start(group.connectString());
  });

  afterAll(async () => {
    await site.stop();
    await group.dispose();
  });

  test("shows the members, and gives the reason for all that is missing", async () => {
    await expect.poll(async () => (await view()).state, patient).toBe("well");
    const { members, plots, unknown, handOver } = await view();
    const leader = await group.whenLed();
    expect(members).toMatchObject(
      group.ids.map((id) => ({ id, role: id === leader ? "leader" : "follower" })),
    );
    expect(unknown.join("\n")).toContain("'mntr' is not in 4lw.commands.whitelist");
    expect(JSON.stringify(plots.missing)).toContain("because Apache ZooKeeper keeps no history");
    expect(JSON.stringify(handOver)).toContain(
      "Apache ZooKeeper does not support leadership transfer",
    );
    const target = group.ids.find((id) => id !== leader)!;
    await expect(site.call("handOver", { leader, target })).rejects.toThrow(
      "does not support leadership transfer",
    );
  });

  test("samples the load by itself", async () => {
    const client = await connect(group.connectString(1));
    onTestFinished(() => client.close());
    const measured = async () => {
      await client.create("/order-", "", { mode: "persistentSequential" });
      const { requests, writeMs } = (await view()).plots.lines;
      return [requests, writeMs].map((lines) => lines.map(({ now }) => now !== null));
    };
    await expect.poll(measured, patient).toEqual([
      [true, true, true],
      [true, false, false],
    ]);
  });

  test("notes a killed leader, and its successor", async () => {
    const killed = await group.whenLed();
    await group.kill([killed]);
    const events = async () => (await view()).events.map(({ text }) => text);
    await expect.poll(events, patient).toContain(`Server ${killed}: not running`);
    await expect.poll(events, patient).toContain(`Server ${await group.whenLed()} is leader`);
  });
});
