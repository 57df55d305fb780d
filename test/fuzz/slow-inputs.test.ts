/** Ensemble's parsers, on valid samples in which a random piece is repeated many times. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseConf, parseCons, parseMntr, parseSrvr } from "../../src/admin/parse-words.ts";
import { parseKeytab } from "../../src/auth/kerberos/keytab.ts";
import { Krb5Conf } from "../../src/auth/kerberos/krb5-conf.ts";
import { parsePrincipal } from "../../src/auth/kerberos/principal.ts";
import { parseDirectives } from "../../src/auth/sasl/sasl-directives.ts";
import { findJsonExcess, isAddressRange } from "../../src/base/index.ts";
import { readAccess } from "../../src/cli/shared/access/read-access.ts";
import { parseAcl } from "../../src/cli/shell/acl-text.ts";
import { readLine } from "../../src/cli/shell/read-line.ts";
import { splitUnfinished } from "../../src/cli/shell/typed-path.ts";
import { parseConnectString } from "../../src/client/servers/connect-string.ts";
import { decodeProperties, editProperties, parseServerConfig } from "../../src/config/index.ts";
import { parsePrincipalRules } from "../../src/config/security/principal-rules.ts";
import { parseJaasFile } from "../../src/config/syntax/jaas-file.ts";
import { parseEnsemble } from "../../src/operator/api/parse-ensemble.ts";
import { bytesOf, readBer } from "../../src/server/tls/ber-values.ts";
import { readJksStore } from "../../src/server/tls/jks-store.ts";
import { readPemStore } from "../../src/server/tls/pem-store.ts";
import { readPkcs12Store } from "../../src/server/tls/pkcs12-store.ts";
import { parseKeys } from "../../src/storage/index.ts";
import { SubtreeParser } from "../../src/subtree/index.ts";
import { isDistinguishedName } from "../../src/tree/access/distinguished-name.ts";
import { isUriId } from "../../src/tree/access/workload-ids.ts";
import {
  OpCode,
  SnapshotBodyDecoder,
  encodeSnapshotBody,
  parseQuorumConfig,
  pathProblem,
} from "../../src/wire/index.ts";
import { keytabOf, newEntry } from "../auth/kerberos/support/realm.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { LeaderRig, createOp, multiBody } from "../tree/support/leader-rig.ts";
import { FUZZING, fuzzCost } from "./support/fuzz.ts";

const ROUNDS = 25;
const BYTES = 10_000;

const MEMBERS = `server.1=a.example:2888:3888:participant;0.0.0.0:2181
server.2=[::1]:2889:3889|b.example:2889:3889
group.1=1:2
weight.1=1
`;
const ZOO_CFG = `# Ours
dataDir=/data
clientPort = 2181
4lw.commands.whitelist=ruok, \\
  mntr, \\
  \\u0073rvr
ensemble.limits.a.identity=sasl:a*
tikTime: 2000
`;
const JAAS = `/* Ours */ Server { // all
  a.DigestLoginModule required
  user_bob="a\\"b$c{"
  debug=true;
};
`;
const KRB5_CONF = `[libdefaults]
default_realm = A.TEST # ours
[realms]
A.TEST = {
  kdc = a.test:88
}
[domain_realm]
.a.test = "A.TEST"
`;
const YAML = `apiVersion: ensemble.dev/v1
kind: Ensemble
metadata: { name: a, labels: &labels { a: b }, annotations: *labels }
spec:
  config:
    maxClientCnxns: 20 # ours
  podTemplate:
    tolerations:
      - { key: "a", operator: Exists }
`;
const EXPORT = `{"type":"ensemble-subtree","format":1,"path":"/a","nodes":2,"zxid":"0x1","time":"2026","ephemeralsLeftOut":0}
{"path":"/a","data":"\\"x","acl":["world:anyone:r","ip:::1:r"],"kind":"persistent","counter":0}
{"path":"/a/b","base64":"AAAA"}
`;
const WORDS = `Zookeeper version: 3.9.5-a, built on 2026
Latency min/avg/max: 0/0.1/2
Mode: leader
zk_avg_latency\t0.1
 /127.0.0.1:5[1](queued=0,recved=1,sid=0x1,lop=PING)
clientPort=2181
membership: 
${MEMBERS}`;

function refuse(problem: unknown): never {
  throw new Error(String(problem));
}

function readExport(text: string): unknown {
  const parser = new SubtreeParser("file");
  for (const line of text.split("\n")) parser.push(line);
  return parser.end();
}

function fileWith(text: string): string {
  const file = join(temporaryFolder(), "file");
  writeFileSync(file, text);
  return file;
}

const edit = { file: "f", removed: new Set(["clientPort"]), added: { a: "b" } };

test.for<[name: string, sample: string, parse: (text: string) => unknown]>([
  ["zoo.cfg", ZOO_CFG, (text) => parseServerConfig(text, "f", () => null)],
  ["an edit of zoo.cfg", ZOO_CFG, (text) => editProperties(Buffer.from(text), edit)],
  ["Latin-1", "a=ü\r\nb\n", (text) => decodeProperties(Buffer.from(text, "latin1"), "f")],
  ["members", MEMBERS, parseQuorumConfig],
  ["JAAS", JAAS, (text) => parseJaasFile(text, "f")],
  ["krb5.conf", KRB5_CONF, (text) => new Krb5Conf(fileWith(text))],
  ["a principal", "zk/a.test@A.TEST", (text) => parsePrincipal(text, "A")],
  ["auth_to_local", "RULE:[2:$1@$0](a.*)s/@.*//g DEFAULT", (t) => parsePrincipalRules(t, refuse)],
  ["DIGEST-MD5", 'username="a\\"b", nc=01,, qop = auth', parseDirectives],
  [
    "PEM",
    readFileSync("test/fixtures/tls/fuzz/cert.pem", "latin1"),
    (t) => readPemStore(Buffer.from(t), ""),
  ],
  ["disk keys", `# Ours\n${"ab".repeat(32)} # old\n`, (text) => parseKeys(text, "f")],
  ["identities", "# Ours\n digest:a:b \n", (text) => readAccess({ authFile: fileWith(text) }, {})],
  ["an Ensemble", YAML, (text) => parseEnsemble(text, "f")],
  ["an export", EXPORT, readExport],
  ["JSON", '{"a\\\\":["\\"",{}]}', findJsonExcess],
  [
    "a line of the shell",
    `set /a 'b c' "d" {"e": [1]}`,
    (t) => [readLine(t, { isScript: false, isZkCli: false }), splitUnfinished(t)],
  ],
  ["an ACL in the shell", "digest:a:b=:r,ip:::1:rw", (text) => parseAcl(text, refuse)],
  ["a connection string", "a.example:2181, [::1]:2/app/x", parseConnectString],
  ["a path", "/a/.b/c..", pathProblem],
  ["an address", "::ffff:10.0.0.1/64", isAddressRange],
  ["a distinguished name", 'CN=a\\,b+OU="c", 1.2.3=#0500', isDistinguishedName],
  ["a URI", "spiffe://a.test/b%20/c", isUriId],
  ["answers to words", WORDS, (t) => [parseSrvr, parseMntr, parseConf, parseCons].map((f) => f(t))],
])("%s", FUZZING, async ([, text, parse]) => {
  const options = { sample: Buffer.from(text), rounds: ROUNDS, bytes: BYTES };
  await expect(fuzzCost(options, (input) => parse(input.toString()))).resolves.toBeUndefined();
});

