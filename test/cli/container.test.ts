/** The files that `ensemble container` makes of variables, and what it names and refuses. */
import { cpSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import type { ImageName } from "../../src/container/image.ts";
import { prepareContainer } from "../../src/container/prepare.ts";
import { launchedLoader } from "../../src/cli/server/load-launched.ts";
import { loadServerConfig } from "../../src/config/index.ts";
import { lockFolder } from "../../src/system/files/index.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

type Texts = Record<string, string>;

const THREE = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888;2181`).join(" ");
const BITNAMI_FILE = "opt/bitnami/zookeeper/conf/zoo.cfg";
const LOGINS = { ZOO_ENABLE_AUTH: "yes", ZOO_SERVER_USERS: "a,b", ZOO_SERVER_PASSWORDS: 'x"\\,y' };

/** Lays out files, in which `ROOT` stands for their root. */
function container(files: Texts = {}) {
  const root = temporaryFolder();
  const put = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text.replaceAll("ROOT", root));
  };
  for (const [path, text] of Object.entries(files)) put(path, text);
  const read = (path: string): string => readFileSync(join(root, path), "utf8");
  const prepare = async (env: Texts, like?: ImageName) => {
    const prepared = await prepareContainer(env, { root, like });
    const config = loadServerConfig(prepared.file, prepared.readSource());
    const said = prepared.warnings.map(({ message }) => message.replaceAll(root, "")).join("\n");
    return { ...prepared, config, said };
  };
  return { root, put, read, prepare };
}

describe("the official image", () => {
  test("is the default, with one server on 2181", async () => {
    const { root, read, prepare } = container();
    const { config } = await prepare({});
    expect(config).toMatchObject({
      file: join(root, "conf/zoo.cfg"),
      dataDir: join(root, "data"),
      dataLogDir: join(root, "datalog"),
      replicated: false,
      clientPort: 2181,
      clientPortAddress: null,
      admin: { isEnabled: true, address: "0.0.0.0", port: 8080 },
    });
    expect(read("data/myid")).toBe("1\n");
  });

  test("takes its variables, and a Java property before a default", async () => {
    const { config, said } = await container().prepare({
      ZOO_MY_ID: "2",
      ZOO_SERVERS: THREE.replace("zk2", "0.0.0.0"),
      ZOO_TICK_TIME: "500",
      ZOO_AUTOPURGE_PURGEINTERVAL: "1",
      ZOO_CFG_EXTRA: "snapCount=77 syncLimit=9",
      JVMFLAGS: "-Dzookeeper.admin.serverAddress=127.0.0.1",
      ZOOKEEPER_CLIENT_PORT: "tcp://10.0.0.1:2181",
      ZOO_SERVICE_HOST: "10.0.0.1",
    });
    expect(config).toMatchObject({ myId: 2n, tickTimeMs: 500, snapCount: 77, syncLimitTicks: 9 });
    expect([config.servers.size, config.admin.address, said]).toEqual([3, "127.0.0.1", ""]);
  });

  test("adds the client port to lines without one, but not beside a port for TLS", async () => {
    const ZOO_SERVERS = THREE.replaceAll(";2181", "");
    expect((await container().prepare({ ZOO_SERVERS })).config.clientPort).toBe(2181);
    const ZOO_CFG_EXTRA = "secureClientPort=2281 ssl.keyStore.location=/k ssl.clientAuth=none";
    const { config } = await container().prepare({ ZOO_SERVERS, ZOO_CFG_EXTRA });
    expect([config.clientPort, config.secureClientPort]).toEqual([null, 2281]);
  });
});

describe("Bitnami's image", () => {
  test("takes the variables of the chart", async () => {
    const { root, prepare } = container();
    const { config, logLevel, said } = await prepare({
      ZOO_SERVER_ID: "6",
      ZOO_SERVERS: "a:2888:3888::5 b:2888:3888::6 c:2888:3888::7 d:2888:3888:observer::9 ",
      ZOO_DATA_LOG_DIR: "",
      ZOO_PORT_NUMBER: "2182",
      ZOO_LISTEN_ALLIPS_ENABLED: "yes",
      ZOO_CFG_autopurge_purgeInterval: "2",
      ZOO_ENABLE_AUTH: "no",
      ZOO_HEAP_SIZE: "1024",
      ZOO_LOG_LEVEL: "ERROR",
      ALLOW_ANONYMOUS_LOGIN: "yes",
    });
    const dataDir = join(root, "bitnami/zookeeper/data");
    expect(config).toMatchObject({ dataDir, dataLogDir: dataDir, myId: 6n, clientPort: 2182 });
    expect(config).toMatchObject({ quorumListenOnAllIps: true, autopurgeEnabled: true });
    expect([...config.servers.keys(), logLevel]).toEqual([5n, 6n, 7n, 9n, "error"]);
    expect(said).toContain("ZOO_HEAP_SIZE: has no effect");
  });

  test("counts servers without ids, and runs alone with one", async () => {
    const two = await container().prepare({ ZOO_SERVERS: "a:1:2,b:1:2", ZOO_SERVER_ID: "2" });
    expect([...two.config.servers.keys()]).toEqual([1n, 2n]);
    expect((await container().prepare({ ZOO_SERVERS: "a:1:2::1" })).config.replicated).toBe(false);
  });

  test("keeps logins and the passwords of stores in private files", async () => {
    const { root, read, prepare } = container({ password: "from-file\n" });
    const { config, rootUsers } = await prepare({
      ...LOGINS,
      ZOO_SERVERS: "a:1:2 b:1:2 c:1:2",
      ZOO_ENABLE_QUORUM_AUTH: "yes",
      ZOO_QUORUM_LEARNER_USER: "peer",
      ZOO_QUORUM_LEARNER_PASSWORD: "p",
      ZOO_QUORUM_SERVER_USERS: "peer",
      ZOO_QUORUM_SERVER_PASSWORDS: "p",
      ZOO_TLS_CLIENT_ENABLE: "true",
      ZOO_TLS_CLIENT_AUTH: "none",
      ZOO_TLS_CLIENT_KEYSTORE_FILE: "/certs/key.jks",
      ZOO_TLS_CLIENT_KEYSTORE_PASSWORD_FILE: join(root, "password"),
    });
    expect(config.secureClientPort).toBe(3181);
    expect(config.quorumSasl).not.toBeNull();
    expect(rootUsers.map(({ user }) => user)).toEqual(["a", "b"]);
    expect(read(BITNAMI_FILE)).toContain("ssl.keyStore.password=from-file\n");
    for (const file of [BITNAMI_FILE, join(dirname(BITNAMI_FILE), "zoo_jaas.conf")]) {
      expect(statSync(join(root, file)).mode & 0o777).toBe(0o600);
    }
  });
});

test("Confluent's image has other names and folders", async () => {
  const { root, prepare } = container();
  const { config, said } = await prepare({
    ZOOKEEPER_SERVER_ID: "3",
    ZOOKEEPER_CLIENT_PORT: "32181",
    ZOOKEEPER_SERVERS: "a:2888:3888;b:2888:3888;c:2888:3888",
    ZOOKEEPER_AUTOPURGE_SNAP_RETAIN_COUNT: "5",
    ZOOKEEPER_DATA_DIR: "/elsewhere",
    KAFKA_OPTS: "-Dzookeeper.snapCount=77",
  });
  expect(config).toMatchObject({
    file: join(root, "etc/kafka/zookeeper.properties"),
    dataDir: join(root, "var/lib/zookeeper/data"),
    dataLogDir: join(root, "var/lib/zookeeper/log"),
    myId: 3n,
    clientPort: 32181,
    initLimitTicks: 10,
    autopurgeSnapRetainCount: 5,
    snapCount: 77,
  });
  expect(said).toContain("ZOOKEEPER_DATA_DIR: has no effect");
});

describe("the choice of the image", () => {
  test("follows the data and the volumes before the variables", async () => {
    const withData = container({ "bitnami/zookeeper/data/myid": "1" });
    const { like, said } = await withData.prepare({ ZOO_MY_ID: "1" });
    expect(like).toBe("bitnami/zookeeper");
    expect(said).toContain("ZOO_MY_ID: has no effect");
    const mounted = container({ "proc/self/mountinfo": "1 0 0:1 / / rw\n2 1 8:1 /v ROOT/data rw" });
    const onVolume = await mounted.prepare({ ZOOKEEPER_CLIENT_PORT: "2181" });
    expect(onVolume.like).toBe("zookeeper");
    expect(onVolume.said.match(/\S+(?= is not on a volume)/gu)).toEqual(["/datalog"]);
  });

  test("is the user's if two have data", async () => {
    const { prepare } = container({ "bitnami/zookeeper/data/myid": "1", "data/myid": "1" });
    await expect(prepare({})).rejects.toThrow("set ENSEMBLE_LIKE to zookeeper or bitnami");
    expect((await prepare({}, "bitnami")).like).toBe("bitnami/zookeeper");
  });
});

describe("a configuration file", () => {
  const OWN = "dataDir=ROOT/own\nclientPort=2181\ntickTime=1000\n";

  test("of the user stays, and the variables that differ are named", async () => {
    const { root, read, prepare } = container({ "conf/zoo.cfg": OWN });
    const { said } = await prepare({ ZOO_TICK_TIME: "1000", ZOO_SYNC_LIMIT: "7" });
    expect(read("conf/zoo.cfg")).toBe(OWN.replace("ROOT", root));
    expect(read("own/myid")).toBe("1\n");
    expect(said).toContain("ZOO_SYNC_LIMIT: has no effect: /conf/zoo.cfg exists, and lacks");
    expect(said).not.toContain("ZOO_TICK_TIME");
  });

  test("of the user must have the security settings of the variables", async () => {
    const { prepare } = container({ [BITNAMI_FILE]: OWN });
    await expect(prepare(LOGINS)).rejects.toThrow(/^ZOO_ENABLE_AUTH: cannot apply/u);
  });

  test("follows the variables until somebody changes it", async () => {
    const { read, put, prepare } = container();
    await prepare({ ZOO_TICK_TIME: "500" });
    expect((await prepare({ ZOO_TICK_TIME: "600" })).config.tickTimeMs).toBe(600);
    put("conf/zoo.cfg", `${read("conf/zoo.cfg")}snapCount=77\n`);
    const { config } = await prepare({ ZOO_TICK_TIME: "700" });
    expect([config.tickTimeMs, config.snapCount]).toEqual([600, 77]);
  });
});

test.each<[Texts, RegExp]>([
  [{ ZOO_SERVERS: THREE.replace("server.3", "server.2") }, /^ZOO_SERVERS: .*each server id once/u],
  [{ ZOO_SERVERS: "a:1:2::1 b:1:2::1 c:1:2::2" }, /^ZOO_SERVERS: .*each server id once/u],
  [{ ZOO_SERVERS: "a:1:2::1 b:1:2" }, /^ZOO_SERVERS: expected an id for every server/u],
  [{ ZOO_SERVERS: THREE, ZOO_MY_ID: "4" }, /^ZOO_MY_ID: expected the id of a server/u],
  [{ ZOO_MY_ID: "one" }, /^ZOO_MY_ID: expected this server's id/u],
  [{ ZOO_TICK_TIME: "soon" }, /^ZOO_TICK_TIME: tickTime: expected/u],
  [{ ZOO_MY_ID: "1", ZOOKEEPER_SERVERS: "a:1:2;b:1:2" }, /^ZOOKEEPER_SERVERS: .*run standalone/u],
  [
    { ZOOKEEPER_SERVER_ID: "2", ZOOKEEPER_SERVER_1: "a", ZOOKEEPER_SERVER_2: "b" },
    /^ZOOKEEPER_SERVER_1, .*expected ZOOKEEPER_SERVERS in/u,
  ],
  [{ ZOO_SERVER_ID: "2", ZOO_SERVERS: THREE }, /^ZOO_SERVER_ID: expected ZOO_MY_ID in/u],
  [{ ZOO_MY_ID: "2", ZOO_SERVERS: "server.1=a:1:2;2181" }, /^ZOO_MY_ID: .* has a client port/u],
  [{ ENSEMBLE_RUN_ALONE: "ture" }, /^ENSEMBLE_RUN_ALONE: .*expected true or false/u],
  [{ ZOO_MY_ID: "1", ZOO_ENABLE_AUTH: "yes" }, /^ZOO_ENABLE_AUTH: cannot apply/u],
  [{ ZOO_ENABLE_AUTH: "on" }, /^ALLOW_ANONYMOUS_LOGIN: expected yes, or ZOO_ENABLE_AUTH=yes/u],
  [{ ALLOW_ANONYMOUS_LOGIN: "no" }, /^ALLOW_ANONYMOUS_LOGIN: expected yes, or/u],
  [{ ...LOGINS, ZOO_SERVER_PASSWORDS: "x" }, /^ZOO_SERVER_PASSWORDS: expected 2 passwords/u],
  [{ ...LOGINS, ZOO_SERVER_PASSWORDS_FILE: "/none" }, /^ZOO_SERVER_PASSWORDS_FILE: .*ENOENT/u],
  [{ ZOOKEEPER_CLIENT_PORT: "1", ZOOKEEPER_SSL_OCPS: "true" }, /^ZOOKEEPER_SSL_OCPS: ssl.ocsp/u],
])("%o is refused, and nothing is written", async (env, message) => {
  const { root, prepare } = container();
  await expect(prepare(env)).rejects.toThrow(message);
  const made = ["conf", "data", "opt", "bitnami", "etc", "var"];
  expect(made.filter((name) => existsSync(join(root, name)))).toEqual([]);
});

describe("what the original image ignores", () => {
  const CONFLUENT = { ZOOKEEPER_CLIENT_PORT: "2181" };
  const BITNAMI = { ALLOW_ANONYMOUS_LOGIN: "yes" };
  const SASL = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

  test.each<[string, string, Texts]>([
    ["ZOOKEEPER_AUTH_PROVIDER_1", SASL, CONFLUENT],
    ["ZOOKEEPER_REQUIRE_CLIENT_AUTH_SCHEME", "sasl", CONFLUENT],
    ["ZOOKEEPER_SASL_ENABLED", "true", CONFLUENT],
    ["ZOOKEEPER_LOG4J_ROOT_LOGLEVEL", "WARNING", CONFLUENT],
    ["ZOOKEEPER_AUTH_PROVIDER_SASL", SASL, BITNAMI],
    ["ZOO_CFG_requireClientAuthScheme", "sasl", BITNAMI],
    ["ZOO_ENABLE_AUTH", '"no"', BITNAMI],
    ["ZOO_CFG_EXTRA", "requireClientAuthScheme=sasl jaasLoginRenew=3600000", {}],
    ["ZOO_CFG_EXTRA", "4lw.commands.whitelist=stat, ruok", {}],
    ["ZOOKEEPER_SERVERS", "zk:2888:3888", { ZOO_MY_ID: "1" }],
    ["ZOOKEEPER_SERVERS", "server.1=zk:2888:3888;2181", {}],
    ["ZOOKEEPER_SERVERS", "a:1:2;b:1:2", { ZOO_MY_ID: "1", ENSEMBLE_RUN_ALONE: "true" }],
  ])("is only a warning: %s=%s", async (name, value, others) => {
    expect((await container().prepare({ ...others, [name]: value })).said).toContain(`${name}: `);
  });

  test("includes another image's security settings once the mode is explicit", async () => {
    const { said } = await container().prepare(LOGINS, "zookeeper");
    expect(said).toContain("ZOO_ENABLE_AUTH: has no effect");
  });

  test("includes variables beside a mounted file, except in Confluent's image", async () => {
    const own = `dataDir=ROOT/own\nclientPort=2181\n`;
    const jaas = join(dirname(BITNAMI_FILE), "zoo_jaas.conf");
    const { read, prepare } = container({ [BITNAMI_FILE]: own, [jaas]: "mine", "own/myid": "1" });
    expect((await prepare(LOGINS)).said).toContain("ZOO_ENABLE_AUTH: has no effect");
    expect(read(jaas)).toBe("mine");
    const confluent = container({ "etc/kafka/zookeeper.properties": own });
    await expect(confluent.prepare({ ZOOKEEPER_SSL_QUORUM: "true" })).rejects.toThrow(
      "cannot apply",
    );
  });
});

test("logins are refused beside another JAAS file, which would win", async () => {
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule";
  const { root, prepare } = container({ jaas: `Server { ${module} required user_c="z"; };` });
  const JVMFLAGS = `-Djava.security.auth.login.config=${root}/jaas`;
  await expect(prepare({ ...LOGINS, JVMFLAGS })).rejects.toThrow(/^ZOO_ENABLE_AUTH: cannot apply/u);
});

test("the id on the volume counts, and a variable must agree with it", async () => {
  const { read, prepare } = container({ "data/myid": "2\n" });
  const refused = prepare({ ZOO_SERVERS: THREE, ZOO_MY_ID: "3" });
  await expect(refused).rejects.toThrow(/^ZOO_MY_ID: expected 2, the id in .*myid.*found '3'/u);
  expect((await prepare({ ZOO_SERVERS: THREE })).config.myId).toBe(2n);
  expect(read("data/myid")).toBe("2\n");
});

test("the only server does not start without its log, unless the user accepts that", async () => {
  const { put, prepare } = container({ "data/version-2/snapshot.0": "" });
  await expect(prepare({})).rejects.toThrow("their transaction log is not in");
  put("data/initialize", "");
  expect((await prepare({})).config.replicated).toBe(false);
});

describe("running alone", () => {
  test("is right on the data of a released standalone server", async () => {
    const { root, prepare } = container();
    const stored = "test/fixtures/releases/6fe87c7/stored/server-folder/server";
    cpSync(stored, join(root, "bitnami/zookeeper/data"), { recursive: true });
    expect((await prepare({})).like).toBe("bitnami/zookeeper");
  });

  test("has the consent of the setting as well", async () => {
    const text = "dataDir=ROOT/data\nclientPort=2181\nensemble.runAlone=true";
    const { config } = await container({ "conf/zoo.cfg": text }).prepare({ ZOO_SERVERS: THREE });
    expect(config.replicated).toBe(false);
  });

  test("is refused if the user's file lacks the servers of the variable", async () => {
    const { prepare } = container({ "conf/zoo.cfg": "dataDir=ROOT/data\nclientPort=2181" });
    await expect(prepare({ ZOO_SERVERS: THREE })).rejects.toThrow(
      /^ZOO_SERVERS: .*run standalone/u,
    );
    const { said, config } = await prepare({ ZOO_SERVERS: THREE, ENSEMBLE_RUN_ALONE: "true" });
    expect(config.runAlone).toBe(true);
    expect(said).toContain("ZOO_SERVERS: has no effect");
  });
});

describe("a forgotten folder for the log", () => {
  const DATA = "bitnami/zookeeper/data/version-2";

  test("is named in a warning if there may never have been a log", async () => {
    const { said } = await container({ [`${DATA}/snapshot.0`]: "" }).prepare({});
    expect(said).toContain("their transaction log is not in '/bitnami/zookeeper/data'");
  });

  test("is refused if it is beside the data", async () => {
    const log = "bitnami/zookeeper/dataLog";
    const { root, prepare } = container({
      [`${DATA}/snapshot.0`]: "",
      [`${log}/version-2/log.1`]: "",
    });
    await expect(prepare({})).rejects.toThrow(`Found one in '${join(root, log)}'`);
    expect((await prepare({ ZOO_DATA_LOG_DIR: join(root, log) })).said).not.toContain("log is not");
  });

  test("is refused if the snapshots show writes", async () => {
    const { prepare } = container({ [`${DATA}/snapshot.5`]: "", [`${DATA}/snapshot.9`]: "" });
    await expect(prepare({})).rejects.toThrow("their transaction log is not in");
  });
});

describe("data in another folder", () => {
  test("is named, and the only server does not start without consent", async () => {
    const { root, put, prepare } = container({ "var/lib/zookeeper/version-2/snapshot.0": "" });
    await expect(prepare({}, "confluent")).rejects.toThrow(`exists in '${root}/var/lib/zookeeper'`);
    put("var/lib/zookeeper/data/version-2/none", "");
    expect((await prepare({})).said).toContain("'/var/lib/zookeeper', which is not used");
  });

  test("keeps members from beginning a new ensemble, but not from restarting", async () => {
    const { root, put, prepare } = container({ "data/data/version-2/snapshot.0": "" });
    const member = { ZOO_SERVERS: THREE, ZOO_MY_ID: "2" };
    await expect(prepare(member)).rejects.toThrow(`exists in '${root}/data/data'`);
    put("data/version-2/none", "");
    expect((await prepare(member)).said).toContain("'/data/data', which is not used");
  });

  test("is found behind a mistyped variable, another image's name and a list", async () => {
    const { root, prepare } = container({ "data/version-2/snapshot.0": "" });
    const ZOO_DATA_DIR = join(root, "dta");
    await expect(prepare({ ZOO_DATA_DIR }, "zookeeper")).rejects.toThrow(
      `exists in '${root}/data'`,
    );
    await expect(prepare({ ZOO_DATA_DIR, ZOO_SERVERS: THREE })).rejects.toThrow(
      `exists in '${root}/data'`,
    );
    expect((await prepare({}, "bitnami")).said).toContain("exists in '/data', which is not used");
  });
});

test("the files of a running server stay as they are", async () => {
  const { root, read, prepare } = container();
  await prepare({});
  const before = read("conf/zoo.cfg");
  const lock = lockFolder(join(root, "data"), "ensemble.lock");
  onTestFinished(() => lock.release());
  const env = { ZOO_TICK_TIME: "500" };
  await expect(prepare(env)).rejects.toThrow("another server is running on");
  await expect(prepare({ ZOO_DATA_DIR: join(root, "new") })).rejects.toThrow("another server");
  const { warnings } = await prepareContainer(env, { root, prepare: true });
  expect(warnings.at(-1)?.message).toMatch(/^No files were written/u);
  expect(read("conf/zoo.cfg")).toBe(before);
  lock.release();
  expect((await prepare(env)).config.tickTimeMs).toBe(500);
});

test("a single server has a client port with any id", async () => {
  expect((await container().prepare({ ZOO_MY_ID: "2" })).config.clientPort).toBe(2181);
  const { config, said } = await container().prepare({ ZOO_MY_ID: "2", ZOO_PORT: "2182" });
  expect([config.clientPort, said.includes("ZOO_PORT")]).toEqual([2182, false]);
  const member = await container().prepare({ ZOO_SERVERS: THREE, ZOO_PORT: "2182" });
  expect(member.said).toContain("ZOO_PORT: has no effect: ZOO_SERVERS or ZOO_CFG_EXTRA names");
});

test("an id that the server wrote can be corrected until it was used", async () => {
  const { read, put, prepare } = container();
  await prepare({ ZOO_SERVERS: THREE });
  await prepare({ ZOO_SERVERS: THREE, ZOO_MY_ID: "2" });
  expect(read("data/myid")).toBe("2\n");
  put("data/version-2/acceptedEpoch", "1");
  await expect(prepare({ ZOO_SERVERS: THREE, ZOO_MY_ID: "3" })).rejects.toThrow("expected 2");
});

test("'ensemble server' names the variables of images", async () => {
  const { root } = container({ "zoo.cfg": "dataDir=ROOT\nclientPort=2181" });
  const env = { ZOO_MY_ID: "2", ZOOKEEPER_TICK_TIME: "1", ZOO_PORT: "tcp://10.0.0.1:2181" };
  const config = (await launchedLoader(join(root, "zoo.cfg"), { env })).readConfig();
  expect(config.warnings.map(({ message }) => message)).toContainEqual(
    expect.stringMatching(/^ZOOKEEPER_TICK_TIME, ZOO_MY_ID: no effect/u),
  );
});
