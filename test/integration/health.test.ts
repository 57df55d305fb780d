/** `status` and `doctor` on real servers whose trouble no role shows. */
import { appendFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { enableAdminServers } from "../support/clients/admin-client.ts";
import { spoilLog } from "../support/ensemble/spoil-log.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { describeWithSmallDisks, smallDisk } from "../support/small-disk.ts";
import { CommandRun } from "./support/command-run.ts";
import { runDoctor } from "./support/run-doctor.ts";
import { statusOf } from "./support/status-of.ts";

async function start(count: number, config = {}): Promise<TestEnsemble> {
  const ensemble = await TestEnsemble.start(count, { preAllocSize: 64, ...config });
  onTestFinished(() => ensemble.dispose());
  return ensemble;
}

describeWithSmallDisks("A disk without space", () => {
  test("makes a server degraded before a write fails", async () => {
    const disk = smallDisk(8 * 1024 * 1024);
    const servers = (await start(1, { dataLogDir: disk.folder })).connectString();
    disk.fill();
    await expect
      .poll(() => statusOf(servers))
      .toMatchObject({ state: "degraded", members: [{ problem: "diskNearlyFull" }] });
    const { findings } = await runDoctor("-s", servers, "--only", "disk-fills");
    expect(findings("disk-fills")).toContainEqual(expect.stringMatching(/^error .* has 0 B free/u));
    disk.empty();
    await expect.poll(() => statusOf(servers)).toMatchObject({ state: "well" });
  });
});

test("a host at its limit of connections cannot tell, and later hears of the refusals", async () => {
  const ensemble = await start(1, { maxClientCnxns: 2 });
  const servers = ensemble.connectString();
  const clients = [await ensemble.client(), await ensemble.client()];
  const status = new CommandRun(".", "status", "-s", servers, "-t", "30000");
  expect(await status.exit).toBe(1);
  expect(status.output).toMatch(/^UNKNOWN [^]*^Next: .*maxClientCnxns/mu);
  const doctor = await runDoctor("-s", servers, "--only", "voters");
  expect(doctor.findings("service")[0]).toContain("cannot be checked from here");
  for (const client of clients) await client.close();
  await expect
    .poll(async () => (await statusOf(servers)).next.join())
    .toContain("ensemble runbook EnsembleConnectionsRefused");
});

test("doctor and inspect lead from a damaged log to its fix", async () => {
  const ensemble = await start(1);
  const client = await ensemble.client();
  await client.create("/first", "valuable");
  await client.create("/second", "");
  await client.close();
  await ensemble.kill(1);
  const { zooCfgPath, dataFolder } = ensemble.member(1);
  const findings = async () => (await runDoctor(zooCfgPath, "--only", "ids")).findings("service");
  expect(await findings()).toEqual([]);
  spoilLog(ensemble.member(1), "valuable", "wrong");
  expect(await findings()).toEqual([expect.stringContaining("The stored data is corrupt")]);
  const verify = new CommandRun(".", "inspect", "verify", dataFolder);
  expect([await verify.exit, verify.output]).toEqual([
    2,
    expect.stringContaining("ensemble doctor"),
  ]);
});

test("on one host, a copied myid is named, and servers that are down count once", async () => {
  // The copy cannot bind the election port of server 2, and must still be there to be asked.
  const settings = { preAllocSize: 64, syncLimit: 600, electionPortBindRetry: 0 };
  const ensemble = await TestEnsemble.layOut(3, settings);
  onTestFinished(() => ensemble.dispose());
  const [servers, { zooCfgPath, dataFolder }] = [ensemble.connectString(), ensemble.member(3)];
  writeFileSync(path.join(dataFolder, "myid"), "2\n");
  await ensemble.start("ensemble", [1, 2]);
  const { findings } = await runDoctor(zooCfgPath, "--only", "ids,ports");
  expect(findings("ids")).toEqual([expect.stringMatching(/myid is 2, .* those of server 3/u)]);
  await ensemble.startServer(3);
  const problems = async () => (await statusOf(servers)).members.map(({ problem }) => problem);
  await expect.poll(problems).toEqual([null, null, "wrongId"]);
  await ensemble.kill([2, 3]);
  await expect
    .poll(() => statusOf(servers))
    .toMatchObject({ reason: "is not serving: it has no leader, and 1 of 3 servers responded" });
  expect((await statusOf(ensemble.connectString(2))).state).toBe("unknown");
});

async function flapsOf(ensemble: TestEnsemble): Promise<string> {
  const { alerts } = await statusOf(ensemble.connectString());
  return alerts.find(({ alert }) => alert === "EnsembleLeaderFlaps")?.message ?? "";
}

test("a member that keeps crashing rejoins, but transfers and a rolling restart do not count", async () => {
  const ensemble = await TestEnsemble.layOut(3, { preAllocSize: 64 });
  onTestFinished(() => ensemble.dispose());
  await enableAdminServers(ensemble);
  await ensemble.start("ensemble");
  for (let count = 0; count < 5; count++) {
    const transfer = new CommandRun(".", "transfer-leader", "-s", ensemble.connectString());
    expect(await transfer.exit).toBe(0);
    await ensemble.whenServing();
  }
  for (const id of ensemble.ids) {
    expect(await flapsOf(ensemble)).toBe("");
    await ensemble.stop(id);
    await ensemble.start("ensemble", id);
  }
  const [id = 0] = await ensemble.followers();
  for (let count = 0; count < 5; count++) {
    await ensemble.kill(id);
    await ensemble.start("ensemble", id);
  }
  await expect
    .poll(() => flapsOf(ensemble))
    .toMatch(new RegExp(`^server ${id} rejoined [56] times .*process exited`, "u"));
});

test("a member with a shorter tick keeps rejoining, and the doctor names the setting", async () => {
  const config = { tickTime: 2000, syncLimit: 5, "ensemble.election.timeout": 0 };
  const ensemble = await TestEnsemble.layOut(3, {
    preAllocSize: 64,
    ...config,
    "4lw.commands.whitelist": "srvr",
  });
  onTestFinished(() => ensemble.dispose());
  appendFileSync(ensemble.member(1).zooCfgPath, "\ntickTime=100\n");
  await ensemble.start("ensemble", [2, 3]);
  await ensemble.startServer(1);
  await expect
    .poll(() => flapsOf(ensemble), { interval: 500 })
    .toMatch(/^server 1 rejoined \d+ times/u);
  const { findings } = await runDoctor("-s", ensemble.connectString(), "--only", "lists");
  expect(findings("lists")).toEqual([expect.stringMatching(/tickTime differs.* 100 on /u)]);
});

test("the alert names the fullest quota under a top-level znode", async () => {
  const ensemble = await start(1);
  const [servers, client] = [ensemble.connectString(), await ensemble.client()];
  for (const name of ["", "/a", "/b"]) await client.create(`/teams${name}`);
  for (const words of [
    ["1000", "/teams/a"],
    ["2", "/teams/b"],
  ])
    expect(await new CommandRun(".", "shell", "-s", servers, "setquota", "-N", ...words).exit).toBe(
      0,
    );
  const advice = async () => (await statusOf(servers)).next.join();
  expect(await advice()).not.toContain("quota");
  await client.create("/teams/b/1");
  await expect.poll(advice).toContain("/teams/b uses 100 % of its quota");
});
