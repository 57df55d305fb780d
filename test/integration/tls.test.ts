/** TLS for clients, with Node's own TLS on the other side. */
import { mkdirSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectTls, type ConnectionOptions } from "node:tls";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { nullLogger, type Logger } from "../../src/base/index.ts";
import { loadServerConfig } from "../../src/config/index.ts";
import { connect as connectClient } from "../../src/index.ts";
import { startServer } from "../../src/server/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { JuteReader, OpCode, Perms, formatHex, type JuteWriter } from "../../src/wire/index.ts";
import { WarningLogger } from "../storage/support/storage-world.ts";
import { TestAuthority, pkcs12Of, type Credentials } from "../support/certificates.ts";
import { askFourLetterWord, askServerMode } from "../support/clients/four-letter-word.ts";
import { watched } from "../support/secrets/log-watch.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { RawClient, connectRequest } from "./support/raw-client.ts";

// The PTR record of every address names alice.
vi.mock(import("node:dns/promises"), async (original) => ({
  ...(await original()),
  reverse: async () => ["alice"],
}));

const authority = new TestAuthority();
const stranger = new TestAuthority("Somebody else");
const server = authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });
const alice = authority.issue({ subject: { O: "Acme, Inc.", CN: "alice" } });
const here = authority.issue({ subject: { CN: "here" }, addresses: ["127.0.0.1"] });
const elsewhere = authority.issue({ subject: { CN: "elsewhere" }, addresses: ["192.0.2.1"] });
const unknown = stranger.issue({ subject: { O: "Acme, Inc.", CN: "alice" } });

const aliceName = "CN=alice,O=Acme\\, Inc.";

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
  writeFileSync(join(folder, "server.pem"), server.key + server.cert);
  writeFileSync(join(folder, "trust.pem"), authority.credentials.cert);
});

/** Starts a standalone server with TLS; returns its ports. */
async function start(
  settings: readonly string[],
  logger: Logger = nullLogger,
): Promise<{ plain: number; secure: number }> {
  const data = temporaryFolder();
  mkdirSync(join(data, "data"));
  const file = join(data, "zoo.cfg");
  const lines = [
    `dataDir=${join(data, "data")}`,
    "clientPortAddress=127.0.0.1",
    "clientPort=0",
    `ssl.keyStore.location=${join(folder, "server.pem")}`,
    `ssl.trustStore.location=${join(folder, "trust.pem")}`,
    "4lw.commands.whitelist=*",
    ...settings,
  ];
  writeFileSync(file, lines.join("\n"));
  const config = loadServerConfig(file);
  const running = await startServer({ config, logger: watched(logger), clock: systemTimers });
  onTestFinished(() => running.stop());
  const mode = (): Promise<unknown> => askServerMode("127.0.0.1", running.clientPort);
  const modeWithTls = async (): Promise<unknown> => {
    const socket = connectTls({ host: "127.0.0.1", port: running.clientPort, ...as(alice) });
    socket.write("srvr");
    return /^Mode: (.*)$/mu.exec((await socket.toArray()).join(""))?.[1];
  };
  const ask = config.isClientTlsRequired ? modeWithTls : mode;
  await expect.poll(ask, { interval: 10 }).toBe("standalone");
  return { plain: running.clientPort, secure: running.secureClientPort };
}

const host = "127.0.0.1";
const secure = "secureClientPort=0\nsecureClientPortAddress=127.0.0.1";

function as(credentials: Credentials | null): ConnectionOptions {
  return { ca: authority.credentials.cert, ...credentials };
}

async function askWithTls(port: number, word: string): Promise<string> {
  const chunks: Buffer[] = [];
  const socket = connectTls({ host, port, ...as(alice) }, () => socket.write(word));
  for await (const chunk of socket) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}

/** Opens a session; returns the client's identities. */
async function whoAmI(client: RawClient): Promise<string[]> {
  client.write(connectRequest());
  await client.connectResponse();
  const { body } = await client.call(1, OpCode.whoAmI);
  const read = (reader: JuteReader): string => `${reader.readString()} ${reader.readString()}`;
  return (new JuteReader(body).readVector(read, 8) ?? []).sort();
}

