/**
 * The page Clients, and its admin commands. Two voters and an observer behind the follower have
 * local sessions; server 1 has a worker for its clients.
 */
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { EnsembleClient } from "../../../src/client/index.ts";
import { Lock } from "../../../src/recipes/index.ts";
import { Perms, CreateMode, OpCode, formatHex } from "../../../src/wire/index.ts";
import { askAdmin, askAdminJson } from "../../support/clients/admin-client.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { connect } from "../../support/strict-client.ts";
import { RawClient, body } from "../support/raw-client.ts";
import { POLL } from "../support/tls-member.ts";
import {
  PHONE,
  describeInBrowser,
  expectAccessible,
  expectText,
  holdCalls,
  openPage,
  takePicture,
} from "./support/browser.ts";
import { ConsoleProcess } from "./support/console-process.ts";
import { editConfig } from "./support/edit-config.ts";

const digestOf = (login: string) => createHash("sha1").update(login).digest("base64");
const idOf = (client: EnsembleClient) => formatHex(client.sessionId);
const rowOf = (page: Page, text: string) => page.getByRole("row").filter({ hasText: text });
const firstPage = { filter: "", sort: "address", after: "" } as const;
const AS_ROOT = { headers: { authorization: "digest root:hush1" } };
const SUPER_DIGEST = digestOf("super:hush2");

