/** The audit log of running servers: refused logins, certificates and members. */
import { readFileSync, writeFileSync } from "node:fs";
import { connect as connectTls } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { OpCode, Xid } from "../../src/wire/index.ts";
import { askAdminJson } from "../support/clients/admin-client.ts";
import { TestAuthority, type Credentials } from "../support/certificates.ts";
import { MountedSecret, fingerprintOf } from "../support/mounted-secret.ts";
import { digestJaas, saslSteps } from "../support/quorum-jaas.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { startInProcess } from "./support/in-process-server.ts";
import { RawClient, body } from "./support/raw-client.ts";
import { POLL, TlsMember, authority, whenServing } from "./support/tls-member.ts";

const foreign = new TestAuthority("Other").issue({ subject: { CN: "stranger" } });

/** Returns the settings for an audit log and a JAAS file, and readers of the log. */
function auditLog(jaas: string) {
  const folder = temporaryFolder();
  writeFileSync(`${folder}/jaas`, jaas);
  const text = () => readFileSync(`${folder}/audit`, "utf8").replaceAll("\t", " ");
  const settings = `audit.enable=true
ensemble.audit.file=${folder}/audit
java.security.auth.login.config=${folder}/jaas\n`;
  const has = (pattern: string) => expect.poll(text, POLL).toMatch(new RegExp(pattern, "u"));
  return { settings, text, has };
}

function shakeHands(host: string, port: number, own: Credentials): void {
  const socket = connectTls({ host, port, ...own, ca: authority.credentials.cert });
  socket.on("error", () => undefined);
  onTestFinished(() => void socket.destroy());
}

test("The audit log has refused logins and changed certificates, and no secret", async () => {
  const issue = () => authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });
  const secret = new MountedSecret({ own: issue(), trusted: [authority] });
  const log = auditLog(
    'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="hush1"; };',
  );
  const { server } = await startInProcess(`${log.settings}${secret.lines("ssl")}
client.portUnification=true
admin.serverPort=0
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
enforce.auth.enabled=true
enforce.auth.schemes=sasl`);
  const port = server.clientPort;
  const logIn = (password: string) =>
    connect(`127.0.0.1:${port}`, { sasl: { mechanism: "digest-md5", user: "bob", password } });
  const bob = await logIn("hush1");
  await bob.setAcl("/", [{ perms: 31, id: { scheme: "sasl", id: "bob" } }]);
  await bob.close();
  const refused = (rest: string) =>
    log.has(`ERROR .*ip=127.0.0.1 operation=login port=${rest}.* result=failure`);

  await expect(logIn("hush2")).rejects.toThrow();
  await refused("client scheme=sasl reason=unknown user or wrong password: 'bob'");
  const { client: confused } = await RawClient.open(port);
  await confused.call(Xid.auth, OpCode.auth, (writer) => {
    writer.writeInt(0);
    for (const text of ["bob:hush3", "hush4"]) writer.writeString(text);
  });
  await refused("client reason=addauth names an unsupported scheme");
  const { client: nameless, session } = await RawClient.open(port);
  await nameless.call(1, OpCode.getData, body.read("/"));
  await refused("client reason=request without required authentication");
  await RawClient.open(port, { sessionId: session.sessionId });
  await refused("client scheme=session reason=wrong password");
  shakeHands("127.0.0.1", port, foreign);
  await refused("client scheme=tls reason=UNABLE_TO_");
  for (const authorization of ["digest hush5", "digest eve:hush6"]) {
    await askAdminJson(server.adminPort!, "/commands/accounts", { headers: { authorization } });
  }
  await log.has("user=eve ip=127.0.0.1 operation=login port=admin reason=accounts: Not authorized");
  const reload = "/commands/reload?on_behalf_of=console/ada%09result=success";
  const headers = { authorization: "digest eve:hush7" };
  await askAdminJson(server.adminPort!, reload, { method: "POST", headers });
  const claim = String.raw`claimed_user=console/ada\\u0009result=success`;
  await log.has(
    `user=eve \\S+ operation=reload port=admin ${claim} reason=Not authorized result=f`,
  );

  const own = issue();
  secret.update({ own: { ...own, key: foreign.key } });
  await log.has("operation=certificateChange port=client reason=.* result=failure");
  secret.update({ own });
  const trusted = fingerprintOf(authority.credentials);
  await log.has(`port=client certificate=${fingerprintOf(own)} trusted=${trusted} result=success`);
  expect(log.text()).not.toMatch(/hush|eve:|PRIVATE/u);
});

test("The audit log has admitted and refused members", async () => {
  const members = await TlsMember.layOut(4, [3, 4]);
  const logs = members.map((_, at) => auditLog(digestJaas(at === 3 ? "other" : undefined)));
  const start = (at: number) =>
    members[at]!.startWithTls(
      `${logs[at]!.settings}ensemble.ssl.quorum.guests=127.0.0.3\n${saslSteps(3)}`,
    );
  const voters = members.slice(0, 2);
  for (const voter of voters) voter.forget(3);
  await Promise.all([start(0), start(1)]);
  const leader = await whenServing(voters);
  const { layout, own } = voters.find((voter) => voter !== leader)!;
  const log = logs[members.indexOf(leader)]!;
  const record = (rest: string) => `ip=127\\S+ operation=memberConnect port=${rest}`;
  const proof = `server=${layout.id} certificate=${fingerprintOf(own)} result=success`;
  await log.has(`user=\\w+ ${record(`quorum ${proof}`)}`);
  await logs[0]!.has(record("election server=2 .* result=success"));

  const nobody = authority.issue({ subject: { CN: "nobody" } });
  for (const one of [foreign, nobody]) shakeHands(leader.host, leader.layout.ports.quorum, one);
  await log.has(record("quorum scheme=tls reason=UNABLE_TO_"));
  await log.has(record(`quorum scheme=tls certificate=${fingerprintOf(nobody)} .*=failure`));
  await Promise.all([start(2), start(3)]);
  await log.has(record("election server=3 reason=.*non-member server result=failure"));
  await log.has(record("election scheme=sasl reason=unknown user or wrong password"));
  expect(log.text()).not.toMatch(/server=[34].*success/u);

  const renewed = leader.issueBy(authority);
  leader.set(new MountedSecret({ own: renewed, trusted: [authority] }).lines());
  await log.has(`certificateChange port=quorum certificate=${fingerprintOf(renewed)}`);
  const unfit = new MountedSecret({ own: foreign, trusted: [authority] });
  expect(() => leader.set(unfit.lines())).toThrow("valid TLS files");
  await log.has("certificateChange port=quorum reason=.* result=failure");
});
