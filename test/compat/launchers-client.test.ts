/**
 * The image's `zkCli.sh` and `zookeeper-shell` beside ZooKeeper's script and Kafka's jars. Kafka
 * publishes its scripts in no registry, so a line here stands for `zookeeper-shell.sh`.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startInProcess } from "../integration/support/in-process-server.ts";
import { TestAuthority } from "../support/certificates.ts";
import { ImageRoot } from "../support/image-root.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { runCommand, type CommandResult } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { writeFiles } from "../support/zk-server-script.ts";
import { installLauncherScripts, layOutRelease } from "./support/launchers.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { SYSTEMS } from "./systems/installs.ts";

type Texts = Readonly<Record<string, string>>;
type Shell = "zkCli.sh" | "zookeeper-shell";

const authority = new TestAuthority();
const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const NETTY = "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty";

function keyStoreOf(CN: string): string {
  const { key, cert } = authority.issue({ subject: { CN }, addresses: ["127.0.0.1"] });
  return key + cert;
}

const FILES = {
  "ca.pem": authority.credentials.cert,
  "server.pem": keyStoreOf("server"),
  "client.pem": keyStoreOf("client"),
  server: `Server { ${MODULE} user_bob="green" user_eve="blue"; };`,
  bob: `Client { ${MODULE} username="bob" password="green"; };`,
  eve: `Client { ${MODULE} username="eve" password="\${secret}"; };`,
  kafka: `zookeeper.ssl.client.enable=true\n${NETTY}
zookeeper.ssl.keystore.location=@HOME/client.pem\nzookeeper.ssl.keystore.type=PEM
zookeeper.ssl.truststore.location=@HOME/ca.pem\nzookeeper.ssl.truststore.type=PEM`,
};
const BOB = "-Djava.security.auth.login.config=@HOME/bob";
const EVE = "-Djava.security.auth.login.config=@HOME/eve -Dsecret=blue";
const OF_SERVER = "-Djava.security.auth.login.config=@HOME/server";
const TLS = `-D${NETTY} -Dzookeeper.client.secure=true
  -Dzookeeper.ssl.keyStore.location=@HOME/client.pem -Dzookeeper.ssl.trustStore.location=@HOME/ca.pem`;

/** Starts a server. In words and variables, `@HOME`, `@PLAIN` and `@TLS` are replaced. */
async function start(files: Texts = {}) {
  const home = temporaryFolder();
  const image = await ImageRoot.layOut(home, {});
  await layOutRelease(join(home, "apache"));
  const { folder } = await installApacheZooKeeper();
  writeFiles(home, {
    ...FILES,
    ...files,
    "conf/logback.xml": readFileSync(join(folder, "conf/logback.xml"), "utf8").replace(
      "INFO",
      "OFF",
    ),
    "apache/bin/zookeeper-shell": `#!/bin/sh\nexec java -cp '${await SYSTEMS.kafka()}' $KAFKA_OPTS \
      org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka -server "$@"`,
  });
  const { server } = await startInProcess(`secureClientPort=0
secureClientPortAddress=127.0.0.1
admin.enableServer=false
enforceQuota=true
ssl.keyStore.location=${home}/server.pem
ssl.trustStore.location=${home}/ca.pem
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
java.security.auth.login.config=${home}/server`);
  const fill = (text: string): string =>
    text
      .replaceAll("@HOME", home)
      .replace("@PLAIN", `127.0.0.1:${server.clientPort}`)
      .replace("@TLS", `127.0.0.1:${server.secureClientPort}`);
  const runIn =
    (folderOf: (shell: Shell) => string, own: Texts) =>
    (shell: Shell, line: string, variables: Texts = {}, input = ""): Promise<CommandResult> => {
      const env = Object.entries(variables).map(([name, text]) => [name, fill(text)] as const);
      const options = { env: { ...own, ...Object.fromEntries(env) }, input, allowFailure: true };
      return runCommand(join(home, folderOf(shell), shell), line.split(" ").map(fill), options);
    };
  return {
    apache: runIn(() => "apache/bin", {
      ZOOCFGDIR: join(home, "conf"),
      // FIPS mode, the default, forbids DIGEST-MD5.
      _JAVA_OPTIONS: "-XX:TieredStopAtLevel=1 -Dzookeeper.fips-mode=false",
    }),
    ours: runIn((shell) => (shell === "zkCli.sh" ? "usr/local/bin" : "usr/bin"), image.env),
  };
}

