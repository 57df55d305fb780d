/** What the commands and the console show of tenants, and what they keep from a neighbour. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { formatStatus } from "../../src/cli/kubectl/format-status.ts";
import type { Status } from "../../src/diagnose/index.ts";
import { connect, digestAcl, openAcl, type EnsembleClient } from "../../src/index.ts";
import { readEnsemble } from "../../src/operator/index.ts";
import * as clusters from "../../src/operator/inspect/cluster-state.ts";
import { MemberPorts } from "../../src/operator/inspect/reach-members.ts";
import { readStatus } from "../../src/operator/inspect/read-status.ts";
import { enableAdminServers } from "../support/clients/admin-client.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { PageBlocks } from "../support/page-blocks.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { PHONE, describeInBrowser, expectAccessible } from "./console/support/browser.ts";
import { expectNotCutOff, expectText, openPage, takePicture } from "./console/support/browser.ts";
import { ConsoleProcess } from "./console/support/console-process.ts";
import { CommandRun } from "./support/command-run.ts";
import { startLeader } from "./support/in-process-server.ts";
import { statusOf } from "./support/status-of.ts";

const TENANTS = `shop.path=/shop
shop.password=shop-new
shop.previousPassword=shop-old
shop.znodes=1000
shop.bytes=2000000
shop.connections=10
shop.watches=50
bank.path=/bank
bank.password=bank-new
`;
const SHOP_ROW =
  /shop\s+\/shop\s+Ready\s+3 of 1,000\s+60 B of 2(\.0)? MB\s+1 of 10\s+2 of 50\s+0\s+1$/mu;
/** Each name and value of the shop has this word. */
const SECRET = "secret";

let ensemble: TestEnsemble;
let shop: EnsembleClient;

const fileOf = (id: number) => join(ensemble.folder, `tenants-${id}`);
const status = () => statusOf(ensemble.connectString());

function setTenants(text: string, ids = ensemble.ids): void {
  for (const id of ids) {
    writeFileSync(fileOf(id), text);
    process.kill(ensemble.process(id).pid, "SIGHUP");
  }
}

function loginFlags(login: string | null, flag = "--auth-file"): string[] {
  if (login === null) return [];
  const file = join(temporaryFolder(), "login");
  writeFileSync(file, `digest:${login}`);
  return [flag, file];
}

function start(login: string | null, command: string, ...words: string[]): CommandRun {
  const flags = ["-s", ensemble.connectString(), "-t", "30s", ...loginFlags(login)];
  return new CommandRun(temporaryFolder(), command, ...flags, ...words);
}

async function ended(run: CommandRun) {
  return { code: await run.exit, output: run.output };
}

async function startConsole(login: string | null): Promise<ConsoleProcess> {
  const site = await ConsoleProcess.start(ensemble.connectString(), ...loginFlags(login));
  onTestFinished(() => site.stop());
  return site;
}

beforeAll(async () => {
  ensemble = await TestEnsemble.layOut(3, { "4lw.commands.whitelist": "mntr" });
  for (const id of ensemble.ids) {
    writeFileSync(fileOf(id), TENANTS);
    writeFileSync(ensemble.member(id).zooCfgPath, `ensemble.tenants.file=${fileOf(id)}\n`, {
      flag: "a",
    });
  }
  await enableAdminServers(ensemble);
  await ensemble.start("ensemble");
  // The usage of a follower must show too.
  const [follower] = await ensemble.followers();
  const auth = [{ scheme: "digest", auth: "shop:shop-old" }];
  shop = await connect(ensemble.connectString(follower), { auth, followMembers: false });
  await vi.waitFor(() => shop.getData("/shop"), { timeout: 60_000 });
  await shop.create("/shop/secret-name", "secret-value", { acl: openAcl });
  await shop.create("/shop/secret-lock", "secret-id", { acl: openAcl, mode: "ephemeral" });
  for (const name of ["name", "lock"])
    await shop.getData(`/shop/secret-${name}`, { watch: () => undefined });
});

afterAll(async () => {
  await shop.close();
  await ensemble.dispose();
});