/** Whether a client with these credentials gets a session. */
async function isLetIn(port: number, credentials: Credentials | null): Promise<boolean> {
  try {
    const client = await RawClient.dialTls(port, as(credentials));
    await whoAmI(client);
    await client.destroy();
    return true;
  } catch {
    return false;
  }
}

describe("The client library", () => {
  test("connects with TLS, and refuses a server that it does not trust", async () => {
    const { secure: port } = await start([secure]);
    const { key, cert } = alice;
    const address = `${host}:${port}`;
    const tls = { ca: authority.credentials.cert, key, cert };
    const client = await connectClient(address, { tls });
    expect(await client.whoAmI()).toContainEqual({ scheme: "x509", user: aliceName });
    await client.close();
    const wary = { tls: { ...tls, ca: stranger.credentials.cert }, firstConnectTimeoutMs: 1000 };
    await expect(connectClient(address, wary)).rejects.toThrow(/certificate/u);
  });
});

describe("secureClientPort", () => {
  test("identifies clients by the subject of their certificates", async () => {
    const { secure: port, plain } = await start([secure]);
    const client = await RawClient.dialTls(port, as(alice));
    expect(await whoAmI(client)).toEqual(["ip 127.0.0.1", `x509 ${aliceName}`]);
    await client.destroy();
    const other = await RawClient.dial(plain);
    expect(await whoAmI(other)).toEqual(["ip 127.0.0.1"]);
    await other.destroy();
  });

  test("reloads changed stores, and keeps the old ones when the new ones are invalid", async () => {
    const { secure: port } = await start([secure]);
    expect(await isLetIn(port, unknown)).toBe(false);
    writeFileSync(join(folder, "trust.pem"), stranger.credentials.cert);
    expect(await isLetIn(port, unknown)).toBe(true);
    writeFileSync(join(folder, "server.pem"), "half a file");
    expect(await isLetIn(port, unknown)).toBe(true);
    expect(await isLetIn(port, alice)).toBe(false);
  });

  test("refuses clients without a trusted certificate", async () => {
    const { secure: port } = await start([secure]);
    expect(await isLetIn(port, alice)).toBe(true);
    expect(await isLetIn(port, null)).toBe(false);
    expect(await isLetIn(port, unknown)).toBe(false);
    const cannotSign = authority.issue({ subject: { CN: "bob" }, keyUsage: "keyAgreement" });
    expect(await isLetIn(port, cannotSign)).toBe(false);
    const plain = await RawClient.dial(port);
    plain.write(connectRequest());
    await plain.closed;
  });

  test("trusts an intermediate authority without its root, like Java", async () => {
    const root = authority.credentials.cert;
    const trusted = new TestAuthority("Department", authority);
    const { cert, key } = trusted.issue({ subject: { CN: "bob" } });
    const department = trusted.credentials.cert;
    const other = new TestAuthority("Other department", authority);
    const stranger = other.issue({ subject: { CN: "bob" } });
    writeFileSync(join(folder, "trust.pem"), department);
    const { secure: port } = await start([secure]);
    for (const chain of [cert, cert + department, cert + department + root]) {
      expect(await isLetIn(port, { cert: chain, key })).toBe(true);
    }
    const strangersChain = stranger.cert + other.credentials.cert + root;
    expect(await isLetIn(port, { ...stranger, cert: strangersChain })).toBe(false);
    expect(await isLetIn(port, alice)).toBe(false);
    expect(await isLetIn(port, unknown)).toBe(false);
  });

  test("ssl.clientAuth=want accepts clients without a certificate, but no untrusted certificate", async () => {
    const { secure: port } = await start([secure, "ssl.clientAuth=want"]);
    expect(await isLetIn(port, null)).toBe(true);
    expect(await isLetIn(port, alice)).toBe(true);
    expect(await isLetIn(port, unknown)).toBe(false);
  });

  test("ssl.clientAuth=none does not ask for certificates", async () => {
    const { secure: port } = await start([secure, "ssl.clientAuth=none"]);
    const client = await RawClient.dialTls(port, as(alice));
    expect(await whoAmI(client)).toEqual(["ip 127.0.0.1"]);
    await client.destroy();
  });

  test("ssl.clientHostnameVerification compares certificates with addresses", async () => {
    const { secure: port } = await start([secure, "ssl.clientHostnameVerification=true"]);
    expect(await isLetIn(port, here)).toBe(true);
    expect(await isLetIn(port, elsewhere)).toBe(false);
    expect(await isLetIn(port, alice)).toBe(false);
  });

  test("ZOOKEEPER-4958: ssl.authProvider does not turn the check of addresses off", async () => {
    const settings = [secure, "ssl.clientHostnameVerification=true", "ssl.authProvider=x509"];
    const { secure: port } = await start(settings);
    expect([await isLetIn(port, here), await isLetIn(port, elsewhere)]).toEqual([true, false]);
  });

  test("CVE-2026-24281, ZOOKEEPER-4986: a name from a PTR record counts only if allowed", async () => {
    const settings = [secure, "ssl.clientHostnameVerification=true"];
    expect(await isLetIn((await start(settings)).secure, alice)).toBe(false);
    settings.push("ssl.allowReverseDnsLookup=true");
    expect(await isLetIn((await start(settings)).secure, alice)).toBe(true);
  });

  test("X509AuthenticationProvider.superUser gives a certificate's owner the super identity", async () => {
    const superUser = aliceName.replaceAll("\\", "\\\\");
    const { secure: port } = await start([
      secure,
      `X509AuthenticationProvider.superUser=${superUser}`,
    ]);
    const client = await RawClient.dialTls(port, as(alice));
    expect(await whoAmI(client)).toContain(`super ${aliceName}`);
    await client.destroy();
  });

  test("ACLs can name the subject of a certificate", async () => {
    const { secure: port, plain } = await start([secure]);
    const client = await RawClient.dialTls(port, as(alice));
    await whoAmI(client);
    const created = await client.call(2, OpCode.create, (writer) => {
      writer.writeString("/alice");
      writer.writeBuffer(Buffer.from("x"));
      writer.writeInt(1);
      writer.writeInt(Perms.all);
      writer.writeString("x509");
      writer.writeString(aliceName);
      writer.writeInt(0);
    });
    expect(created.err).toBe(0);
    const read = (writer: JuteWriter): void => {
      writer.writeString("/alice");
      writer.writeBool(false);
    };
    expect((await client.call(3, OpCode.getData, read)).err).toBe(0);
    await client.destroy();
    const other = await RawClient.dial(plain);
    await whoAmI(other);
    expect((await other.call(2, OpCode.getData, read)).err).toBe(-102);
    await other.destroy();
  });

  test("answers four-letter words over TLS", async () => {
    const { secure: port } = await start([secure]);
    expect(await askWithTls(port, "ruok")).toBe("imok");
  });

  test("lists only the connections of the same port in cons", async () => {
    const { secure: port, plain } = await start([secure]);
    const clients = [await RawClient.dialTls(port, as(alice)), await RawClient.dial(plain)];
    const [ofAlice = 0n, ofPlain = 0n] = await Promise.all(
      clients.map(async (client) => {
        client.write(connectRequest());
        return (await client.connectResponse()).sessionId;
      }),
    );
    const sessions = (text: string): string[] => text.match(/(?<=sid=)\w+/gu) ?? [];
    const answers = [await askWithTls(port, "cons"), await askFourLetterWord(host, plain, "cons")];
    expect(answers.map(sessions)).toEqual([[formatHex(ofAlice)], [formatHex(ofPlain)]]);
    const conf = await askFourLetterWord(host, plain, "conf");
    expect(conf).toContain(`clientPort=${plain}\nsecureClientPort=${port}\n`);
    for (const client of clients) await client.destroy();
  });

  test("uses only the configured TLS versions and cipher suites", async () => {
    const { secure: port } = await start([
      secure,
      "ssl.enabledProtocols=TLSv1.2",
      "ssl.ciphersuites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
    ]);
    const socket = connectTls({ host: "127.0.0.1", port, ...as(alice) });
    await new Promise((resolve) => socket.once("secureConnect", resolve));
    expect(socket.getProtocol()).toBe("TLSv1.2");
    expect(socket.getCipher().standardName).toBe("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384");
    socket.destroy();
    const newer = { ...as(alice), minVersion: "TLSv1.3" } as const;
    await expect(RawClient.dialTls(port, newer)).rejects.toThrow(/protocol/u);
  });

  test("refuses a client from the handshake after its revocation on", async () => {
    const team = new TestAuthority("Team", authority);
    const leaf = team.issue({ subject: { CN: "bob" } });
    const bob = { key: leaf.key, cert: leaf.cert + team.credentials.cert };
    const lists = join(folder, "lists.pem");
    writeFileSync(lists, authority.revoke([]) + team.revoke([]));
    const { secure: port } = await start([secure, `ensemble.ssl.crlFile=${lists}`]);
    expect(await isLetIn(port, bob)).toBe(true);
    writeFileSync(lists, authority.revoke([]) + team.revoke([bob]));
    expect([await isLetIn(port, bob), await isLetIn(port, alice)]).toEqual([false, true]);
  });

  test("opens PKCS12 stores, also with the password in a file", async () => {
    const password = "store-sesame";
    const files = {
      "keys.p12": pkcs12Of(server.key, [server.cert, authority.credentials.cert], password),
      "trust.p12": pkcs12Of(null, [authority.credentials.cert], password),
      "password.txt": `${password}\n`,
    };
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(join(folder, name), content);
    }
    const { secure: port } = await start([
      secure,
      `ssl.keyStore.location=${join(folder, "keys.p12")}`,
      `ssl.keyStore.passwordPath=${join(folder, "password.txt")}`,
      `ssl.trustStore.location=${join(folder, "trust.p12")}`,
      `ssl.trustStore.password=${password}`,
    ]);
    expect(await isLetIn(port, alice)).toBe(true);
    expect(await isLetIn(port, unknown)).toBe(false);
  });

  test("counts maxClientCnxns separately, logs refused clients, and frees closed connections", async () => {
    const logger = new WarningLogger();
    const { secure: port, plain } = await start(
      // The connections that fill the limit have no session, and must stay however slow the test is.
      [secure, "maxClientCnxns=2", "nio.sessionlessCnxnTimeout=600000"],
      logger,
    );
    const tls = [
      await RawClient.dialTls(port, as(alice)),
      await RawClient.dialTls(port, as(alice)),
    ];
    const others = [await RawClient.dial(plain), await RawClient.dial(plain)];
    const fromMs = performance.now();
    for (const dial of [1, 2, 3]) await (await RawClient.dial(dial === 3 ? port : plain)).closed;
    // A busy machine adds other warnings, and the same one may come again every 5 s.
    const message = "Too many connections from one address: refusing another";
    const refusals = logger.warnings.filter((warning) => warning.message === message);
    expect(refusals[0]?.fields).toEqual({ remote: "127.0.0.1", maxClientCnxns: 2 });
    expect(refusals.length).toBeLessThanOrEqual(1 + (performance.now() - fromMs) / 5000);
    expect([...tls, ...others].filter((client) => client.isClosed)).toEqual([]);
    await tls[0]!.destroy();
    await expect.poll(() => isLetIn(port, alice)).toBe(true);
    for (const client of [...tls, ...others]) await client.destroy();
  });

  test("closes a connection that does not complete its handshake", async () => {
    const { secure: port } = await start([secure, "ssl.handshakeDetectionTimeoutMillis=100"]);
    const client = await RawClient.dial(port);
    client.write(Buffer.from([0x16, 3, 1]));
    await client.closed;
  });
});

