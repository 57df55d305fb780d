/**
 * Kerberos with MIT's KDC. The Java client and kazoo log in to Ensemble. Ensemble's client logs in
 * to Ensemble and to ZooKeeper, and both give it the same name. Both servers require a login.
 */
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { MUTATION_OPTIONS, RootLogin, askCommand } from "../../src/admin/index.ts";
import { TicketSource } from "../../src/auth/kerberos/index.ts";
import { nameServerWith } from "../auth/kerberos/support/name-server.ts";
import { nullLogger } from "../../src/base/index.ts";
import { EnsembleClient, type KerberosLogin, type Transport } from "../../src/client/index.ts";
import { nodeTransport } from "../../src/client/transport/transport-node.ts";
import { kdcThat } from "../auth/kerberos/support/fake-kdc.ts";
import { startInProcess } from "../integration/support/in-process-server.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { startStock } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { connect } from "../support/strict-client.ts";
import { installJavaCompiler, startJavaProgram } from "./support/java-program.ts";
import { installKerberosKazoo } from "./support/kazoo.ts";
import { TestKdc, requireKdc } from "./support/kdc.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const accessCheck = fileURLToPath(new URL("java/AccessCheck.java", import.meta.url));

const config = {
  "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
  sessionRequireClientSASLAuth: "true",
  maxSessionTimeout: "120000",
  "kerberos.removeHostFromPrincipal": "true",
  "security.auth_to_local":
    "RULE:[2:$2-$1](web.*)s/b/p/g RULE:[1:$1@$0](carol@B.TEST)s/@.*// DEFAULT",
};

type Login = Omit<KerberosLogin, "mechanism">;
const KINDS = ["ensemble", "apache"] as const;
const servers = new Map<string, TestEnsemble>();
let kdc: TestKdc;
let alice: string;

function addressOf(kind: string): string {
  return servers.get(kind)!.connectString();
}

/** Returns the Java properties for a login with a keytab. */
function javaProperties(section: string, principal: string, keytab: string): string[] {
  const jaas = kdc.file(`${section}.jaas`);
  const module = "com.sun.security.auth.module.Krb5LoginModule required";
  const options = `useKeyTab=true storeKey=true keyTab="${keytab}" principal="${principal}"`;
  writeFileSync(jaas, `${section} { ${module} ${options}; };`);
  return [
    `java.security.auth.login.config=${jaas}`,
    `java.security.krb5.conf=${kdc.env.KRB5_CONFIG}`,
  ];
}

/** Starts a client whose connection the test can cut, and whose warnings it can wait for. */
function start(login: Login, kind = "ensemble") {
  let cut = (): void => undefined;
  const transport: Transport = {
    connect: (server, handlers) => {
      const connection = nodeTransport.connect(server, handlers);
      cut = () => {
        connection.close();
        handlers.closed(null);
      };
      return connection;
    },
  };
  const reasons: unknown[] = [];
  const client = new EnsembleClient(addressOf(kind), {
    sasl: { mechanism: "kerberos", configFile: kdc.env.KRB5_CONFIG, ...login },
    sessionTimeoutMs: 120_000,
    connectTimeoutMs: 60_000,
    transport,
    logger: { ...nullLogger, warn: (_, fields) => reasons.push(fields?.["reason"]) },
  });
  onTestFinished(() => client.close());
  return {
    cut: () => cut(),
    warned: (text: string) => vi.waitFor(() => expect(reasons.join()).toContain(text), DEADLINE_MS),
    user: async () => {
      await client.whenConnected();
      return (await client.whoAmI()).find(({ scheme }) => scheme === "sasl")?.user;
    },
  };
}

async function expectUser(login: Login, user: string): Promise<void> {
  for (const kind of KINDS) expect(await start(login, kind).user(), kind).toBe(user);
}

async function expectRefusal(login: Login, reason: string, kind?: string): Promise<void> {
  const message = expect.stringContaining(reason);
  await expect(start(login, kind).user()).rejects.toMatchObject({
    code: "authFailed",
    message,
    cause: { message },
  });
}

const installers = [requireKdc, installApacheZooKeeper, installJavaCompiler, installKerberosKazoo];

