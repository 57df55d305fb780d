/** The password files of `ensemble up`, as grants come and go. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseTenancy } from "../../../src/config/index.ts";
import type { EnsembleSpec } from "../../../src/operator/api/spec-schema.ts";
import { LocalTenants } from "../../../src/operator/local/local-tenants.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const specOf = (...names: string[]) =>
  ({
    tenancy: { tenants: names.map((name) => ({ namespace: name, name: "app", path: `/${name}` })) },
  }) as EnsembleSpec;

test.each([
  ["the grant", false, specOf("bank")],
  ["the grant", true, specOf("bank")],
  ["all tenancy", true, {} as EnsembleSpec],
])("removing %s revokes both passwords for good; restarts: %s", (_, restarts, without) => {
  const folder = temporaryFolder();
  const fileOf = (name: string) => join(folder, "tenants", name);
  const running = new LocalTenants(folder, () => undefined);
  const apply = (spec: EnsembleSpec) => {
    (restarts ? new LocalTenants(folder, () => undefined) : running).write(spec);
    return parseTenancy(readFileSync(fileOf("tenants.properties"), "utf8"), "").tenants;
  };
  const [shop, bank] = apply(specOf("shop", "bank"));
  writeFileSync(fileOf("shop.app.previous"), "earlier");
  writeFileSync(fileOf("search.app.password"), "chosen before the grant");
  expect(apply(specOf("shop", "bank"))[0]).toEqual({ ...shop, previousPassword: "earlier" });

  apply(without);
  const after = apply(specOf("shop", "bank", "search"));
  expect(after[0].password).not.toBe(shop.password);
  expect(after[0].previousPassword).toBeUndefined();
  expect(after[1].password === bank.password).toBe(without.tenancy !== undefined);
  expect(after[2].password).toBe("chosen before the grant");
  expect(readFileSync(fileOf("shop.app.password.revoked"), "utf8").trim()).toBe(shop.password);
});
