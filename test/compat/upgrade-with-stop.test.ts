/** "Upgrade from an older release" of docs/operate/upgrade.md. Needs git, tar and the commits. */
import { cpSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { FIFTH, FIRST, FOURTH, SIXTH } from "../promises/support/recordings.ts";
import { unpack } from "../promises/support/unpack.ts";
import { runProcess } from "../promises/support/version.ts";
import { expectSameTrees } from "../support/checks/mixed-use.ts";
import { killAndCompareDisks } from "../support/checks/same-state.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { replaceFolder } from "../support/ensemble/mistakes.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { upgradeRemovedServer } from "./support/removed-server.ts";

const NAMES = Array.from({ length: 300 }, (_, index) => `n${index}`).sort();

test.for([FIRST, SIXTH])(
  "an upgrade from %s with a stop loses no write and no session",
  async (commit) => {
    const release = unpack(commit, temporaryFolder()).entry;
    let entry = release;
    const group = await layOutSteady(
      3,
      { maxSessionTimeout: 600_000, snapCount: 100, "4lw.commands.whitelist": "*" },
      {
        clientOptions: { sessionTimeoutMs: 600_000 },
        argsOf: ({ zooCfgPath }) => [entry, "server", zooCfgPath],
      },
    );
    onTestFinished(() => group.dispose());
    const status = () =>
      runProcess(ENTRY_POINT, ["status", "-s", group.connectString(), "-t", "30000"]);
    await group.start("ensemble");
    const client = await group.client();
    await client.create("/alive", "", { mode: "ephemeral" });
    await client.create("/kept");
    // One server lags behind, as it may when all stop.
    const [lagging] = await group.followers();
    const before = await status();
    await group.stop(lagging);
    const writer = await group.client(group.ids.filter((id) => id !== lagging));
    await Promise.all(NAMES.map((name) => writer.create(`/kept/${name}`, name)));

    expect(before.exitCode).not.toBe(0);
    expect(before.stdout.match(/release too old/gu)).toHaveLength(3);
    expect(before.stdout).toContain("operate/upgrade#upgrade-from-an-older-release");

    for (const { zooCfgPath } of group.members) {
      const check = await runProcess(ENTRY_POINT, ["server", "--check", zooCfgPath]);
      expect(check.exitCode, check.stderr).toBe(0);
    }
    await group.stop();
    for (const { dataFolder } of group.members)
      cpSync(dataFolder, `${dataFolder}.copy`, { recursive: true });
    entry = ENTRY_POINT;
    await group.start("ensemble");

    await expect.poll(async () => (await status()).stdout).toContain("WELL");
    await expect.poll(() => client.sync("/").then(() => true)).toBe(true);
    expect((await client.getChildren("/kept")).children.toSorted()).toEqual(NAMES);
    expect((await client.exists("/alive"))?.ephemeralOwner).toBe(client.sessionId);
    await client.create("/upgraded");
    await expectSameTrees(group, group.ids);
    await killAndCompareDisks(group);

    // The way back is the copy.
    for (const { dataFolder } of group.members) replaceFolder(`${dataFolder}.copy`, dataFolder);
    entry = release;
    await group.start("ensemble");
    const reader = await group.client();
    expect((await reader.getChildren("/kept")).children.toSorted()).toEqual(NAMES);
    expect(await reader.exists("/upgraded")).toBeNull();
  },
);

// A disk of 0.3.0 does not name its owner, and one of 0.4.0 does. Neither has the member lines.
test.for([FOURTH, FIFTH])(
  "a removed server of %s survives the upgrade, although its file lists no current member",
  async (release) => {
    await upgradeRemovedServer(release, { withStop: true });
  },
);
