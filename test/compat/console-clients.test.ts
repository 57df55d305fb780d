/** The console's clients and settings on Apache ZooKeeper: by words, and by its admin server. */
import { expect, onTestFinished, test } from "vitest";
import { registerAdminCommands } from "../../src/cli/admin/command.ts";
import { formatHex } from "../../src/wire/index.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { ConsoleProcess } from "../integration/console/support/console-process.ts";
import { connect } from "../support/strict-client.ts";
import { enableAdminServers } from "../support/clients/admin-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";

await describeWithPeers("The console's clients on ZooKeeper", [installApacheZooKeeper], () => {
  for (const [way, words] of [
    ["words", "srvr,cons,dump,conf"],
    ["the admin port", "srvr"],
  ] as const) {
    test(`sessions and settings come by ${way}, and the rest has a reason`, async () => {
      const group = await layOutSteady(1, {
        "4lw.commands.whitelist": words,
        maxClientCnxns: 77,
        maxSessionTimeout: 30_000,
        forceSync: "no",
        "ssl.keyStore.password": "hush",
      });
      onTestFinished(() => group.dispose());
      const flags =
        way === "words" ? [] : ["--admin-port", String(await enableAdminServers(group))];
      const [site] = await Promise.all([
        ConsoleProcess.start(`${group.connectString()}/app`, ...flags),
        group.start("apache"),
      ]);
      onTestFinished(() => site.stop());
      const client = await connect(group.connectString(), { sessionTimeoutMs: 30_000 });
      onTestFinished(() => client.close());
      for (const path of ["/app/lock", "/outside"]) {
        await client.create(path, "", { mode: "ephemeral", parents: "persistent" });
      }
      const session = formatHex(client.sessionId);
      const row = {
        id: session,
        timeoutMs: 30_000,
        ephemerals: 2,
        identities: null,
        watches: null,
      };
      await expect
        .poll(() => site.call("clients", { filter: "app/lock", sort: "watches", after: "" }))
        .toMatchObject({
          sessions: [{ ...row, perSecond: expect.any(Number) as unknown }],
          gaps: [
            { unknown: expect.stringContaining("ZooKeeper does not report session") as unknown },
          ],
          cannotEnd: expect.stringContaining("Stop the client") as unknown,
        });
      expect(await site.call("ephemerals", { session })).toEqual({
        count: 2,
        nodes: expect.arrayContaining([
          { path: "/app/lock", treePath: "/lock" },
          { path: "/outside", treePath: null },
        ]) as unknown,
      });
      await expect(site.call("endSession", { session })).rejects.toThrow("Only the admin port of");
      const servers = ["-s", group.connectString(), "-t", "20000", ...flags];
      const run = (...line: string[]) =>
        runCommands([registerAdminCommands], [...line, ...servers]);
      const listed = await run("sessions", "app/lock", "--json");
      expect(JSON.parse(listed.lines.join())).toMatchObject({ sessions: [row], isComplete: true });
      for (const line of [["end-session", session], ["transfer-leader"]]) {
        expect((await run(...line)).error).toMatchObject({ exitCode: 1 });
      }
      expect((await site.call("overview", { events: 0 })).size?.nodes).toBe(8);
      const { checks } = await site.call("checks", {});
      // Only the admin port tells jute.maxbuffer.
      expect(checks.find(({ check }) => check === "too-large")).toMatchObject({
        status: way === "words" ? "notChecked" : "passed",
      });
      expect(JSON.stringify(checks)).not.toContain("hush");

      const view = await site.call("settings", {});
      const key = (name: string) => view.settings.find((setting) => setting.key === name);
      expect(key("maxClientCnxns")).toMatchObject({ isChanged: true, values: [{ text: "77" }] });
      expect(key("minSessionTimeout")).toMatchObject({ isChanged: false, values: [{}] });
      expect(key("snapCount")?.values).toEqual([]);
      expect(key("forceSync")?.warnings).toMatchObject(way === "words" ? [] : [{ isGrave: true }]);
      expect(view.gaps[0]?.unknown).toContain("ZooKeeper reports only some keys");
      expect(JSON.stringify(view)).not.toContain("hush");
    });
  }
});
