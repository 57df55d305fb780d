import { describe, expect, test } from "vitest";
import { ConfigError, parseServerConfig } from "../../src/config/index.ts";
import { CONFIG_KEYS, findConfigKey } from "../../src/config/keys/index.ts";
import { parseWithMessages } from "./support/parse.ts";

const STANDALONE = "dataDir=/data\nclientPort=2181\n";
/** The warning about a file that does not turn purging on. */
const NO_PURGE = expect.stringMatching(
  /autopurge\.purgeInterval: is 0, as in ZooKeeper/u,
) as string;
const QUORUM = [
  "dataDir=/data",
  "initLimit=10",
  "syncLimit=5",
  "server.1=zk1:2888:3888",
  "server.2=zk2:2888:3888;2182",
  "server.3=zk3:2888:3888:observer;127.0.0.1:2183",
  "server.4=zk4:2888:3888",
].join("\n");

function parse(text: string, files: Record<string, string> = {}) {
  return parseWithMessages(text, "zoo.cfg", (path) => files[path] ?? null);
}

function failure(text: string, files: Record<string, string> = {}): string {
  try {
    parse(text, files);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  throw new Error("The configuration was accepted");
}

test("zookeeperMaxBufferBytes comes from the Java flags, not from the line jute.maxbuffer", () => {
  const source = {
    properties: [{ key: "jute.maxbuffer", value: "5000", line: 0, origin: "flags" }],
  };
  const read = (text: string, flags = {}): number =>
    parseWithMessages(STANDALONE + text, "zoo.cfg", () => null, flags).zookeeperMaxBufferBytes;
  expect(read("jute.maxbuffer=4000")).toBe(1048575);
  expect(read("", source)).toBe(5000);
  expect(read("ensemble.zookeeperMaxBuffer=6000", source)).toBe(6000);
});

describe("parseServerConfig() of a standalone server", () => {
  test("fills in ZooKeeper's defaults", () => {
    expect(parse(STANDALONE)).toMatchObject({
      dataDir: "/data",
      dataLogDir: "/data",
      clientPort: 2181,
      clientPortAddress: null,
      tickTimeMs: 3000,
      live: {
        minSessionTimeoutMs: 6000,
        maxSessionTimeoutMs: 60000,
        maxClientCnxns: 60,
        maxCnxns: 0,
        fourLetterWords: new Set(["srvr"]),
      },
      sessionlessTimeoutMs: 10000,
      snapCount: 100000,
      preAllocSizeKb: 65536,
      snapSizeLimitKb: 4194304,
      dataDirAutocreate: true,
      leaderServes: true,
      clientTcpKeepAlive: false,
      clientWorkers: 0,
      tcpKeepAlive: false,
      juteMaxBufferBytes: 1048575,
      forceSync: true,
      autopurgeSnapRetainCount: 3,
      dbAutocreate: true,
      replicated: false,
      myId: null,
      servers: new Map(),
      groups: new Map(),
      weights: new Map(),
      configVersion: 0n,
      reconfigEnabled: false,
      standaloneEnabled: true,
      auth: { superDigest: null, digestAlgorithm: "sha1", saslPasswords: null },
      skipAcl: false,
      extendedTypesEnabled: false,
      emulate353TtlNodes: false,
      closeSessionTxnEnabled: true,
      containerCheckIntervalMs: 60000,
      containerMaxPerMinute: null,
      containerMaxNeverUsedIntervalMs: 0,
      clickHouse: false,
      enforceQuota: false,
      zookeeperMaxBufferBytes: 1048575,
      ephemeralBytesMax: null,
      autopurgeEnabled: false,
      warnings: [NO_PURGE],
    });
  });

  test("reads explicit settings", () => {
    const config = parse(
      [
        STANDALONE,
        "dataLogDir=/log",
        "clientPortAddress=127.0.0.1",
        "tickTime=2000",
        "maxSessionTimeout=90000",
        "4lw.commands.whitelist=ruok, stat,",
        "forceSync=no",
        "skipACL=yes",
        "leaderServes=no",
        "datadir.autocreate=false",
        "snapSizeLimitInKb=-1",
        "jute.maxbuffer=4194304",
        "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
      ].join("\n"),
    );
    expect(config).toMatchObject({
      dataLogDir: "/log",
      clientPortAddress: "127.0.0.1",
      tickTimeMs: 2000,
      live: {
        minSessionTimeoutMs: 4000,
        maxSessionTimeoutMs: 90000,
        fourLetterWords: new Set(["ruok", "stat", "srvr"]),
      },
      forceSync: false,
      skipAcl: true,
      leaderServes: false,
      dataDirAutocreate: false,
      snapSizeLimitKb: -1,
      juteMaxBufferBytes: 4194304,
      auth: { superDigest: "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" },
      warnings: [
        expect.stringMatching(
          /:14: jute\.maxbuffer: applies in Ensemble, but ZooKeeper reads it only/u,
        ),
        expect.stringMatching(/:9: forceSync: FSYNC IS DISABLED/u),
        "zoo.cfg:10: skipACL: ACL CHECKS ARE DISABLED: any client can read and modify any znode",
        NO_PURGE,
      ],
    });
  });

  test("expands '*' to all four-letter words", () => {
    const words = parse(`${STANDALONE}4lw.commands.whitelist=*`).live.fourLetterWords;
    expect(words.has("mntr") && words.has("wchp")).toBe(true);
  });

  test("treats a single server line as standalone", () => {
    const config = parse(`${STANDALONE}server.1=zk1:2888:3888`);
    expect(config.replicated).toBe(false);
    expect(config.servers.size).toBe(0);
  });

  test("warns about unknown keys with a suggestion, and about keys without effect", () => {
    const text = `${STANDALONE}tickTme=1\nfrobnicate=1\nserverCnxnFactory=x\nclientPort=2182`;
    const config = parse(text);
    expect(config.warnings).toEqual([
      "zoo.cfg:6: clientPort: overrides the one on line 2",
      "zoo.cfg:3: tickTme: unknown key is ignored; did you mean 'tickTime'?",
      "zoo.cfg:4: frobnicate: unknown key is ignored",
      "zoo.cfg:5: serverCnxnFactory: has no effect: it is not needed here",
      NO_PURGE,
    ]);
    expect(config.clientPort).toBe(2182);
  });

  test("explains why a key that ZooKeeper uses has no effect here", () => {
    const keys = ["digest.enabled=false", "syncEnabled=true", "maxBatchSize=10"];
    expect(parse(STANDALONE + keys.join("\n")).warnings).toEqual([
      "zoo.cfg:3: digest.enabled: has no effect: they always have one",
      "zoo.cfg:4: syncEnabled: has no effect: always done",
      "zoo.cfg:5: maxBatchSize: has no effect: each fsync covers all pending transactions",
      NO_PURGE,
    ]);
  });

  test("turns purging on if it is configured, and always in a file that Ensemble wrote", () => {
    const on = { autopurgeEnabled: true, warnings: [] };
    expect(parse(`${STANDALONE}autopurge.purgeInterval=24`)).toMatchObject(on);
    const own = parseWithMessages(STANDALONE, "zoo.cfg", () => null, { isOwnFile: true });
    expect(own).toMatchObject(on);
  });

  test.each([
    ["", null],
    ["gz", "gz"],
    ["SNAPPY", "snappy"],
  ])("accepts '%s' as the compression method of snapshots", (method, expected) => {
    const config = parse(`${STANDALONE}snapshot.compression.method=${method}`);
    expect(config.snapshotCompression).toBe(expected);
  });

  test("never purges below three snapshots", () => {
    const config = parse(`${STANDALONE}autopurge.snapRetainCount=1\nautopurge.purgeInterval=1`);
    expect(config.autopurgeSnapRetainCount).toBe(3);
    expect(config.warnings).toHaveLength(1);
  });

  test.each([
    ["clientPort=1", "zoo.cfg: dataDir: expected a data directory"],
    ["dataDir=", "zoo.cfg:1: dataDir: expected a data directory, found ''"],
    [
      "dataDir=/d\ntickTime=2s",
      "zoo.cfg:2: tickTime: expected a whole number of ms, 1 or more, found '2s'",
    ],
    [
      "dataDir=/d\nclientPort=70000",
      "zoo.cfg:2: clientPort: expected a whole number from 0 to 65535, found '70000'",
    ],
    [
      "dataDir=/d\njute.maxbuffer=2000\nensemble.ephemeralPathsMaxInBytes=4001",
      "zoo.cfg:3: ensemble.ephemeralPathsMaxInBytes: expected at most 4000, twice " +
        "jute.maxbuffer, found '4001'",
    ],
    [
      "dataDir=/d\nreconfigEnabled=yes",
      "zoo.cfg:2: reconfigEnabled: expected true or false, found 'yes'",
    ],
    [
      "dataDir=/d\nminSessionTimeout=99999",
      "zoo.cfg:2: minSessionTimeout: expected minSessionTimeout (99999 ms) not to exceed " +
        "maxSessionTimeout (60000 ms), found '99999'",
    ],
    [
      "dataDir=/d\nclientPortAddress=::1",
      "zoo.cfg:2: clientPortAddress: expected clientPort to be set as well, found '::1'",
    ],
    [
      "dataDir=/d\ngroup.1=1:x",
      "zoo.cfg:2: group.1: expected server ids separated by ':', found '1:x'",
    ],
    ["dataDir=/d\nstandaloneEnabled=false", /server\.N: expected at least one participant/u],
    ["dataDir=/d\nserver.1=a:1:2:observer", /at least two participants in addition to observers/u],
    ["dataDir=/d\nDigestAuthenticationProvider.superDigest=super:pw", /sha1 hash.*found '\*{3}'/u],
    ["dataDir=/d\nensemble.operatorDigest=op:pw", /op:<base64 of the sha256 hash of op:password>/u],
  ])("refuses %j", (text, message) => {
    expect(failure(text)).toMatch(message);
  });

  test("accepts an otherwise refused key when its value has no effect", () => {
    expect(parse(`${STANDALONE}ssl.ocsp=false\nelectionAlg=3`).warnings).toEqual([NO_PURGE]);
  });
});

describe("parseServerConfig() of a quorum", () => {
  test("reads the servers and the id of this one", () => {
    const config = parse(QUORUM, { "/data/myid": "3\n" });
    expect([...config.servers.keys()]).toEqual([1n, 2n, 3n, 4n]);
    expect(config).toMatchObject({
      myId: 3n,
      replicated: true,
      clientPort: 2183,
      clientPortAddress: "127.0.0.1",
    });
  });

  test("reads a client port without a host as every interface", () => {
    const config = parse(QUORUM, { "/data/myid": "2" });
    expect(config).toMatchObject({ clientPort: 2182, clientPortAddress: null });
  });

  test("uses the client port of the main file when the server line has none", () => {
    expect(parse(`${QUORUM}\nclientPort=2181`, { "/data/myid": "1" }).clientPort).toBe(2181);
  });

  test("runs one server as a quorum when standaloneEnabled is false", () => {
    const text = "dataDir=/d/\nstandaloneEnabled=false\ninitLimit=1\nsyncLimit=1\nserver.7=a:1:2";
    expect(parse(text, { "/d/myid": "7" })).toMatchObject({ replicated: true, myId: 7n });
  });

  test("reads groups and weights of a hierarchical quorum", () => {
    const config = parse(`${QUORUM}\ngroup.1=1:2\ngroup.5=3:4\nweight.2=0`, { "/data/myid": "1" });
    expect([...config.groups]).toEqual([
      [1n, [1n, 2n]],
      [5n, [3n, 4n]],
    ]);
    expect([...config.weights]).toEqual([
      [1n, 1n],
      [2n, 0n],
      [4n, 1n],
    ]);
    const partial = `${QUORUM}\ngroup.1=1:2`;
    expect(() => parse(partial, { "/data/myid": "1" })).toThrow(
      "zoo.cfg: server.N: expected server 4 in a group, because other servers are",
    );
  });

  test("reads the server lines of a dynamic file and its version", () => {
    const text =
      "dataDir=/d\ninitLimit=1\nsyncLimit=1\ndynamicConfigFile=/c/zoo.cfg.dynamic.10000000a";
    const dynamic = "server.1=a:1:2:participant;2181\nserver.2=b:1:2:participant;2181";
    const files = { "/d/myid": "1", "/c/zoo.cfg.dynamic.10000000a": dynamic };
    const config = parse(text, files);
    expect(config.configVersion).toBe(0x10000000an);
    expect(config.servers.size).toBe(2);
    expect(config.warnings).toEqual([expect.stringContaining("tolerate no failure"), NO_PURGE]);
  });

  test.each([
    ["no myid", QUORUM, {}, "/data/myid: expected a file with this server's id"],
    ["a bad myid", QUORUM, { "/data/myid": "one" }, /^\/data\/myid:1: expected .*found 'one'$/u],
    [
      "a myid that is not in the list",
      QUORUM,
      { "/data/myid": "9" },
      "/data/myid:1: expected the id of a server in zoo.cfg (1, 2, 3, 4), found '9'",
    ],
    [
      "a myid whose sessions look like TTL nodes of 3.5.3",
      `${QUORUM}\nserver.200=zk9:2888:3888\nextendedTypesEnabled=true\nemulate353TTLNodes=true`,
      { "/data/myid": "200" },
      /^\/data\/myid:1: expected an id below 128, as emulate353TTLNodes is true/u,
    ],
    [
      "no initLimit",
      QUORUM.replace("initLimit=10", ""),
      { "/data/myid": "1" },
      "zoo.cfg: initLimit: expected 1 tick or more",
    ],
    [
      "a bad server line",
      QUORUM.replace("zk1:2888:3888", "zk1:2888"),
      { "/data/myid": "1" },
      /^zoo\.cfg:4: server\.1: expected host:quorumPort/u,
    ],
    [
      "a server id twice",
      `${QUORUM}\nserver.01=zk9:2888:3888`,
      { "/data/myid": "1" },
      /^zoo\.cfg:8: server\.01: expected each server id once/u,
    ],
    [
      "a port twice",
      `${QUORUM}\nserver.9=ZK1:2889:3888`,
      { "/data/myid": "1" },
      /expected zk1:3888 to be used once \(it is also on line 4\)/u,
    ],
    [
      "several addresses",
      `${QUORUM}\nmultiAddress.enabled=true\nserver.9=a:1:2|b:1:2`,
      { "/data/myid": "1" },
      /server\.9: expected one address \(more are not supported yet\)/u,
    ],
    [
      "a client port that contradicts the server line",
      `${QUORUM}\nclientPort=2181`,
      { "/data/myid": "3" },
      /clientPort: expected the port of this server's line \(127\.0\.0\.1:2183\)/u,
    ],
    [
      "server lines beside a dynamic file",
      `${QUORUM}\ndynamicConfigFile=dyn`,
      { "/data/myid": "1", dyn: "" },
      "zoo.cfg:4: server.1: expected server lines only in the dynamic file dyn",
    ],
    [
      "other keys in a dynamic file",
      "dataDir=/d\ndynamicConfigFile=dyn",
      { dyn: "tickTime=1" },
      "dyn:1: tickTime: expected only server.N, group.N and weight.N lines in a dynamic file",
    ],
    [
      "a missing dynamic file",
      "dataDir=/d\ndynamicConfigFile=dyn",
      {},
      "zoo.cfg:2: dynamicConfigFile: expected an existing file, found 'dyn'",
    ],
  ])("refuses %s", (_, text, files, message) => {
    expect(failure(text, files as Record<string, string>)).toMatch(message);
  });

  test("prefers the server line to peerType, and warns if they differ", () => {
    const files = { "/data/myid": "1" };
    const text = `${QUORUM}\nclientPort=2181`;
    expect(parse(`${text}\npeerType=participant`, files).warnings).toEqual([NO_PURGE]);
    expect(parse(`${text}\npeerType=observer`, files).warnings).toEqual([
      "zoo.cfg: peerType: is observer, but the server line overrides it with participant",
      NO_PURGE,
    ]);
  });
});

describe("CONFIG_KEYS", () => {
  test("has each key once, and a reason for every key that is not used", () => {
    const names = CONFIG_KEYS.flatMap((key) => [key.name, ...(key.aliases ?? [])]);
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
    for (const key of CONFIG_KEYS) {
      expect([key.name, (key.support ?? "used") !== "used"]).toEqual([
        key.name,
        key.reason !== undefined,
      ]);
    }
  });

  test("prefers an exact key to its family", () => {
    expect(findConfigKey("quorum.auth.enableSasl")?.name).toBe("quorum.auth.enableSasl");
    expect(findConfigKey("quorum.auth.learner.loginContext")?.support).toBe("noEffect");
    expect(findConfigKey("quorumAuth")).toBeNull();
  });
});

test("each warning has a code, and names its key", () => {
  const text = `${STANDALONE}forceSync=no\nsnapcont=5\nautopurge.snapRetainCount=1\n`;
  const { warnings } = parseServerConfig(text, "zoo.cfg", () => null);
  expect(warnings.map(({ code, key }) => `${code} ${key ?? ""}`)).toEqual([
    "unknown_key snapcont",
    "unsafe forceSync",
    "odd_value autopurge.snapRetainCount",
    "no_purge autopurge.purgeInterval",
  ]);
});
