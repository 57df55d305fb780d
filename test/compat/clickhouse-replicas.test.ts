/** Two ClickHouse servers keep a `ReplicatedMergeTree` on three Ensemble servers. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { installClickHouseServer, startClickHouse } from "./support/clickhouse-server.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const PATIENT = { interval: 500 };

await describeWithPeers("ClickHouse servers", [installClickHouseServer], () => {
  test("replicate inserts, merges and changes, also after the leader's death", async () => {
    const group = await layOutSteady(3, { "ensemble.clickhouse": true, maxSessionTimeout: 20_000 });
    onTestFinished(() => group.dispose());
    await group.start("ensemble");
    const ports = group.ids.map((id) => group.clientPort(id));
    const one = await startClickHouse(join(group.folder, "one"), ports);
    const two = await startClickHouse(join(group.folder, "two"), ports);
    for (const [name, query] of Object.entries({ one, two })) {
      const engine = `ReplicatedMergeTree('/t', '${name}')`;
      await query(`create table t (a UInt64) engine=${engine} order by a`);
    }
    const expectOfBoth = (statement: string, rows: string) =>
      expect
        .poll(() => Promise.all([one(statement), two(statement)]), PATIENT)
        .toEqual([rows, rows]);
    const sum = "select count(), sum(a) from t";

    // The second insert is a duplicate.
    for (const query of [one, two]) await query("insert into t select number from numbers(1000)");
    await expectOfBoth(sum, "1000\t499500");

    await group.kill([await group.whenLed()]);
    // A replica is read-only until it has a new session. A repeated insert counts once.
    await expect.poll(() => two("insert into t values (5000)"), PATIENT).toBe("");
    await expectOfBoth(sum, "1001\t504500");
    await expectOfBoth("select active_replicas, is_readonly from system.replicas", "2\t0");

    await expect.poll(() => one("optimize table t final"), PATIENT).toBe("");
    await expectOfBoth("select count() from system.parts where table = 't' and active", "1");
    await two("alter table t delete where a < 500");
    await expectOfBoth(sum, "501\t379750");

    for (const query of [one, two]) await query("drop table t");
    const client = await group.client(group.ids.filter((id) => group.isRunning(id)));
    await client.sync("/");
    expect(await client.exists("/t")).toBeNull();
  });
});
