import { expect, test } from "vitest";
import { showEntry } from "../../src/config/index.ts";

test.each([
  ["ssl.quorum.trustStore.password", "hush", "***"],
  ["SASLAuthenticationProvider.superPassword", "hush", "***"],
  ["zookeeper.DigestAuthenticationProvider.superDigest", "super:hush", "***"],
  ["ensemble.operatorDigest", "operator:hush", "***"],
  ["ensemble.session.passwords", "zookeeper", "zookeeper"],
  ["ensemble.session.password", "hush", "***"],
  ["ensemble.jwt.keys", '{"keys":[{"d":"hush"}]}', "***"],
  ["ensemble.jwt.keysUrl", "https://example.org/keys?token=hush", "https://example.org/keys?***"],
  ["ensemble.jwt.keysFile", "/etc/keys.json", "/etc/keys.json"],
])("%s=%s is shown as %s", (key, value, shown) => {
  expect(showEntry({ key, value, line: 1 })).toEqual([key, shown]);
});