function readSnapshot(bytes: Buffer): unknown {
  const ignore = (): void => undefined;
  const decoder = new SnapshotBodyDecoder({ session: ignore, acl: ignore, node: ignore });
  for (let at = 0; at < bytes.length; at += 4096) decoder.push(bytes.subarray(at, at + 4096));
  return decoder;
}

const rig = new LeaderRig();
const multi = multiBody([createOp("/a", "x"), createOp("/a/b", "", 2)]);
rig.run(OpCode.multi, multi);
const snapshot = Buffer.concat([...encodeSnapshotBody(rig.tree)]);
const store = (type: string): Buffer => readFileSync(`test/fixtures/tls/fuzz/store.${type}`);

test.for<[name: string, sample: Buffer, parse: (bytes: Buffer) => unknown]>([
  ["a multi", multi, (bytes) => rig.run(OpCode.multi, bytes)],
  ["a snapshot", snapshot, readSnapshot],
  ["a keytab", keytabOf(newEntry("zk/a")), (bytes) => parseKeytab(bytes, "f")],
  ["BER", Buffer.from("24802480040161000004000000", "hex"), (bytes) => bytesOf(readBer(bytes))],
  ["PKCS12", store("p12"), (bytes) => readPkcs12Store(bytes, "changeit")],
  ["JKS", store("jks"), (bytes) => readJksStore(bytes, "changeit")],
])("%s", FUZZING, async ([, sample, parse]) => {
  await expect(fuzzCost({ sample, rounds: ROUNDS, bytes: BYTES }, parse)).resolves.toBeUndefined();
});

test("the fuzzer finds an expression that takes quadratic time", FUZZING, async () => {
  const options = { sample: Buffer.from("::::::::x"), rounds: ROUNDS, bytes: 1500 };
  await expect(fuzzCost(options, (input) => /:+$/u.test(input.toString()))).rejects.toThrow(
    /ms at 1500, but \d+ ms at 15000\nMany ":+"/u,
  );
});
