/** Tenants on one server: their logins, the leader's care of their subtrees, and each door. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { askMember } from "../../src/admin/index.ts";
import { describeRevocation, describeTenants, findRevocations } from "../../src/config/index.ts";
import { loadServerConfig } from "../../src/config/index.ts";
import { readStoredRules } from "../../src/server/index.ts";
import { RECORD_ACL } from "../../src/server/tenants/rules-record.ts";
import { TENANCY_PATH } from "../../src/tree/index.ts";
import { adviseOnTenants, describeTenancy } from "../../src/diagnose/status/tenants.ts";
import { Perms, digestAcl, openAcl, type ZkError } from "../../src/index.ts";
import { operatorDigest } from "../../src/operator/index.ts";
import { askAdmin, askAdminJson } from "../support/clients/admin-client.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { eventually } from "../support/eventually.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { SigningKey, TOKEN_LINES, keySetOf } from "../support/token-issuer.ts";
import { CommandRun } from "../integration/support/command-run.ts";
import { SUPER, startLocal } from "./support/local-server.ts";
import { digest, refused, sasl, start } from "./support/tenant-server.ts";

const SHOP = "shop.path=/shop\nshop.password=one\n";
const BANK = "bank.path=/teams/bank\nbank.password=two\n";
const own = [{ perms: Perms.all, id: { scheme: "sasl", id: "shop" } }];

test("a neighbour sees nothing through reads, watches, multis or the change feed", async () => {
  const { open, whenStates, root } = await start(SHOP + BANK);
  await whenStates("Ready", "Ready");
  const [shop, bank] = [await open(digest("shop:one")), await open(sasl("bank", "two"))];
  const events: string[] = [];
  await bank.addWatch("/", ({ path }) => events.push(path), { recursive: true });
  const after = bank.lastZxidSeen;
  await shop.create("/shop/a", "secret", { acl: openAcl });
  await shop.delete(await shop.create("/shop/gone"));
  await bank.create("/teams/bank/end");
  for (const other of [bank, await open(), await open(digest("shop:wrong"))]) {
    await refused(other.getData("/shop/a"));
    await refused(other.getChildren("/shop"));
    await refused(other.setData("/shop/a", ""));
    await refused(other.transaction().check("/shop/a", 0).commit());
    await refused(other.create("/teams/mine"));
  }
  await eventually("the last event arrives", () => events.includes("/teams/bank/end"));
  expect(events.filter((path) => path.startsWith("/shop"))).toEqual([]);
  for await (const { changes } of bank.changes("/", { after })) {
    if (changes.length === 0) continue;
    expect(changes.map(({ path }) => path)).toEqual(["/teams/bank/end"]);
    break;
  }
  expect((await root.getAcl("/shop/a")).acl).toEqual(own);
});

test("reports hide a tenant's names, and only a superuser gets a snapshot", async () => {
  const { open, openRules, whenStates, port, adminPort } = await start(
    SHOP,
    "4lw.commands.whitelist=*\nadmin.snapshot.enabled=true",
  );
  await whenStates("Ready");
  const shop = await open(digest("shop:one"));
  const session = `sessions?session=0x${shop.sessionId.toString(16)}`;
  await shop.create("/shop/the secret", "", { mode: "ephemeral" });
  await shop.getData("/shop/the secret", { watch: () => undefined });
  const ask = async (name: string, headers = {}) =>
    await askAdmin(adminPort, `/commands/${name}`, { headers });
  for (const name of ["dump", "watches", "watches_by_path"])
    expect(String((await ask(name)).body), name).toMatch(/^(?!.*secret).*"\/shop\/\*"/su);
  for (const word of ["dump", "wchc", "wchp"])
    expect(await askFourLetterWord("127.0.0.1", port, word), word).toMatch(
      /^(?!.*secret).*\/shop\/\*$/msu,
    );
  const login = (credentials: string) => ({ authorization: `digest ${credentials}` });
  for (const name of ["dump", session])
    expect(String((await ask(name, login(SUPER))).body)).toContain("secret");
  expect((await ask(session)).statusCode).toBe(403);
  expect(String((await ask("dump", login("shop:one"))).body)).toContain("secret");
  expect(String((await ask("dump", login("shop:wrong"))).body)).toContain("/shop/*");
  await (await open(digest("shop:one"))).exists("/shop/other", { watch: () => undefined });
  const watchers = (await askAdminJson(adminPort, "/commands/wchp")).path_to_session_ids as Record<
    string,
    unknown
  >;
  expect(watchers["/shop/*"]).toHaveLength(2);
  await openRules();
  expect((await ask("snapshot", login("shop:one"))).statusCode).toBe(403);
  expect((await ask("snapshot", login(SUPER))).statusCode).toBe(200);
});

test("the advice on an open root closes it, and locks no tenant out", async () => {
  const { open, whenStates, edit, adminPort } = await start(SHOP);
  await whenStates("Ready");
  const advice = async () => {
    const { findings } = await askAdminJson(adminPort, "/commands/safety");
    const all = findings as { code: string; advice: string }[];
    return all.find(({ code }) => code === "open_root")?.advice;
  };
  expect(await advice()).toContain("Set closeRoot");
  await edit(`${SHOP}${BANK}closeRoot=true\n`);
  await whenStates("Ready", "Ready");
  expect(await advice()).toBeUndefined();
  await (await open(digest("shop:one"))).create("/shop/a");
  await refused((await open()).setAcl("/", own));
});

test("a tenant cannot archive the ensemble, even as its only one", async () => {
  const { whenStates, openRules, port } = await start(SHOP);
  await whenStates("Ready");
  await openRules();
  const backUp = async (credentials: string) => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, "login"), `digest:${credentials}`);
    const flags = ["-s", `127.0.0.1:${port}`, "--auth-file", join(folder, "login")];
    const run = new CommandRun(folder, "backup", "create", join(folder, "archive"), ...flags);
    return { code: await run.exit, output: run.output };
  };
  expect((await backUp("shop:one")).output).toContain("superuser");
  expect((await backUp(SUPER)).code).toBe(0);
});

test.each([
  ["digest", (password: string) => digest(`shop:${password}`)],
  ["SASL", (password: string) => sasl("shop", password)],
])("the identity outlives a password, by %s", async (_, login) => {
  const { open, edit, whenStates, report } = await start(SHOP + BANK);
  await whenStates("Ready", "Ready");
  const old = await open({ ...login("one"), renewSession: false });
  const bank = await open(digest("bank:two"));
  const states: string[] = [];
  for (const client of [old, bank])
    client.onState((state) => states.push(`${client === old} ${state}`));
  await old.create("/shop/a", "kept", { acl: [digestAcl("shop", "one")] });
  // A login by password is not the listed principal of the same name.
  const rotated = `shop.path=/shop\nshop.password=new\nshop.identity=sasl:shop\n${BANK}`;
  expect((await edit(`${rotated}shop.previousPassword=one`)).applied).toEqual([
    "ensemble.tenants.file",
  ]);
  const [renewed, again] = [await open(login("new")), await open(login("one"))];
  for (const client of [old, renewed, again])
    expect((await client.getText("/shop/a")).text).toBe("kept");
  expect((await report())[0].usage).toMatchObject({
    connections: 3,
    previous_password_connections: 2,
  });
  expect(states).toEqual([]);

  await edit(rotated);
  await eventually("the client is told", () => states.includes("true expired"));
  await expect(old.getData("/shop/a")).rejects.toMatchObject({ code: "sessionExpired" });
  const both = await open(digest("shop:one", "shop:new"));
  for (const client of [renewed, both]) await client.setData("/shop/a", "");
  expect(states.filter((state) => state.startsWith("false"))).toEqual([]);
});

test("a listed identity proves the tenant until it is removed", async () => {
  const [key, keys] = [new SigningKey(), join(temporaryFolder(), "keys")];
  writeFileSync(keys, keySetOf(key));
  const { open, edit, whenStates } = await start(
    SHOP,
    `${TOKEN_LINES}ensemble.jwt.keysFile=${keys}`,
  );
  await whenStates("Ready");
  const web = await open({ auth: [{ scheme: "jwt", auth: key.token({ sub: "web" }) }] });
  await refused(web.getData("/shop"));
  await edit(`${SHOP}shop.identity=jwt:web`);
  await expect.poll(() => web.exists("/shop").catch(() => null)).not.toBeNull();
  await edit(SHOP);
  await expect
    .poll(() => web.exists("/shop").catch((error: unknown) => (error as ZkError).code), {
      timeout: DEADLINE_MS,
    })
    .toBe("noAuth");
});

test("a subtree is adopted only by consent, and the root last", async () => {
  const { open, edit, whenStates, root } = await start("closeRoot=false");
  const legacy = await open(digest("shop:one"));
  await legacy.create("/shop", "top");
  await Promise.all(Array.from({ length: 700 }, (_, index) => legacy.create(`/shop/${index}`)));
  await legacy.create("/shop/0/lock", "", { mode: "ephemeral" });
  const aclsOf = () =>
    Promise.all(
      ["/shop", "/shop/699", "/shop/0/lock"].map(async (path) => (await root.getAcl(path)).acl),
    );
  await edit(SHOP + BANK);
  await whenStates("PathTaken", "Ready");
  expect(await aclsOf()).toEqual([openAcl, openAcl, openAcl]);

  await edit(`${SHOP}shop.acl=Open\nshop.adopt=true`);
  await whenStates("Ready");
  await (await open()).create("/shop/anonymous");
  await root.sync();
  const after = root.lastZxidSeen;
  await edit(SHOP);
  await whenStates("Ready");
  const changed: string[] = [];
  for await (const { changes } of root.changes("/shop", { after })) {
    changed.push(...changes.flatMap(({ type, path }) => (type === "create" ? [] : path)));
    if (changed.includes("/shop")) break;
  }
  expect(changed.filter((path) => path !== "/shop/anonymous")).toHaveLength(702);
  expect(await aclsOf()).toEqual([own, own, own]);
  expect(await legacy.getEphemerals()).toEqual(["/shop/0/lock"]);
  expect((await legacy.getText("/shop")).text).toBe("top");

  await edit(`${SHOP}shop.acl=Open\nshop.adopt=true`);
  await whenStates("Ready");
  expect(await aclsOf()).toEqual([[...own, { ...own[0], perms: Perms.read }], own, own]);
  await legacy.create("/shop/public");
  await edit(SHOP);
  await whenStates("Ready");
  await refused((await open()).getData("/shop/public"));
});

test("a tenant cannot get the closed znodes of a taken path through its open root", async () => {
  const { open, edit, whenStates, root } = await start("closeRoot=false");
  await root.create("/shop");
  await root.create("/shop/theirs", "secret", { acl: [digestAcl("other", "three")] });
  await edit(SHOP);
  await whenStates("PathTaken");
  const shop = await open(digest("shop:one"));
  for (const client of [shop, await open()]) {
    await refused(client.setAcl("/shop", own));
    await refused(client.setAcl("/shop", [...openAcl, ...own]));
    await client.setAcl("/shop", [...openAcl, { ...own[0], perms: Perms.read }]);
  }
  await shop.setAcl(await shop.create("/shop/mine"), own);
  await expect(shop.create("/shop", "", { acl: own })).rejects.toMatchObject({
    code: "nodeExists",
  });
  await refused(shop.getData("/shop/theirs"));
  // The entry is all that it takes.
  await root.setAcl("/shop", [...openAcl, ...own]);
  await whenStates("Ready");
  expect((await shop.getText("/shop/theirs")).text).toBe("secret");
});

test("a revoked password loses all its sessions, also with creates in flight", async () => {
  const { open, edit, whenStates, root } = await start(SHOP + BANK);
  await whenStates("Ready", "Ready");
  const [idle, bank] = [await open(digest("shop:one")), await open(digest("bank:two"))];
  await idle.create("/elsewhere", "", { mode: "ephemeral" });
  await bank.create("/teams/bank/lock", "", { mode: "ephemeral" });
  const busy = await open({ ...digest("shop:one"), renewSession: false });
  const work = async (): Promise<void> => {
    for (let count = 0; count < 100_000; count++)
      await busy.create("/shop/lock", "", { mode: "ephemeralSequential" });
  };
  const ended = Promise.allSettled([work(), work(), work()]);
  await edit(`shop.path=/shop\nshop.password=new\n${BANK}`);
  await ended;
  await eventually("the client is told", () => busy.state === "expired");
  await root.sync();
  expect((await root.getChildren("/shop")).children).toEqual([]);
  await expect.poll(() => root.exists("/elsewhere"), { timeout: DEADLINE_MS }).toBeNull();
  expect(await root.exists("/teams/bank/lock")).not.toBeNull();
});

test("an empty file is refused at a reload, and neither opens the root nor ends a session", async () => {
  const { open, whenStates, server, tenantsFile, edit } = await start(`closeRoot=true\n${SHOP}`);
  await whenStates("Ready");
  const shop = await open(digest("shop:one"));
  await shop.create("/shop/lock", "", { mode: "ephemeral" });
  writeFileSync(tenantsFile, "");
  expect(() => server.reload()).toThrow("the file has no entries");
  await refused((await open()).create("/own"));
  expect((await edit(`closeRoot=true\n${SHOP}`)).applied).toEqual([]);
  expect(await shop.exists("/shop/lock")).not.toBeNull();
});

test("a session survives if the same edit grants another of its logins", async () => {
  const { open, edit, whenStates, root } = await start(SHOP);
  await whenStates("Ready");
  const both = await open(digest("shop:one", "shop:new"));
  await both.create("/shop/lock", "", { mode: "ephemeral" });
  const marks = async () => (await root.getChildren("/zookeeper/tenants")).children.length;
  const before = await marks();
  await edit("shop.path=/shop\nshop.password=new");
  await expect.poll(marks, { timeout: DEADLINE_MS }).toBe(before + 1);
  expect(await both.getEphemerals()).toEqual(["/shop/lock"]);
});

test("an adoption that is given up ends no session", async () => {
  const { open, edit, whenStates, root } = await start(`${SHOP}shop.acl=Open`);
  await whenStates("Ready");
  const shop = await open(digest("shop:one"));
  const states: string[] = [];
  shop.onState((state) => states.push(state));
  await shop.create("/shop/lock", "", { mode: "ephemeral" });
  await edit("closeRoot=false");
  await eventually("it has reconnected", () => states.includes("connected"));
  expect(states).toEqual(["disconnected", "connected"]);
  expect(await root.exists("/shop/lock")).not.toBeNull();
});

test("a former path stays closed, until a superuser opens it", async () => {
  const { open, edit, whenStates, root } = await start(SHOP);
  await whenStates("Ready");
  const [shop, other] = [await open(digest("shop:one")), await open()];
  await edit(SHOP.replace("/shop", "/store"));
  // Another tenant has that path for a while, without owning it.
  await edit(`${SHOP.replace("/shop", "/store")}bank.path=/shop\nbank.password=two`);
  await edit(SHOP.replace("/shop", "/store") + BANK);
  await refused(other.delete("/shop"));
  await shop.create("/shop/late", "secret", { acl: openAcl });
  await shop.setAcl("/shop", openAcl);
  await refused(other.getData("/shop/late"));
  await refused(other.getChildren("/shop"));
  await root.setAcl("/shop", openAcl);
  await shop.create("/shop/public", "", { acl: openAcl });
  await other.getData("/shop/public");
});

test("a JAAS user of the same name is the tenant only with its password, or if listed", async () => {
  const jaas = join(temporaryFolder(), "jaas");
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule";
  writeFileSync(jaas, `Server { ${module} required user_shop="one"; };`);
  const { open, edit, whenStates } = await start(
    "closeRoot=false",
    `java.security.auth.login.config=${jaas}`,
  );
  const early = await open(sasl("shop", "one"));
  await edit(SHOP);
  await whenStates("Ready");
  await expect.poll(() => early.exists("/shop").catch(() => null)).not.toBeNull();
  await edit("shop.path=/shop\nshop.password=new");
  await refused((await open(sasl("shop", "one"))).getData("/shop"));
  await edit("shop.path=/shop\nshop.identity=sasl:shop");
  await (await open(sasl("shop", "one"))).getData("/shop");
});

test("a JAAS user of a tenant's name cannot archive its znodes", async () => {
  const folder = temporaryFolder();
  const [jaas, password] = [join(folder, "jaas"), join(folder, "password")];
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule";
  writeFileSync(jaas, `Server { ${module} required user_shop="other"; };`);
  writeFileSync(password, "other");
  const { whenStates, openRules, port } = await start(
    SHOP,
    `java.security.auth.login.config=${jaas}`,
  );
  await whenStates("Ready");
  await openRules();
  const flags = ["-s", `127.0.0.1:${port}`, "--sasl-user=shop", `--sasl-password-file=${password}`];
  const run = new CommandRun(folder, "backup", "create", join(folder, "archive"), ...flags);
  expect(await run.exit, run.output).not.toBe(0);
  expect(run.output).toContain("the client lacks READ");
});

test("with closeRoot, a tenant can mirror once /ensemble-mirror exists", async () => {
  const { whenStates, port, root } = await start(`${SHOP}closeRoot=true`);
  await whenStates("Ready");
  await root.create("/source", "text");
  const folder = temporaryFolder();
  writeFileSync(join(folder, "login"), "digest:shop:one");
  const ends = [`127.0.0.1:${port}/source`, `127.0.0.1:${port}/shop/copy`];
  const flags = ["--once", "--target-auth-file", join(folder, "login")];
  const mirror = async () => {
    const run = new CommandRun(folder, "mirror", "start", ...ends, ...flags);
    return { code: await run.exit, output: run.output };
  };
  expect((await mirror()).output).toContain("Cannot create '/ensemble-mirror'");
  await root.create("/ensemble-mirror");
  expect(await mirror()).toMatchObject({ code: 0 });
  expect((await root.getText("/shop/copy")).text).toBe("text");
});

test.each(["connections=1", "watches=3"])("a late login is held to %s", async (limit) => {
  const { open, whenStates, report } = await start(`${SHOP}shop.${limit}`);
  await whenStates("Ready");
  const [first, late] = [await open(digest("shop:one")), await open()];
  await first.getData("/shop");
  for (const name of "abc") await late.addWatch(`/shop/${name}`, () => undefined);
  await late.addAuth("digest", "shop:one");
  await expect(late.getData("/shop")).rejects.toMatchObject({ code: "quotaExceeded" });
  await first.addAuth("digest", "shop:one");
  await first.getData("/shop");
  expect((await report())[0].usage.connections).toBe(1);
});

test("an ephemeral znode above a tenant's path is reported", async () => {
  const { open, edit, whenStates } = await start("closeRoot=false");
  const other = await open();
  await other.create("/teams", "", { mode: "ephemeral" });
  await edit(BANK);
  await whenStates("PathTaken");
  await other.close();
  await whenStates("Ready");
});

test("a removed tenant's data stays closed, and is checked when it returns", async () => {
  const { open, edit, whenStates, root } = await start(SHOP);
  await whenStates("Ready");
  await edit("closeRoot=false");
  await root.create("/shop/open", "kept");
  await refused((await open(digest("shop:one"))).getChildren("/shop"));
  await expect(edit("shop.path=/shop")).rejects.toThrow("shop.password or shop.identity");
  await edit(SHOP);
  await expect
    .poll(async () => (await root.getAcl("/shop/open")).acl, { timeout: DEADLINE_MS })
    .toEqual(own);
  await root.deleteSubtree("/shop");
  await expect.poll(() => root.exists("/shop"), { timeout: DEADLINE_MS }).not.toBeNull();
});

test("all logins of a tenant share its limits, and the metrics show them", async () => {
  // Each client also watches the members.
  const limits = "shop.watches=3\nshop.znodes=2\nshop.previousPassword=zero\n";
  const { open, whenStates, port } = await start(
    SHOP + limits + BANK,
    "4lw.commands.whitelist=mntr",
  );
  await whenStates("Ready", "Ready");
  const watch = async (login: object, path = "/shop") =>
    (await open(login)).getData(path, { watch: () => undefined });
  await watch(digest("shop:zero"));
  await expect(watch(sasl("shop", "one"))).rejects.toMatchObject({ code: "quotaExceeded" });
  await watch(digest("bank:two"), "/teams/bank");
  const metrics = await askFourLetterWord("127.0.0.1", port, "mntr");
  for (const [name, value] of Object.entries({ znodes: 1, znodes_limit: 2, watches: 3, bytes: 5 }))
    expect(metrics).toContain(`_shop_ensemble_tenant_${name}\t${value}\n`);
});

test("srvr does not help to guess passwords, and names tenants only to readers of /", async () => {
  const { edit, whenStates, port, root } = await start(SHOP);
  await whenStates("Ready");
  const ask = () => askFourLetterWord("127.0.0.1", port, "srvr more tenants");
  const hash = async () => /^Tenancy: .*$/mu.exec(await ask())![0];
  const before = await hash();
  await edit(SHOP.replace("one", "other"));
  expect(await hash()).toBe(before);
  await edit(`${SHOP}shop.znodes=9`);
  expect(await hash()).not.toBe(before);
  expect(await ask()).toContain('"name":"shop"');
  await root.setAcl("/", own);
  expect(await ask()).toMatch(/^(?!.*shop).*"name":"#1"/su);
});

test("a caller that the client port refuses gets tenants by number, not by name", async () => {
  const [metricsPort = 0] = await findFreePorts(1);
  const { whenStates, port, adminPort } = await start(
    `${SHOP}shop.znodes=9\n${BANK}bank.znodes=7`,
    `enforce.auth.enabled=true\nenforce.auth.schemes=digest\n4lw.commands.whitelist=*
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpHost=127.0.0.1\nmetricsProvider.httpPort=${metricsPort}`,
  );
  await whenStates("Ready", "Ready");
  const read = async (name: string, headers = {}) =>
    String((await askAdmin(adminPort, `/commands/${name}`, { headers })).body);
  const metrics = String((await askAdmin(metricsPort, "/metrics")).body);
  const answers = await Promise.all([
    ...["member_state", "monitor", "settings", "safety", "host"].map((name) => read(name)),
    ...["mntr", "srvr more tenants"].map((word) => askFourLetterWord("127.0.0.1", port, word)),
  ]);
  for (const text of [metrics, ...answers]) expect(text).not.toMatch(/shop|bank/u);
  expect(metrics).toContain('ensemble_tenant_znodes_limit{tenant="#1"} 9');
  expect(metrics).toContain('ensemble_tenant_znodes_limit{tenant="#2"} 7');
  expect(metrics).toContain('ensemble_rule_requests_total{rule="tenant:#2"} 0');
  for (const name of ["member_state", "monitor"])
    expect(await read(name, { authorization: `digest ${SUPER}` })).toMatch(/shop.*bank/su);
});

test("a tenant below a closed znode has a number in metrics, alerts and revocations", async () => {
  const [metricsPort = 0] = await findFreePorts(1);
  const tenants = `${SHOP}shop.znodes=1\n${BANK}bank.znodes=1`;
  const { whenStates, edit, port, root } = await start(
    tenants,
    `metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpHost=127.0.0.1\nmetricsProvider.httpPort=${metricsPort}`,
  );
  await whenStates("Ready", "Ready");
  await edit(tenants.replace("two", "other"));
  const scrape = async () => String((await askAdmin(metricsPort, "/metrics")).body);
  const ask = () => askFourLetterWord("127.0.0.1", port, "srvr more tenants");
  await expect.poll(ask, { timeout: DEADLINE_MS }).toContain("tenant bank uses");
  expect(await ask()).toContain("a password of tenant bank");
  expect(await scrape()).toContain('ensemble_tenant_busy_seconds_total{tenant="bank"}');
  await root.setAcl("/teams", own);
  for (const text of [await scrape(), await ask()]) expect(text).not.toContain("bank");
  expect(await ask()).toContain("tenant shop uses");
  for (const name of ["shop", "#2"])
    expect(await scrape()).toContain(`ensemble_tenant_busy_seconds_total{tenant="${name}"}`);
});

test("a managed member tells the operator its tenants' names and revisions", async () => {
  const { report, root } = await start(
    `${SHOP}shop.revision=7`,
    `ensemble.operatorDigest=${operatorDigest("operator")}`,
  );
  await root.setAcl("/", own);
  expect(await report()).toMatchObject([{ name: "shop", revision: "7", path: "/*" }]);
});

test("status does not advise to adopt a hidden path", async () => {
  const { edit, whenStates, port, root } = await start("closeRoot=false");
  await root.create("/teams", "", { acl: own });
  await root.create("/teams/bank");
  await root.create("/shop");
  await edit(SHOP + BANK);
  await whenStates("PathTaken", "PathTaken");
  const target = { name: "one", id: null, address: { host: "127.0.0.1", port } };
  const probe = { member: target, report: await askMember(target, {}), monitor: null };
  expect(adviseOnTenants(describeTenancy(probe, [probe]))).toEqual([
    expect.stringContaining("shop another path, or let it adopt /shop:"),
    expect.stringContaining("#2 another path, or let it adopt its present one:"),
  ]);
});

test("the session search confirms no part of a tenant's names", async () => {
  const { open, whenStates, root, adminPort } = await start(SHOP);
  await whenStates("Ready");
  const shop = await open(digest("shop:one"));
  await shop.create("/shop/merger", "", { mode: "ephemeral" });
  // A visible znode makes its owner visible, but not the owner's other znodes.
  await root.create("/public");
  await shop.create("/public/flag", "", { mode: "ephemeral" });
  const search = (text: string) => askAdminJson(adminPort, `/commands/sessions?filter=${text}`);
  expect(await search("merg")).toEqual({ ...(await search("merx")), matching: 0 });
  expect(await search("flag")).toMatchObject({ matching: 1 });
});

test("no client can set the ACL that proves the recorded rules", async () => {
  const { root } = await startLocal();
  const invalid = { code: "invalidAcl" };
  await expect(root.create(TENANCY_PATH, "", { acl: RECORD_ACL })).rejects.toMatchObject(invalid);
  await root.create(TENANCY_PATH);
  await expect(root.setAcl(TENANCY_PATH, RECORD_ACL)).rejects.toMatchObject(invalid);
});

test("the recorded rules are closed, and have no password", async () => {
  const { open, whenStates, root } = await start(`${SHOP}shop.previousPassword=a-former-one`);
  await whenStates("Ready");
  const shop = await open(digest("shop:one"));
  await refused(shop.getData(TENANCY_PATH));
  await refused(shop.getChildren(TENANCY_PATH));
  const text = gunzipSync((await root.getData(TENANCY_PATH)).data!).toString();
  expect(text).toContain('"path":"/shop"');
  expect(text).not.toMatch(/"one"|a-former-one/u);
});

test("--check and the admin command name the tenants that a file revokes", async () => {
  const { whenStates, file, tenantsFile, adminPort, port } = await start(SHOP + BANK);
  await whenStates("Ready", "Ready");
  writeFileSync(tenantsFile, "shop.path=/shop\nshop.password=new-secret\nshop.znodes=9");
  const config = loadServerConfig(file);
  const revocations = findRevocations(await readStoredRules(config), config.auth.tenancy!);
  const lines = ["revokes a password of tenant shop", "revokes all logins of tenant bank"];
  expect(revocations.map(describeRevocation)).toEqual(lines);
  expect(describeTenants(config.auth.tenancy!)).toEqual([
    "tenants: 1, closeRoot=false",
    "tenant shop: path=/shop, acl=Enforced, password, znodes=9",
  ]);
  const headers = { authorization: `digest ${SUPER}` };
  const answer = await askAdmin(adminPort, "/commands/reload", { method: "POST", headers });
  expect(JSON.parse(String(answer.body))).toMatchObject({ revokes: ["shop", "bank"] });
  const target = { name: "one", id: null, address: { host: "127.0.0.1", port } };
  expect(await askMember(target, {})).toMatchObject({ value: { revocations: lines } });
});
