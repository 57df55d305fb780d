import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { GssapiInitiator, writeNegotiation } from "../../../src/auth/kerberos/index.ts";
import { nullLogger } from "../../../src/base/index.ts";
import { parseServerConfig, readJvmFlags } from "../../../src/config/index.ts";
import { formatProperty } from "../../../src/config/keys/index.ts";
import { KerberosLogins } from "../../../src/server/auth/kerberos-logins.ts";
import { checkEnvironment } from "../../../src/server/index.ts";
import { RateLimitedLog } from "../../../src/server/limits/index.ts";
import {
  NOW_MS,
  damagedCopies,
  issue,
  keytabOf,
  named,
  newEntry,
  runLogin,
} from "../../auth/kerberos/support/realm.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const own = newEntry("zookeeper/zk1");
const clock = { wallMs: () => NOW_MS, monotonicMs: () => 0 };

/** `options` are added to those of the login module, and override them. */
function server(settings: Record<string, string> = {}, { options = "", krb5 = "" } = {}) {
  const dataDir = temporaryFolder();
  const [keytab, conf] = [join(dataDir, "zk.keytab"), join(dataDir, "krb5.conf")];
  writeFileSync(keytab, keytabOf(own));
  writeFileSync(conf, krb5);
  const jaas = `Server { com.sun.security.auth.module.Krb5LoginModule required
    useKeyTab=true keyTab="${keytab}" principal="zookeeper/zk1" ${options}; };`;
  const lines = Object.entries({ dataDir, clientPort: "2181", ...settings });
  const config = parseServerConfig(
    lines.map(([key, value]) => formatProperty(key, value)).join("\n"),
    "zoo.cfg",
    (file) => (file === "jaas" ? jaas : null),
    readJvmFlags({
      commandLine: ["java.security.auth.login.config=jaas", `java.security.krb5.conf=${conf}`],
    }),
  );
  const limitedLog = new RateLimitedLog(nullLogger, clock);
  const logins = new KerberosLogins(config.auth.kerberos!, clock, limitedLog);
  const logIn = (client = named("alice"), service = own): string =>
    runLogin(new GssapiInitiator(issue(service, { client }), NOW_MS), logins.begin());
  return { config, keytab, logins, logIn, warn: vi.spyOn(limitedLog, "warn") };
}

const withRules = (rules: string) => server({ "security.auth_to_local": rules });

describe("the name of a user", () => {
  test.each([
    ["DEFAULT", "bob/web", "bob/web@A.TEST"],
    ["RULE:[1:$1](al.*)s/^.*$/admin/ DEFAULT", "alice", "admin@A.TEST"],
    ["RULE:[1:$1](al|ice)s/.*/admin/DEFAULT", "alice", "alice@A.TEST"],
    ["RULE:[1:$1@$0](.*\\@\\QB.TEST\\E)s/@.*//", "bob@B.TEST", "bob@B.TEST"],
    ["RULE:[1:one] RULE:[2:$2-$1]", "bob/web", "web-bob/web@A.TEST"],
    ["RULE:[1:$1]s/b/x/", "bob", "xob@A.TEST"],
    ["RULE:[1:$1]s/b/x/g", "bob", "xox@A.TEST"],
    ["RULE:[1:$1]s/(b)(?<o>o)/${o}$1\\$$0/", "bob", "ob$bob@A.TEST"],
  ])("%s turns %s into %s", (rules, client, user) => {
    expect(withRules(rules).logIn(named(client))).toBe(user);
  });

  test.each([
    ["DEFAULT", named("bob@B.TEST"), "no rule of security.auth_to_local matches bob@B.TEST"],
    ["RULE:[2:$1]", named("bob"), "no rule"],
    ["RULE:[1:$1@$0] DEFAULT", named("bob"), "expected a name without '/' and '@'"],
    ["RULE:[1:$1]s/.*//", named("bob"), "into ''"],
    ["DEFAULT", named("a/b/c"), "expected a principal as name[/host]@REALM"],
    ["DEFAULT", { parts: ["bob/web"], realm: "A.TEST" }, "found bob\\/web@A.TEST"],
  ])("%s refuses %j", (rules, client, reason) => {
    expect(withRules(rules).logIn(client)).toContain(reason);
  });

  test.each([
    ["true", "false", "bob@A.TEST"],
    ["false", "true", "bob/web"],
    ["true", "true", "bob"],
    ["TRUE", "yes", "bob/web@A.TEST"],
  ])("removing the host (%s) and the realm (%s) gives %s", (host, realm, user) => {
    const { logIn } = server({
      "kerberos.removeHostFromPrincipal": host,
      "kerberos.removeRealmFromPrincipal": realm,
    });
    expect(logIn(named("bob/web"))).toBe(user);
  });

  test("DEFAULT means the default realm of krb5.conf", () => {
    const { logIn } = server({}, { krb5: "[libdefaults]\ndefault_realm = B.TEST" });
    expect(logIn(named("bob@B.TEST"))).toBe("bob@B.TEST");
    expect(logIn()).toContain("(the default realm is B.TEST)");
  });
});

