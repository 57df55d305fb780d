import { describe, expect, test } from "vitest";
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

  test("warns when nobody can log in", () => {
    const client = "org.apache.zookeeper.server.auth.DigestLoginModule required username=bob";
    expect(read(`Server { ${client} password="green"; };`).warnings).toEqual([
      `/jaas.conf: no user_<name>="password" in 'Server': clients cannot use SASL`,
    ]);
    const [warning] = read(null).warnings;
    expect(warning).toContain("java.security.auth.login.config: is not set");
  });
});
