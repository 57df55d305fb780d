import { describe, expect, test } from "vitest";
import { parseServerConfig } from "../../src/config/index.ts";
import { readJvmFlags } from "../../src/config/syntax/jvm-flags.ts";
import { parseWithMessages } from "./support/parse.ts";

const provider = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

function read(jaas: string | null) {
  const lines = ["dataDir=/d", "clientPort=2181", provider];
  if (jaas !== null) lines.push("java.security.auth.login.config=/jaas.conf");
  const { auth, warnings } = parseWithMessages(lines.join("\n"), "zoo.cfg", (file) =>
    file === "/jaas.conf" ? jaas : null,
  );
  const aboutSasl = warnings.filter((warning) => warning.includes("SASL"));
  return { passwords: auth.saslPasswords, warnings: aboutSasl };
}

describe("readSaslSettings()", () => {
  test.each([
    "org.apache.zookeeper.server.auth.DigestLoginModule",
    "org.apache.kafka.common.security.plain.PlainLoginModule",
  ])("reads the users of %s", (module) => {
    const { passwords, warnings } = read(`Server { ${module} required user_bob="green"; };`);
    expect(passwords).toEqual(new Map([["bob", "green"]]));
    expect(warnings).toEqual([]);
  });

  test("inserts system properties, in the section that is used", () => {
    const jaas =
      'Client { m required keyTab="${user.home}"; };\n' +
      "Server { org.apache.zookeeper.server.auth.DigestLoginModule required\n" +
      'user_a="${app.pw}${/}${app.pw}" user_b="${{b}}$b${"; };';
    const text = "dataDir=/d\nclientPort=2181\njava.security.auth.login.config=/jaas.conf";
    const parse = (...commandLine: string[]) =>
      parseServerConfig(
        text,
        "zoo.cfg",
        (file) => (file === "/jaas.conf" ? jaas : null),
        readJvmFlags({ commandLine }),
      );
    const { auth, warnings } = parse("app.pw=old", "app.pw=$&", "app.other=1");
    expect([...(auth.saslPasswords?.values() ?? [])]).toEqual(["$&/$&", "${{b}}$b${"]);
    expect(warnings[0].message).toBe("-Dapp.other: no effect: this server is not a Java program");
    expect(() => parse()).toThrow(
      "/jaas.conf:2: expected -DNAME=VALUE for each ${NAME} in the value of 'user_a'",
    );
  });

  test("warns when nobody can log in", () => {
    const client = "org.apache.zookeeper.server.auth.DigestLoginModule required username=bob";
    expect(read(`Server { ${client} password="green"; };`).warnings).toEqual([
      `/jaas.conf: no user_<name>="password" in 'Server': clients cannot use SASL`,
    ]);
    const [warning] = read(null).warnings;
    expect(warning).toContain("java.security.auth.login.config: is not set");
  });
});
