/**
 * Key and trust stores that Java and openssl write. A ZooKeeper server and an Ensemble server get
 * the same files. They must show the same certificate, and admit the same clients.
 */
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { connect, type ConnectionOptions } from "node:tls";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { readAccess } from "../../src/cli/shared/access/read-access.ts";
import { readRevocationLists } from "../../src/server/tls/read-revocation-lists.ts";
import { listProblem } from "../../src/server/tls/revocation-lists.ts";
import { TestAuthority, type Credentials } from "../support/certificates.ts";
import { startStock } from "../support/ensemble/presets.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { requireTools } from "../support/installs/missing-tools.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { installJavaCompiler, startJavaProgram } from "./support/java-program.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const PASSWORD = "changeit";
const makeStores = fileURLToPath(new URL("java/MakeStores.java", import.meta.url));
const installOpenssl = async (): Promise<void> => requireTools("make stores", ["openssl"]);

/** The first two keys do not fit: one is for clients, and one has expired. */
const KEYS = "key:dialler,key:expired,key:server";
const STORES = {
  "both.p12": `${KEYS},secret:other,trust:clients,trust:pinned`,
  "both.jks": `${KEYS},trust:clients,trust:pinned`,
  "early.p12": "key:early,key:server,locked:colleague",
  "named.p12": "key:server,key:balancer",
  "team.jks": "locked:server,trust:team",
  "chained.p12": "key:alice,trust:company",
};

/** The key store, the trust store, the certificate that is shown, and who is admitted. */
const CASES = [
  ["both.p12", "both.p12", "server", "alice pinned"],
  ["both.jks", "both.jks", "server", "alice pinned"],
  ["early.p12", "team.jks", "server", "teammate"],
  ["named.p12", "chained.p12", "balancer", "colleague dialler teammate"],
  ["server.pem", "alice.pem", "server", "alice"],
];
const CLIENTS = ["alice", "colleague", "dialler", "pinned", "teammate"];