describe("usage against limits", () => {
  test("status shows it to people and to programs", async () => {
    const { code, output } = await ended(start(null, "status"));
    expect(output).toMatch(/^TENANT +PATH +STATE +ZNODES +SIZE +CONNECTIONS +WATCHES +DELAYED/mu);
    expect(output).toMatch(SHOP_ROW);
    expect(output).toMatch(/^bank +\/bank +Ready +1 +5 B +0 +0 +0 +0$/mu);
    expect(code).toBe(0);
    const json = JSON.parse((await ended(start(null, "status", "--json"))).output) as Status;
    expect(json.tenants[0]).toEqual({
      ...{ name: "shop", path: "/shop", acl: "Enforced", state: "Ready" },
      ...{ znodes: { used: 3, limit: 1000 }, bytes: { used: 60, limit: 2_000_000 } },
      ...{ connections: { used: 1, limit: 10 }, watches: { used: 2, limit: 50 } },
      ...{ delayedRequests: 0, previousPasswordConnections: 1 },
    });
  });

  test("kubectl ensemble status shows what the members report", async () => {
    const metadata = { name: "zk", namespace: "platform" };
    const object = { apiVersion: "ensemble.dev/v1", kind: "Ensemble", metadata };
    const cluster = { namespace: "platform", flags: {}, list: () => Promise.resolve([]) };
    const target = { name: "zk", object, ensemble: readEnsemble(object, "test"), cluster };
    const pods = ensemble.ids.map((id) => ({ name: `zk-${id - 1}`, id, isRunning: true }));
    const members = pods.map(({ name, id }) => {
      return { name, id, address: { host: "127.0.0.1", port: ensemble.clientPort(id) } };
    });
    const { readClusterState } = clusters;
    const spy = vi.spyOn(clusters, "readClusterState").mockImplementation(async (...given) => {
      const placed = pods.map((pod) => ({ ...pod, state: "Running", failedContainer: null }));
      return { ...(await readClusterState(...given)), pods: placed };
    });
    onTestFinished(() => spy.mockRestore());
    const ports = new MemberPorts(target);
    ports.reach = () => Promise.resolve(members);
    const result = await readStatus(target, ports, {}, { wallMs: Date.now });
    expect(formatStatus(result, (_, text) => text).join("\n")).toMatch(SHOP_ROW);
  });

  describeInBrowser("in the console", () => {
    test("the overview has a table of tenants, also on a phone", async () => {
      const site = await startConsole(null);
      for (const [name, options] of Object.entries({ wide: {}, phone: PHONE })) {
        const page = await openPage(site, "/", options);
        const table = page.getByRole("region", { name: "Tenants" });
        await expectText(table.getByRole("row"), SHOP_ROW);
        await expectAccessible(page);
        await expectNotCutOff(table);
        await table.scrollIntoViewIfNeeded();
        await takePicture(page, `tenants-${name}`);
      }
    });
  });
});

