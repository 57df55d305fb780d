/** Tests of `--client-configuration`: zkCli's properties file, and the JAAS file that it names. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { expect, test } from "vitest";
import { addAccessOptions } from "../../src/cli/shared/access/access-options.ts";
import { readAccess } from "../../src/cli/shared/access/read-access.ts";
import { TestAuthority } from "../support/certificates.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const { cert } = new TestAuthority().credentials;
const jaas = `
Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="green"; };
Keys { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="/k" principal="p"; };
Tickets { com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true; };`;
const login = "java.security.auth.login.config=@/jaas";

/** Reads the lines twice, as a command that reconnects does. `@` stands for the files' folder. */
function read(lines: readonly string[], ...words: string[]) {
  const folder = temporaryFolder();
  const files = { jaas, ca: cert, file: lines.join("\n").replaceAll("@/", `${folder}/`) };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const warnings: string[] = [];
  const writeErr = (text: string) => warnings.push(text.replace(`${folder}/`, "").trimEnd());
  const command = addAccessOptions(
    new Command().exitOverride().configureOutput({ writeErr }),
    "to",
  );
  const args = ["--to-client-configuration", join(folder, "file"), ...words];
  const flags = command.parse(args, { from: "user" }).opts();
  const env = { KRB5CCNAME: "cache", ENSEMBLE_TO_SASL_PASSWORD: "red" };
  readAccess(flags, env, "to");
  return { ...readAccess(flags, env, "to"), warnings };
}

test("the section Client gives the login, unless an option or a key decides otherwise", () => {
  expect(read([login]).sasl).toEqual({ mechanism: "digest-md5", user: "bob", password: "green" });
  expect(read([login], "--to-sasl-user", "eve")).toMatchObject({
    sasl: { user: "eve" },
    warnings: [expect.stringContaining("has no effect: the command-line credentials take")],
  });
  expect(read([login, "zookeeper.sasl.client=false"]).sasl).toBeUndefined();
});

test("a Kerberos module gives a keytab or the tickets of kinit", () => {
  const names = ["zookeeper.sasl.client.username=zk", "zookeeper.server.realm=EXAMPLE.COM"];
  expect(read([login, "zookeeper.sasl.clientconfig=Keys", ...names])).toEqual({
    auth: [],
    sasl: { mechanism: "kerberos", keytab: "/k", principal: "p", service: "zk/_HOST@EXAMPLE.COM" },
    warnings: [],
  });
  const { sasl } = read([login, "zookeeper.sasl.clientconfig=Tickets"]);
  expect(sasl).toEqual({ mechanism: "kerberos", ticketCache: "cache", service: "zookeeper/_HOST" });
});

test("each key without an effect is reported once, and no password", () => {
  const trust = "zookeeper.ssl.trustStore.location=@/ca";
  const { tls, warnings } = read([
    "zookeeper.ssl.hostnameVerification=false",
    "zookeeper.ssl.keystore.location=@/ca",
    "hunter2",
    trust,
  ]);
  expect(tls).toBeUndefined();
  expect(warnings).toEqual([
    "file:1: zookeeper.ssl.hostnameVerification has no effect: zookeeper.client.secure is not true",
    "file:2: zookeeper.ssl.keystore.location has no effect; did you mean zookeeper.ssl.keyStore.location?",
    "file:3: this line has no effect",
    "file:4: zookeeper.ssl.trustStore.location has no effect: zookeeper.client.secure is not true",
  ]);
  expect(read([]).warnings).toEqual(["file: the file has no entries"]);
  const secure = read([trust], "--to-tls");
  expect(secure).toMatchObject({ tls: { ca: expect.stringContaining("BEGIN") }, warnings: [] });
  expect(secure.tls?.checkServerIdentity).toBeUndefined();
});

test.each([
  [["zookeeper.client.secure=yes"], "file:1: zookeeper.client.secure: expected true or false"],
  [
    ["zookeeper.client.secure=true", "zookeeper.ssl.keyStore.location=@/ca"],
    "file:2: zookeeper.ssl.keyStore.location: expected a key store with a private key",
  ],
  [[`${login}-not`], "expected an existing JAAS file"],
  [[login, "zookeeper.sasl.clientconfig=Other"], "expected a section 'Other'"],
])("%j is refused", (lines, message) => {
  const refusal = { message: expect.stringContaining(message), code: "usage" };
  expect(() => read(lines)).toThrow(expect.objectContaining(refusal));
});
