import { expect, test } from "vitest";
import { parseQuorumTls } from "../../src/config/index.ts";

const OLD_SUITE = "ciphersuites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";

function parse(...lines: string[]) {
  const all = ["keyStore.location=/keys", "trustStore.location=/trusted", ...lines];
  return parseQuorumTls(all.map((line) => `ssl.quorum.${line}\n`).join(""), "zoo.cfg");
}

test.each([
  ["TLSv1.2", [OLD_SUITE]],
  ["TLSv1.2", [OLD_SUITE, "enabledProtocols=TLSv1.2,TLSv1.3"]],
  ["TLSv1.3", [`${OLD_SUITE},TLS_AES_128_GCM_SHA256`, "protocol=TLSv1.3"]],
])("servers speak %s to each other with %j", (version, lines) => {
  expect(parse(...lines)).toMatchObject({ minVersion: version, maxVersion: version });
});

test("both versions are on by default", () => {
  expect(parse()).toMatchObject({ minVersion: "TLSv1.2", maxVersion: "TLSv1.3" });
});

test("suites that no enabled version has are refused", () => {
  expect(() => parse(OLD_SUITE, "enabledProtocols=TLSv1.3")).toThrow("TLS 1.3 cipher suite, or");
});
