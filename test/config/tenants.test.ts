/** The file of tenants: what it means, and what it refuses. */
import { expect, test } from "vitest";
import { formatTenancy, parseServerConfig, parseTenancy } from "../../src/config/index.ts";

const SHOP = "shop.path=/shop\nshop.password=s3cret\n";

const parse = (text: string | null, settings = "") =>
  parseServerConfig(
    `dataDir=/data\nclientPort=2181\nensemble.tenants.file=/tenants\n${settings}`,
    "zoo.cfg",
    (file) => (file === "/tenants" ? text : null),
  );

test("a file reads back as it was written", () => {
  const tenancy = parseTenancy(
    `${SHOP}closeRoot=TRUE\nshop2.a.path=/shop2\nshop2.a.acl=open\nshop2.a.adopt=true\n` +
      String.raw`shop.previousPassword=a\\b=#ü` +
      "\nshop.identity=x509:CN=a,O=b c\nshop.identity2=jwt:web\nshop.bytes=1000\nshop.watches=5",
    "tenants",
  );
  const identities = [
    { scheme: "x509", id: "CN=a,O=b c" },
    { scheme: "jwt", id: "web" },
  ];
  const shop = { name: "shop", path: "/shop", acl: "Enforced", adopt: false, identities };
  expect(tenancy).toEqual({
    closeRoot: true,
    tenants: [
      { ...shop, password: "s3cret", previousPassword: "a\\b=#ü", bytes: 1000, watches: 5 },
      { name: "shop2.a", path: "/shop2", acl: "Open", adopt: true, identities: [] },
    ],
  });
  expect(parseTenancy(formatTenancy(tenancy), "tenants")).toEqual(tenancy);
});

test("a tenant's limits come before other rules, and default to the common ones", () => {
  const settings = "ensemble.limits.connections=7\nensemble.limits.old.identity=sasl:shop";
  const { live, auth } = parse(`${SHOP}shop.watches=5`, settings);
  expect(live.identityLimits.rules.map(({ name }) => name)).toEqual(["tenant:shop", "old"]);
  expect(live.identityLimits.rules[0].limits).toMatchObject({ watches: 5, connections: 7 });
  expect(auth.schemes).toContain("sasl");
});

test.each([
  ["b.path=/shop", ":3: b.path: expected a path that neither contains nor lies in /shop of shop"],
  ["b.path=/shop/a", "neither contains nor lies in /shop"],
  ["b.path=/", "expected a path such as /shop"],
  ["b.path=/b/", "expected a path such as /shop"],
  ["b.path=/zookeeper/b", "a path outside /zookeeper"],
  ["b.path=/ensemble-mirror", "a path outside /ensemble-mirror"],
  ["b.path=/b", "b.password or b.identity to be set too"],
  ["b.password=s3cret", "b.path to be set too"],
  ["shop.password=s3cret", "each key only once"],
  ["shop.previousPassword=", "expected a value"],
  ["shop.pasword=s3cret", "such as shop.password"],
  ["s3cret", ":3: expected closeRoot or <tenant>.<field>"],
  ["super.path=/super", "expected closeRoot or <tenant>.<field>"],
  ["shop.bytes=10Mi", "a whole number above 0"],
  ["shop.znodes=0", "leave the key out for no limit"],
  ["shop.acl=closed", "expected Enforced or Open"],
  ["shop.identity=ip:10.0.0.1", "sasl, x509, uri or jwt"],
  ["shop.identity=digest:shop:s3cret", "sasl, x509, uri or jwt"],
])("%s is refused, without showing a password", (line, message) => {
  expect(() => parse(SHOP + line)).toThrow(message);
  expect(() => parse(SHOP + line)).not.toThrow("s3cret");
});

test("settings that would defeat the isolation are refused", () => {
  expect(() => parse(null)).toThrow("ensemble.tenants.file: expected an existing file");
  expect(() => parse(SHOP, "skipACL=yes")).toThrow("skipACL: expected no value with");
  expect(() => parse(SHOP, "superUser=shop")).toThrow("no tenant with the name of the superuser");
});
