/**
 * Work grows in proportion to the input. Nothing here measures time: each input is so long that
 * quadratic work on it would take hours.
 */
import { describe, expect, test } from "vitest";
import { parseConf, parseCons } from "../src/admin/parse-words.ts";
import { parseDirectives } from "../src/auth/sasl/sasl-directives.ts";
import { parseAcl } from "../src/cli/shell/acl-text.ts";
import { readFilter } from "../src/cli/shell/commands/find-filter.ts";
import { parseConnectString } from "../src/client/servers/connect-string.ts";
import type { ScannedNode } from "../src/recipes/index.ts";
import { readPemStore } from "../src/server/tls/pem-store.ts";
import { fixAcl, isAllowed } from "../src/tree/index.ts";
import { Perms, type Acl, type Id } from "../src/wire/index.ts";
import { lintText } from "./support/lint-text.ts";

const LENGTH = 4_000_000;

/** Returns `unit`, repeated to the length of four default frames. */
function long(unit: string): string {
  return unit.repeat(LENGTH / unit.length);
}

test("the linter reports an expression that takes quadratic time", async () => {
  const text = "/:+$/;\n/^a*a*$/;\n/(?<!:):+$/;\n";
  const found = await lintText(text, "src/tree/access/acl.ts");
  expect(found.filter(({ rule }) => rule.startsWith("regexp"))).toEqual([
    { line: 1, rule: "regexp(no-super-linear-move)" },
    { line: 2, rule: "regexp(no-super-linear-backtracking)" },
  ]);
});

describe("an id in an ACL", () => {
  const schemes = new Set(["digest", "ip", "sasl", "x509", "uri", "jwt"]);

  test.each<[string, string, string, string, boolean]>([
    ["digest", "", ":", "x", false],
    ["digest", "user:hash", ":", "", true],
    ["ip", "", "0", "x", false],
    ["ip", "", ":", "x", false],
    ["sasl", "", "a", "@@", false],
    ["x509", "", " ", "x", false],
    ["x509", "CN=", " ", "<", false],
    ["x509", "CN=", "a", "", true],
    ["x509", 'CN="', "a", "", false],
    ["x509", "", "1.", "", false],
    ["x509", "", "CN=a,", "CN=a", true],
    ["uri", "", "a", "", false],
    ["jwt", "", "a", "", false],
  ])("%s: %j, many %j, %j", (...each) => {
    const [scheme, start, unit, end, isValid] = each;
    const acl = [{ perms: Perms.all, id: { scheme, id: start + long(unit) + end } }];
    expect(fixAcl(acl, [], schemes) !== null).toBe(isValid);
  });

  // At this length a repeated group overflows V8's stack, however V8 has compiled the expression.
  test.each([
    ["", "1.", "1=a"],
    ["CN=", "ф", ""],
    ['CN="', "a", '"'],
    ["CN=#", "0a", ""],
  ])("x509 takes no stack for %j, many %j, %j", (start, unit, end) => {
    const id = { scheme: "x509", id: start + unit.repeat(5 * LENGTH) + end };
    expect(fixAcl([{ perms: Perms.all, id }], [], schemes) !== null).toBe(true);
  });
});

describe("the checks of a multi on one node", () => {
  const users = (name: string, length: number): Id[] =>
    Array.from({ length }, (_, index) => ({ scheme: "digest", id: `${name}${index}:hash` }));
  const countAllowed = (acl: Acl[], perms: number, ids: Id[]): number =>
    Array.from({ length: 100_000 }).filter(() => isAllowed(acl, perms, ids)).length;

  test("with a long ACL and many identities", () => {
    const acl = users("owner", 50_000).map((id) => ({ perms: Perms.read, id }));
    const strangers = users("stranger", 2000);
    const owner = [...strangers, { scheme: "digest", id: "owner49999:hash" }];
    expect(countAllowed(acl, Perms.read, strangers)).toBe(0);
    expect(countAllowed(acl, Perms.read, owner)).toBe(100_000);
    expect(countAllowed(acl, Perms.write, owner)).toBe(0);
  });

  test("with a long address", () => {
    const acl = [{ perms: Perms.read, id: { scheme: "ip", id: `${long("0")}10.0.0.0/8` } }];
    expect(countAllowed(acl, Perms.read, [{ scheme: "ip", id: "10.1.2.3" }])).toBe(100_000);
  });
});

test("a message of DIGEST-MD5", () => {
  expect(parseDirectives(`${long(" ")}x`)).toBeNull();
  expect(parseDirectives(`a=${long(" ")}"`)).toBeNull();
  expect(parseDirectives(`a=b${long(",")}c=d`)?.get("c")).toBe("d");
});

test("a server's answers to four-letter words", () => {
  expect(parseCons(` ${long("/")}`)).toEqual([]);
  expect(parseCons(` /${long("a[1](")}`)).toEqual([]);
  expect(parseConf(long("\r")).settings.size).toBe(0);
});

test("a PEM file", () => {
  expect(() => readPemStore(Buffer.from(long("-----BEGIN A-----")), "")).toThrow("lacks a line");
});

test("a connection string", () => {
  expect(() => parseConnectString(`[${long(":")}x`)).toThrow("expected 'host'");
  expect(() => parseConnectString(`${long(":")}x`)).toThrow("expected 'host'");
});

test("an ACL in the shell", () => {
  const refuse = (mistake: Error): never => {
    throw mistake;
  };
  expect(() => parseAcl(`${long(",")}x`, refuse)).toThrow("scheme:id:perms");
});

test("a name for a pattern of find", () => {
  const fits = readFilter(new Map([["--name", "*a*1a*a*b"]]), 0);
  expect(fits({ path: `/${long("a1")}` } as ScannedNode)).toBe(false);
  expect(fits({ path: `/${long("a1")}b` } as ScannedNode)).toBe(true);
});
