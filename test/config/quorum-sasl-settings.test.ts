import { expect, test } from "vitest";
import { checkSettings } from "../../src/config/index.ts";
import { digestJaas, kerberosJaas, saslSteps } from "../support/quorum-jaas.ts";
import { parseWithMessages } from "./support/parse.ts";

const ALONE = "dataDir=/d\nclientPort=1\n";
const QUORUM = `${ALONE}initLimit=5\nsyncLimit=5\nserver.1=a:2:3\nserver.2=b:2:3\n`;
const FILE = "java.security.auth.login.config=/jaas\n";
const ON = FILE + saslSteps(3);
const [DIGEST, KERBEROS] = [digestJaas(), kerberosJaas("/keys", "zkquorum/a")];

function parse(text: string, jaas = DIGEST) {
  return parseWithMessages(text, "zoo.cfg", (file) => (file === "/jaas" ? jaas : "1"));
}

test.each([
  [1, false, false],
  [2, true, false],
  [3, true, true],
])("reads step %i of the introduction", (step, logsIn, isRequired) => {
  const { quorumSasl, warnings } = parse(QUORUM + FILE + saslSteps(step));
  expect(quorumSasl).toMatchObject({ logsIn, isRequired, mechanism: { user: "peer" } });
  expect(warnings.join().includes("may connect without authentication")).toBe(!isRequired);
});

test.each([
  ["expected quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true", DIGEST],
  ["expected quorum.auth.learnerRequireSasl=true", `${ON}quorum.auth.learnerRequireSasl=false`, ""],
  ["to name a JAAS file", saslSteps(1), DIGEST],
  ["a section 'In'", `${ON}quorum.auth.server.saslLoginContext=In`, DIGEST],
  ["a section 'Out'", `${ON}quorum.auth.learner.saslLoginContext=Out`, DIGEST],
  ["a username and a password", ON, digestJaas("")],
  ["no empty password", ON, DIGEST.replace("s3cret", "")],
  ["Krb5LoginModule in both", ON, DIGEST.split("\n")[0]! + KERBEROS.split("\n")[1]!],
  ["service/host", `${ON}quorum.auth.kerberos.servicePrincipal=zk`, KERBEROS],
  ["without wildcards", `${ON}ensemble.quorum.auth.guests=*`, KERBEROS],
])("refuses a file: %s", (message, lines, jaas) => {
  expect(() => parse(QUORUM + lines, jaas)).toThrow(message);
});

test("refuses a step without the earlier ones on a standalone server too, as ZooKeeper does", () => {
  expect(() => parse(`${ALONE}quorum.auth.serverRequireSasl=true`)).toThrow("enableSasl=true");
});

test("ignores the other keys without enableSasl, and all keys on a standalone server", () => {
  const others = "quorum.auth.kerberos.servicePrincipal=@\nensemble.quorum.auth.guests=*";
  expect(parse(QUORUM + others).quorumSasl).toBeNull();
  const { quorumSasl, warnings } = parse(ALONE + saslSteps(3));
  expect(quorumSasl).toBeNull();
  expect(warnings.join()).toContain("enableSasl: has no effect on a standalone server");
});

test("_HOST in a principal is the host in the server's own line", () => {
  const jaas = kerberosJaas("/keys", "zkquorum/_HOST@A.TEST");
  const forClients = jaas.split("\n")[0]!.replace(/^Quorum\w+/u, "Server");
  const text = QUORUM.replace("=a:", "=ZK1.example:") + ON;
  const { quorumSasl, auth } = parse(text, `${jaas}\n${forClients}`);
  const own = { principal: "zkquorum/zk1.example@A.TEST" };
  expect(quorumSasl?.mechanism).toMatchObject({ learner: own, server: own });
  expect(auth.kerberos).toMatchObject(own);
});

test("an Ensemble names a JAAS file that only its members have, and keeps the order of the steps", () => {
  const config = { "java.security.auth.login.config": "/jaas", "quorum.auth.enableSasl": "true" };
  expect(checkSettings({ ...config, "sasl.serverconfig": "Clients" })).toEqual([]);
  expect(checkSettings({ ...config, "quorum.auth.serverRequireSasl": "true" })).toEqual([
    expect.stringContaining("expected quorum.auth.learnerRequireSasl=true as well"),
  ]);
});

test.each(["=/jaas", "file:/jaas", "=file:///j%61as"])(
  "finds the JAAS file %s, as Java does",
  (name) => {
    const { quorumSasl } = parse(
      `${QUORUM}java.security.auth.login.config=${name}\n${saslSteps(3)}`,
    );
    expect(quorumSasl).toMatchObject({ mechanism: { user: "peer" } });
  },
);
