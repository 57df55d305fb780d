/** The page Settings, on three voters whose files have drifted apart. */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { askAdminJson } from "../../support/clients/admin-client.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { POLL } from "../support/tls-member.ts";
import {
  PHONE,
  describeInBrowser,
  expectAccessible,
  expectText,
  openPage,
  takePicture,
} from "./support/browser.ts";
import { ConsoleProcess } from "./support/console-process.ts";
import { editConfig } from "./support/edit-config.ts";

const rowOf = (page: Page, text: string) => page.getByRole("row").filter({ hasText: text });
const AS_SUPER = { headers: { authorization: "digest super:hush2" } };
const SUPER_DIGEST = createHash("sha1").update("super:hush2").digest("base64");

describeInBrowser("settings", () => {
  let ensemble: TestEnsemble;
  let ports: number[];
  let site: ConsoleProcess;

  beforeAll(async () => {
    ports = await findFreePorts(3);
    ensemble = await TestEnsemble.layOut(3, {
      tickTime: 2000,
      maxClientCnxns: 200,
      "admin.enableServer": true,
      "DigestAuthenticationProvider.superDigest": `super:${SUPER_DIGEST}`,
      "ssl.keyStore.password": "hush3",
      "autopurge.purgeInterval": 1,
    });
    for (const id of ensemble.ids) editConfig(ensemble, id, `admin.serverPort=${ports[id - 1]}`);
    editConfig(ensemble, 2, "forceSync=no", "snapCont=500");
    await Promise.all(ensemble.ids.map((id) => ensemble.startServer(id)));
    await ensemble.whenServing();
    site = await ConsoleProcess.start(ensemble.connectString());
  });

  afterAll(async () => {
    await site.stop();
    await ensemble.dispose();
  });

  test("settings show dangers, differences, and what waits for a restart", async () => {
    editConfig(ensemble, 1, "syncLimit=7", "maxClientCnxns=300", "ssl.keyStore.password=hush9");
    await askAdminJson(ports[0]!, "/commands/reload", { ...AS_SUPER, method: "POST" });
    expect(JSON.stringify(await askAdminJson(ports[0]!, "/commands/settings"))).not.toContain(
      "hush",
    );
    const lines = readFileSync(ensemble.member(2).zooCfgPath, "utf8").split("\n");
    const page = await openPage(site, "/settings");
    const key = (name: string) =>
      page.getByRole("row").filter({ has: page.getByText(name, { exact: true }) });
    await expectText(
      key("syncLimit"),
      /restart pending.*20 ticks, after a restart 7 ticks\s+Server 1/su,
    );
    await expectText(page.getByRole("row").nth(1), /^forceSync.*Server 2: A power failure loses/su);
    await expectText(key("forceSync"), `Server 2 · zoo.cfg:${lines.indexOf("forceSync=no") + 1}`);
    await expectText(key("maxClientCnxns"), /servers differ.*300.*200.*Servers 2, 3.*a reload/su);
    await expectText(key("ssl.keyStore.password"), "set (redacted)");
    await expectText(page.getByRole("main"), "snapCont: unknown key is ignored; did you mean");
    await expectAccessible(page);
    await takePicture(page, "settings");
    await page.getByRole("searchbox").fill("preallocsize");
    await expectText(page.getByRole("heading", { name: /key/u }), "0 keys");
    await page.getByRole("button", { name: "Show all" }).click();
    await expectText(key("preAllocSize"), "(default)");

    const phone = await openPage(site, "/settings", PHONE);
    await phone.getByLabel("Only where servers differ").check();
    await expect.poll(() => rowOf(phone, "dataDir").count(), POLL).toBe(0);
    await expectText(rowOf(phone, "forceSync"), "servers differ");
    await expectAccessible(phone);
  });
});
