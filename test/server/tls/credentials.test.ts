import { X509Certificate } from "node:crypto";
import fs, { writeFileSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { parseQuorumTls } from "../../../src/config/index.ts";
import { findMemberProblems } from "../../../src/server/tls/tls-problems.ts";
import { Credentials, chainExpiryMs, namesHost } from "../../../src/server/tls/index.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { WarningLogger } from "../../storage/support/storage-world.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { MountedSecret, fingerprintOf, type SecretContent } from "../../support/mounted-secret.ts";
import { spyOnBuiltin } from "../../support/spy-on-builtin.ts";

const HOUR_MS = 3_600_000;
const authority = new TestAuthority();
const other = new TestAuthority("Other");
const subject = { CN: "one.example" };
const own = authority.issue({ subject });
const early = authority.issue({ subject, days: [0.25, 30] });
const expired = authority.issue({ subject, days: [-2, -1] });
const wildcard = authority.issue({ subject, hosts: ["*.zk.example"], addresses: ["::1"] });
const numeric = authority.issue({ subject: { CN: "127.0.0.1" } });
const good = { own, trusted: [authority], lists: authority.revoke([]) };

function together(...all: (typeof own)[]): typeof own {
  return { key: all.map(({ key }) => key).join(""), cert: all.map(({ cert }) => cert).join("") };
}

function open(content: SecretContent = good) {
  const secret = new MountedSecret(content);
  const time = { nowMs: Date.now() };
  const logger = new WarningLogger();
  const settings = parseQuorumTls(
    `${secret.lines()}ensemble.ssl.quorum.crlFile=${secret.crlFile}`,
    "zoo.cfg",
  );
  const credentials = new Credentials(settings, {
    use: "quorum",
    clock: { ...systemTimers, wallMs: () => time.nowMs },
    logger,
    moreProblems: (files) => findMemberProblems(files, [subject.CN]),
  });
  return { secret, time, logger, credentials };
}

describe("Credentials", () => {
  test.each<[string, Partial<SecretContent>]>([
    ["the certificate of its private key", { own: { ...own, key: early.key } }],
    ["the certificate expired at", { own: expired }],
    ["not for one.example", { own: wildcard }],
    ["not an empty file", { trusted: [] }],
    ["lacks the issuer", { trusted: [other], lists: other.revoke([]) }],
    ["'CN=Other' has no revocation list", { trusted: [authority, other] }],
    ["has no revocation list", { lists: new TestAuthority().revoke([]) }],
    ["a revocation list expired at", { lists: authority.revoke([], -1) }],
    ["complete 'X509 CRL' sections", { lists: good.lists + good.lists.slice(0, 100) }],
    ["complete 'X509 CRL' sections", { lists: good.lists + good.lists.slice(25) }],
    ["a binary part", { lists: `${good.lists}0\x06\x09` }],
    ["a binary part", { lists: good.lists + "\0".repeat(400) }],
    [
      "in one encoding",
      { lists: good.lists + Buffer.from(good.lists, "utf16le").toString("latin1") },
    ],
    ["a PEM file with revocation lists", { lists: "" }],
  ])("keep the old files and warn once: %s", (reason, change) => {
    const { secret, logger, credentials } = open();
    const { files } = credentials;
    secret.update(change);
    credentials.refresh();
    expect(credentials.refresh()).toBe(files);
    expect(credentials.refusal).toContain(reason);
    expect(logger.warnings).toHaveLength(1);
    secret.update(good);
    credentials.refresh();
    expect(credentials.refusal).toBeNull();
  });

  test("retry a rotation after a transient read error", () => {
    const { secret, time, credentials } = open();
    const renewed = authority.issue({ subject });
    secret.update({ own: renewed });
    const { openSync } = fs;
    // The change is noticed, and then the store cannot be read.
    const failing = spyOnBuiltin(vi.spyOn(fs, "openSync")).mockImplementation((...args) => {
      const error = Object.assign(new Error("EMFILE"), { code: "EMFILE" });
      if (error.stack?.includes("storeOf") === true) throw error;
      return openSync(...args);
    });
    expect(credentials.refresh().own.fingerprint256).toBe(fingerprintOf(own));
    failing.mockImplementation(openSync);
    time.nowMs += 2000;
    expect(credentials.refresh().own.fingerprint256).toBe(fingerprintOf(renewed));
  });

  test("take a certificate once it is valid, and count the end of its authority", () => {
    const { secret, time, credentials } = open();
    secret.update({ own: early });
    expect(credentials.refresh().own.fingerprint256).toBe(fingerprintOf(own));
    time.nowMs += 12 * HOUR_MS;
    expect(credentials.refresh().own.fingerprint256).toBe(fingerprintOf(early));
    const { validToDate } = new X509Certificate(authority.credentials.cert);
    expect(chainExpiryMs(credentials.files)).toBe(validToDate.getTime());
  });

  test("go on to the next key of a store when the first one ends", () => {
    const { time, credentials } = open({ ...good, own: together(expired, own, early) });
    const { files } = credentials;
    expect(files.own.fingerprint256).toBe(fingerprintOf(own));
    expect(credentials.problems).toEqual([]);
    time.nowMs += 12 * HOUR_MS;
    expect(credentials.refresh().own).toBe(files.own);
    time.nowMs += 24 * HOUR_MS;
    expect(credentials.refresh().own.fingerprint256).toBe(fingerprintOf(early));
  });

  test("take one key for each end, and name the usage that no key has", () => {
    const server = authority.issue({ subject, usage: "serverAuth" });
    const client = authority.issue({ subject, usage: "clientAuth" });
    const { secret, credentials } = open({ ...good, own: together(client, server) });
    expect(credentials.files.own.fingerprint256).toBe(fingerprintOf(server));
    expect(credentials.files.dialling?.pair.own.fingerprint256).toBe(fingerprintOf(client));
    expect(credentials.problems).toEqual([]);
    secret.update({ own: server });
    credentials.refresh();
    expect(credentials.refusal).toBe("no certificate has the key usages for clientAuth");
  });

  test("keep their files while only times and links change", () => {
    const { secret, time, credentials } = open();
    const { files } = credentials;
    secret.update({});
    expect(credentials.refresh()).toBe(files);
    writeFileSync(secret.crlFile, good.lists);
    time.nowMs += 60_000;
    expect(credentials.refresh()).toBe(files);
  });

  test("take a renewal although an old flaw stays", () => {
    const { secret, credentials } = open({ ...good, own: expired, trusted: [authority, other] });
    secret.update({ own });
    credentials.refresh();
    expect(credentials.problems.map(({ kind }) => kind)).toEqual(["list-missing"]);
  });
});

test.each([
  ["ONE.example.", true, own],
  ["two.example", false, own],
  ["a.zk.example", true, wildcard],
  ["a.b.zk.example", false, wildcard],
  ["one.example", false, wildcard],
  ["0:0:0:0:0:0:0:1", true, wildcard],
  ["127.0.0.1", true, numeric],
  ["127.0.0.2", false, numeric],
])("namesHost() of %s is %s", (host, expected, { cert }) => {
  expect(namesHost(new X509Certificate(cert), host)).toBe(expected);
});
