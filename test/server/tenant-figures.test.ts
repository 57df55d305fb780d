/** What one server tells of each tenant's quota and work, and to whom. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { AdminAnswer, TenantReport } from "../../src/admin/index.ts";
import { finishSteps } from "../../src/base/index.ts";
import { readTenantQuota } from "../../src/cli/shell/commands/quota-nodes.ts";
import { evaluateHealth } from "../../src/health/index.ts";
import { Perms, connect } from "../../src/index.ts";
import { ThrottleWindow } from "../../src/server/health/throttle-window.ts";
import { askAdmin } from "../support/clients/admin-client.ts";
import { eventually } from "../support/eventually.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { SUPER, startLocal } from "./support/local-server.ts";

const TENANTS = `shop.path=/shop\nshop.password=one\nshop.znodes=2
bank.path=/bank\nbank.password=two\n`;
const CLOSED = [{ perms: Perms.all, id: { scheme: "sasl", id: "nobody" } }];

async function start() {
  const file = join(temporaryFolder(), "tenants");
  writeFileSync(file, TENANTS);
  const [metricsPort = 0] = await findFreePorts(1);
  const local = await startLocal(`ensemble.tenants.file=${file}\nforceSync=no
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpHost=127.0.0.1\nmetricsProvider.httpPort=${metricsPort}`);
  const open = async (auth: string) => {
    const client = await connect(`127.0.0.1:${local.port}`, { auth: [{ scheme: "digest", auth }] });
    onTestFinished(() => client.close());
    return client;
  };
  for (const path of ["/shop", "/bank"])
    await eventually("the root exists", async () => (await local.root.exists(path)) !== null);
  return {
    ...{ ...local, open, shop: await open("shop:one"), bank: await open("bank:two") },
    scrape: async () => String((await askAdmin(metricsPort, "/metrics")).body),
    traffic: async (login: string) => {
      const headers = { authorization: `digest ${login}` };
      const { body } = await askAdmin(local.adminPort, "/commands/traffic", { headers });
      return JSON.parse(String(body)) as AdminAnswer<"traffic">;
    },
  };
}

test("metrics count a tenant's work, and a stored quota hides nothing", async () => {
  const { root, shop, scrape, adminPort } = await start();
  await root.create("/zookeeper/quota/shop");
  await root.create("/zookeeper/quota/shop/zookeeper_limits", "count=1000,bytes=10");
  await root.create("/zookeeper/quota/shop/zookeeper_stats", "count=0,bytes=0");
  await shop.create("/shop/a", "12345");
  await expect(shop.create("/shop/b")).rejects.toMatchObject({ code: "quotaExceeded" });
  const text = await scrape();
  for (const line of [
    'ensemble_quota_count_used_ratio{path="/shop"} 1',
    'ensemble_quota_bytes_used_ratio{path="/shop"} 0.5',
    'ensemble_quota_of_tenant{path="/shop"} 1',
    'ensemble_tenant_refused_writes_total{tenant="shop"} 1',
    'ensemble_tenant_refused_writes_total{tenant="bank"} 0',
    'ensemble_tenant_sessions{tenant="shop"} 1',
  ])
    expect(text.replaceAll(/\.0$/gmu, "").split("\n")).toContain(line);
  for (const name of ["requests", "busy_seconds", "received_bytes", "sent_bytes"]) {
    const pattern = new RegExp(`^ensemble_tenant_${name}_total\\{tenant="shop"\\} (.+)$`, "mu");
    expect(Number(pattern.exec(text)?.[1]), name).toBeGreaterThan(0);
  }
  const monitor = String((await askAdmin(adminPort, "/commands/monitor")).body);
  expect(monitor).toContain("ensemble_tenant_requests_total");
  expect(monitor).not.toContain("busy_seconds");
  await shop.setData("/shop/a", "x".repeat(20));
  expect(await scrape()).not.toContain("ensemble_quota_of_tenant{");
});

test("a quota is for those who can read the tenant, also below a closed root", async () => {
  const { root, shop, bank } = await start();
  await root.setAcl("/", CLOSED);
  const quota = { name: "shop", path: "/shop", znodes: { used: 1, limit: 2 } };
  for (const client of [shop, root])
    expect(await readTenantQuota(client, "/shop/below")).toMatchObject(quota);
  await expect(bank.getData("/shop/.ensemble-quota")).rejects.toMatchObject({ code: "noNode" });
  expect(await readTenantQuota(root, "/")).toBeNull();
});

test("a znode with the name of the quota's probe is an ordinary one, and hides no quota", async () => {
  const { bank } = await start();
  const path = "/bank/.ensemble-quota";
  const watching = bank.getData(path, { watch: () => {} });
  await expect(watching).rejects.toMatchObject({ code: "noNode" });
  await bank.create(path, "own");
  expect((await bank.getText(path)).text).toBe("own");
  expect(await readTenantQuota(bank, "/bank")).toMatchObject({ name: "bank", znodes: { used: 2 } });
});

test("traffic tells a tenant neither a neighbour's clients nor a hidden name", async () => {
  const { root, open, bank, traffic } = await start();
  await root.setAcl("/", CLOSED);
  const sample = async (login: string) => {
    let answer = await traffic(login);
    await eventually("short sessions are counted", async () => {
      for (let count = 0; count < 2; count += 1) {
        await using short = await open("shop:one");
        await short.exists("/shop");
      }
      await bank.exists("/bank");
      answer = await traffic(login);
      return answer.short_sessions.length > 0;
    });
    return answer;
  };
  const ofBank = await sample("bank:two");
  expect(JSON.stringify(ofBank)).not.toContain("shop");
  expect(ofBank.tenants?.map(({ name }) => name)).toEqual(["#1", "bank"]);
  expect(ofBank.tenants?.map((one) => "busy_ms" in one)).toEqual([false, true]);
  expect(ofBank.sessions).toContainEqual(expect.objectContaining({ tenant: "bank" }));
  expect((await sample(SUPER)).short_sessions).toContainEqual(
    expect.objectContaining({ tenant: "shop" }),
  );
});

test("an alert names tenants only to those who see their paths, and counts the rest", () => {
  const worst = [{ name: "shop", path: "/shop", share: 1 }];
  const now = { atMs: 0, fullTenants: { worst, count: 12 } };
  expect(evaluateHealth(now, undefined, () => "a znode").map(({ message }) => message)).toEqual([
    "a tenant uses 100 % of its quota, and so on for 11 more",
  ]);
});

test("throttling counts only recent delays, and not a few", () => {
  const window = new ThrottleWindow(0);
  const measure = (minutes: number, requests: number, delayed: number) => {
    const report = { name: "shop", usage: { requests, delayed_requests: delayed } };
    return finishSteps(window.measure([report as TenantReport], minutes * 60_000));
  };
  expect(measure(1, 10, 9)).toEqual([]);
  expect(measure(3, 100, 50)).toEqual([{ name: "shop", share: 0.5 }]);
  expect(measure(6, 200, 55)).toEqual([]);
});