describe("the keytab", () => {
  test.each(["", 'principal="*"'])("counts with its present names of the service %s", (options) => {
    const { keytab, logIn } = server({}, { options });
    const added = [newEntry("zookeeper/zk1", 2), newEntry("zookeeper/all"), newEntry("host/zk1")];
    writeFileSync(keytab, keytabOf(...added));
    expect([own, ...added].map((service) => logIn(named("alice"), service))).toEqual([
      expect.stringContaining("no AES key in the keytab decrypts"),
      "alice@A.TEST",
      "alice@A.TEST",
      expect.stringContaining("found host/zk1@A.TEST"),
    ]);
  });

  test("keeps its keys while it is damaged", () => {
    const { keytab, logIn, warn } = server();
    writeFileSync(keytab, keytabOf(own).subarray(0, 20));
    expect(logIn()).toBe("alice@A.TEST");
    expect(warn.mock.calls).toEqual([
      [expect.stringContaining("Cannot reload"), { reason: expect.stringContaining(keytab) }],
    ]);
  });

  test("is part of the check of a configuration", async () => {
    const { config, keytab } = server();
    rmSync(keytab);
    await expect(checkEnvironment(config, clock)).rejects.toThrow(`'${keytab}' cannot be read`);
  });
});

describe("a login in one token", () => {
  test("names the user, once", () => {
    const { logins } = server();
    const token = writeNegotiation(issue(own), NOW_MS);
    expect(logins.negotiate(token)).toEqual({ user: "alice@A.TEST" });
    expect(logins.negotiate(token)).toEqual({ reason: expect.stringContaining("is a replay") });
    for (const copy of damagedCopies(token))
      expect(logins.negotiate(copy)).toHaveProperty("reason");
  });

  test("is not the first message of a client, nor a ticket for another service", () => {
    const { logins, keytab } = server();
    const web = newEntry("HTTP/zk1");
    writeFileSync(keytab, keytabOf(own, web));
    expect(logins.negotiate(new GssapiInitiator(issue(own), NOW_MS).start())).toEqual({
      reason: expect.stringContaining("the start of a SASL exchange"),
    });
    expect(logins.negotiate(writeNegotiation(issue(web), NOW_MS))).toEqual({
      reason: expect.stringContaining("expected a ticket for zookeeper/zk1"),
    });
  });
});

describe("the configuration", () => {
  test.each([
    ["useKeyTab=false", "jaas:1: Krb5LoginModule: expected useKeyTab=true and keyTab="],
    ['principal=""', "expected principal="],
    ['principal="zookeeper/zk2"', "no AES key for zookeeper/zk2, only for zookeeper/zk1@A.TEST"],
    ["; com.sun.security.auth.module.Krb5LoginModule required", "jaas:2: expected one"],
  ])("is refused with %s", (options, message) => {
    expect(() => server({}, { options })).toThrow(message);
  });

  test.each([
    ["DEFAULT, DEFAULT", "at ', DEFAULT'"],
    ["RULE:[1:$2]", "zoo.cfg:3: security.auth_to_local: expected $0 to $1 in '$2'"],
    ["RULE:[1:$1](a*+)", "not 'a*+'"],
    ["RULE:[1:$1]([a-z&&b])", "not '[a-z&&b]'"],
  ])("is refused with the rules %s", (rules, message) => {
    expect(() => withRules(rules)).toThrow(message);
  });

  test("ignores passwords beside Kerberos, with a warning", () => {
    const { auth, warnings } = server({}, { options: 'user_bob="green"' }).config;
    expect(auth.saslPasswords).toBeNull();
    expect(warnings.map(({ message }) => message)).toContain(
      "jaas: the passwords in 'Server' have no effect: SASL uses Kerberos",
    );
  });
});

describe("krb5.conf", () => {
  const withLine = (line: string) => server({}, { krb5: `[libdefaults]\n${line}\n` });

  test.each([
    ["permitted_enctypes = aes256-cts-hmac-sha384-192", 0, "conf:2: [libdefaults] permitted_enc"],
    ["permitted_enctypes = DEFAULT -aes-sha1", 0, "has encryption type 18"],
    ["permitted_enctypes = rc4-hmac, AES256-CTS", 0, "alice@A.TEST"],
    ["clockskew = 60", 200, "200 s ahead: expected at most 60 s"],
    ["clockskew = 900", 500, "alice@A.TEST"],
    ["clockskew = 15m", -901, "901 s behind"],
  ])("with '%s', a client that is %i s ahead gets '%s'", (line, seconds, outcome) => {
    const initiator = new GssapiInitiator(issue(own), NOW_MS + seconds * 1000);
    const result = runLogin(initiator, withLine(line).logins.begin());
    expect(result).toContain(outcome);
    expect(result.startsWith("failed")).toBe(outcome !== "alice@A.TEST");
  });

  test("a login is remembered for as long as a wide tolerance admits it", () => {
    const { logins } = withLine("clockskew = 900");
    const token = new GssapiInitiator(issue(own), NOW_MS - 800_000).start();
    expect(logins.begin().step(token).kind).toBe("challenge");
    expect(logins.begin().step(token)).toMatchObject({ reason: expect.stringMatching(/replay/u) });
  });

  test("a list without AES stops the server, and the check names other lines", async () => {
    expect(() => withLine("permitted_enctypes = rc4-hmac")).toThrow("lists no AES encryption");
    const { config } = withLine("clockskew = soon\nrdns = true\nclokskew = 5");
    expect(await checkEnvironment(config, clock)).toEqual([
      expect.stringMatching(/conf:2: \[libdefaults\] clockskew has no effect: expected a time/u),
      expect.stringMatching(/conf:4: \[libdefaults\] clokskew has no effect: unknown setting/u),
    ]);
  });
});

test("a ticket with RC4 is refused with the fix for Active Directory", () => {
  const ticket = issue(own);
  // The type of the encrypted part, in field 0.
  const at = ticket.encoded.indexOf(Buffer.of(0xa0, 3, 2, 1, 18));
  const encoded = Buffer.from(ticket.encoded.with(at + 4, 23));
  const initiator = new GssapiInitiator({ ...ticket, encoded }, NOW_MS);
  expect(runLogin(initiator, server().logins.begin())).toMatch(
    /RC4.*msDS-SupportedEncryptionTypes/u,
  );
});