describeInBrowser("clients", () => {
  let ensemble: TestEnsemble;
  let ports: number[];
  let site: ConsoleProcess;
  let root: EnsembleClient;
  const admin = (id: number, command: string, options = {}) => {
    return askAdminJson(ports[id]!, `/commands/${command}`, options);
  };
  const post = (id: number, command: string) => admin(id, command, { ...AS_ROOT, method: "POST" });
  const join = async (id: number, login: string | null, ...paths: string[]) => {
    const auth = login === null ? [] : [{ scheme: "digest", auth: login }];
    const client = await connect(ensemble.connectString([id]), { auth, sessionTimeoutMs: 30_000 });
    onTestFinished(() => client.close());
    for (const path of paths) await client.create(path, "", { mode: "ephemeral" });
    await client.exists("/");
    return client;
  };
  const expectExpired = (client: EnsembleClient) => {
    return expect.poll(() => client.state, POLL).toBe("expired");
  };

  beforeAll(async () => {
    ports = await findFreePorts(4);
    const config = {
      tickTime: 2000,
      maxClientCnxns: 200,
      maxSessionTimeout: 600_000,
      observerMasterPort: ports[0]!,
      localSessionsEnabled: true,
      localSessionsUpgradingEnabled: true,
      "audit.enable": true,
      "admin.enableServer": true,
      "DigestAuthenticationProvider.superDigest": `super:${SUPER_DIGEST}`,
      "ssl.keyStore.password": "hush3",
      "autopurge.purgeInterval": 1,
    };
    ensemble = await TestEnsemble.layOut(3, config, { observers: [3] });
    for (const id of ensemble.ids) editConfig(ensemble, id, `admin.serverPort=${ports[id]}`);
    editConfig(ensemble, 1, "ensemble.clientWorkers=1");
    await Promise.all(ensemble.ids.map((id) => ensemble.startServer(id)));
    await ensemble.whenServing();
    root = await connect(ensemble.connectString([2]), {
      auth: [{ scheme: "digest", auth: "root:hush1" }],
    });
    for (const path of ["/kafka/brokers/ids", "/shop/locks"]) {
      await root.create(path, "", { parents: "persistent" });
    }
    await root.setAcl("/", [
      { perms: Perms.all, id: { scheme: "auth", id: "" } },
      { perms: Perms.read, id: { scheme: "world", id: "anyone" } },
    ]);
    const logins = `${ensemble.member(1).folder}/logins`;
    writeFileSync(logins, "digest:nobody:hush0\ndigest:root:hush1\n");
    site = await ConsoleProcess.start(ensemble.connectString(), "--auth-file", logins);
  });

  afterAll(async () => {
    await Promise.all([site.stop(), root.close()]);
    await ensemble.dispose();
  });

  test("a lock's holder is found by its path, and ended after a confirmation", async () => {
    const holder = await join(1, "shop:hush4", "/shop/locks/order-17");
    await join(2, "kafka:hush5", "/kafka/brokers/ids/1", "/kafka/controller");
    await join(3, "kafka:hush5", "/kafka/brokers/ids/2");
    const watcher = await join(3, null);
    const watches = Array.from({ length: 1200 }, (_, at) => `/shop/item-${at}`);
    await Promise.all(watches.map((path) => watcher.exists(path, { watch: () => undefined })));
    const page = await openPage(site, "/clients");
    await expectText(page.getByRole("main"), "1 session has more than 1,000 watches");
    await page.getByRole("button", { name: "Show" }).click();
    await expectText(page.getByRole("row").nth(1), /local.*anonymous\s+3\s+30 s\s+0\s+1,200/su);
    await page.getByRole("button", { name: "2 ephemeral znodes" }).click();
    await page.getByRole("link", { name: "/kafka/controller" }).waitFor();
    await expectAccessible(page);
    await takePicture(page, "clients");

    await page.getByRole("searchbox").fill("ORDER-17");
    await expectText(page.getByRole("heading", { level: 2 }), /^1 of \d+ sessions/u);
    await page.waitForURL(`${site.origin}/clients?filter=ORDER-17`);
    await page.getByRole("link", { name: "/shop/locks/order-17" }).click();
    await page.getByRole("link", { name: idOf(holder) }).click();
    await expectText(rowOf(page, idOf(holder)), /127\.0\.0\.1:\d+\s+digest:shop\s+1\s+30 s/u);
    await page.getByRole("button", { name: `End session ${idOf(holder)}` }).click();
    const dialog = page.getByRole("dialog");
    await expectText(dialog, /digest:shop.*deletes 1 ephemeral znode.*\/shop\/locks\/order-17/su);
    await expectAccessible(page);
    expect(holder.state).toBe("connected");
    await dialog.getByRole("button", { name: "End session" }).click();
    await expectText(page.getByRole("main"), "No session matches");
    await expectExpired(holder);
    await root.sync("/");
    expect(await root.exists("/shop/locks/order-17")).toBeNull();
    const audit = `${ensemble.member(1).dataFolder}/zookeeper_audit.log`;
    const fields = `port=admin\ttarget=${idOf(holder)}\tclaimed_user=console/ada\tresult=success`;
    await expect
      .poll(() => readFileSync(audit, "utf8"), POLL)
      .toContain(`user=root\tip=127.0.0.1\toperation=end_session\t${fields}`);
  });

  test("a phone shows hostile names as text, and many sessions in pages", async () => {
    const name = "<img src=x onerror=alert(1)>\u202e";
    const hostile = await join(2, `${name}${"w".repeat(500)}:hush6`, "/shop/<b>#?%");
    const page = await openPage(site, "/clients?filter=onerror", PHONE);
    await expectText(
      rowOf(page, idOf(hostile)),
      String.raw`<img src=x onerror=alert(1)>\u{202e}www`,
    );
    const link = page.getByRole("link", { name: "/shop/<b>#?%" });
    expect(await link.getAttribute("href")).toBe("/tree/shop/%3Cb%3E%23%3F%25");
    await expectAccessible(page);
    const crowd = await Promise.all(
      Array.from({ length: 60 }, (_, at) => join(1 + (at % 3), "crowd:hush7")),
    );
    await page.getByRole("searchbox").fill("digest:crowd");
    await expectText(page.getByRole("main"), "1 to 50 of 60");
    const ids = () => page.getByRole("rowheader").allInnerTexts();
    const first = await ids();
    await page.getByRole("button", { name: "Next" }).click();
    await expectText(page.getByRole("main"), "51 to 60 of 60");
    const shown = [...first, ...(await ids())].map((text) => text.replace(/\s*local/u, ""));
    expect(shown.sort()).toEqual(crowd.map(idOf).sort());
  });

  test("a lock's path tells its holder from the waiters, and follows a release", async () => {
    const [first, second] = [await join(1, null), await join(2, null)];
    const path = "/shop/locks/stock";
    const hold = await new Lock(first, path).acquire();
    const waiting = new Lock(second, path).acquire();
    const page = await openPage(site, `/clients?filter=${path}`);
    const holders = page.getByRole("rowheader").filter({ hasText: "holder" });
    await expectText(page.getByRole("main"), `Lock ${path}: Held by ${idOf(first)}; 1 waiting.`);
    await rowOf(page, idOf(second)).waitFor();
    await expectText(holders, new RegExp(`^${idOf(first)}\\s+holder\\s*$`, "u"));
    await expectAccessible(page);
    await hold.release();
    await waiting;
    await expectText(holders, new RegExp(`^${idOf(second)}\\s+holder\\s*$`, "u"));

    // The parent of ephemeral znodes is no lock.
    await first.create("/kafka/brokers/ids/7", "", { mode: "ephemeral" });
    await page.getByRole("searchbox").fill("/kafka/brokers/ids");
    await expectText(page.getByRole("heading", { level: 2 }), /^1 of/u);
    await expect.poll(() => page.getByRole("main").innerText()).not.toContain(path);
    expect(await page.getByRole("main").innerText()).not.toMatch(/holder|Held by/u);
  });

  test("the pages of a ranking have each session once, although their ranks change", async () => {
    const crowd = await Promise.all(
      Array.from({ length: 71 }, (_, at) => join(1 + (at % 3), "ranked:hush7")),
    );
    const page = await openPage(site, "/clients?filter=digest:ranked");
    const main = page.getByRole("main");
    const ids = async () =>
      (await page.getByRole("rowheader").allInnerTexts()).join().match(/0x\w+/gu) ?? [];
    await expectText(main, "1 to 50 of 71");
    await page.getByLabel("Sort by").selectOption("watches");
    await expectText(main, "1 to 50 of 71");
    const first: string[] = await ids();
    const release = await holdCalls(page, "clients");
    const rest = crowd.filter((client) => !first.includes(idOf(client)));
    await Promise.all(rest.map((client) => client.exists("/up", { watch: () => undefined })));
    await page.getByRole("button", { name: "Next" }).click();
    release();
    await expectText(main, /This ranking is from.*51 to 71 of 71/su);
    expect((await ids()).sort()).toEqual(rest.map(idOf).sort());
    await page.getByRole("button", { name: "Previous" }).click();
    await expect.poll(async () => (await ids()).slice(0, 21).sort()).toEqual(rest.map(idOf).sort());

    // In a stable order, the last page counts from the end.
    await page.getByLabel("Sort by").selectOption("session");
    await expectText(main, "1 to 50 of 71");
    const ended: string[] = (await ids()).slice(0, 10);
    await page.getByRole("button", { name: "Next" }).click();
    await expectText(main, "51 to 71 of 71");
    await Promise.all(crowd.filter((one) => ended.includes(idOf(one))).map((one) => one.close()));
    await expectText(main, "41 to 61 of 61");
  });

  test("any server ends a global session, and the console finds a local one's server", async () => {
    const pairs = ensemble.ids.flatMap((own) => ensemble.ids.map((asked) => [own, asked] as const));
    await Promise.all(
      pairs.map(async ([own, asked]) => {
        const client = await join(own, null, `/shop/${own}-${asked}`);
        const ask = () => admin(asked, `sessions?session=${idOf(client)}`);
        await expect.poll(ask, POLL).toMatchObject({ ephemerals: 1 });
        const answer = await post(asked, `end_session?target=${idOf(client)}`);
        expect(answer).toMatchObject({ error: null, ephemerals: 1 });
        await expectExpired(client);
      }),
    );
    await Promise.all(
      ensemble.ids.map(async (id) => {
        const client = await join(id, null);
        const session = idOf(client);
        expect(await site.call("endSession", { session })).toEqual({ ephemerals: 0 });
        await expectExpired(client);
        await expect(site.call("endSession", { session })).rejects.toMatchObject({
          code: "notFound",
        });
      }),
    );
  });

  test("a session whose client is gone is listed with its nodes, and can be ended", async () => {
    const { client, session } = await RawClient.open(ensemble.clientPort(3), {
      timeoutMs: 600_000,
    });
    await client.call(
      1,
      OpCode.create,
      body.create("/shop/locks/orphan", "", CreateMode.ephemeral),
    );
    await client.destroy();
    const id = formatHex(session.sessionId);
    await expect
      .poll(() => site.call("clients", { ...firstPage, filter: "orphan" }), POLL)
      .toMatchObject({ unconnected: 1, sessions: [{ id, address: null, ephemerals: 1 }] });
    expect(await site.call("endSession", { session: id })).toEqual({ ephemerals: 1 });
  });

  test("identities need the rights of the root node, and no answer has a secret", async () => {
    const client = await join(2, "hush8");
    const open = await admin(2, "sessions");
    expect(open["hidden"]).toBeGreaterThan(0);
    expect(JSON.stringify(open)).not.toContain(idOf(client));
    expect(await admin(2, "sessions?filter=digest:root")).toMatchObject({ matching: 0 });
    const named = JSON.stringify(await admin(2, "sessions", AS_ROOT));
    expect(named).toContain('"identities":["digest:root"]');
    expect(named).toContain('"identities":["digest:***"]');
    const texts = [named, await admin(2, "settings", AS_ROOT), await site.call("settings", {})];
    for (const secret of ["hush", SUPER_DIGEST, digestOf("root:hush1")]) {
      expect(JSON.stringify(texts)).not.toContain(secret);
    }
    const stranger = await ConsoleProcess.start(ensemble.connectString());
    onTestFinished(() => stranger.stop());
    const view = await stranger.call("clients", { ...firstPage, filter: idOf(client) });
    expect(view).toMatchObject({ sessions: [], isComplete: false });
    expect(view.cannotEnd).toContain("--auth-file");
    const ending = stranger.call("endSession", { session: idOf(client) });
    await expect(ending).rejects.toMatchObject({ code: "notAllowed" });
    expect(await client.exists("/")).not.toBeNull();
  });

  test.each([
    ["GET", "sessions?sort=age", 400, "sort: expected address or"],
    ["GET", "sessions?limit=501", 400, "limit: expected a whole number from 1 to 500"],
    ["GET", "sessions?session=17", 400, "session: expected a session id"],
    ["POST", "end_session", 400, "target: expected a session id"],
    ["POST", "end_session?target=0x1", 404, "No session 0x1"],
  ])("%s %s is refused with %i", async (method, command, status, error) => {
    const answer = await askAdmin(ports[1]!, `/commands/${command}`, { ...AS_ROOT, method });
    expect([answer.statusCode, String(answer.body)]).toEqual([
      status,
      expect.stringContaining(error),
    ]);
  });
});