const BOTH = ["sasl: bob", "x509: CN=client"];

/** The shell, its words, the variables and files, and the identities that `whoami` must show. */
const LOGINS: readonly (readonly [Shell, string, Texts, Texts, readonly string[]])[] = [
  ["zkCli.sh", "-server @TLS", { CLIENT_JVMFLAGS: `${BOB} ${TLS}` }, {}, BOTH],
  ["zkCli.sh", "-server @PLAIN", { CLIENT_JVMFLAGS: BOB, JVMFLAGS: EVE }, {}, ["sasl: eve"]],
  ["zkCli.sh", "-server @PLAIN", { JVMFLAGS: `${BOB} -Dzookeeper.sasl.client=false` }, {}, []],
  ["zkCli.sh", "-server @PLAIN", { JVMFLAGS: OF_SERVER, SERVER_JVMFLAGS: BOB }, {}, []],
  ["zkCli.sh", "-server @TLS", {}, { "conf/java.env": `CLIENT_JVMFLAGS="${BOB} ${TLS}"` }, BOTH],
  [
    "zkCli.sh",
    "--config @HOME/other -server @PLAIN",
    {},
    { "other/zookeeper-env.sh": `export JVMFLAGS="${EVE}"`, "conf/java.env": `JVMFLAGS=${BOB}` },
    ["sasl: eve"],
  ],
  ["zookeeper-shell", "@TLS", { KAFKA_OPTS: `${BOB} ${TLS}`, JVMFLAGS: EVE }, {}, BOTH],
  ["zookeeper-shell", "@TLS -zk-tls-config-file @HOME/kafka", { KAFKA_OPTS: BOB }, {}, BOTH],
];

const FAILURES = `create /top
create /top/in
create -e /top/own
create /top/closed x world:anyone:c
setquota -N 1 /top/in
ls /none
get /none
stat /none
set /none x
getAcl /none
delete /none
deleteall /none
create /none/below
create /top
delete /top
create /top/own/below
get /top/closed
set -v 7 /top x
delete -v 7 /top/in
setAcl /top nonsense:a:r
delete /zookeeper
removewatches /top
create /top/in/more
get top
get /top/
delquota /top/in
deleteall /top/in
delete /top/closed
delete /top/own
delete /top
`;

const installers = [installApacheZooKeeper, installLauncherScripts, SYSTEMS.kafka];

await describeWithPeers("the image's shells beside the real ones", installers, () => {
  test.for(LOGINS)("%s %s logs in alike with %j and %j", async (login) => {
    const [shell, words, env, files, ids] = login;
    const { apache, ours } = await start(files);
    for (const run of [apache, ours]) {
      const { stdout, stderr, exitCode } = await run(shell, `${words} whoami`, env);
      const found = stdout.match(/^(?:sasl|x509): .*$/gmu) ?? [];
      expect({ exitCode, found: found.toSorted() }, stderr).toEqual({ exitCode: 0, found: ids });
    }
  });

  test("zkCli.sh prints each of zkCli's error lines", async () => {
    const { apache, ours } = await start();
    const expected = await apache("zkCli.sh", "-server @PLAIN -waitforconnection", {}, FAILURES);
    const { stderr, exitCode } = await ours("zkCli.sh", "-server @PLAIN", {}, FAILURES);
    // The shell reports created nodes on standard output, and explains each failure.
    const errorsIn = (text: string): string[] =>
      text.split("\n").filter((line) => !/^(?:Picked up|Created|Cannot|\d+ of) /u.test(line));
    const lines = errorsIn(expected.stderr);
    expect(lines).toContain("Node does not exist: /none");
    expect(errorsIn(stderr)).toEqual(lines);
    expect(exitCode).toBe(expected.exitCode);
  });

  test.each([
    ["zkCli.sh", "-server @PLAIN get /none", "Node does not exist: /none"],
    ["zookeeper-shell", "@PLAIN create /zookeeper", "Node already exists: /zookeeper"],
  ] as const)("%s %s fails alike", async (shell, line, text) => {
    const { apache, ours } = await start();
    for (const run of [apache, ours]) {
      const { stderr, exitCode } = await run(shell, line);
      expect([exitCode, stderr.split("\n")]).toEqual([1, expect.arrayContaining([text])]);
    }
  });
});
