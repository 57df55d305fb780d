/** The operator's certificates as OpenSSL sees them, and its checks of certificates from OpenSSL. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { issueLeaf, issueRoot } from "../../src/operator/certificates/issue.ts";
import {
  checkStores,
  formatCertificates,
  formatKey,
  parseStores,
} from "../../src/operator/certificates/stores.ts";

const HOST = "*.zk-members.default.svc";
const nowMs = Date.now();
const folder = mkdtempSync(join(tmpdir(), "ensemble-stores-"));
const root = issueRoot({ commonName: "Root", nowMs, days: 10 });

afterAll(() => rmSync(folder, { recursive: true }));

const openssl = (line: string) =>
  execFileSync("openssl", line.split(" "), { cwd: folder, encoding: "utf8", stdio: "pipe" });
const read = (file: string) => readFileSync(join(folder, file), "utf8");

function own({ hosts = [HOST], issuer = root, atMs = nowMs } = {}) {
  const { key, chain } = issueLeaf({ commonName: "zk", nowMs: atMs, days: 1 }, hosts, issuer);
  const [crt, ca] = [formatCertificates(chain), formatCertificates(issuer.chain)];
  return { "tls.key": formatKey(key), "tls.crt": crt, "ca.crt": ca };
}

/** Returns a Secret from OpenSSL, with an intermediate authority. */
function foreign(usages: string, key = "rsa:2048") {
  const create = (name: string, rest: string) =>
    openssl(`req -x509 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.crt ${rest}`);
  create("top", "-newkey ed25519");
  create("middle", "-newkey ed25519 -CA top.crt -CAkey top.key");
  const extensions = `-addext subjectAltName=DNS:${HOST} -addext extendedKeyUsage=${usages}`;
  create("leaf", `-newkey ${key} -CA middle.crt -CAkey middle.key ${extensions}`);
  const chain = read("leaf.crt") + read("middle.crt");
  return { "tls.key": read("leaf.key"), "tls.crt": chain, "ca.crt": read("top.crt") };
}

function check(secret: Record<string, string>): void {
  const entries = { key: "tls.key", chain: "tls.crt", trusted: "ca.crt" };
  checkStores(parseStores(new Map(Object.entries(secret)), entries), HOST, Date.now());
}

test.each(["sslserver", "sslclient"])("OpenSSL's strict check accepts ours as %s", (purpose) => {
  for (const [file, text] of Object.entries(own())) writeFileSync(join(folder, file), text);
  const rules = `-x509_strict -purpose ${purpose} -verify_hostname ${HOST.replace("*", "zk-0")}`;
  expect(openssl(`verify ${rules} -CAfile ca.crt tls.crt`)).toBe("tls.crt: OK\n");
});

test("a certificate may end after 2049", () => {
  const { chain } = issueRoot({ commonName: "Late", nowMs: Date.UTC(2049, 11, 31), days: 2 });
  expect(chain[0].validFromDate.toISOString()).toBe("2049-12-30T23:00:00.000Z");
  expect(chain[0].validToDate.toISOString()).toBe("2050-01-02T00:00:00.000Z");
});

test("a chain may end at a root or an intermediate, and have comments and Windows' line ends", () => {
  const secret = foreign("serverAuth,clientAuth");
  expect(() => check(secret)).not.toThrow();
  const edited = `\uFEFF# Ours\n${read("middle.crt")}`.replaceAll("\n", "\r\n");
  expect(() => check({ ...secret, "ca.crt": edited })).not.toThrow();
  expect(() => check({ ...secret, "tls.crt": read("leaf.crt") })).toThrow("not issued by a CA");
});

const rootOf = (atMs: number) => issueRoot({ commonName: "Root", nowMs: atMs, days: 1 });

test.each([
  ["no authority", () => ({ ...own(), "ca.crt": "" }), "expected ca.crt with certificates in PEM"],
  ["a cut file", () => ({ ...own(), "tls.crt": own()["tls.crt"].slice(0, 200) }), "tls.crt with"],
  ["no key", () => ({ ...own(), "tls.key": "secret" }), /^expected tls.key with a private key/],
  ["another key", () => ({ ...own(), "tls.key": own()["tls.key"] }), "tls.key to match"],
  [
    "another authority of the same name",
    () => ({ ...own({ issuer: rootOf(nowMs) }), "ca.crt": own()["ca.crt"] }),
    "tls.crt was not issued by a CA in ca.crt",
  ],
  ["an expired certificate", () => own({ atMs: nowMs - 2e8 }), "valid now"],
  ["a future certificate", () => own({ atMs: nowMs + 2e8 }), "valid now"],
  ["an expired authority", () => own({ issuer: rootOf(nowMs - 2e8) }), "valid now"],
  ["one pod's name", () => own({ hosts: [HOST.replace("*", "zk-0")] }), `DNS name ${HOST}`],
  ["one usage", () => foreign("serverAuth"), "'server auth' and 'client auth'"],
  ["a weak key", () => foreign("serverAuth,clientAuth", "rsa:512"), "that OpenSSL accepts"],
])("a Secret with %s is refused", (_, secret, message) => {
  expect(() => check(secret())).toThrow(message);
});
