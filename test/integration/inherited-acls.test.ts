/** `ensemble.acl.inherit`: the rule, and what the safety report says about it. */
import { appendFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { loadServerConfig, parseServerConfig } from "../../src/config/index.ts";
import { connect, digestAcl, openAcl } from "../../src/index.ts";
import { checkSafety } from "../../src/server/index.ts";
import type { Finding } from "../../src/server/safety/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { askAdmin, askAdminJson } from "../support/clients/admin-client.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { startInProcess } from "./support/in-process-server.ts";

const SHOP = { auth: [{ scheme: "digest", auth: "shop:secret" }] };
const shop = [digestAcl("shop", "secret")];

const headers = { authorization: "digest shop:secret" };
const reload = (port: number) => askAdmin(port, "/commands/reload", { method: "POST", headers });
const messageOf = (findings: readonly Finding[], code: string) =>
  findings.find((finding) => finding.code === code)?.message;
const reported = async (port: number, code: string) =>
  messageOf(
    ((await askAdminJson(port, "/commands/safety", { headers })) as { findings: Finding[] })
      .findings,
    code,
  );

test("open nodes below the paths get their parent's ACL, and the report names older ones", async () => {
  const { file, server } = await startInProcess("admin.serverPort=0");
  const address = `127.0.0.1:${server.clientPort}`;
  await using client = await connect(address, SHOP);
  await using stranger = await connect(address);
  for (const path of ["/shop", "/shopping"]) await client.create(path, "", { acl: shop });
  await client.create("/shop/old");
  appendFileSync(file, "ensemble.acl.inherit=/shop, /shop/a,/kafka\n");
  await reload(server.adminPort!);

  expect(await reported(server.adminPort!, "missing_inheriting_paths")).toMatch(/: \/kafka$/u);
  const own = [...shop, digestAcl("guest", "secret")];
  await client.create("/shop/a/b", "", { parents: "container", mode: "ephemeral" });
  await client.transaction().create("/shop/m", "", { acl: own }).create("/shop/m/n").commit();
  for (const path of ["/shopping/a", "/shop/old/a", "/kafka"]) await client.create(path);
  const paths = ["/shop/a", "/shop/a/b", "/shop/m", "/shop/m/n", "/shopping/a", "/kafka"];
  const acls = await Promise.all(paths.map(async (path) => (await client.getAcl(path)).acl));
  expect(acls).toEqual([shop, shop, own, own, openAcl, openAcl]);
  await expect(stranger.getData("/shop/a/b")).rejects.toMatchObject({ code: "noAuth" });

  const open = () => reported(server.adminPort!, "open_inheriting_nodes");
  expect(await open()).toBe(
    "ensemble.acl.inherit covers 3 open znodes: /kafka, /shop/old, /shop/old/a",
  );
  const { findings } = await checkSafety(loadServerConfig(file), systemTimers);
  expect(messageOf(findings, "open_inheriting_nodes")).toMatch(/covers 3 open znodes/u);
  for (const path of ["/kafka", "/shop/old", "/shop/old/a"]) await client.setAcl(path, shop);
  expect(await open()).toBeUndefined();
});

test("leader and followers name the voters that lack the setting", async () => {
  const ensemble = await TestEnsemble.layOut(3);
  onTestFinished(() => ensemble.dispose());
  const ports = await findFreePorts(3);
  const add = (id: number, line: string) =>
    appendFileSync(ensemble.member(id).zooCfgPath, `${line}\n`);
  for (const id of ensemble.ids)
    add(id, `admin.enableServer=true\nadmin.serverPort=${ports[id - 1]}`);
  await ensemble.start("ensemble");
  const [leader, [one, other]] = [await ensemble.whenLed(), await ensemble.followers()];
  const set = async (id: number, paths: string): Promise<void> => {
    add(id, `ensemble.acl.inherit=${paths}`);
    await reload(ports[id - 1]!);
  };
  const named = (id: number) =>
    expect.poll(async () => (await reported(ports[id - 1]!, "uneven_inheritance"))?.split(": ")[1]);
  await set(one!, "/a,/b");
  await named(one!).toBe([leader, other].sort().join(", "));
  await set(leader, "/b,/a");
  await set(other!, "/a");
  for (const id of [leader, one!]) await named(id).toBe(String(other));
  await set(other!, "/a,/b");
  for (const id of ensemble.ids) await named(id).toBeUndefined();
});

test.each([
  "ensemble.acl.inherit=shop",
  "ensemble.acl.inherit=/shop/",
  "ensemble.acl.inherit=/shop /kafka",
  "ensemble.acl.inherit=/shop;/kafka",
  "ensemble.acl.inherit=/shop/*",
  "ensemble.reads=linearisable",
])("%s is refused", (line) => {
  const parse = () =>
    parseServerConfig(`dataDir=/data\nclientPort=2181\n${line}\n`, "zoo.cfg", () => "1");
  expect(parse).toThrow(
    /zoo.cfg:3: ensemble.*: expected (comma-separated paths|local or linearizable)/u,
  );
});
