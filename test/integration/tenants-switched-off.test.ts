/** Tenants are switched off and on again by rolling restarts. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect, openAcl } from "../../src/index.ts";
import { TENANCY_PATH } from "../../src/tree/index.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { reloadServers } from "../support/ensemble/session-passwords.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const SUPER_DIGEST = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";
const POLL = { timeout: DEADLINE_MS };
const digest = (auth: string) => ({ auth: [{ scheme: "digest", auth }] });

async function start() {
  const file = join(temporaryFolder(), "tenants");
  const write = (path: string, password: string) =>
    writeFileSync(file, `shop.path=${path}\nshop.password=${password}\n`);
  write("/shop", "old");
  const ensemble = await TestEnsemble.start(3, {
    "ensemble.tenants.file": file,
    "DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
    maxSessionTimeout: 60_000,
  });
  onTestFinished(() => ensemble.dispose());
  const open = async (options = {}, servers = ensemble.connectString()) => {
    const client = await connect(servers, { sessionTimeoutMs: 60_000, ...options });
    onTestFinished(() => client.close());
    return client;
  };
  const root = await open(digest("super:test"));
  const has = (path: string) => async () => (await root.exists(path)) !== null;
  await expect.poll(has("/shop"), POLL).toBe(true);
  const roll = async (isOn: boolean): Promise<void> => {
    for (const { id, zooCfgPath } of ensemble.members) {
      await ensemble.stop(id);
      const text = readFileSync(zooCfgPath, "utf8").replace(/^ensemble\.tenants\.file=.*$/mu, "");
      writeFileSync(zooCfgPath, isOn ? `${text}\nensemble.tenants.file=${file}\n` : text);
      await ensemble.start("ensemble", id);
      await ensemble.whenServing();
    }
  };
  return { ensemble, write, open, root, has, roll };
}

test("a later file revokes the earlier password, and a former path stays closed", async () => {
  const { ensemble, write, open, root, has, roll } = await start();
  write("/store", "old");
  await reloadServers(ensemble);
  await expect.poll(has("/store"), POLL).toBe(true);
  const holder = await open(digest("shop:old"));
  await eventually("it locks", () => holder.create("/store/lock", "", { mode: "ephemeral" }));
  await roll(false);
  expect(await has("/store/lock")()).toBe(true);
  write("/store", "new");
  await roll(true);
  await expect.poll(has("/store/lock"), POLL).toBe(false);
  await (await open(digest("shop:new"))).create("/shop/late", "secret", { acl: openAcl });
  await expect((await open()).getData("/shop/late")).rejects.toMatchObject({ code: "noAuth" });

  await roll(false);
  for (const path of ["/shop/late", "/shop", "/store"]) await root.delete(path);
  await expect.poll(has(TENANCY_PATH), POLL).toBe(false);
});
