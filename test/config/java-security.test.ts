/** The security settings of the JVM itself, in the flags of a server. */
import { expect, test } from "vitest";
import { parseServerConfig, readLaunch } from "../../src/config/index.ts";

const FILE = "/conf/zoo.cfg";
const SECURITY = "-Djava.security.properties=/security";

const storesOf = (prefix: string): string =>
  `${prefix}.keyStore.location=/keys\n${prefix}.trustStore.location=/trust`;

const SERVERS = {
  plain: "",
  tls: `secureClientPort=2281\n${storesOf("ssl")}`,
  https: `admin.forceHttps=true\n${storesOf("ssl.quorum")}`,
  quorum: `sslQuorum=true\n${storesOf("ssl.quorum")}\ninitLimit=5\nsyncLimit=2
server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888`,
};

function load(server: keyof typeof SERVERS, JVMFLAGS: string, security = "", script = "") {
  const files: Record<string, string> = {
    "/security": security,
    "/conf/java.env": script,
    "/data/myid": "1",
  };
  const readFile = (path: string): string | null => files[path] ?? null;
  const source = readLaunch(FILE, { JVMFLAGS }, [], { readFile, isServer: true });
  const text = `dataDir=/data\nclientPort=2181\n${SERVERS[server]}`;
  return parseServerConfig(text, FILE, readFile, source);
}

test.each([
  ["plain", "-Djava.security.manager"],
  ["plain", "-Djava.security.properties=https://a.invalid/security"],
  ["tls", "-Djdk.tls.server.protocols=TLSv1.3"],
  ["tls", "-Djdk.tls.server.SignatureSchemes=ed25519"],
  ["tls", "-Dcom.sun.net.ssl.checkRevocation=true"],
  ["https", "-Djdk.tls.server.cipherSuites=TLS_AES_256_GCM_SHA384"],
  ["https", "-Djdk.tls.namedGroups=secp384r1"],
  ["quorum", "-Djdk.tls.client.protocols=TLSv1.3"],
] as const)("a %s server refuses %s", (server, flag) => {
  expect(() => load(server, flag)).toThrow(`JVMFLAGS: ${flag.slice(2).split("=")[0]!}: expected`);
});

test.each([
  ["plain", "login.config.url.1=file:/jaas"],
  ["plain", "login.configuration.provider=a.Logins"],
  ["plain", "include=/more"],
  ["tls", "jdk.tls.disabledAlgorithms=TLSv1.2"],
  ["tls", "security.provider.1=org.bouncycastle.jcajce.provider.BouncyCastleFipsProvider"],
  ["https", "ocsp.enable=true"],
  ["quorum", "jdk.certpath.disabledAlgorithms=RSA keySize < 4096"],
] as const)("a %s server refuses the security property %s", (server, line) => {
  for (const path of ["/security", "=/security", "file:///security"]) {
    expect(() => load(server, `-Djava.security.properties=${path}`, `a=b\n${line}`)).toThrow(
      `/security:2: ${line.split("=")[0]!}: expected`,
    );
  }
});

test.each([
  ["plain", "-Djdk.tls.server.protocols=TLSv1.3", ""],
  ["plain", SECURITY, "jdk.tls.disabledAlgorithms=TLSv1.2"],
  ["plain", SECURITY, "login.configuration.provider=sun.security.provider.ConfigFile"],
  ["plain", "-Djava.security.manager=allow -Djava.security.policy=/a", ""],
  ["plain", "-Djava.security.properties=/absent", ""],
  ["tls", "-Djdk.tls.client.protocols=TLSv1.2", ""],
  [
    "tls",
    "-Djdk.tls.ephemeralDHKeySize=2048 -Djdk.tls.rejectClientInitiatedRenegotiation=true",
    "",
  ],
  ["tls", "-Dcom.sun.net.ssl.checkRevocation=true -Dcom.sun.net.ssl.checkRevocation=false", ""],
  ["quorum", SECURITY, "networkaddress.cache.ttl=5\nocsp.enable=false\nsecurity.provider.1=SUN"],
  ["quorum", SECURITY, "jdk.tls.disabledAlgorithms="],
] as const)("a %s server only warns of %s %j", (server, flags, security) => {
  const told = load(server, flags, security).warnings.map(({ message }) => message);
  expect(told).toContainEqual(expect.stringContaining(flags.split("=")[0]!));
});

test("the service's own flag overrides a script's computed one", () => {
  const script = "JVMFLAGS=-Djava.security.properties=$ZOOBINDIR/security";
  expect(load("plain", SECURITY, "", script).clientPort).toBe(2181);
  expect(() => load("plain", SECURITY, "include=/more", script)).toThrow("/security:1");
});

test.each([SECURITY, "-Dzookeeper.superUser=me", "-Dzookeeper.superUser="])(
  "%s does not hide a later flag that computes more of the value",
  (flag) => {
    const withLine = (line: string) => load("plain", "", "", `JVMFLAGS=${flag}\n${line}`);
    expect(() => withLine(`JVMFLAGS+=" ${flag}$X"`)).toThrow("expected a plain assignment");
    expect(() => withLine(`JVMFLAGS+=" ${flag}$(a)"`)).toThrow("expected a plain assignment");
    expect(withLine('[ -f /a ] && JVMFLAGS+=" -Xmx$X"').clientPort).toBe(2181);
  },
);

test("a flag may be repeated under a condition", () => {
  const script = `JVMFLAGS=${SECURITY}\n[ -f /a ] && JVMFLAGS="$JVMFLAGS ${SECURITY} -Xmx1g"`;
  expect(load("plain", "", "", script).clientPort).toBe(2181);
});

test("a missing file of security properties is reported as missing", () => {
  const told = (flag: string) => load("plain", flag).warnings.map(({ message }) => message);
  expect(told(`${SECURITY}.absent`).filter((one) => one.includes("java.security"))).toEqual([
    "JVMFLAGS: -Djava.security.properties: has no effect: its file does not exist",
  ]);
  expect(told(SECURITY).join()).not.toContain("does not exist");
});

test("a security flag stops a server also under a condition or in quotes", () => {
  const inScript = (flag: string) => load("plain", "", "", `[ -f /a ] && JVMFLAGS=${flag}`);
  expect(() => inScript(SECURITY)).toThrow("java.security.properties: expected a plain assignment");
  expect(inScript("-Djdk.tls.namedGroups=x25519").clientPort).toBe(2181);
  expect(inScript("-Djava.security.manager=allow").clientPort).toBe(2181);
  expect(() => load("tls", '"-Djdk.tls.namedGroups=x25519"')).toThrow("word 1 is not a flag");
});
