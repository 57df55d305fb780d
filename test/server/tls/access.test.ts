/** Which certificates the client, admin and quorum ports accept. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import type { ConnectionOptions } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { nullLogger as logger } from "../../../src/base/index.ts";
import { parseServerConfig } from "../../../src/config/index.ts";
import { hasIssued } from "../../../src/operator/certificates/stores.ts";
import { logIn } from "../../../src/server/admin/admin-logins.ts";
import { ClientAuthenticator } from "../../../src/server/auth/index.ts";
import { PeerGate } from "../../../src/server/peers/peer-gate.ts";
import { SaslTransport } from "../../../src/server/peers/sasl-transport.ts";
import { chainProblem, revocationProblem } from "../../../src/server/tls/check-chain.ts";
import { ServerTls } from "../../../src/server/tls/index.ts";
import { serveHttps } from "../../../src/server/tls/serve-https.ts";
import { TreeServer } from "../../../src/server/tree-server.ts";
import { systemTimers as clock } from "../../../src/system/index.ts";
import { DataTree } from "../../../src/tree/index.ts";
import { TestAuthority, type Credentials } from "../../support/certificates.ts";
import { MountedSecret, type SecretContent } from "../../support/mounted-secret.ts";
import { digestJaas, saslSteps } from "../../support/quorum-jaas.ts";

const host = "127.0.0.1";
/** Two CAs with the same name. */
const [authority, namesake] = [new TestAuthority(), new TestAuthority()];
const local = { subject: { CN: "one" }, addresses: [host] };
const own = authority.issue(local);
const peer = authority.issue(local);
const forged = namesake.issue(local);
const unsigning = authority.issue({ ...local, keyUsage: "keyAgreement" });
const stranger = authority.issue({ subject: { CN: "stranger" } });
const revoked = { lists: authority.revoke([peer]) };
const parse = ({ cert }: Credentials) => new X509Certificate(cert);

function configure(lines = "", content: Partial<SecretContent> = {}) {
  const secret = new MountedSecret({ own, trusted: [authority], ...content });
  const crl = `ensemble.ssl.crlFile=${secret.crlFile}\nensemble.ssl.quorum.crlFile=${secret.crlFile}`;
  const text = `dataDir=/data\nsecureClientPort=1\ninitLimit=5\nsyncLimit=5\nsslQuorum=true
server.1=${host}:2:3\nserver.2=two.test:2:3
${secret.lines()}${secret.lines("ssl")}${content.lists === undefined ? "" : crl}\n${lines}`;
  const config = parseServerConfig(text, "zoo.cfg", (file) =>
    file === "/jaas" ? digestJaas() : "1",
  );
  const tls = new ServerTls(config, clock, logger);
  onTestFinished(() => tls.stop());
  return { secret, config, tls };
}

async function listen(server: ReturnType<typeof createServer>): Promise<number> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, host), "listening");
  return (server.address() as AddressInfo).port;
}

type Caller = Partial<Credentials> | ConnectionOptions | "plaintext";

function isServed(port: number, caller: Caller): Promise<boolean> {
  const ca = authority.credentials.cert;
  const socket =
    caller === "plaintext" ? connect(port, host) : connectTls({ host, port, ca, ...caller });
  onTestFinished(() => void socket.destroy());
  socket.on("error", () => undefined).write("ruok\n\n\n\n");
  return new Promise((resolve) => {
    socket
      .on("data", (bytes) => resolve(String(bytes) === "imok"))
      .on("close", () => resolve(false));
  });
}

test.for<[string, Caller, string?, Partial<SecretContent>?]>([
  ["plaintext", "plaintext"],
  ["no client certificate", {}],
  ["no client certificate during a CA rotation", {}, "", { trusted: [authority, namesake] }],
  ["a forged client certificate", forged],
  ["a forged optional client certificate", forged, "ssl.clientAuth=want"],
  ["a client certificate that may not sign", unsigning],
  [
    "another host's client certificate",
    stranger,
    "ssl.clientHostnameVerification=true\nssl.allowReverseDnsLookup=false",
  ],
  ["a revoked client certificate", peer, "", revoked],
])("the secure port refuses %s", async ([, caller, lines, content]) => {
  const { config } = configure(lines, content);
  const server = await TreeServer.start({
    tree: new DataTree(),
    host,
    port: 0,
    config,
    clock,
    logger,
  });
  onTestFinished(() => server.stop());
  expect([await isServed(server.port, own), await isServed(server.port, caller)]).toEqual([
    true,
    false,
  ]);
});

test("an x509 login needs the clients' CA, and only the configured subject is a superuser", async () => {
  const { config, tls } = configure("X509AuthenticationProvider.superUser=CN=one");
  const facts = {
    config,
    tls,
    clock,
    clients: { authenticator: new ClientAuthenticator(config.auth, logger) },
  };
  const handshake = {
    trusted: [authority, namesake].map((one) => parse(one.credentials)),
    lists: [],
  };
  const logInAs = (who: Credentials) => {
    const certificate = { certificate: parse(who), handshake };
    return logIn(facts as never, { authorization: "x509", remoteAddress: host, certificate });
  };
  expect(await logInAs(own)).toMatchObject([{ scheme: "x509" }, { scheme: "super" }]);
  expect(await logInAs(stranger)).toMatchObject([{ scheme: "x509" }]);
  expect(await logInAs(forged)).toContain("lacks its issuer");
});

