/** A server with `ensemble.clickhouse` under leaders with fewer features. */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { ErrorCode } from "../../src/wire/index.ts";
import { askAdminJson, enableAdminServers } from "../support/clients/admin-client.ts";
import { eventually } from "../support/eventually.ts";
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

test("a leader without TTL nodes ends the connections that were promised them", async () => {
  const group = await layOutSteady(3, { ...SETTINGS, extendedTypesEnabled: true });
  onTestFinished(() => group.dispose());
  const adminPorts = await enableAdminServers(group);
  const { zooCfgPath } = group.member(3);
  writeFileSync(zooCfgPath, readFileSync(zooCfgPath, "utf8").replace(/^extendedTypes.*\n/mu, ""));
  await group.start("ensemble", [1, 2]);
  await group.start("ensemble", 3);
  const open = () => RawClient.session({ port: group.clientPort(1), timeoutMs: 120_000 });
  const promised = await open();
  const other = await open();
  expect(await readOffer(promised)).toMatchObject({ createsTtl: true });
  // A leader that stops would pass over server 3 if that is slow to answer.
  await eventually("server 3 leads", async () => {
    const leader = await group.whenLed();
    if (leader === 3) return true;
    const request = { method: "POST", headers: { Authorization: "ip" } };
    await askAdminJson(adminPorts[leader - 1]!, "/commands/transfer_leadership?target=3", request);
    return false;
  });
  await eventually("the connection ends", () => promised.isClosed);
  expect(await readOffer(other)).toMatchObject({ checksAbsence: true, createsTtl: false });
  await other.close();
});
