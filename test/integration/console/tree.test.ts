/** The page Tree in Chromium, on a real server. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { EnsembleClient } from "../../../src/client/index.ts";
import { Perms, joinPath } from "../../../src/wire/index.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { connect } from "../../support/strict-client.ts";
import {
  PHONE,
  describeInBrowser,
  expectAccessible,
  expectText,
  openPage,
  takePicture,
} from "./support/browser.ts";
import { ConsoleProcess } from "./support/console-process.ts";

const button = (page: Page, name: string | RegExp) => page.getByRole("button", { name });
const selectedRow = (page: Page) => page.getByRole("treeitem", { selected: true });
const value = (page: Page) => page.getByRole("region", { name: "Value" });

describeInBrowser("the tree", () => {
  let ensemble: TestEnsemble;
  let client: EnsembleClient;
  let site: ConsoleProcess;
  const put = (path: string, data: string | Buffer = "") => {
    return client.create(path, data, { parents: "persistent" });
  };
  const read = async (path: string) => (await client.getData(path)).data?.toString();

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(1, { "audit.enable": true, tickTime: 2000 });
    client = await connect(ensemble.connectString());
    site = await ConsoleProcess.start(ensemble.connectString());
    await put("/kafka/brokers/ids");
    for (const id of [1, 2, 3]) {
      const broker = JSON.stringify({ host: `10.0.3.1${id}`, port: 9092, rack: `zone-${id}` });
      await client.create(`/kafka/brokers/ids/${id}`, broker, { mode: "ephemeral" });
    }
    for (const topic of ["orders", "payments"]) await put(`/kafka/brokers/topics/${topic}`, "{}");
    await put("/kafka/controller", '{"brokerid":2}');
    await put("/shop/config/limits", '{"ordersPerMinute":600}');
  });

  afterAll(async () => {
    await Promise.all([site.stop(), client.close()]);
    await ensemble.dispose();
  });

  test("a link leads to a node, whose value, children and deletion show by themselves", async () => {
    const page = await openPage(site, "/tree/kafka/brokers/ids/1");
    await expectText(value(page), "10.0.3.11");
    await expectText(selectedRow(page), /^1\s+ephemeral/u);
    await expectAccessible(page);
    await takePicture(page, "tree");
    await page.getByRole("treeitem", { name: "controller" }).click();
    expect(page.url()).toBe(`${site.origin}/tree/kafka/controller`);
    for (const id of [3, 1]) {
      await client.setData("/kafka/controller", `{"brokerid":${id}}`);
      await expectText(value(page), `"brokerid": ${id}`);
      await expectText(selectedRow(page), `"brokerid":${id}`);
    }
    await put("/kafka/admin");
    await page.getByRole("treeitem", { name: "admin" }).click();
    await client.delete("/kafka/admin");
    await expectText(page.getByRole("region", { name: "Znode" }), "does not exist");
    await page.goBack();
    await expectText(value(page), "brokerid");
  });

  test("a value shows as JSON, text or hex, and gzip is unpacked up to a limit", async () => {
    const json = '{"id":12345678901234567890,"id":["a\u202e, b",{ }]}';
    const path = await put("/forms", gzipSync(json));
    const page = await openPage(site, `/tree${path}`);
    const shown = value(page).locator("pre");
    const laidOut =
      '{\n  "id": 12345678901234567890,\n  "id": [\n    "a\\u{202e}, b",\n    {}\n  ]\n}';
    await expectText(shown, laidOut);
    await expectAccessible(page);
    await page.getByLabel("Decompress gzip").uncheck();
    await expectText(shown, /^000000 {2}1f 8b 08 /u);
    await page.getByLabel("Decompress gzip").check();

    await client.setData(path, gzipSync(json).subarray(0, 30));
    await expectText(value(page), "The gzip data is corrupt");
    await client.setData(path, gzipSync(Buffer.alloc(50_000_000, "[")));
    await expectText(value(page), /decompresses at most 4(\.0)? MB.*\[{1000}.*to see the rest/su);
    await client.setData(path, "[".repeat(2000) + "]".repeat(2000));
    await expectText(shown, /^\[\n {2}\[\n.*to see the rest/su);
    await client.setData(path, Buffer.from("gr\u00fcn\r\nblau\n", "latin1"));
    await expectText(value(page), /read as Latin-1\s+grün\\u\{d\}\nblau/u);
    await button(page, "Hex").click();
    await expectText(shown, /^000000 {2}67 72 fc 6e 0d 0a .* gr\.n\.\.blau\.$/u);
    await client.delete(path);
  });

  test("of two editors of one version, the second keeps the text and decides", async () => {
    const path = await put("/shop/config/mode", '{"mode":"old"}');
    const [first, second] = [
      await openPage(site, `/tree${path}`),
      await openPage(site, `/tree${path}`),
    ];
    for (const [page, mode] of [
      [first, "first"],
      [second, "second"],
    ] as const) {
      await button(page, "Edit value").click();
      await page.getByLabel("New value").fill(`{"mode":"${mode}"`);
      await expectText(value(page), "The value is no longer valid JSON");
      await page.getByLabel("New value").fill(`{"mode":"${mode}"}`);
    }
    await button(first, "Save if still version 0").click();
    await expectText(value(second), /you were editing:.*\{\s+"mode": "first"\s+\}/su);
    await button(second, "Save if still version 0").click();
    await expectText(
      second.getByRole("alert"),
      `Nothing was saved: somebody has changed '${path}'`,
    );
    expect(await read(path)).toBe('{"mode":"first"}');
    await expectAccessible(second);
    await second.emulateMedia({ colorScheme: "dark" });
    await button(second, "Overwrite version 1").scrollIntoViewIfNeeded();
    await takePicture(second, "two-editors");
    // The text also survives a look at another node.
    await second.getByRole("treeitem", { name: "limits" }).click();
    await second.goBack();
    await expectText(value(second), "This cannot be merged with your edit");
    expect(await button(second, "Merge").isDisabled()).toBe(true);
    await button(second, "Overwrite version 1").click();
    await expectText(value(first), /version 2.*"second"/su);

    const audit = join(ensemble.member(1).dataFolder, "zookeeper_audit.log");
    const record = `user=127.0.0.1,console/ada\tip=127.0.0.1\toperation=setData\tznode=${path}\t`;
    await expect.poll(() => readFileSync(audit, "utf8")).toContain(`${record}result=success`);
    expect(readFileSync(audit, "utf8")).toContain(`${record}result=failure`);
    expect(site.log).toMatch(/Change made.*setValue.*ada/u);
    expect(site.log).not.toContain("second");
  });

  test("keys alone move through the tree, edit, and search", async () => {
    const page = await openPage(site, "/tree/shop");
    await expectText(selectedRow(page), "shop");
    await page.getByRole("tree").focus();
    const steps = [
      ["ArrowRight", "shop", true],
      ["ArrowDown", "config", false],
      ["ArrowRight", "config", true],
      ["ArrowRight", "limits", undefined],
    ] as const;
    for (const [key, name, expanded] of steps) {
      await page.keyboard.press(key);
      const state = { selected: true, ...(expanded !== undefined && { expanded }) };
      await page.getByRole("treeitem", { name, ...state }).waitFor();
    }
    await expectText(value(page), "600");
    await page.keyboard.press("e");
    await page.getByLabel("New value").waitFor();
    await page.keyboard.press("Control+a");
    await page.keyboard.type("needle/e?");
    await page.keyboard.press("Control+Enter");
    await page.getByLabel("New value").waitFor({ state: "detached" });
    expect(await read("/shop/config/limits")).toBe("needle/e?");
    await page.keyboard.press("?");
    await expectText(page.getByRole("dialog"), "Search or filter");
    await expectAccessible(page);
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await page.keyboard.press("/");
    await page.keyboard.type("NEEDLE\n");
    const results = page.getByRole("region", { name: "Results" });
    await expectText(results, /^0 matches in \d+ znodes\./u);
    await page.getByLabel("Also in values").press("Space");
    await page.getByRole("searchbox").press("Enter");
    await expectText(results, /^1 match in .*\/shop\/config\/limits\s+needle/su);
  });

  test("the selection follows more keys than a browser accepts changes of the address", async () => {
    const page = await openPage(site, "/tree/kafka/brokers/ids/1");
    await expectText(selectedRow(page), /^1/u);
    await page.evaluate(`(async () => {
      const keys = Array.from({ length: 220 }, (_, at) => (at % 2 ? "ArrowUp" : "ArrowDown"));
      for (const key of [...keys, "ArrowDown", "ArrowDown"]) {
        document.querySelector('[role="tree"]').dispatchEvent(new KeyboardEvent("keydown", { key }));
        for (let turn = 0; turn < 10; turn++) await undefined;
      }
    })()`);
    await expectText(selectedRow(page), /^3/u);
    await page.waitForURL(`${site.origin}/tree/kafka/brokers/ids/3`);
  });

  test("a node is created with its parent's ACL, gets another, and is deleted", async () => {
    const acl = [{ perms: Perms.all, id: { scheme: "ip", id: "127.0.0.1" } }];
    await client.create("/team", "", { acl });
    const page = await openPage(site, "/tree/team");
    await button(page, "New child…").click();
    await page.getByRole("dialog").getByLabel("Name").fill("a/../b");
    await button(page, "Create").click();
    await expectText(page.getByRole("alert"), "Expected a valid path");
    await page.getByRole("dialog").getByLabel("Name").fill("a");
    await button(page, "Create").click();
    await expectText(page.getByRole("region", { name: "ACL" }), "ip:127.0.0.1");
    await expectText(selectedRow(page), /^a/u);

    await button(page, "Edit ACL…").click();
    await button(page, "Add an entry").click();
    const entry = page.getByRole("group", { name: "Entry 2" });
    for (const [scheme, id, problem] of [
      ["digest", "bob:secret", "ACL entry 2: expected user:hash"],
      ["sasl", "kafka", "each entry needs an enabled scheme"],
    ] as const) {
      await entry.getByLabel("Scheme").fill(scheme);
      await entry.getByLabel("Identity").fill(id);
      await button(page, "Save if still version 0").click();
      await expectText(page.getByRole("alert"), problem);
    }
    await entry.getByLabel("Scheme").fill("ip");
    await entry.getByLabel("Identity").fill("10.0.0.0/8");
    await expectAccessible(page);
    await button(page, "Save if still version 0").click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
    const added = { perms: Perms.read, id: { scheme: "ip", id: "10.0.0.0/8" } };
    expect((await client.getAcl("/team/a")).acl).toEqual([...acl, added]);

    await page.getByRole("link", { name: "team" }).click();
    await button(page, "Delete…").click();
    await page.getByLabel("Type the number").fill("2");
    await put("/team/late");
    await button(page, "Delete 2 znodes").click();
    await expectText(page.getByRole("alert"), "Nothing was deleted");
    expect(await client.countDescendants("/team")).toBe(2);
    await page.getByLabel("Type the number").fill("3");
    await button(page, "Delete 3 znodes").click();
    await page.waitForURL(`${site.origin}/tree`);
    expect(await client.exists("/team")).toBeNull();
  });

  test("hostile names and values stay text, and each name has an address", async () => {
    const script = '<img src=x onerror="window.hacked=1"><script>window.hacked=1</script>';
    const names = ['<img src=x onerror="window.hacked=1">', "a%2Fb", "%", "?q=1#token=x", "..."];
    names.push("back\\slash", "__proto__", "javascript:hacked=1", " a  b ", "x".repeat(5000));
    for (const name of [...names, "\u202egpj.exe"])
      await put(joinPath("/odd", name), script + name);
    const page = await openPage(site, "/tree/odd");
    await page.getByRole("treeitem", { name: "odd" }).click();
    for (const name of names) {
      await page.getByRole("tree").getByText(name, { exact: true }).click();
      await page.waitForURL(`${site.origin}/tree/odd/${encodeURIComponent(name)}`);
      if (name.length < 10) await page.reload();
      await expect.poll(() => value(page).locator("pre").textContent()).toBe(script + name);
    }
    await expectText(page.getByRole("tree"), "\\u{202e}gpj.exe");
    await page.getByRole("searchbox").fill("<img");
    await button(page, "Search").click();
    await expectText(page.getByRole("region", { name: "Results" }), `/odd/${names[0]!}`);
    expect(await page.locator("main img, main script").count()).toBe(0);
    expect(await page.evaluate("window.hacked")).toBeUndefined();
    await expectAccessible(page);
  });

  test("100,000 children take few elements, and each of them can be reached", async () => {
    const nameOf = (index: number) => `n${String(index).padStart(6, "0")}`;
    await put("/many");
    for (let from = 0; from < 100_000; from += 5000) {
      const paths = Array.from({ length: 5000 }, (_, at) => `/many/${nameOf(from + at)}`);
      await client.multi(paths.map((path) => ({ type: "create", path })));
    }
    const page = await openPage(site, `/tree/many/${nameOf(54_321)}`);
    await expectText(selectedRow(page), nameOf(54_321));
    expect(await selectedRow(page).getAttribute("aria-posinset")).toBe("54322");
    expect(await selectedRow(page).getAttribute("aria-setsize")).toBe("100000");
    expect((await selectedRow(page).boundingBox())?.y).toBeLessThan(700);
    expect(await page.getByRole("treeitem").count()).toBeLessThan(100);
    // The answer for the new selection comes after the user has scrolled on.
    const scrolled = Promise.withResolvers<undefined>();
    await page.route("**/api/followRows", async (route) => {
      if (route.request().postData()?.includes('"selected":"/zookeeper"')) await scrolled.promise;
      await route.continue();
    });
    await page.getByRole("tree").press("End");
    await expectText(selectedRow(page), "zookeeper");
    await expectText(page.getByRole("tree"), nameOf(99_999));
    await page.getByRole("tree").evaluate((tree: { scrollTo(x: number, y: number): void }) => {
      tree.scrollTo(0, 20_000 * 30);
    });
    scrolled.resolve(undefined);
    await expectText(page.getByRole("tree"), nameOf(20_000));
    await client.delete(`/many/${nameOf(20_000)}`);
    await expectText(page.getByRole("tree"), /n020000\s+deleted|n019999\s+n020001/u);
  });

  test("at 390 px the tree and the node are two pages", async () => {
    const page = await openPage(site, "/tree", PHONE);
    await page.getByRole("treeitem", { name: "kafka" }).waitFor();
    expect(await page.getByRole("region", { name: "Znode" }).isVisible()).toBe(false);
    await expectAccessible(page);
    await page.getByRole("treeitem", { name: "kafka" }).locator(".twist").tap();
    await page.getByRole("treeitem", { name: "controller" }).tap();
    await expectText(value(page), "brokerid");
    expect(await page.getByRole("tree").isVisible()).toBe(false);
    await expectAccessible(page);
    await takePicture(page, "phone");
    await button(page, "‹ Tree").tap();
    await expectText(selectedRow(page), "controller");
  });
});
