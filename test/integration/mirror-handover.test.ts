/** The copier of a moving tenant, as a process between two real servers. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import type { EnsembleClient } from "../../src/client/index.ts";
import { counterOf } from "../../src/wire/index.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";
import { TenantServers } from "./support/tenant-servers.ts";

const WAIT = { timeout: DEADLINE_MS, interval: 100 };
const FILES = {
  "source-auth-file": "digest:shop:team",
  "stopped-auth-file": "digest:shop:stopped",
  "target-auth-file": "digest:shop:copier",
  "control-token-file": "token",
};

const fileOf = (path: string, password: string, more = "") =>
  `closeRoot=true\nshop.path=${path}\nshop.password=${password}\n${more}`;

async function open(targetQuota = "") {
  const [east, west] = await Promise.all([
    TenantServers.start(1, fileOf("/shop", "team")),
    TenantServers.start(1, fileOf("/teams/shop", "copier", targetQuota)),
  ]);
  const team = await east.connect("shop:team");
  const copy = await west.connect("shop:copier");
  await vi.waitFor(() => Promise.all([team.getData("/shop"), copy.getData("/teams/shop")]), WAIT);
  const start = async () => {
    const folder = temporaryFolder();
    const flags = Object.entries(FILES).flatMap(([name, text]) => {
      writeFileSync(join(folder, name), text, { mode: 0o600 });
      return [`--${name}`, name];
    });
    const ends = [
      `${east.ensemble.connectString()}/shop`,
      `${west.ensemble.connectString()}/teams/shop`,
    ];
    const port = ["--control-port", "0", "--control-address", "127.0.0.1", "--json"];
    const run = new CommandRun(folder, "mirror", "hand-over", ...ends, ...flags, ...port);
    const [, bound] = await run.match(/"port":(\d+)/u);
    const get = (path: string) => fetch(`http://127.0.0.1:${bound}${path}`);
    const ask = async (request: string): Promise<unknown> =>
      (await get(`/token/${request}`)).json();
    const until = (request: string, report: object) =>
      vi.waitFor(async () => expect(await ask(request)).toMatchObject(report), WAIT);
    return { run, get, ask, until };
  };
  const stop = () => east.load(fileOf("/shop", "stopped"));
  return { east, west, team, copy, start, stop };
}

async function repeat(client: EnsembleClient, path: string, count: number): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, at) => client.setData(path, `value ${at}`)));
}

test("the copy has the data, the versions and the counters, and no ephemeral znode", async () => {
  const { team, copy, start, stop } = await open();
  await team.setData("/shop", "root");
  for (const name of ["hot", "cold", "locks"]) await team.create(`/shop/${name}`, name);
  await repeat(team, "/shop/hot", 2000);
  // A former copy has what the team has deleted since.
  await copy.create("/teams/shop/gone/child", "stale", { parents: "persistent" });
  await copy.create("/teams/shop/cold", "stale");
  const copier = await start();
  await copier.until("status", { state: "caughtUp" });
  await repeat(team, "/shop/hot", 1500);
  await team.create("/shop/new", "first");
  await repeat(team, "/shop/new", 3);
  for (let count = 0; count < 3; count++)
    await team.create("/shop/locks/lock-", "", { mode: "ephemeralSequential" });
  stop();
  await copier.until("finish", { state: "verified" });
  const { children } = await copy.getChildren("/teams/shop");
  expect(children.sort()).toEqual(["cold", "hot", "locks", "new"]);
  const read = (name: string) => copy.getText(`/teams/shop${name}`);
  expect(await read("")).toMatchObject({ text: "root", stat: { version: 1 } });
  expect(await read("/cold")).toMatchObject({ text: "cold" });
  expect(await read("/hot")).toMatchObject({ text: "value 1499", stat: { version: 3500 } });
  expect(await read("/new")).toMatchObject({ text: "value 2", stat: { version: 3 } });
  const { stat } = await read("/locks");
  expect([stat.numChildren, counterOf(stat) >= 3]).toEqual([0, true]);
  expect(await copy.exists("/ensemble-mirror")).toBeNull();
});

test("nothing is verified before the stop, and nothing is written after it is", async () => {
  const { team, copy, start, stop } = await open();
  await team.create("/shop/order", "old");
  const copier = await start();
  await copier.until("status", { state: "caughtUp" });
  expect((await copier.get("/finish")).status).toBe(404);
  expect((await copier.get("/other/finish")).status).toBe(404);
  const early = { state: "behind", detail: "The source has not committed the stop" };
  expect(await copier.ask("finish")).toEqual(early);
  await team.setData("/shop/order", "last");
  stop();
  await copier.until("finish", { state: "verified" });
  expect(await copier.ask("finish")).toEqual({ state: "verified" });
  expect((await copy.getText("/teams/shop/order")).text).toBe("last");

  await copy.setData("/teams/shop/order", "at the target");
  const late = await start();
  expect(await late.run.exit).not.toBe(0);
  expect(late.run.output).toContain("the source refuses its clients' login");
  await copier.ask("finish").catch(() => undefined);
  expect(await copier.run.exit).not.toBe(0);
  expect(copier.run.output).toContain("At '/shop/order', its data differs");
  expect((await copy.getText("/teams/shop/order")).text).toBe("at the target");
});

test("a lock that outlasts the stop keeps the copy from being verified", async () => {
  const { east, start, stop } = await open();
  const holder = await east.connect("shop:team", "shop:stopped");
  await holder.create("/shop/lock", "", { mode: "ephemeral" });
  const copier = await start();
  await copier.until("status", { state: "caughtUp" });
  stop();
  const detail = "At '/shop/lock', a session at the source still owns it";
  await copier.until("finish", { state: "behind", detail, awaitsSessions: true });
  await holder.close();
  await copier.until("finish", { state: "verified" });
});

test("a tenant that outgrows the target's quota is not caught up", async () => {
  const { team, start } = await open("shop.znodes=3");
  const copier = await start();
  await copier.until("status", { state: "caughtUp" });
  for (const name of ["a", "b", "c"]) await team.create(`/shop/${name}`);
  const detail = expect.stringContaining("Cannot copy '/teams/shop/") as unknown;
  await copier.until("status", { state: "behind", detail });
  await team.delete("/shop/a");
  await team.delete("/shop/b");
  await copier.until("status", { state: "caughtUp" });
});

test("both sides may restart during the stop", async () => {
  const { east, west, team, start, stop } = await open();
  const copier = await start();
  await copier.until("status", { state: "caughtUp" });
  await west.ensemble.kill();
  await team.create("/shop/order", "last");
  stop();
  await east.ensemble.kill();
  expect(await copier.ask("status")).toMatchObject({ state: "behind" });
  await Promise.all([east, west].map(({ ensemble }) => ensemble.start("ensemble")));
  await copier.until("finish", { state: "verified" });
  const copy = await west.connect("shop:copier");
  expect((await copy.getText("/teams/shop/order")).text).toBe("last");
});
