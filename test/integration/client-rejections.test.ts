/** `status` names clients that keep being rejected, and ignores probes. */
import { writeFileSync } from "node:fs";
import { createConnection } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { GssapiInitiator } from "../../src/auth/kerberos/index.ts";
import { connect, digestAcl, type ClientOptions } from "../../src/index.ts";
import { OpCode } from "../../src/wire/index.ts";
import { issue, keytabOf, newEntry } from "../auth/kerberos/support/realm.ts";
import { TestAuthority } from "../support/certificates.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { startInProcess } from "./support/in-process-server.ts";
import { RawClient, connectRequest } from "./support/raw-client.ts";
import { statusOf } from "./support/status-of.ts";

const authority = new TestAuthority();
const own = authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });
const stranger = new TestAuthority("Other").issue({ subject: { CN: "app" } });
const REQUIRED = "sessionRequireClientSASLAuth=true";
const DIGEST_LOGIN =
  'org.apache.zookeeper.server.auth.DigestLoginModule required user_app="rotated1"';
const auth = (scheme: string, secret: string) => ({ auth: [{ scheme, auth: secret }] });

async function repeat(attempt: () => Promise<unknown>): Promise<void> {
  for (let count = 0; count < 5; count++) await attempt().catch(() => undefined);
}

async function start(settings: string, login = DIGEST_LOGIN) {
  const folder = temporaryFolder();
  writeFileSync(`${folder}/jaas`, `Server { ${login}; };`);
  writeFileSync(`${folder}/own.pem`, own.key + own.cert);
  writeFileSync(`${folder}/ca.pem`, authority.credentials.cert);
  const { server } = await startInProcess(`admin.enableServer=false
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
java.security.auth.login.config=${folder}/jaas
ssl.keyStore.location=${folder}/own.pem
ssl.trustStore.location=${folder}/ca.pem
secureClientPort=0
secureClientPortAddress=127.0.0.1
${settings}`);
  const address = `127.0.0.1:${server.clientPort}`;
  await (await connect(address)).close();
  const expectOnly = (reason: string) =>
    expect
      .poll(async () => (await statusOf(address)).next.join(), { interval: 500 })
      .toMatch(new RegExp(`minutes \\([^;]*${reason}[^;]*: \\d+, last from 127.0.0.1\\)`, "u"));
  const read = async (options: ClientOptions) => {
    await using client = await connect(address, options);
    await client.getChildren("/");
  };
  return { server, address, expectOnly, read };
}

describe.each([0, 1])("with %i workers", (count) => {
  const workers = `ensemble.clientWorkers=${count}\n`;

  test.each([
    ["SASL", "", { sasl: { mechanism: "digest-md5", user: "app", password: "rotated0" } }],
    ["missing", REQUIRED, {}],
    ["unsupported", "", auth("other", "x")],
  ] as const)("failed authentication: %s", async (reason, settings, options) => {
    const { expectOnly, read } = await start(workers + settings);
    await repeat(() => read(options));
    await expectOnly(reason);
  });

  test.each([
    ["an untrusted certificate", stranger],
    ["no certificate", {}],
  ])("%s", async (_, credentials) => {
    const { server, expectOnly } = await start(workers);
    const options = { ca: authority.credentials.cert, ...credentials };
    await repeat(async () => (await RawClient.dialTls(server.secureClientPort, options)).closed);
    await expectOnly("TLS");
  });

  test("a later zxid, but no probe", async () => {
    const { server, address, expectOnly } = await start(workers + REQUIRED);
    for (const port of [server.clientPort, server.secureClientPort]) {
      await repeat(async () => (await RawClient.dial(port)).reset());
      for (const text of ["", "ruok\n", "GET / HTTP/1.0\r\n\r\n"]) {
        await repeat(() => createConnection(port, "127.0.0.1").end(text).toArray());
      }
    }
    await repeat(() => statusOf(address));
    await repeat(async () => {
      const client = await RawClient.dial(server.clientPort);
      client.write(connectRequest({ lastZxidSeen: 2n ** 62n }));
      await client.closed;
    });
    await expectOnly("later zxid");
  });
});

test("a wrong digest password counts, but a missing permission does not", async () => {
  const { address, read } = await start("");
  const holder = await connect(address);
  onTestFinished(() => holder.close());
  await holder.create("/other", "", { acl: [digestAcl("other", "rotated1")] });
  await holder.setAcl("/", [digestAcl("app", "rotated1")]);
  await repeat(() => read(auth("digest", "other:rotated1")));
  await using client = await connect(address, auth("digest", "app:rotated0"));
  await repeat(() => client.create("/app"));
  await expect
    .poll(async () => (await statusOf(address)).next.join())
    .toContain("digest password does not match the ACLs: 5,");
});

test("an identity at its connection limit", async () => {
  const { address, expectOnly, read } = await start("ensemble.limits.connections=1");
  await using holder = await connect(address);
  await holder.exists("/");
  await repeat(() => read({}));
  await expectOnly("limits.connections");
});

test("a Kerberos ticket for an outdated key", async () => {
  const [keytab, principal] = [`${temporaryFolder()}/keytab`, "zookeeper/zk1@A.TEST"];
  writeFileSync(keytab, keytabOf(newEntry(principal, 2)));
  const { server, expectOnly } = await start(
    "",
    `com.sun.security.auth.module.Krb5LoginModule required
    useKeyTab=true keyTab="${keytab}" principal="${principal}"`,
  );
  const token = new GssapiInitiator(issue(newEntry(principal)), Date.now()).start();
  await repeat(async () => {
    const { client } = await RawClient.open(server.clientPort);
    await client.call(1, OpCode.sasl, (writer) => writer.writeBuffer(token));
  });
  await expectOnly("SASL");
});

test("a wrong session password", async () => {
  const { server, expectOnly } = await start("");
  await repeat(async () => {
    const client = await RawClient.dial(server.clientPort);
    client.write(connectRequest({ sessionId: 7n }));
    await client.closed;
  });
  await expectOnly("session password");
});
