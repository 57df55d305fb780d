/** A server with `ensemble.clickhouse` under a leader that does not tell its features. */
import { expect, onTestFinished, test } from "vitest";
import { ErrorCode } from "../../src/wire/index.ts";
import { readOffer, tryCheck } from "../support/clients/keeper-probe.ts";
import { RawClient } from "../integration/support/raw-client.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const SETTINGS = {
  "ensemble.clickhouse": true,
  "admin.enableServer": false,
  maxSessionTimeout: 120_000,
};
const ONLY_READS = { readsMany: true, checksAbsence: false };

const install = (): Promise<unknown> => installApacheZooKeeper("3.9");
await describeWithPeers("Under a ZooKeeper leader", [install], () => {
  test("ClickHouse's writes are not announced, and get an error", async () => {
    const group = await layOutSteady(2, SETTINGS);
    onTestFinished(() => group.dispose());
    await group.startServer(2, { program: "apache" });
    await group.start("ensemble", 1);
    expect(await group.whenLed()).toBe(2);
    const port = group.clientPort(1);
    const session = await RawClient.session({ port, timeoutMs: 10_000 });
    expect(await readOffer(session)).toMatchObject(ONLY_READS);
    expect(await tryCheck(port)).toEqual([ErrorCode.marshallingError, ErrorCode.unimplemented]);
    await session.close();
  });
});