describe("client.portUnification", () => {
  test("accepts clients with and without TLS on one port", async () => {
    const { plain: port } = await start(["client.portUnification=true"]);
    const plain = await RawClient.dial(port);
    const tls = await RawClient.dialTls(port, as(alice));
    expect(await whoAmI(plain)).toEqual(["ip 127.0.0.1"]);
    expect(await whoAmI(tls)).toEqual(["ip 127.0.0.1", `x509 ${aliceName}`]);
    await plain.destroy();
    await tls.destroy();
  });

  test("accepts only clients with TLS under ensemble.ssl.required", async () => {
    const required = "ensemble.ssl.required=true";
    await expect(start([required])).rejects.toThrow("client.portUnification=true to be set");
    const { plain: port } = await start(["client.portUnification=true", required]);
    const plain = await RawClient.dial(port);
    plain.write(connectRequest());
    await expect(plain.connectResponse()).rejects.toThrow();
    const tls = await RawClient.dialTls(port, as(alice));
    expect(await whoAmI(tls)).toContain(`x509 ${aliceName}`);
    await tls.destroy();
  });

  test("accepts a first byte that arrives alone, and four-letter words", async () => {
    const { plain: port } = await start(["client.portUnification=true"]);
    const client = await RawClient.dial(port);
    const frame = connectRequest();
    client.write(frame.subarray(0, 1));
    await new Promise((resolve) => setImmediate(resolve));
    client.write(frame.subarray(1));
    expect((await client.connectResponse()).timeoutMs).toBeGreaterThan(0);
    await client.destroy();
    const chunks: Buffer[] = [];
    for await (const chunk of connect(port, "127.0.0.1").end("ruok")) chunks.push(chunk as Buffer);
    expect(Buffer.concat(chunks).toString()).toBe("imok");
  });
});