await describeWithPeers("Kerberos", installers, () => {
  beforeAll(async () => {
    kdc = await TestKdc.create(mkdtempSync(path.join(tmpdir(), "ensemble-kerberos-")));
    alice = await kdc.add("alice", "alice.keytab", "+requires_preauth");
    await kdc.run("kinit", "-k", "-t", alice, "alice");
    const principal = "zookeeper/127.0.0.1@A.TEST";
    const keytab = await kdc.add(principal, "server.keytab");
    const flags = javaProperties("Server", principal, keytab).map((property) => `-D${property}`);
    const jvmFlags = ["-Xmx128m", "-XX:TieredStopAtLevel=1", ...flags];
    for (const kind of KINDS) {
      servers.set(kind, await startStock(kind, 1, config, { jvmFlags }));
    }
  });

  afterAll(async () => {
    await Promise.all([kdc.stop(), ...[...servers.values()].map((server) => server.dispose())]);
    rmSync(kdc.file("."), { recursive: true, force: true });
  });

  test("the Java client logs in", async () => {
    const program = await startJavaProgram(accessCheck, [
      addressOf("ensemble"),
      ...javaProperties("Client", "alice", alice),
      // Otherwise the name depends on what the machine calls its loopback address.
      "zookeeper.server.principal=zookeeper/127.0.0.1",
    ]);
    const lines = ["state SaslAuthenticated", "acl [31,s{'sasl,'alice@A.TEST}", "done"];
    expect((await program.done).split("\n")).toEqual(expect.arrayContaining(lines));
  });

  test("kazoo logs in", async () => {
    const script = `
import sys
from kazoo.client import KazooClient
from kazoo.security import CREATOR_ALL_ACL
zk = KazooClient(sys.argv[1], timeout=40, sasl_options={"mechanism": "GSSAPI"})
zk.start(timeout=40)
print(zk.get_acls(zk.create("/kazoo", acl=CREATOR_ALL_ACL))[0][0].id.id)
zk.stop()
`;
    const { python } = await installKerberosKazoo();
    expect(await kdc.run(python, "-c", script, addressOf("ensemble"))).toBe("alice@A.TEST\n");
  });

  test("the shell logs in with the tickets of kinit", async () => {
    const words = ["shell", "-s", addressOf("apache"), "-t", "50000", "--kerberos", "whoami"];
    expect(await kdc.run(process.execPath, ENTRY_POINT, ...words)).toContain("sasl: alice@A.TEST");
  });

  test("curl and the tools log in at the admin port", async () => {
    const { server } = await startInProcess(`admin.serverPort=0
java.security.auth.login.config=${kdc.file("Server.jaas")}
authProvider.1=${config["authProvider.1"]}
security.auth_to_local=RULE:[1:$1]`);
    await using client = await connect(`127.0.0.1:${server.clientPort}`);
    await client.setAcl("/", [{ perms: 31, id: { scheme: "sasl", id: "alice@A.TEST" } }]);
    const admin = { host: "127.0.0.1", port: server.adminPort! };
    const url = `http://127.0.0.1:${admin.port}/commands/reload`;
    const flags = "-sS --noproxy * -X POST --negotiate -u : --service-name zookeeper".split(" ");
    expect(JSON.parse(await kdc.run("curl", ...flags, url))).toMatchObject({ error: null });
    const reloadAs = (keytab: string) => {
      const sasl = { mechanism: "kerberos", configFile: kdc.env.KRB5_CONFIG, keytab } as const;
      const login = new RootLogin(() => ({ auth: [], sasl }));
      return askCommand(admin, "reload", { ...MUTATION_OPTIONS, login });
    };
    expect(await reloadAs(alice)).toMatchObject({ ok: true });
    expect(await reloadAs(await kdc.add("dave", "dave.keytab"))).toMatchObject({
      message: expect.stringContaining("Negotiate: HTTP status 403"),
    });
  });

  test("the client logs in with a keytab, and with a ticket cache", async () => {
    await expectUser({ keytab: alice }, "alice@A.TEST");
    await expectUser(
      { keytab: alice, configFile: "/dev/null", kdcs: [kdc.address] },
      "alice@A.TEST",
    );
    await expectUser({ ticketCache: kdc.env.KRB5CCNAME, principal: "alice" }, "alice@A.TEST");
  });

  test("the rules give the same names as in ZooKeeper, also for a trusted realm", async () => {
    await expectUser({ keytab: await kdc.add("bob/web", "bob.keytab") }, "wep-pop@A.TEST");
    const service = "zookeeper/_HOST@A.TEST";
    await expectUser(
      { keytab: await kdc.add("carol@B.TEST", "b.keytab"), service },
      "carol@B.TEST",
    );
    const stranger = { keytab: await kdc.add("dave@B.TEST", "b.keytab"), principal: "dave" };
    await expectRefusal({ ...stranger, service }, "the server rejected the ticket of dave@B.TEST");
  });

  test.each(["aes128-sha1", "aes256-sha1", "aes128-sha2", "aes256-sha2"])(
    "a name that is added to the server's keytab works, with %s alone",
    async (type) => {
      const service = `zookeeper/${type}`;
      await kdc.add(service, "server.keytab", `-e ${type}`);
      await kdc.admin(`setstr ${service} session_enctypes ${type}`);
      const keytab = await kdc.add(type, `${type}.keytab`, `+requires_preauth -e ${type}`);
      expect(await start({ keytab, service }).user()).toBe(`${type}@A.TEST`);
    },
  );

  test("the client finds the KDC in the DNS, and asks for the types of krb5.conf", async () => {
    const port = Number(kdc.address.split(":")[1]);
    const records = { "_kerberos._tcp.a.test": [{ priority: 0, port, name: "localhost" }] };
    const configFile = kdc.file("in-dns.conf");
    writeFileSync(configFile, "[libdefaults]\npermitted_enctypes = aes128-cts\n");
    const login = { keytab: alice, configFile, nameServers: [await nameServerWith(records)] };
    expect(await start(login).user()).toBe("alice@A.TEST");
    const tickets = new TicketSource(login, Date.now, new AbortController().signal);
    expect((await tickets.ticketFor("krbtgt/A.TEST")).sessionKey.type).toBe(17);
  });

  test("wrong credentials are final, and the error has the cause", async () => {
    const keytab = await kdc.add("erin", "erin.keytab");
    await kdc.admin("cpw -randkey erin");
    await expectRefusal({ keytab }, "cannot be decrypted: the key in the keytab is wrong");
    await kdc.admin("modprinc +requires_preauth erin");
    await expectRefusal({ keytab }, "wrong or outdated (error 24)");
    await kdc.admin("delprinc -force erin");
    await expectRefusal({ keytab }, "erin@A.TEST: client not found");
    await expectRefusal({ keytab: alice, service: "zookeeper/none" }, "server not found");
    const nowhere = { configFile: "/dev/null", nameServers: [await nameServerWith({})] };
    await expectRefusal({ keytab: alice, ...nowhere }, "no KDC is known");
    await expectRefusal({ ticketCache: kdc.env.KRB5CCNAME, principal: "bob" }, "found alice");
    await kdc.add("host/other", "other.keytab");
    for (const kind of KINDS) {
      await expectRefusal({ keytab: alice, service: "host/other" }, "the server rejected", kind);
    }
  });

  test("the client waits for a KDC, and needs none to reconnect", async () => {
    const configFile = kdc.file("moving.conf");
    const away = `[realms]\nA.TEST = {\nkdc = ${await kdcThat((socket) => socket.end())}\n}`;
    writeFileSync(configFile, away);
    const client = start({ keytab: alice, configFile });
    await client.warned("no KDC is reachable");
    copyFileSync(kdc.env.KRB5_CONFIG, configFile);
    expect(await client.user()).toBe("alice@A.TEST");
    writeFileSync(configFile, away);
    client.cut();
    expect(await client.user()).toBe("alice@A.TEST");
  });

  test("the client outlasts new keys of the server and of itself", async () => {
    const service = "zookeeper/changing";
    await kdc.add(service, "server.keytab");
    const client = start({ keytab: await kdc.add("fred", "fred.keytab"), service });
    expect(await client.user()).toBe("fred@A.TEST");
    await kdc.admin(`ktadd -k server.keytab ${service}`);
    await kdc.admin(`ktremove -k server.keytab ${service} old`);
    await kdc.admin("cpw -randkey fred");
    client.cut();
    await client.warned("wrong or outdated");
    await kdc.admin("ktadd -k fred.keytab fred");
    expect(await client.user()).toBe("fred@A.TEST");
  });

  test("a ticket is shared until shortly before its end", async () => {
    const keytab = await kdc.add("gina", "gina.keytab", "-maxlife 3m");
    const credentials = { keytab, configFile: kdc.env.KRB5_CONFIG };
    let nowMs = Date.now();
    const source = new TicketSource(credentials, () => nowMs, new AbortController().signal);
    const get = () => source.ticketFor("zookeeper/127.0.0.1");
    const [first, second] = await Promise.all([get(), get()]);
    expect(second).toBe(first);
    expect(await get()).toBe(first);
    nowMs = first.endMs - 30_000;
    expect(await get()).not.toBe(first);
  });
});
