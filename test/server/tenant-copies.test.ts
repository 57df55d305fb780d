/** The mark of a move's copy, which keeps a tenant from restored data that is not its own yet. */
import { describe, expect, test } from "vitest";
import { formatTenancy, parseTenancy } from "../../src/config/index.ts";
import { digest, refused, sasl, start } from "./support/tenant-server.ts";

const SHOP = "shop.path=/shop\nshop.password=one\nshop+web.password=web\n";
const BANK = "bank.path=/bank\nbank.password=two\n";
const MARK = "shop.copy=/shop\n";

async function startWithCopy() {
  const server = await start(SHOP + BANK + MARK);
  await server.whenStates("Ready", "Ready");
  await server.edit(SHOP + BANK + MARK);
  await (await server.open(digest("shop:one"))).create("/shop/part");
  const marks = async () => (await server.report()).map((one) => one.is_copy);
  expect(await marks()).toEqual([true, undefined]);
  return { ...server, marks };
}

describe("A marked copy", () => {
  test("is closed to all logins of a file that does not list it, also after a pause", async () => {
    const { edit, open, whenStates, marks } = await startWithCopy();
    await edit(BANK);
    await edit(SHOP + BANK);
    await whenStates("PathTaken", "Ready");
    expect(await marks()).toEqual([true, undefined]);
    for (const login of [digest("shop:one"), digest("shop+web:web"), sasl("shop", "one")])
      await refused((await open(login)).getData("/shop/part"));
    await (await open(digest("bank:two"))).create("/bank/account");
  });

  test.each(["adopt", "adoptCopy"])("becomes the data with %s, for good", async (field) => {
    const { edit, open, marks } = await startWithCopy();
    await edit(`${SHOP}${BANK}shop.${field}=true`);
    await edit(SHOP + BANK);
    expect(await marks()).toEqual([undefined, undefined]);
    await (await open(digest("shop:one"))).delete("/shop/part");
  });

  test("closes no other path of its tenant", async () => {
    const { edit, whenStates } = await startWithCopy();
    await edit(SHOP.replace("/shop", "/other"));
    await whenStates("Ready");
  });

  test("is forgotten once it is deleted", async () => {
    const { edit, root, whenStates } = await startWithCopy();
    await edit(BANK + MARK);
    for (const path of ["/shop/part", "/shop"]) await root.delete(path);
    await edit(SHOP);
    await whenStates("Ready");
  });
});

test("a member of 0.6.0 takes the fields of a move for comments", () => {
  const tenancy = parseTenancy(`${BANK}bank.adoptCopy=true\n${MARK}`, "tenants");
  expect(tenancy).toMatchObject({
    tenants: [{ name: "bank", adoptCopy: true }],
    copies: [{ name: "shop", path: "/shop" }],
  });
  const text = formatTenancy(tenancy);
  expect(parseTenancy(text, "tenants")).toEqual(tenancy);
  expect(text.replaceAll(/^#.*$/gmu, "")).not.toMatch(/copy/iu);
});