test("a chain must be signed, current and not revoked", () => {
  const trust = configure("", revoked).tls.client?.files ?? expect.unreachable();
  const nowMs = Date.now();
  expect([own, forged].map((one) => hasIssued(parse(authority.credentials), parse(one)))).toEqual([
    true,
    false,
  ]);
  expect(chainProblem(parse(own), trust, trust, nowMs)).toBeNull();
  expect(chainProblem(parse(own), trust, trust, 0)).toContain("not valid");
  expect(chainProblem(parse(peer), trust, trust, nowMs)).toContain("revoked");
  const sent = (who: Credentials) => ({ raw: parse(who).raw }) as never;
  expect(revocationProblem(sent(forged), trust, nowMs)).toContain("cannot be checked");
  expect(revocationProblem(sent(peer), { ...trust, trusted: [parse(peer)] }, nowMs)).toContain(
    "revoked",
  );
});

test("the quorum port admits a member only with its own id, while its certificate is valid", async () => {
  const sasl = `java.security.auth.login.config=/jaas\n${saslSteps(1)}`;
  const { config, tls, secret } = configure(sasl, { lists: authority.revoke([]) });
  const gate = new PeerGate(tls);
  const taken: Socket[] = [];
  const port = await listen(
    createServer(
      gate.guard("quorum", (socket) => {
        taken.push(socket.on("error", () => undefined).resume());
        socket.write("imok");
      }),
    ),
  );
  for (const caller of ["plaintext", {}, forged, stranger] as const)
    expect(await isServed(port, caller)).toBe(false);
  for (const caller of [own, peer, own]) expect(await isServed(port, caller)).toBe(true);

  const transport = await SaslTransport.open(config.quorumSasl ?? expect.unreachable(), {
    config,
    clock,
    tls,
    gate,
  });
  expect(taken.map((socket, at) => transport.confirm(socket, at === 0 ? 2n : 1n))).toEqual([
    false,
    true,
    true,
  ]);
  secret.update(revoked);
  tls.prepare(config)();
  gate.sweep();
  expect(taken.map(({ destroyed }) => destroyed)).toEqual([true, true, false]);
  vi.spyOn(tls, "hostsOf").mockReturnValue(["moved.test"]);
  gate.sweep();
  expect(taken[2]?.destroyed).toBe(true);
});

test("a server dials only a peer with a valid certificate for its host", async () => {
  for (const who of [own, forged, stranger, peer]) {
    const gate = new PeerGate(configure("", who === peer ? revoked : {}).tls);
    const port = await listen(
      createTlsServer(who, (socket) =>
        socket
          .on("error", () => undefined)
          .resume()
          .end(),
      ),
    );
    const connected = vi.fn();
    const socket = gate.dial("quorum", { host, port }, connected).on("error", () => undefined);
    await new Promise((resolve) => socket.resume().on("close", resolve));
    expect(connected).toHaveBeenCalledTimes(who === own ? 1 : 0);
  }
});

test("admin.forceHttps refuses plaintext, and admin.needClientAuth an anonymous caller", async () => {
  const { tls } = configure("admin.forceHttps=true\nadmin.needClientAuth=true");
  const server = createServer((socket) =>
    socket
      .on("error", () => undefined)
      .resume()
      .write("imok"),
  );
  serveHttps(server as never, tls, "admin");
  const port = await listen(server);
  for (const caller of [own, {}, "plaintext"] as const)
    expect(await isServed(port, caller)).toBe(caller === own);
});

test.for<[string, ConnectionOptions, ConnectionOptions]>([
  ["enabledProtocols=TLSv1.3", { minVersion: "TLSv1.3" }, { maxVersion: "TLSv1.2" }],
  ["enabledProtocols=TLSv1.2", { maxVersion: "TLSv1.2" }, { minVersion: "TLSv1.3" }],
  [
    "ciphersuites=TLS_AES_256_GCM_SHA384",
    { ciphers: "TLS_AES_256_GCM_SHA384" },
    { ciphers: "TLS_AES_128_GCM_SHA256", minVersion: "TLSv1.3" },
  ],
  ["ciphersuites=TLS_AES_256_GCM_SHA384", {}, { maxVersion: "TLSv1.2" }],
])("admin HTTPS obeys ssl.quorum.%s", async ([line, allowed, refused]) => {
  const { tls } = configure(`admin.forceHttps=true\nssl.quorum.${line}`);
  const server = createServer((socket) => socket.on("error", () => undefined).end("imok"));
  serveHttps(server as never, tls, "admin");
  const port = await listen(server);
  expect([await isServed(port, allowed), await isServed(port, refused)]).toEqual([true, false]);
});
