/** Reads that show all acknowledged writes: by a setting, and for one call. */
import { appendFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { connect, type ReadOptions } from "../../src/index.ts";
import { enableAdminServers } from "../support/clients/admin-client.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { eventually } from "../support/eventually.ts";
import { LoopbackNetwork } from "../support/network/loopback-network.ts";
import { between } from "../support/network/network.ts";

const LINEARIZABLE = { "ensemble.reads": "linearizable" };

async function start(settings = {}) {
  const network = await LoopbackNetwork.open([1, 2, 3]);
  const ensemble = await TestEnsemble.layOut(3, { ...FAILOVER, ...settings }, { network });
  onTestFinished(async () => {
    await ensemble.dispose();
    network.close();
  });
  await enableAdminServers(ensemble);
  await ensemble.start("ensemble");
  const [leader, [follower, other]] = [await ensemble.whenLed(), await ensemble.followers()];
  await (await ensemble.client(leader)).create("/value", "0");
  return { network, ensemble, leader, follower: follower!, other: other! };
}

test("a follower that lags answers late instead of wrongly, without a restart", async () => {
  const { network, ensemble, leader, follower } = await start({ syncLimit: 100 });
  const [writer, reader] = [await ensemble.client(leader), await ensemble.client(follower)];
  await reader.sync();
  const isFresh = async (options: ReadOptions): Promise<boolean> => {
    await network.impair([{ from: leader, to: follower, kind: "cut" }]);
    const { version } = await writer.setData("/value", "new");
    const reading = reader.getData("/value", options);
    await Promise.race([reading, new Promise((resolve) => setTimeout(resolve, 200))]);
    await network.impair([]);
    return (await reading).stat.version === version;
  };
  await eventually("a read is stale", async () => !(await isFresh({})));
  for (let count = 0; count < 5; count++) expect(await isFresh({ linearizable: true })).toBe(true);
  const { zooCfgPath, host, ports } = ensemble.member(follower);
  appendFileSync(zooCfgPath, "ensemble.reads=linearizable\n");
  const reload = { method: "POST", headers: { authorization: "ip" } };
  expect((await fetch(`http://${host}:${ports.admin}/commands/reload`, reload)).status).toBe(200);
  for (let count = 0; count < 5; count++) expect(await isFresh({})).toBe(true);
});

test("a deposed leader answers no read", async () => {
  const { network, ensemble, leader, follower, other } = await start(LINEARIZABLE);
  await using reader = await connect(ensemble.connectString(leader));
  await network.impair(between([leader], [follower, other]));
  // It does not notice that its time is up.
  await ensemble.pause(leader);
  await ensemble.whenLed([follower, other]);
  await (await ensemble.client(follower)).setData("/value", "new");
  const reading = reader.getText("/value").then(
    ({ text }) => text,
    () => "no answer",
  );
  ensemble.resume(leader);
  await eventually("it steps down", async () => (await ensemble.mode(leader)) !== "leader");
  await network.impair([]);
  expect(await reading).not.toBe("0");
});

test("pipelined reads see the writes before them, and none behind them", async () => {
  const { ensemble, leader, follower } = await start(LINEARIZABLE);
  for (const id of [leader, follower]) {
    const client = await ensemble.client(id);
    const { version } = await client.setData("/value", "");
    const answers = Array.from({ length: 300 }, (_, at) => {
      if (at % 7 === 0) void client.sync();
      const read = client.exists("/value");
      void client.setData("/value", "");
      return read;
    });
    const versions = (await Promise.all(answers)).map((stat) => stat?.version);
    expect(versions).toEqual(answers.map((_, at) => version + at));
    await client.sync();
  }
});

test("a server without a quorum refuses reads, even in read-only mode", async () => {
  const settings = { ...LINEARIZABLE, "readonlymode.enabled": true };
  const ensemble = await TestEnsemble.start(3, settings);
  onTestFinished(() => ensemble.dispose());
  await ensemble.kill([2, 3]);
  await eventually("it is read-only", async () => (await ensemble.mode(1)) === "read-only");
  await using client = await connect(ensemble.connectString(1), { readOnly: true });
  await expect(client.getData("/value")).rejects.toMatchObject({ code: "notReadOnly" });
});