describe.each([
  ["its owner", "shop:shop-new", true],
  ["a neighbour", "bank:bank-new", false],
  ["an anonymous user", null, false],
])("a tenant's data, for %s", (_, login, isOwner) => {
  const expectShown = (shown: unknown, what: string) =>
    expect(JSON.stringify(shown).includes(SECRET), `${what}: ${JSON.stringify(shown)}`).toBe(
      isOwner,
    );
  const textOf = (file: string) => (existsSync(file) ? readFileSync(file, "utf8") : "");

  test("in exports and the shell", async () => {
    for (const path of ["/shop", "/"]) {
      const file = join(temporaryFolder(), "export");
      const result = await ended(start(login, "export", path, "-o", file));
      // Nobody can read both tenants.
      expect(result.code === 0, result.output).toBe(isOwner && path === "/shop");
      if (path === "/shop" || !isOwner) expectShown([result, textOf(file)], `export ${path}`);
    }
    expectShown(await ended(start(login, "shell", "ls", "-R", "/shop")), "ls");
    const exact = await ended(start(login, "export", "/shop", "--exact"));
    expect(exact.code === 0, exact.output).toBe(isOwner);
    expectShown(exact, "export --exact");
    const whole = await ended(start(login, "export", "/shop", "--exact", "--id", "9"));
    expect(whole).toEqual({ code: 1, output: expect.stringContaining("superuser") });
    expect(whole.output).not.toContain(SECRET);
  });

  test("in the change feed and in a recursive watch", async () => {
    const auth = [{ scheme: "digest", auth: "bank:bank-new" }];
    await using writer = await connect(ensemble.connectString(), { auth });
    const runs = [start(login, "changes", "/"), start(login, "watch", "/", "--recursive")];
    // A public znode tells when each command has seen all that came before.
    for (const mark of ["/begin", "/end"]) {
      await shop.setData("/shop/secret-name", "secret-value");
      await expect
        .poll(async () => {
          await writer.delete(await writer.create(mark));
          return runs.map(({ output }) => (output.includes(mark) ? "seen" : output));
        })
        .toEqual(["seen", "seen"]);
    }
    for (const { output } of runs) expectShown(output, "stream");
  });

  test("in a mirror", async () => {
    const target = `127.0.0.1:${await startLeader("admin.enableServer=false")}`;
    const ends = [`${ensemble.connectString()}/shop`, `${target}/copy`];
    const flags = [
      "--once",
      "--acl",
      "world:anyone:cdrwa",
      ...loginFlags(login, "--source-auth-file"),
    ];
    const result = await ended(
      new CommandRun(temporaryFolder(), "mirror", "start", ...ends, ...flags),
    );
    await using reader = await connect(target);
    const copied = await reader.getChildren("/copy").then(({ children }) => children, String);
    expectShown([result, copied], "mirror");
    expect(result.code === 0, result.output).toBe(isOwner);
  });

  test("in the console", async () => {
    const site = await startConsole(login);
    const rows = { open: ["/", "/shop"], selected: "/", from: 0, count: 50 };
    const all = async (name: string, input: object) =>
      Array.fromAsync(site.stream(name, input)).catch(String);
    expectShown(await site.first("followRows", rows), "tree");
    for (const search of ["searchNames", "searchValues"])
      expectShown(await all(search, { path: "/", text: "ecret" }), search);
    expectShown(await all("exportNodes", { path: "/shop", when: null }), "export");
    const node = await site.first("followNode", { path: "/shop/secret-name" }).catch(String);
    expect(JSON.stringify(node).includes("secret-value")).toBe(isOwner);
    const session = `0x${shop.sessionId.toString(16)}`;
    const ephemerals = await all("ephemerals", { session });
    expectShown(ephemerals, "ephemerals");
    // A session that the user may not see looks like one that does not exist.
    if (!isOwner) expect(ephemerals).toEqual(await all("ephemerals", { session: "0x1" }));
    const reports = [
      await site.first("clients", { filter: "", sort: "watches", after: "" }),
      await site.first("overview", { events: 100 }),
    ];
    expect(JSON.stringify(reports)).not.toContain(SECRET);
  });
});

test("a tenant's import cannot open its znodes", async () => {
  const file = join(temporaryFolder(), "export");
  await using client = await connect(ensemble.connectString());
  await client.create("/public/a", "copied", { parents: "persistent" });
  expect((await ended(start(null, "export", "/public", "-o", file))).code).toBe(0);
  for (const flags of [[], ["--allow-open"]]) {
    const result = await ended(start("bank:bank-new", "import", file, "--to", "/bank", ...flags));
    expect(result.code, result.output).toBe(0);
    await client.sync();
    await expect(client.getData("/bank/a")).rejects.toMatchObject({ code: "noAuth" });
  }
});

describe("problems", () => {
  test("a taken path and a server with other tenants are warnings, and errors for the doctor", async () => {
    await using client = await connect(ensemble.connectString());
    await client.create("/old");
    const [stale] = await ensemble.followers();
    const text = `${TENANTS}late.path=/old\nlate.password=late-new\n`;
    setTenants(
      text,
      ensemble.ids.filter((id) => id !== stale),
    );
    const expected = {
      state: "well",
      withOtherTenants: [ensemble.connectString(stale)],
      next: expect.arrayContaining([
        expect.stringContaining("give tenant late another path, or let it adopt /old"),
        expect.stringContaining(`${ensemble.connectString(stale)} differ from those in force`),
      ]),
    };
    await expect.poll(status).toMatchObject(expected);
    const doctor = await ended(start(null, "doctor", "--only", "ids"));
    expect(doctor).toEqual({ code: 1, output: expect.stringMatching(/adopt\s+\/old[^]*differ/u) });

    setTenants(`${text}late.adopt=true\n`);
    const tenants = [{}, {}, { name: "late", state: "Ready" }];
    await expect.poll(status).toMatchObject({ withOtherTenants: [], tenants });
    // Such as a digest mismatch after the writes of the tests above.
    expect((await status()).alerts.map(({ alert }) => alert)).not.toContain("EnsembleTreesDiffer");
  });
});