describe("A server with an unusable store", () => {
  const keyStore = "ssl.keyStore.location";

  test.each<[string, () => readonly string[], RegExp]>([
    [
      "a missing file",
      () => [`${keyStore}=/nowhere.pem`],
      /keyStore.location: expected a file that ex/u,
    ],
    ["a file without a key", () => [`${keyStore}=${join(folder, "trust.pem")}`], /a private key/u],
    [
      "a key with another's certificate",
      () => {
        writeFileSync(join(folder, "mixed.pem"), alice.key + server.cert);
        return [`${keyStore}=${join(folder, "mixed.pem")}`];
      },
      /expected a key store with the certificate of its private key, found '.*mixed.pem'/u,
    ],
    [
      "a wrong password",
      () => {
        const store = pkcs12Of(server.key, [server.cert], "right");
        writeFileSync(join(folder, "locked.p12"), store);
        return [`${keyStore}=${join(folder, "locked.p12")}`, "ssl.keyStore.password=secret-guess"];
      },
      /zoo.cfg:\d+: ssl.keyStore.location: expected a PKCS12 store that opens with ssl/u,
    ],
    [
      "a trust store that is no store",
      () => {
        writeFileSync(join(folder, "empty.p12"), "nothing");
        return [`ssl.trustStore.location=${join(folder, "empty.p12")}`];
      },
      /ssl.trustStore.location: expected a store in PEM, JKS or PKCS12, not a text/u,
    ],
    [
      "a password file that is not there",
      () => ["ssl.keyStore.passwordPath=/nowhere"],
      /ssl.keyStore.passwordPath to be a readable file \(ENOENT\), found '\/nowhere'/u,
    ],
  ])("does not start, and reports the cause: %s", async (_, settings, message) => {
    const error: unknown = await start([secure, ...settings()]).catch((reason: unknown) => reason);
    expect(error).toMatchObject({ name: "ConfigError" });
    expect(String(error)).toMatch(message);
    expect(String(error)).not.toContain("secret-guess");
  });
});

test("each of two authorities with one name admits its clients, and nobody else", async () => {
  const [twin, forger] = [new TestAuthority(), new TestAuthority()];
  writeFileSync(join(folder, "trust.pem"), authority.credentials.cert + twin.credentials.cert);
  const { secure: port } = await start([secure]);
  const subject = { CN: "bob" };
  for (const issuer of [authority, twin]) {
    expect(await isLetIn(port, issuer.issue({ subject }))).toBe(true);
    expect(await isLetIn(port, issuer.issue({ subject, days: [-2, -1] }))).toBe(false);
    expect(await isLetIn(port, issuer.issue({ subject, usage: "serverAuth" }))).toBe(false);
  }
  expect(await isLetIn(port, forger.issue({ subject }))).toBe(false);
  expect(await isLetIn(port, null)).toBe(false);
});
