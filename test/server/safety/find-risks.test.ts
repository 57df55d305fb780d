/** The rules of the safety report: each setting that opens a closed server has its codes. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { parseServerConfig } from "../../../src/config/index.ts";
import { SAFETY_CODES, findRisks } from "../../../src/server/safety/index.ts";
import type { SafetyFacts } from "../../../src/server/safety/safety-rule.ts";
import { ServerTls } from "../../../src/server/tls/index.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { parseQuorumConfig } from "../../../src/wire/index.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { MountedSecret } from "../../support/mounted-secret.ts";
import { TOKEN_LINES } from "../../support/token-issuer.ts";

/** It has one of its two days left. */
const authority = new TestAuthority();
const own = authority.issue({ subject: { CN: "a" }, days: [-1, 400] });
const lists = authority.revoke([], 30);

/** Returns the codes of a closed server with further lines. The server is not started. */
function codesOf(lines: string, facts: Partial<SafetyFacts> = {}): string {
  const secret = new MountedSecret({ own, trusted: [authority], lists });
  const text = `dataDir=/d\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2
secureClientPort=3\nsslQuorum=true\nensemble.encryption.keyFile=/k
ensemble.ssl.crlFile=${secret.crlFile}\n${secret.lines()}${secret.lines("ssl")}${lines}`;
  const config = parseServerConfig(text, "zoo.cfg", () => "1");
  const findings = findRisks({
    config,
    own: config.servers.get(1n),
    tls: new ServerTls(config, systemTimers, nullLogger),
    nowMs: Date.now(),
    openNodes: { readable: 0, writable: 0, isRootOpen: false },
    openHeirs: { count: 0, paths: [], missing: new Set() },
    votersWithoutInheritance: [],
    plainFiles: { history: [], auditLogs: [], problem: null },
    readableFiles: [],
    keyBesideData: null,
    hasGuessableSessions: false,
    plainLinkCount: 0,
    tokenKeysProblem: null,
    ...facts,
  });
  return findings.map(({ code }) => code).join(" ");
}

const PLAIN = "plain_client_port digest_without_tls anonymous_clients";
const ENFORCE = "ssl.clientAuth=want\nenforce.auth.enabled=true\nenforce.auth.schemes=";
const TLS_ONLY = "clientPort=4\nclient.portUnification=true\nensemble.ssl.required=true\n";
const ADMIN = "admin.serverAddress=0.0.0.0\n";
const TOKENS = `${TOKEN_LINES}ensemble.jwt.keysFile=/k\nDigestAuthenticationProvider.enabled=false`;
const PROMETHEUS = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";

test.each([
  ["", ""],
  ["clientPort=4", PLAIN],
  ["clientPort=4\nclient.portUnification=true", PLAIN],
  [TLS_ONLY, ""],
  [`${TLS_ONLY}ssl.clientAuth=none`, "anonymous_clients"],
  ["clientPort=4\nclientPortAddress=127.example.test", PLAIN],
  ["clientPort=4\nclientPortAddress=::1", ""],
  ["clientPort=4\nclientPortAddress=localhost", ""],
  [`clientPort=4\n${TOKENS}`, "plain_client_port tokens_without_tls anonymous_clients"],
  [`${ENFORCE}x509,digest`, "anonymous_clients"],
  [`${ENFORCE}x509\n4lw.commands.whitelist=*`, "revealing_words"],
  ["4lw.commands.whitelist=*", ""],
  ["sslQuorum=false\nreconfigEnabled=true", "plain_quorum"],
  ["sslQuorum=false\nensemble.joiners=true", "plain_quorum anonymous_servers"],
  ["portUnification=true\nensemble.joiners=true", "plain_quorum anonymous_servers"],
  ["ensemble.joiners=true", ""],
  ["ssl.quorum.hostnameVerification=false\nreconfigEnabled=true", "anonymous_servers"],
  [ADMIN, "plain_admin_port anonymous_admin"],
  [`${ADMIN}admin.forceHttps=true`, "anonymous_admin"],
  [`${ADMIN}admin.forceHttps=true\nadmin.needClientAuth=true`, ""],
  [`metricsProvider.className=${PROMETHEUS}`, "plain_metrics_port"],
  ["skipACL=yes", "acls_skipped"],
  ["ensemble.encryption.decryptOnly=true", "plain_files"],
  ["forceSync=no", "unsynced_log"],
  ["audit.enable=true", "plain_audit_log"],
  ["audit.enable=true\nensemble.audit.file=/d2/audit.log", ""],
])("%j gives %j", (lines, codes) => {
  expect(codesOf(lines)).toBe(codes);
});

test("the state of a running server counts", () => {
  expect(codesOf("", { plainLinkCount: 1 })).toBe("plain_quorum");
  expect(codesOf("", { tokenKeysProblem: "away" })).toBe("token_keys_stale");
  const unread = { history: [], auditLogs: [], problem: "EACCES" };
  expect(codesOf("", { plainFiles: unread })).toBe("plain_old_files");
  const moved = parseQuorumConfig("server.1=a:1:2;a:5").servers.get(1n);
  expect(codesOf("clientPort=4\nclientPortAddress=127.0.0.1", { own: moved })).toBe(PLAIN);
  const hidden = { own: parseQuorumConfig("server.1=a:1:2;127.0.0.1:5").servers.get(1n) };
  expect(codesOf("clientPort=4", hidden)).toBe("");
  expect(codesOf("clientPort=4\nensemble.externalPort=6", hidden)).toBe(PLAIN);
});

test("sessions need a key, unless all clients need a certificate", () => {
  const facts = { hasGuessableSessions: true };
  expect(codesOf("", facts)).toBe("");
  expect(codesOf(`${ENFORCE}x509`, facts)).toBe("open_sessions");
});

test("each threat that a server can judge has a finding", () => {
  const page = readFileSync("docs/security/README.md", "utf8");
  const rows = /## Threat model\n\n.*\n.*\n((?:\|.*\n)+)/u.exec(page)![1]!.trim().split("\n");
  const findings: Record<string, string[]> = {
    "client port": ["anonymous_clients", "open_sessions"],
    "quorum and election ports": ["anonymous_servers"],
    "admin and metrics ports": ["anonymous_admin"],
    "network path": ["plain_client_port"],
    disk: ["plain_files"],
  };
  const others = rows.flatMap((row) => {
    const access = row.split("|")[1]!.trim();
    return findings[access]?.every((code) => SAFETY_CODES.includes(code)) ? [] : access;
  });
  expect(others).toEqual(["another user of the machine", "backup", "request flooding", "console"]);
});

test.each([
  [0.5, ""],
  [0.7, "certificate_ends_soon"],
  [23, "certificate_ends_soon"],
  [24, "certificate_ends_soon crl_ends_soon"],
])("the last fifth of a lifetime is soon: after %d days, %j", (days, codes) => {
  expect(codesOf("", { nowMs: Date.now() + days * 86_400_000 })).toBe(codes);
});

test("docs/security/report.md lists the codes", () => {
  expect(
    readFileSync("docs/security/report.md", "utf8").match(/(?<=^\| `)\w+(?=` +\|)/gmu),
  ).toEqual(SAFETY_CODES);
});
