/** What `top`, `listquota`, the runbooks and the console show of each tenant, and to whom. */
import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { Load } from "../../src/diagnose/index.ts";
import { connect, type EnsembleClient } from "../../src/index.ts";
import { findAlerts } from "../../src/monitoring/alert-table.ts";
import { commandsFor } from "../../src/monitoring/platforms.ts";
import { enableAdminServers } from "../support/clients/admin-client.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { writeEnsembleScript } from "../support/ensemble-script.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { PHONE, describeInBrowser, expectAccessible } from "./console/support/browser.ts";
import { expectNotCutOff, expectText, openPage, takePicture } from "./console/support/browser.ts";
import { ConsoleProcess } from "./console/support/console-process.ts";

/** `shop` and `bank` are full and idle. `mail` is busy, and deeper than `top` shows paths. */
const TENANTS = `shop.path=/app
shop.password=shop-pw
shop.znodes=3
bank.path=/bank
bank.password=bank-pw
bank.bytes=100
mail.path=/org/eu/prod/mail
mail.password=mail-pw
mail.znodes=1000
mail.requestsPerSecond=20
`;
const PATIENCE = { timeout: DEADLINE_MS, interval: 500 };

let ensemble: TestEnsemble;
let mail: EnsembleClient;
let isBusy = true;
let work: Promise<void>;

function connectAs(name: string): Promise<EnsembleClient> {
  const auth = [{ scheme: "digest", auth: `${name}:${name}-pw` }];
  return connect(ensemble.connectString(), { auth, sessionTimeoutMs: 30_000 });
}

function setTenants(text: string): void {
  writeFileSync(join(ensemble.folder, "tenants"), text);
}

function accessOf(name: string | null): string[] {
  if (name === null) return [];
  const file = join(temporaryFolder(), "login");
  writeFileSync(file, `digest:${name}:${name}-pw`, { mode: 0o600 });
  return ["--auth-file", file];
}

/** Runs a line with the variables of the runbooks. */
async function run(name: string | null, line: string): Promise<string> {
  const folder = temporaryFolder();
  writeEnsembleScript(folder);
  const values = `SERVERS=${ensemble.connectString()} ACCESS='${accessOf(name).join(" ")}'`;
  const script = `PATH=${folder}:$PATH ${values}\n${line}`;
  const { stdout, stderr } = await runCommand("sh", ["-ec", script]);
  return stdout + stderr;
}

async function diagnose(name: string, alert: string): Promise<string> {
  const steps = findAlerts(alert)[0]!.diagnosis;
  return run(name, steps.flatMap((step) => commandsFor(step, "machine")).join("\n"));
}

beforeAll(async () => {
  ensemble = await TestEnsemble.layOut(3);
  setTenants(TENANTS);
  const setting = `ensemble.tenants.file=${join(ensemble.folder, "tenants")}\n`;
  for (const id of ensemble.ids) appendFileSync(ensemble.member(id).zooCfgPath, setting);
  await enableAdminServers(ensemble);
  await ensemble.start("ensemble");
  await using shop = await connectAs("shop");
  await using bank = await connectAs("bank");
  mail = await connectAs("mail");
  const roots = [shop, bank, mail].map((client, at) => async () => {
    return (await client.exists(["/app", "/bank", "/org/eu/prod/mail"][at]!)) !== null;
  });
  for (const exists of roots) await eventually("the root exists", exists);
  for (const path of ["/app/a", "/app/b"]) await shop.create(path);
  await bank.setData("/bank", "x".repeat(90));
  work = (async () => {
    while (isBusy) await mail.getData("/org/eu/prod/mail");
  })();
});

afterAll(async () => {
  isBusy = false;
  await work;
  await mail.close();
  await ensemble.dispose();
});

test("top names tenants and marks every full one, but gives clients only to their tenant", async () => {
  const text = await diagnose("mail", "TenantThrottled");
  expect(text).toMatch(/^TENANT +QUOTA +TIME +SESSIONS +DELAYED\/S +REQ\/S/mu);
  expect(text).toMatch(/^shop +full .*\nbank +95 % full .*\nmail +0 % +[\d.]+ % +1 +[1-9]/mu);
  expect(text).toMatch(/ mail +127\.0\.0\.1 +0x[1-9a-f]/u);
  const load = JSON.parse(
    await run("bank", "ensemble top --once --json -s $SERVERS $ACCESS"),
  ) as Load;
  expect(load.clients.map(({ tenant }) => tenant)).toEqual([undefined]);
  expect(load.tenants.map(({ timeShare }) => timeShare !== null)).toEqual([false, true, false]);
  const own = await run("mail", "ensemble top --once --json -s $SERVERS $ACCESS");
  expect((JSON.parse(own) as Load).tenants.at(-1)?.timeShare).toBeGreaterThan(0);
});

test("listquota shows a tenant its quota, also in a chroot, and shows a neighbour nothing", async () => {
  const own = "Tenant shop at /app: 3 of 3 znodes, 16 bytes (no limit), full\n";
  const server = ensemble.connectString([1]);
  expect(await run("shop", `ensemble shell -s ${server}/app $ACCESS listquota /`)).toBe(own);
  expect(await run("bank", "ensemble shell -s $SERVERS $ACCESS listquota /app")).not.toMatch(
    /shop|\d/u,
  );
});

describeInBrowser("in the console", () => {
  test("Overview and Load name tenants, and mark every full one", async () => {
    const site = await ConsoleProcess.start(ensemble.connectString(), ...accessOf("mail"));
    onTestFinished(() => site.stop());
    for (const [name, options] of Object.entries({ wide: {}, phone: PHONE })) {
      const page = await openPage(site, "/", options);
      const table = page.getByRole("region", { name: "Tenants" });
      await expectText(table.locator("tr.bad"), /shop.*Ready, full.*bank.*Ready, 95 % full/su);
      await expectNotCutOff(table);
      await table.scrollIntoViewIfNeeded();
      await takePicture(page, `full-tenants-${name}`);
      await page.getByRole("link", { name: "Load" }).click();
      await expectText(table.locator("strong.bad"), /^full\s*95 % full$/u);
      await expectText(table.getByRole("row"), /mail\s+0 %\s+[\d.]+ %\s+1\s/u);
      await expectText(page.getByRole("region", { name: "Clients" }), /mail 127\.0\.0\.1/u);
      await expectNotCutOff(table.locator(".wide"));
      await expectAccessible(page);
      await takePicture(page, `tenant-load-${name}`);
    }
  });
});

test("the runbooks' steps show the tenants' alerts, and end the one for a quota", async () => {
  const steps = () => diagnose("shop", "TenantQuotaNearlyUsed");
  const both = "tenant shop uses 100 % of its quota, tenant bank uses 95 % of its quota";
  await expect.poll(steps, PATIENCE).toContain(both);
  const text = await steps();
  expect(text).toMatch(/^shop +\/app +Ready, full +3 of 3/mu);
  expect(text).toMatch(/tenant mail has \d+ % of its requests delayed/u);
  expect(text).not.toContain("runbook EnsembleQuotaNearlyUsed");
  setTenants(TENANTS.replace("shop.znodes=3", "shop.znodes=30"));
  for (const id of ensemble.ids) process.kill(ensemble.process(id).pid, "SIGHUP");
  await expect.poll(steps, PATIENCE).not.toContain("tenant shop uses");
  await using shop = await connectAs("shop");
  expect(await shop.create("/app/c")).toBe("/app/c");
});
