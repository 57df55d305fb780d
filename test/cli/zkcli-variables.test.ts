/** TLS and logins from the variables of `zkCli.sh` and `zookeeper-shell`, and from Kafka's file. */
import { Command } from "commander";
import { expect, test } from "vitest";
import { addAccessOptions } from "../../src/cli/shared/access/access-options.ts";
import { readAccess } from "../../src/cli/shared/access/read-access.ts";
import { translateOptions } from "../../src/cli/shell/zkcli-options.ts";
import { TestAuthority } from "../support/certificates.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { writeFiles } from "../support/zk-server-script.ts";

const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const SECURITY = "-Djava.security.properties=@HOME";
const FILES = {
  algorithms: "jdk.tls.disabledAlgorithms=TLSv1.2",
  logins: "login.config.url.1=file:/jaas",
  ca: new TestAuthority().credentials.cert,
  client: `Client { ${MODULE} username="bob" password="green"; };`,
  misspelt: `client { ${MODULE} username="bob" password="green"; };`,
  server: `Server { ${MODULE} user_bob="green"; };`,
};
const JAAS = "-Djava.security.auth.login.config=@HOME";
const TLS = "-Dzookeeper.client.secure=true";

function read(variables: Record<string, string>, kafkaLines?: string, words = ["--zkcli"]) {
  const home = temporaryFolder();
  writeFiles(home, { ...FILES, kafka: kafkaLines ?? "" });
  const warnings: string[] = [];
  const writeErr = (text: string) => warnings.push(text.replace(`${home}/`, "").trimEnd());
  const command = addAccessOptions(new Command().configureOutput({ writeErr }).option("--zkcli"));
  const flags = command.parse(words, { from: "user" }).opts();
  if (kafkaLines !== undefined) flags["zkTlsConfigFile"] = `${home}/kafka`;
  const env = Object.entries(variables).map(([name, text]) => {
    return [name, text.replaceAll("@HOME", home)] as const;
  });
  return { ...readAccess(flags, Object.fromEntries(env)), warnings };
}

test.each(["CLIENT_JVMFLAGS", "JVMFLAGS", "KAFKA_OPTS", "JAVA_TOOL_OPTIONS"])(
  "%s gives TLS and a login, but only in place of zkCli",
  (name) => {
    const env = { [name]: `${JAAS}/client ${TLS} -Dzookeeper.ssl.trustStore.location=@HOME/ca` };
    const tls = { ca: expect.stringContaining("BEGIN") as unknown };
    expect(read(env)).toMatchObject({ sasl: { user: "bob" }, tls, warnings: [] });
    expect(read(env, undefined, [])).toEqual({ auth: [], warnings: [] });
  },
);

test.each([
  ["CLIENT_JVMFLAGS", `${JAAS}/server`, "expected a section 'Client'"],
  ["KAFKA_OPTS", `${JAAS}/misspelt`, "expected a section 'Client'"],
  ["KAFKA_OPTS", `${JAAS}/server -Dzookeeper.sasl.clientconfig=Mine`, "a section 'Mine'"],
  ["KAFKA_OPTS", `${JAAS}/absent`, "KAFKA_OPTS: java.security.auth.login.config: expected an"],
  ["JVMFLAGS", `"${JAAS}/client"`, "word 1 is not a flag"],
  ["JVMFLAGS", "-Dzookeeper.client.secure=yes", "expected true or false"],
  ["JVMFLAGS", `${TLS} -Dzookeeper.ssl.ocsp=true`, "cannot check revocation"],
  ["JVMFLAGS", `${TLS} -Dzookeeper.ssl.context.supplier.class=A`, "cannot be loaded"],
  ["JVMFLAGS", `${TLS} -Djavax.net.ssl.trustStore=@HOME/ca`, "trustStore.location instead"],
  ["JVMFLAGS", `${TLS} -Djdk.tls.client.protocols=TLSv1.3`, "enabledProtocols instead"],
  ["JVMFLAGS", `${TLS} -Djdk.tls.namedGroups=secp384r1`, "namedGroups: expected it to be unset"],
  ["JVMFLAGS", `${TLS} -Dcom.sun.net.ssl.checkRevocation=true`, "cannot check revocation"],
  ["JVMFLAGS", `${TLS} ${SECURITY}/algorithms`, "algorithms:1: jdk.tls.disabledAlgorithms"],
  ["JVMFLAGS", `${SECURITY}/logins`, "expected -Djava.security.auth.login.config instead"],
  ["JVMFLAGS", `"${SECURITY}/logins"`, "word 1 is not a flag"],
])("%s=%s stops the command", (name, flags, message) => {
  expect(() => read({ [name]: flags })).toThrow(message);
});

test("a server's flags leave the shell without TLS and login, as they leave zkCli", () => {
  const flags = `${JAAS}/server -Dzookeeper.ssl.keyStore.location=/a -Dzookeeper.ssl.crl=true`;
  expect(read({ JVMFLAGS: flags })).toEqual({
    auth: [],
    warnings: ["server: no section 'Client', so this session has no SASL login"],
  });
  expect(read({ JVMFLAGS: `${TLS} -Dzookeeper.ssl.crl=false` }).tls).toBeDefined();
});

test("the JVM's restrictions of what the shell does not use are accepted", () => {
  const ofServer = "-Djdk.tls.server.protocols=TLSv1.3 -Djava.security.manager";
  expect(read({ JVMFLAGS: `${TLS} ${ofServer}` }).tls).toBeDefined();
  const withoutLogin = `${SECURITY}/logins -Dzookeeper.sasl.client=false`;
  for (const JVMFLAGS of [`${SECURITY}/algorithms`, withoutLogin]) {
    expect(read({ JVMFLAGS })).toEqual({ auth: [], warnings: [] });
  }
});

test("a security flag of the client without effect is named", () => {
  const { warnings } = read({ CLIENT_JVMFLAGS: "-Da=b -Dzookeeper.ssl.trustStore.location=/a" });
  expect(warnings).toEqual([
    "CLIENT_JVMFLAGS: zookeeper.ssl.trustStore.location has no effect: zookeeper.client.secure is not true",
  ]);
});

test("Kafka's file has its own keys, which messages use too", () => {
  const on = "zookeeper.ssl.client.enable=true\n";
  const trust = "zookeeper.ssl.truststore.location=@HOME/ca\n";
  const check = "zookeeper.ssl.endpoint.identification.algorithm";
  const strict = read({}, `${on}${trust}zookeeper.ssl.enabled.protocols=TLSv1.3\n${check}=HTTPS`);
  expect(strict).toMatchObject({ tls: { minVersion: "TLSv1.3" }, warnings: [] });
  expect(strict.tls?.checkServerIdentity).toBeUndefined();
  expect(read({}, `${on}${check}=`).tls?.checkServerIdentity).toBeDefined();
  expect(() => read({}, `${on}${check}=HTTP`)).toThrow("expected HTTPS or nothing");
  expect(() => read({}, `${on}zookeeper.ssl.crl.enable=true`)).toThrow(
    "2: zookeeper.ssl.crl.enable",
  );
  expect(read({}, trust).warnings).toEqual([
    "kafka:1: zookeeper.ssl.truststore.location has no effect: zookeeper.ssl.client.enable is not true",
  ]);
});

test("Kafka's option may follow the command, but only after -server", () => {
  const words = ["ls", "/", "-zk-tls-config-file", "a"];
  const translated = "--zk-tls-config-file a --zkcli --server zk ls /";
  expect(translateOptions(["-server", "zk", ...words]).join(" ")).toBe(translated);
  expect(translateOptions(words)).toEqual(words);
});
