import { expect, test } from "vitest";
import { parseServerConfig } from "../../../src/config/index.ts";
import { TENANTS_FILE } from "../../../src/operator/desired/tenancy.ts";
import { keepTenants } from "../../../src/operator/in-pod/index.ts";

test("a member starts without the file of its tenants, and keeps them when it goes", () => {
  let mounted: string | null = null;
  const readFile = keepTenants((path) => (path === TENANTS_FILE ? mounted : null));
  const usersWith = (file: string) => {
    const text = `dataDir=/data\nclientPort=2181\nensemble.tenants.file=${file}\n`;
    const { tenancy } = parseServerConfig(text, "/zoo.cfg", readFile).auth;
    return tenancy?.tenants.map(({ name }) => name);
  };
  expect(usersWith(TENANTS_FILE)).toEqual([]);
  mounted = "shop.path=/shop\nshop.password=secret\n";
  expect(usersWith(TENANTS_FILE)).toEqual(["shop"]);
  mounted = null;
  expect(usersWith(TENANTS_FILE)).toEqual(["shop"]);
  mounted = "closeRoot=false\n";
  expect(usersWith(TENANTS_FILE)).toEqual([]);
  expect(() => usersWith("/misspelt")).toThrow("an existing file");
});