const peers = [installApacheZooKeeper, installJavaCompiler, installOpenssl];
await describeWithPeers("Key and trust stores", peers, () => {
  const folder = mkdtempSync(path.join(tmpdir(), "ensemble-stores-"));
  const file = (name: string): string => path.join(folder, name);
  const openssl = (line: string) => runCommand("openssl", line.split(" "), { cwd: folder });
  const certificate = (name: string) => new X509Certificate(readFileSync(file(name)));

  function save(name: string, { key, cert }: Credentials, ...issuers: TestAuthority[]): void {
    const chain = cert + issuers.map(({ credentials }) => credentials.cert).join("");
    writeFileSync(file(`${name}.key`), key);
    writeFileSync(file(`${name}.chain`), chain);
    writeFileSync(file(`${name}.pem`), key + chain);
  }

  beforeAll(async () => {
    const [company, clients] = [new TestAuthority("Company"), new TestAuthority("Clients")];
    const team = new TestAuthority("Team", company);
    for (const [name, { credentials }] of Object.entries({ company, clients, team })) {
      save(name, credentials);
    }
    const issued = {
      server: [{ usage: "serverAuth" }, company],
      dialler: [{ usage: "clientAuth" }, company],
      expired: [{ days: [-2, -1] }, company],
      early: [{ days: [0.5, 1] }, company],
      balancer: [{ hosts: ["zk.example"] }, company],
      colleague: [{}, company],
      pinned: [{}, new TestAuthority("Elsewhere")],
      alice: [{}, clients],
      teammate: [{}, team],
    } as const;
    for (const [name, [options, issuer]] of Object.entries(issued)) {
      save(name, issuer.issue({ subject: { CN: name }, ...options }), issuer);
    }
    const orders = Object.entries(STORES).map(([name, entries]) => `${name}=${entries}`);
    const program = await startJavaProgram(makeStores, [folder, PASSWORD, ...orders]);
    await program.done;
  });

  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  /** Returns the name in the server's certificate if the server answers; else null. */
  function visit(port: number, options: ConnectionOptions): Promise<string | null> {
    const place = { host: "127.0.0.1", port, servername: "zk.example" };
    const socket = connect({ ...place, ...options, rejectUnauthorized: false });
    return new Promise<string | null>((resolve) => {
      socket.on("error", () => undefined).once("close", () => resolve(null));
      socket.once("secureConnect", () => {
        const { CN } = socket.getPeerCertificate().subject;
        socket.once("data", () => resolve(String(CN))).write("srvr");
      });
    }).finally(() => socket.destroy());
  }

  test.for(CASES)("%s with %s shows '%s', and admits: %s", async (row) => {
    const [keys = "", trusted = "", shown, admitted] = row;
    for (const program of ["apache", "ensemble"] as const) {
      const [port = 0] = await findFreePorts(1);
      const config = {
        secureClientPort: port,
        secureClientPortAddress: "127.0.0.1",
        serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
        "ssl.keyStore.location": file(keys),
        "ssl.trustStore.location": file(trusted),
        ...(!keys.endsWith(".pem") && { "ssl.keyStore.password": PASSWORD }),
        "ssl.trustStore.password": PASSWORD,
        // ZooKeeper 3.9 needs this line for what 3.8 and Ensemble do by default.
        ...(program === "apache" && { "ssl.enabledProtocols": "TLSv1.2,TLSv1.3" }),
      };
      const jvmFlags = ["-Xmx128m", "-XX:TieredStopAtLevel=1"];
      const server = await startStock(program, 1, config, { jvmFlags });
      onTestFinished(() => server.dispose());
      // A cold JVM may miss its own limit for the first handshake, which looks like a refusal.
      const first = readFileSync(file(`${CLIENTS[0]}.pem`));
      await visit(port, { key: first, cert: first, maxVersion: "TLSv1.2" });
      for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
        const found: string[] = [];
        for (const name of CLIENTS) {
          const pem = readFileSync(file(`${name}.pem`));
          const answer = await visit(port, { key: pem, cert: pem, maxVersion });
          if (answer !== null) found.push(`${name} sees ${answer}`);
        }
        const expected = admitted?.split(" ").map((name) => `${name} sees ${shown}`);
        expect(found, `${program} with ${maxVersion}`).toEqual(expected);
      }
    }
  });

  /** Returns the subjects of what a command shows and trusts with these options. */
  function subjectsOf(flags: object, password = PASSWORD): string[] {
    const { tls } = readAccess(flags, { ENSEMBLE_TLS_PASSWORD: password });
    const text = [tls?.cert, tls?.ca].filter((pem) => typeof pem === "string").join("");
    const sections = text.split(/(?=-----BEGIN)/u);
    return sections.map((pem) => new X509Certificate(pem).subject.slice("CN=".length));
  }

  test.each(["both.p12", "both.jks"])("commands see the entries of %s", (name) => {
    expect(subjectsOf({ tlsCert: file(name) })).toEqual(["dialler", "Company"]);
    expect(subjectsOf({ tlsCa: file(name) }).sort()).toEqual(["Clients", "pinned"]);
  });

  test.each([
    ["-legacy", "pässwörd"],
    ["-legacy -certpbe PBE-SHA1-RC2-128", "a".repeat(70)],
    ["-certpbe PBE-SHA1-3DES -keypbe des-ede3-cbc -macalg sha512", PASSWORD],
    ["-certpbe aes-128-cbc -keypbe aes-192-cbc -macalg sha384 -noiter -nomaciter", ""],
    ["-certpbe NONE -keypbe NONE -nomac", ""],
  ])("a store of 'openssl pkcs12 %s' opens", async (flags, password) => {
    writeFileSync(file("password"), `${password}\n`);
    const command = `pkcs12 -export ${flags} -passout file:password`;
    await openssl(`${command} -in alice.pem -out keys.p12`);
    await openssl(`${command} -in clients.chain -nokeys -out trust.p12`);
    const stores = { tlsCert: file("keys.p12"), tlsCa: file("trust.p12") };
    expect(subjectsOf(stores, password)).toEqual(["alice", "Clients", "Clients"]);
  });

  const point = (name: string) =>
    `issuingDistributionPoint=critical,@point\n[point]\nfullname=URI:http://${name}.example/`;

  test.each([
    ["ec -pkeyopt ec_paramgen_curve:P-384", "-md sha384", point("own"), null],
    ["ed25519", "-md default", point("other"), "an issuer has no current revocation list"],
    ["rsa:2048", "-md sha256 -sigopt rsa_padding_mode:pss", "", null],
    ["ed448", "-md default", "2.5.29.27=critical,ASN1:INTEGER:1", "no current revocation list"],
  ])("a list of openssl with a key of %s is applied", async (key, signing, extension, problem) => {
    await openssl(`req -x509 -newkey ${key} -nodes -subj /CN=ca -keyout ca.key -out ca.crt`);
    const issue = "req -x509 -key alice.key -subj /CN=a -CA ca.crt -CAkey ca.key -addext";
    const points = "crlDistributionPoints=URI:http://own.example/";
    for (const serial of [200, 201]) {
      await openssl(`${issue} ${points} -set_serial ${serial} -out ${serial}.crt`);
    }
    writeFileSync(file("index"), "R\t400101000000Z\t250101000000Z\tC8\tunknown\t/CN=a\n");
    const settings = `[ca]\ndefault_ca=x\n[x]\ndatabase=index\n[more]\n${extension}\n`;
    writeFileSync(file("ca.cnf"), settings);
    const authority = "ca -config ca.cnf -cert ca.crt -keyfile ca.key";
    await openssl(`${authority} -gencrl -crldays 1 -crlexts more ${signing} -out lists`);
    const lists = readRevocationLists({ key: "", file: "", line: 1, location: file("lists") });
    const evaluate = (name: string) =>
      listProblem(certificate(name), certificate("ca.crt"), lists, Date.now());
    expect(evaluate("200.crt")).toBe("a certificate is revoked");
    expect(evaluate("201.crt")).toEqual(problem && expect.stringContaining(problem));
  });
});
