/** The rules of `ensemble.limits`: how they are read, and whom they charge. */
import { expect, test } from "vitest";
import { checkSettings, parseServerConfig } from "../../../src/config/index.ts";
import { findHolder } from "../../../src/server/accounts/find-holder.ts";

const HASH = "D/InIHSb7yEEbrWz8b9l71RjZJU=";

function parse(...lines: string[]) {
  const text = lines.map((line) => `ensemble.limits.${line}\n`).join("");
  return parseServerConfig(`${text}dataDir=/data\nclientPort=1`, "zoo.cfg", () => null);
}

const config = parse(
  "watches=5",
  "connections=6",
  "all.identity=uri:spiffe://a/*",
  "batch.identity=uri:spiffe://a/batch/*",
  "one.identity=uri:spiffe://a/batch/1",
  "web.identity=x509:CN=web,O=A B",
  "lan.identity=ip:10.1.*",
  `bob.identity=digest:bob:${HASH}`,
  "bob.watches=0",
);

function holderOf(texts: readonly string[]) {
  const ids = ["ip:10.1.2.3", ...texts].map((text) => {
    const [scheme = "", ...rest] = text.split(":");
    return { scheme, id: rest.join(":") };
  });
  return findHolder(ids, config.live.identityLimits);
}

test.each([
  [[], "ip", "lan"],
  [["digest:bob:other"], "ip", "lan"],
  [["x509:"], "ip", "lan"],
  [["x509:CN=a"], "x509", "default"],
  [["x509:O=SPIRE", "uri:spiffe://b/c"], "uri", "default"],
  [["future:a", "sasl:b"], "future", "default"],
  [["x509:CN=web,O=A B", "sasl:a"], "x509", "web"],
  [["sasl:a", `digest:bob:${HASH}`], "digest", "bob"],
  [["uri:spiffe://a/c"], "uri", "all"],
  [["uri:spiffe://a/batch/12"], "uri", "batch"],
  [["uri:spiffe://a/batch/1"], "uri", "one"],
  [["x509:CN=web,O=A B", "super:CN=web"], "super", "super"],
])("A client with %j is charged by %s under the rule %s", (ids, scheme, rule) => {
  expect(holderOf(ids)).toMatchObject({ id: { scheme }, rule });
});

test("A rule has the defaults that it does not replace", () => {
  expect(holderOf([`digest:bob:${HASH}`]).limits).toMatchObject({ watches: 0, connections: 6 });
});

test("A rule is valid in spec.config", () => {
  const rule = { "ensemble.limits.a.identity": "sasl:a", "ensemble.limits.a.watches": "9" };
  expect(checkSettings(rule)).toEqual([]);
});

test("The settings are shown without the hash of a rule", () => {
  expect(config.shownEntries).toContainEqual(["ensemble.limits.bob.identity", "***"]);
});

test.each([
  ["watches=-1", /zoo.cfg:1: ensemble.limits.watches: expected a whole number/u],
  ["watchs=1", /watchs: expected a key that ends in requestsPerSecond/u],
  ["a.watches=1", /:1: .*expected ensemble.limits.a.identity to be set too/u],
  ["a.identity=sasl:a a.watches=1k", /:2: .*expected a whole number.*found '1k'/u],
  ["super.identity=sasl:a", /expected a rule name/u],
  ["a.b.identity=sasl:a", /expected a rule name/u],
  ["a.identity=alice", /expected the scheme and id/u],
  ["a.identity=world:anyone", /expected the scheme and id/u],
  ["a.identity=digest:bob:*", /as in an ACL$/u],
  ["a.identity=digest:bob:password", /as in an ACL$/u],
  ["a.identity=ip:10.0.0.0/8", /expected an address like/u],
  ["a.identity=ip:::1", /expected an address like/u],
  ["a.identity=sasl:a b.identity=sasl:a", /:2: .*already used by rule 'a'/u],
])("The lines %s are refused", (lines, message) => {
  expect(() => parse(...lines.split(" "))).toThrow(message);
});
