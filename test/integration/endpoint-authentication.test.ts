/** The admin port and `backup serve` take the logins of the client port, also with `digest` off. */
import { writeFileSync } from "node:fs";
import { request } from "node:https";
import { hostname } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { openStore } from "../../src/backup/index.ts";
import type { ClientOptions } from "../../src/client/index.ts";
import { OpCode, formatHex } from "../../src/wire/index.ts";
import { ArchivedHistory } from "../backup/support/archived-history.ts";
import { TestAuthority, type Credentials } from "../support/certificates.ts";
import { askAdmin } from "../support/clients/admin-client.ts";
import { MountedSecret } from "../support/mounted-secret.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { SigningKey, TOKEN_LINES, WEB, keySetOf } from "../support/token-issuer.ts";
import { CommandRun } from "./support/command-run.ts";
import { startInProcess } from "./support/in-process-server.ts";

const host = "127.0.0.1";
const [ofClients, ofServers] = [new TestAuthority("Clients"), new TestAuthority("Servers")];
const ofTeam = new TestAuthority("Team", ofClients);
const issue = (authority: TestAuthority, name: string): Credentials =>
  authority.issue({ subject: { CN: name }, addresses: [host] });
const own = issue(ofServers, "server");
const [root, alice] = [issue(ofClients, "root"), issue(ofClients, "alice")];
const ca = ofServers.credentials.cert;
const key = new SigningKey();

/** Returns the settings of the logins, and their files. */
function logins() {
  const lists = ofClients.revoke([]) + ofTeam.revoke([]);
  const secret = new MountedSecret({ own, trusted: [ofClients], lists });
  const [jaas, keys] = [join(secret.folder, "jaas"), join(secret.folder, "keys")];
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  writeFileSync(jaas, `Server { ${module} user_boss="two words" user_bob="green"; };`);
  writeFileSync(keys, keySetOf(key));
  const lines = `${secret.lines("ssl")}${TOKEN_LINES}ensemble.jwt.keysFile=${keys}
ensemble.ssl.crlFile=${secret.crlFile}
secureClientPort=0
secureClientPortAddress=${host}
authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
java.security.auth.login.config=${jaas}
DigestAuthenticationProvider.enabled=false
X509AuthenticationProvider.superUser=CN=root
superUser=boss
`;
  return { secret, lines };
}

const everything = (scheme: string, id: string) => [{ perms: 31, id: { scheme, id } }];

test("the admin port takes certificates, tokens and SASL's passwords", async () => {
  const { secret, lines } = logins();
  const quorum = new MountedSecret({ own, trusted: [ofServers, ofClients, ofTeam] });
  const { server } = await startInProcess(`${lines}${quorum.lines()}admin.serverPort=0
admin.forceHttps=true
admin.needClientAuth=true`);
  const call = (command: string, authorization: string, credentials = alice) =>
    new Promise<string>((resolve, reject) => {
      const options = { host, port: server.adminPort, method: "POST", agent: false, ca };
      const asked = { path: `/commands/${command}`, headers: { authorization } };
      request({ ...options, ...asked, ...credentials }, (answer) => {
        const read = json(answer) as Promise<{ reason?: string }>;
        resolve(read.then(({ reason = "" }) => `${answer.statusCode ?? 0} ${reason}`.trim()));
      })
        .on("error", reject)
        .end();
    });
  await using client = await connect(`${host}:${server.clientPort}`);
  await client.setAcl("/", everything("jwt", WEB));

  expect(await call("reload", "x509", root)).toBe("200");
  expect(await call("reload", "x509")).toBe("403");
  expect(await call("reload", "x509", issue(ofTeam, "root"))).toBe("200");
  expect(await call("reload", "x509", issue(ofServers, "root"))).toMatch(
    /^401 .* lacks its issuer/u,
  );
  expect(await call("reload", `Bearer ${key.token()}`)).toBe("200");
  expect(await call("reload", `Bearer ${key.token({ sub: "other" })}`)).toBe("403");
  expect(await call("reload", `Bearer ${key.token({ exp: 1 })}`)).toMatch(/^401 /u);
  expect(await call("reload", "sasl boss:two words")).toBe("200");
  expect(await call("reload", "sasl bob:green")).toBe("403");
  for (const wrong of ["sasl boss:green", "sasl nobody:", "digest boss:x", "x509 a b"]) {
    expect(await call("reload", wrong, root)).toMatch(/^401 /u);
  }
  expect(await call(`end_session?target=${formatHex(client.sessionId)}`, "x509", root)).toBe("200");

  secret.update({ lists: ofClients.revoke([root]) + ofTeam.revoke([]) });
  await expect.poll(() => call("reload", "x509", root)).toBe("401 a certificate is revoked");
});

test("with a list of names, the admin port answers only probes under others", async () => {
  const { server } = await startInProcess("admin.serverPort=0\nensemble.admin.hostNames=zk.test");
  const ask = async (path: string, name: string): Promise<number> =>
    (await askAdmin(server.adminPort!, path, { headers: { host: name } })).statusCode;
  for (const name of ["zk.test", hostname(), host])
    expect(await ask("/commands/ruok", name)).toBe(200);
  for (const path of ["/", "/commands/ruok"]) expect(await ask(path, "other.test")).toBe(403);
  expect(await ask("/livez", "other.test")).toBe(200);
});

test("backup serve --config has the certificates, logins and superusers of the file", async () => {
  const folder = temporaryFolder();
  const history = new ArchivedHistory(await openStore(join(folder, "archive"), {}));
  const node = { type: OpCode.create, data: Buffer.from("x"), ephemeral: false } as const;
  const owners = { x509: "CN=alice", sasl: "bob", jwt: WEB };
  for (const [scheme, id] of Object.entries(owners)) {
    history.commit({
      ...node,
      path: `/${scheme}`,
      acl: everything(scheme, id),
      parentCVersion: -1,
    });
  }
  await history.addBase();
  // A member's file, without its myid.
  const member = `dataDir=${folder}\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\n`;
  writeFileSync(join(folder, "zoo.cfg"), `${member}ssl.clientAuth=want\n${logins().lines}`);
  writeFileSync(join(folder, "token"), key.token());
  const run = new CommandRun(folder, "backup", "serve", "archive", "--config", "zoo.cfg");
  onTestFinished(() => void run.child.kill("SIGKILL"));
  const [, address = ""] = await run.match(/ at (127\.0\.0\.1:\d+)\nTLS is required/mu);
  const readable = async (options: ClientOptions): Promise<string> => {
    await using client = await connect(address, { tls: { ca }, ...options });
    const names = Object.keys(owners);
    const reads = await Promise.allSettled(names.map((name) => client.getData(`/${name}`)));
    return names.filter((_, index) => reads[index]?.status === "fulfilled").join();
  };
  expect(await readable({})).toBe("");
  expect(await readable({ tls: { ca, ...alice } })).toBe("x509");
  expect(
    await readable({ sasl: { mechanism: "digest-md5", user: "bob", password: "green" } }),
  ).toBe("sasl");
  expect(await readable({ tokenFile: join(folder, "token") })).toBe("jwt");
  expect(await readable({ tls: { ca, ...root } })).toBe("x509,sasl,jwt");
  expect(
    await readable({ sasl: { mechanism: "digest-md5", user: "boss", password: "two words" } }),
  ).toBe("x509,sasl,jwt");
  run.child.kill("SIGTERM");
  expect(await run.exit).toBe(0);
});
