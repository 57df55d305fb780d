/** Which settings are reported as ignored, and which similar ones are not. */
import { expect, test } from "vitest";
import { describeIgnored, parseServerConfig, seriousWarnings } from "../../src/config/index.ts";
import { suggestConfigKey } from "../../src/config/keys/index.ts";
import { ZOOKEEPER_KEYS } from "./zookeeper-keys.ts";

const JAAS = "-Djava.security.auth.login.config=jaas";
const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";

/** @param entries - lines and flags, separated by spaces. */
function ignoredOf(entries: string, jaas = ""): string[] {
  const properties = Array.from(entries.matchAll(/-D(\S+)=(\S+)/gu), ([, key = "", value = ""]) => {
    return { key, value, line: 0, origin: "SERVER_JVMFLAGS" };
  });
  const lines = entries.split(" ").filter((entry) => !entry.startsWith("-D"));
  const text = ["dataDir=/data", "clientPort=2181", ...lines].join("\n");
  const read = (file: string): string => (file === "jaas" ? jaas : "1");
  const { warnings } = parseServerConfig(text, "zoo.cfg", read, { properties });
  return describeIgnored(seriousWarnings(warnings));
}

test.each([
  ["ensemble.encryption.keyfile=/keys", "'ensemble.encryption.keyFile'"],
  ["encryption.keyFile=/keys", "'ensemble.encryption.keyFile'"],
  ["-Densemble.encryption.keyfile=/keys", "'ensemble.encryption.keyFile'"],
  ["-Densemble.protectEverything=true", "unknown key"],
  ["ensemble.limit.app.watches=1", "'ensemble.limits.app.watches'"],
  ["-Dzookeeper.sessionRequireClientSaslAuth=true", "'sessionRequireClientSASLAuth'"],
  ["-Dzookeper.sessionRequireClientSASLAuth=true", "'sessionRequireClientSASLAuth'"],
  ["-DsessionRequireClientSASLAuth=true", "add the line sessionRequireClientSASLAuth"],
  ["-Djava.security.auth.login.conf=jaas", "'java.security.auth.login.config'"],
  ["quorum.auth.enableSASL=true", "'quorum.auth.enableSasl'"],
  ["quorum.auth.mandatory=true", "has no effect"],
  ["ssl.quorum.clientauth=need", "'ssl.quorum.clientAuth'"],
  ["authprovider.1=x", "'authProvider.1'"],
  ["requireClientAuthScheme=sasl", "enforce.auth.enabled"],
  ["enforce.auth.schemes=digest", "without enforce.auth.enabled"],
  ["enforce.auth.enabled=yes", "does not apply as written"],
  ["sslQuorum=true", "standalone"],
  ["ensemble.bootstrap=", "is empty"],
  ["ensemble.acl.inherit=", "is empty"],
  ["ensemble.id=", "is empty"],
  ["enforce.auth.enabled=", "is empty, so it is off"],
  ["sessionRequireClientSASLAuth=", "is empty, so it is off"],
  ["ensembleAuthName=", "is empty"],
  [JAAS, "no section 'Server'"],
])("%s is reported", (entry, text) => {
  expect(ignoredOf(entry)).toEqual([expect.stringContaining(text)]);
});

test.each([
  "-Dzookeeper.log.dir=/log -Dzookeeper.log.file=a -Dzookeeper.root.logger=INFO -Dzookeeper.id=1",
  "-Dzookeeper.log.threshold=INFO -Dzookeeper.jmx.log4j.disable=true -Dlog4j.configuration=a",
  "-Dlogback.configurationFile=a -Dlog4j.configurationFile=a -Djava.version=17 -Dos.version=6",
  "-Djava.security.krb5.kdc=kdc -Dsun.security.krb5.debug=true -Djava.security.egd=a",
  "-Djavax.net.ssl.trustStorePassword=a -Djavax.net.ssl.keyStoreType=JKS",
  "jaasLoginRenew=1 client.certReload=true ssl.quorum.sslProvider=JDK skipACL=false",
  "enforce.auth.enabled=false enforce.auth.schemes=digest",
  "-Dzookeeper.hostProvider.dnsSrvRefreshIntervalSeconds=5",
  "the-rest-of-a-wrapped-passphrase",
])("%s is not reported", (entries) => {
  expect(ignoredOf(entries)).toEqual([]);
});

test("of ZooKeeper's keys, only the wrong names of saslLoginContext count as misspelt", () => {
  expect(ZOOKEEPER_KEYS.filter((key) => suggestConfigKey(key) !== null)).toEqual([
    "quorum.auth.learner.loginContext",
    "quorum.auth.server.loginContext",
  ]);
});

test("a JAAS file needs users, unless it is only for SASL between servers", () => {
  expect(ignoredOf(JAAS, `Server { ${MODULE}; };`)).toEqual([expect.stringContaining("no user_")]);
  expect(ignoredOf(JAAS, `Server { ${MODULE} user_a="b"; };`)).toEqual([]);
  const quorum = "initLimit=1 syncLimit=1 standaloneEnabled=false server.1=a:1:2";
  const peers = `QuorumServer { ${MODULE} user_a="b"; };
    QuorumLearner { ${MODULE} username="a" password="b"; };`;
  expect(ignoredOf(`${JAAS} ${quorum} quorum.auth.enableSasl=true`, peers)).toEqual([]);
});

test.each(["ssl.keyStore.password=", "ssl.keyStore.type=", "4lw.commands.whitelist="])(
  "%s turns no protection off",
  (line) => expect(ignoredOf(line).join()).not.toContain("is empty"),
);