test("a server with a stale file tells a SASL client that its password is revoked", async () => {
  const [stale] = await ensemble.followers();
  const others = ensemble.ids.filter((id) => id !== stale);
  const withPassword = (password: string) => `${TENANTS}lab.path=/lab\nlab.password=${password}\n`;
  const logIn = async (id: number, password: string) => {
    const sasl = { mechanism: "digest-md5", user: "lab", password } as const;
    await using client = await connect(ensemble.connectString(id), { sasl, followMembers: false });
    return await client.getData("/lab");
  };
  setTenants(withPassword("leaked"));
  await vi.waitFor(() => logIn(stale, "leaked"), { timeout: DEADLINE_MS });
  setTenants(withPassword("new"), others);
  await vi.waitFor(
    () => expect(logIn(stale, "leaked")).rejects.toMatchObject({ code: "authFailed" }),
    { timeout: DEADLINE_MS },
  );
  await logIn(others[0], "new");
  setTenants(TENANTS);
});

test("the page on tenants works", async () => {
  const [page, folder] = ["docs/security/teams.md", temporaryFolder()];
  const text = /```properties\n(.*?)```/su.exec(readFileSync(page, "utf8"))![1];
  writeFileSync(join(folder, "tenants"), text);
  writeFileSync(join(folder, "shop.password"), /password=(.*)/u.exec(text)![1]);
  const settings = `admin.enableServer=false\nensemble.tenants.file=${folder}/tenants`;
  const address = `127.0.0.1:${await startLeader(settings)}`;
  await using stranger = await connect(address);
  await expect.poll(async () => (await stranger.getChildren("/")).children).toContain("shop");
  const line = new PageBlocks(page).get("use").commands.replace("127.0.0.1:2181", address);
  const run = new CommandRun(folder, ...line.trim().split(" ").slice(1));
  expect(await ended(run)).toEqual({ code: 0, output: "Created /orders\n" });
  for (const attempt of [() => stranger.getData("/shop/orders"), () => stranger.create("/own")])
    await expect(attempt()).rejects.toMatchObject({ code: "noAuth" });
});

test("before a rollback, a tenant can give its znodes to its digest login", async () => {
  setTenants(`${TENANTS}shop.acl=Open\n`);
  const tenants = [{ acl: "Open" }, {}];
  await expect.poll(status).toMatchObject({ tenants, withOtherTenants: [] });
  const result = await ended(
    start("shop:shop-old", "shell", "setAcl", "-R", "/shop", "auth::cdrwa"),
  );
  expect(result).toEqual({ code: 0, output: "" });
  await shop.sync();
  for (const path of ["/shop", "/shop/secret-name"])
    expect((await shop.getAcl(path)).acl).toContainEqual(digestAcl("shop", "shop-old"));
});

test("a watch ends with a reason, and without a stack, when its password is revoked", async () => {
  const file = join(temporaryFolder(), "password");
  writeFileSync(file, "bank-new", { mode: 0o600 });
  const runs = [
    start(null, "watch", "/bank", "--sasl-user", "bank", "--sasl-password-file", file),
    start("bank:bank-new", "watch", "/bank"),
  ];
  for (const run of runs) await run.match(/^Watching/mu);
  setTenants(TENANTS.replace("bank-new", "bank-newer"));
  const [bySasl, byDigest] = await Promise.all(runs.map(ended));
  expect(bySasl).toEqual({ code: 4, output: expect.stringContaining("rejected the password") });
  expect(bySasl?.output).not.toMatch(/^\s+at |\(node:/mu);
  // A server accepts any digest login, and withholds the events.
  expect(byDigest).toEqual({ code: 6, output: expect.stringMatching(/^ensemble: .*'\/bank'/mu) });
});
