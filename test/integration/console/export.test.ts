/** The console's export of a busy subtree, in Chromium. */
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";
import { OpCode, STORED_OWNER_PROBE } from "../../../src/wire/index.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { connect } from "../../support/strict-client.ts";
import { RequestLink } from "../support/request-link.ts";
import { describeInBrowser, expectAccessible, expectText, openPage } from "./support/browser.ts";
import { ConsoleProcess } from "./support/console-process.ts";

/** Opens a container that changes before each read of an ACL. */
async function openBusyNode({ isLikeZooKeeper }: { isLikeZooKeeper: boolean }): Promise<Page> {
  const settings = isLikeZooKeeper ? { "ensemble.maxChangeReaders": 0 } : {};
  const ensemble = await TestEnsemble.start(1, settings);
  onTestFinished(() => ensemble.dispose());
  const writer = await connect(ensemble.connectString());
  onTestFinished(() => writer.close());
  await writer.create("/busy", "", { mode: "container" });
  const link = await RequestLink.open(ensemble.clientPort(1), async (frame) => {
    if (frame.length < 12 || frame.readInt32BE(8) !== OpCode.getACL) return frame;
    await writer.setData("/busy", "new");
    // No server knows the request with another ending.
    const isProbe = frame.toString("latin1").endsWith(STORED_OWNER_PROBE);
    return isLikeZooKeeper && isProbe ? frame.fill("x", frame.length - 1) : frame;
  });
  const site = await ConsoleProcess.start(link.address);
  onTestFinished(() => site.stop());
  return openPage(site, "/tree/busy");
}

async function download(page: Page, name: string): Promise<string> {
  const button = page.getByRole("button", { name, exact: true });
  const [file] = await Promise.all([page.waitForEvent("download"), button.click()]);
  return readFileSync(await file.path(), "utf8");
}

describeInBrowser("export", () => {
  test("is consistent under writes, and has the types", async () => {
    const page = await openBusyNode({ isLikeZooKeeper: false });
    expect(await download(page, "Export")).toMatch(/"consistent":true.*\n.*"kind":"container"/u);
    await expectText(page.getByText("Exported 1 znode").first(), /^Exported 1 znode\.$/u);
  });

  test("needs consent without a change feed, and tells that types are lost", async () => {
    const page = await openBusyNode({ isLikeZooKeeper: true });
    await page.getByRole("button", { name: "Export", exact: true }).click();
    await expectText(page.getByRole("alert"), "Cannot read a consistent snapshot of '/busy'");
    await expectAccessible(page);
    const file = await download(page, "Export znodes from different times");
    expect(file).toContain('"consistent":false,"kinds":false');
    const pane = page.getByRole("region", { name: "Znode", exact: true });
    await expectText(pane, /inconsistent\. Container and TTL znodes become persistent/u);
  });
});
