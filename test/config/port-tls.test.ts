import { expect, test } from "vitest";
import { findKeyProblems } from "../../src/operator/api/member-keys.ts";
import { parseWithMessages } from "./support/parse.ts";

const QUORUM = "initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n";
const KEY = "ssl.quorum.keyStore.location=k.pem\n";
const TLS = `${QUORUM}${KEY}ssl.quorum.trustStore.location=t.pem\nsslQuorum=true\n`;
const METRICS =
  "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\nmetricsProvider.ssl.keyStore.location=k.pem\n";

const parse = (lines: string) =>
  parseWithMessages(`dataDir=/d\nclientPort=9\n${lines}`, "zoo.cfg", () => "1");

test.each([
  ["ssl.quorum.keyStore.location: expected", `${QUORUM}sslQuorum=true`],
  [
    "ssl.quorum.trustStore.location: expected",
    `${QUORUM}${KEY}sslQuorum=true\nssl.quorum.clientAuth=none`,
  ],
  ["ssl.quorum.protocol: expected TLSv1.2 or", `${TLS}ssl.quorum.protocol=TLSv1`],
  ["use ensemble.ssl.quorum.crlFile", `${TLS}ssl.quorum.crl=true`],
  ["without wildcards", `${TLS}ensemble.ssl.quorum.guests=a, .example`],
  ["ssl.quorum.keyStore.location: expected", "admin.forceHttps=true"],
  ["admin.forceHttps to be true as well", "admin.needClientAuth=true"],
  ["metricsProvider.httpsPort: expected a port", METRICS],
  ["metricsProvider.ssl.trustStore.location: expected", `${METRICS}metricsProvider.httpsPort=1`],
  [
    "metricsProvider.httpPort: expected another port than metricsProvider.httpsPort",
    `${METRICS}metricsProvider.ssl.trustStore.location=t\nmetricsProvider.httpsPort=1\nmetricsProvider.httpPort=1`,
  ],
  ["would not be applied", "metricsProvider.ssl.x509.cn=a"],
])("a file is refused with '%s'", (message, lines) => {
  expect(() => parse(lines)).toThrow(message);
});

test.each([
  ["sslQuorum: has no effect on a standalone server", "sslQuorum=true"],
  ["portUnification: has no effect without", `${QUORUM}portUnification=true`],
  ["ocsp: has no effect", `${QUORUM}ssl.quorum.ocsp=true`],
  ["anybody may connect", `${TLS}ssl.quorum.clientAuth=want`],
  ["any trusted certificate", `${TLS}ssl.quorum.clientHostnameVerification=false`],
])("a file gets the warning '%s'", (message, lines) => {
  expect(parse(lines).warnings).toContainEqual(expect.stringContaining(message));
});

test("portUnification has no effect on the members of an Ensemble", () => {
  const text = `dataDir=/d\nclientPort=9\n${QUORUM}${KEY}portUnification=true`;
  expect(
    parseWithMessages(text, "zoo.cfg", () => "1", { isOwnFile: true }).live.quorumTls,
  ).toBeNull();
});

test("metrics with HTTPS have no plain port unless it is set", () => {
  const lines = `${METRICS}metricsProvider.httpsPort=1\nmetricsProvider.ssl.trustStore.location=t`;
  expect(parse(lines).metrics).toMatchObject({
    port: null,
    httpsPort: 1,
    https: { clientAuth: "need" },
  });
});

test("both metrics ports may be any free one", () => {
  const ports = "metricsProvider.httpsPort=0\nmetricsProvider.httpPort=0";
  const { metrics } = parse(`${METRICS}metricsProvider.ssl.trustStore.location=t\n${ports}`);
  expect(metrics).toMatchObject({ port: 0, httpsPort: 0 });
});

test("passwords of stores are not shown", () => {
  const lines = "ssl.quorum.keyStore.password=sesame\nmetricsProvider.ssl.keyStore.password=sesame";
  const { shownEntries, shownProperties, warnings } = parse(TLS + lines);
  expect(JSON.stringify([shownEntries, shownProperties, warnings])).not.toContain("sesame");
});

test.each([
  "sslQuorum",
  "zookeeper.admin.forceHttps",
  "admin.needClientAuth",
  "admin.portUnification",
  "metricsProvider.httpsPort",
  "metricsProvider.ssl.need.client.auth",
])("the operator refuses %s", (key) => {
  const problems = findKeyProblems({ [key]: "true", "ssl.quorum.keyStore.location": "k.pem" });
  expect(problems.get(key)).toContain("certificates are configured only in spec.tls");
});
