/** The Tree page in Chromium beside other writers, slow calls and many windows. */
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { EnsembleClient } from "../../../src/client/index.ts";
import { Perms, openAcl } from "../../../src/wire/index.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { connect } from "../../support/strict-client.ts";
import { describeInBrowser, expectAccessible, expectText, openPage } from "./support/browser.ts";
import { ConsoleProcess } from "./support/console-process.ts";

const button = (page: Page, name: string) => page.getByRole("button", { name });
const value = (page: Page) => page.getByRole("region", { name: "Value" });
const editor = (page: Page) => page.getByLabel("New value");
const results = (page: Page) => page.getByRole("region", { name: "Results" });
const readerAt = (id: string) => ({ perms: Perms.read, id: { scheme: "ip", id } });

/** Keeps a call from reaching the console until `release`, and counts its requests. */
async function hold(page: Page, call: string) {
  const released = Promise.withResolvers<undefined>();
  const held = { requests: 0, release: () => released.resolve(undefined) };
  await page.route(`**/api/${call}`, async (route) => {
    held.requests += 1;
    await released.promise;
    await route.continue();
  });
  return held;
}

describeInBrowser("editing the tree", () => {
  let ensemble: TestEnsemble;
  let client: EnsembleClient;
  let site: ConsoleProcess;
  const put = (path: string, data = "") => client.create(path, data, { parents: "persistent" });
  const read = async (path: string) => (await client.getData(path)).data?.toString();
  const edit = async (path: string, text: string): Promise<Page> => {
    const page = await openPage(site, `/tree${path}`);
    await button(page, "Edit value").click();
    await editor(page).fill(text);
    return page;
  };

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(1, { tickTime: 2000 });
    client = await connect(ensemble.connectString());
    site = await ConsoleProcess.start(ensemble.connectString());
  });

  afterAll(async () => {
    await Promise.all([site.stop(), client.close()]);
    await ensemble.dispose();
  });

  test("a merge keeps the changes of both editors", async () => {
    const path = await put("/merged", '{"pool":10,"timeout":30,"retries":1}');
    const page = await edit(path, '{"pool":20,"timeout":30,"retries":1}');
    await client.setData(path, '{"pool":10,"timeout":60,"retries":1}');
    await expectText(value(page), /changed while you were editing:.*"timeout": 60/su);
    await expectAccessible(page);
    await button(page, "Merge into my edit").click();
    await client.setData(path, '{"pool":10,"timeout":60,"retries":5}');
    await button(page, "Save if still version 1").click();
    await expectText(page.getByRole("alert"), "Nothing was saved");
    await button(page, "Merge into my edit").click();
    await button(page, "Save if still version 2").click();
    await editor(page).waitFor({ state: "detached" });
    expect(await read(path)).toBe('{"pool":20,"timeout":60,"retries":5}');
  });

  test("an overwrite replaces only the version that was shown", async () => {
    const path = await put("/overwritten", "old");
    const page = await edit(path, "mine");
    await client.setData(path, "shown");
    const save = await hold(page, "setValue");
    await button(page, "Overwrite version 1").click();
    await client.setData(path, "unseen");
    save.release();
    await expectText(value(page), /Nothing was saved.*unseen.*Overwrite version 2/su);
    expect(await read(path)).toBe("unseen");
    await client.delete(path);
    await put(path, "recreated");
    await expectText(value(page), /znode was recreated.*Overwrite version 0/su);
  });

  test("text that is typed during a save stays, as an edit of the new version", async () => {
    const path = await put("/typed", "old");
    const page = await edit(path, "first");
    const save = await hold(page, "setValue");
    await page.keyboard.press("Control+Enter");
    await page.keyboard.type(" and more");
    await button(page, "Saving…").waitFor();
    save.release();
    await button(page, "Save if still version 1").waitFor();
    expect(await read(path)).toBe("first");
    expect(await value(page).innerText()).not.toContain("while you were editing");
    await page.keyboard.press("Control+Enter");
    await editor(page).waitFor({ state: "detached" });
    expect(await read(path)).toBe("first and more");
  });

  test("a save goes on when the user leaves its znode, and a failure shows there", async () => {
    const [path] = [await put("/left/saved", "old"), await put("/left/other")];
    const page = await edit(path, "mine");
    const other = page.getByRole("treeitem", { name: "other" });
    const first = await hold(page, "setValue");
    await page.keyboard.press("Control+Enter");
    await other.click();
    first.release();
    await expectText(page.locator("#announcer"), "Saved as version 1");
    await page.goBack();
    await expectText(value(page), /version 1\s+Edit value.*mine/su);

    await button(page, "Edit value").click();
    await editor(page).fill("again");
    const second = await hold(page, "setValue");
    await page.keyboard.press("Control+Enter");
    await other.click();
    await client.setData(path, "theirs");
    second.release();
    await expectText(page.getByRole("alert"), `Saving ${path} failed`);
    await expectAccessible(page);
    await page.getByRole("link", { name: path }).click();
    await expectText(value(page), /Nothing was saved.*theirs/su);
    expect(await editor(page).inputValue()).toBe("again");
  });

  test("after an ACL conflict, the dialog merges or overwrites", async () => {
    const path = await put("/guarded");
    const [mine, theirs] = [readerAt("10.0.0.1"), readerAt("10.0.0.2")];
    const page = await openPage(site, `/tree${path}`);
    const dialog = page.getByRole("dialog");
    const entry = (number: number) => page.getByRole("group", { name: `Entry ${number}` });
    await button(page, "Edit ACL…").click();
    await button(page, "Add an entry").click();
    await entry(2).getByLabel("Scheme").fill("ip");
    await entry(2).getByLabel("Identity").fill(mine.id.id);
    await client.setAcl(path, [...openAcl, theirs]);
    const save = await hold(page, "setAcl");
    await button(page, "Save if still version 0").click();
    // The dialog closes after a save, so it takes no input during one.
    await entry(2).getByRole("textbox", { name: "Identity", disabled: true }).waitFor();
    save.release();
    await expectText(dialog, /Nothing was saved.*The ACL changed.*ip:10\.0\.0\.2/su);
    await expectAccessible(page);
    await button(page, "Merge into my edit").click();
    await button(page, "Save if still version 1").click();
    await dialog.waitFor({ state: "detached" });
    expect((await client.getAcl(path)).acl).toEqual([...openAcl, theirs, mine]);

    await expectText(page.getByRole("region", { name: "ACL" }), mine.id.id);
    await button(page, "Edit ACL…").click();
    await entry(3).getByLabel("write").check();
    await client.setAcl(path, openAcl);
    await expectText(dialog, "This cannot be merged with your edit");
    await button(page, "Overwrite version 3").click();
    await dialog.waitFor({ state: "detached" });
    const writer = { ...mine, perms: Perms.read | Perms.write };
    expect((await client.getAcl(path)).acl).toEqual([...openAcl, theirs, writer]);
  });

  test("a changed value or ACL aborts a deletion, which needs a new confirmation", async () => {
    const path = await put("/doomed/config", "old");
    const page = await openPage(site, "/tree/doomed");
    const number = page.getByLabel("Type the number");
    await button(page, "Delete…").click();
    for (const change of [
      () => client.setData(path, "new"),
      () => client.setAcl(path, [...openAcl, readerAt("10.0.0.1")]),
    ]) {
      await number.fill("2");
      await change();
      await button(page, "Delete 2 znodes").click();
      await expect.poll(() => number.inputValue()).toBe("");
      await expectText(page.getByRole("alert"), "Nothing was deleted: the subtree has changed");
      expect(await read(path)).toBe("new");
    }
    await number.fill("2");
    await client.setData("/", "outside the subtree");
    await button(page, "Delete 2 znodes").click();
    await page.waitForURL(`${site.origin}/tree`);
    expect(await client.exists("/doomed")).toBeNull();
  });

  test("with more streams than a browser has connections, all windows save and update", async () => {
    const path = await put("/shared", "old");
    const first = await edit(path, "new");
    const windows = [first];
    while (windows.length < 8) {
      const page = await first.context().newPage();
      await page.goto(`${site.origin}/tree${path}`);
      await expectText(value(page), "old");
      windows.push(page);
    }
    await button(first, "Save if still version 0").click();
    for (const page of windows) {
      expect(await page.evaluate("document.visibilityState")).toBe("visible");
      await expectText(value(page), /version 1.*new/su);
      await expectText(page.getByRole("treeitem", { selected: true }), /shared\s+new/u);
    }
  });

  test("Stop ends a search", async () => {
    const page = await openPage(site, "/tree");
    const search = await hold(page, "searchNames");
    await page.getByRole("searchbox").fill("zookeeper");
    await button(page, "Search").click();
    await expect.poll(() => search.requests).toBe(1);
    await button(page, "Stop").click();
    await expectText(results(page), "The search was stopped.");
    search.release();
    await button(page, "Search").click();
    await expectText(results(page), /^1 match in \d+ znodes\./u);
    expect(search.requests).toBe(2);
  });

  test("a search below a znode names it, and stays there when a result is opened", async () => {
    for (const path of ["/apps/a/hit", "/apps/b/hit", "/hit"]) await put(path);
    const page = await openPage(site, "/tree/apps");
    const below = (path: string) => page.getByLabel(`Only below ${path}`, { exact: true });
    const field = page.getByRole("searchbox");
    await field.fill("hit");
    await below("/apps").check();
    await field.press("Enter");
    await expectText(results(page), "2 matches in 5 znodes below /apps.");
    await results(page).getByRole("link", { name: "/apps/a/hit" }).click();
    await field.fill("b");
    await field.press("Enter");
    await expectText(results(page), "1 match in 5 znodes below /apps.");
    await expectAccessible(page);
    await below("/apps").click();
    await below("/apps/a/hit").waitFor();
  });
});
