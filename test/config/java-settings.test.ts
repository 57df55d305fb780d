/** Tests of lines that ZooKeeper ignores, and of the system properties of its Java machine. */
import { describe, expect, test } from "vitest";
import { readJvmFlags } from "../../src/config/index.ts";
import { parseWithMessages } from "./support/parse.ts";

const PROMETHEUS = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
const START = "dataDir=/data\nclientPort=2181\nautopurge.purgeInterval=1\n";

function parse(text: string, flags: Partial<Parameters<typeof readJvmFlags>[0]> = {}) {
  const source = readJvmFlags({ commandLine: [], ...flags });
  return parseWithMessages(START + text, "zoo.cfg", () => null, source);
}

describe("A line without effect in ZooKeeper", () => {
  test.each([
    ["zookeeper.snapCount=7", "ZooKeeper does not know this name: add the line snapCount=…"],
    ["connectionMaxTokens=7", "not know this name: add the line connection_throttle_tokens=…"],
    ["readonlymode.enabled=true", "only as a JVM flag: -Dreadonlymode.enabled=…"],
    ["zookeeper.jute.maxbuffer=7", "use -Djute.maxbuffer=… on the command line"],
    ["skipACL=true", "'true' is off, as in ZooKeeper, which recognises only 'yes'"],
    ["DigestAuthenticationProvider.enabled=yes", "'yes' is off, as in ZooKeeper"],
    ["commitLogCount=10", "'10' is below 500: using the default, as in ZooKeeper (500)"],
    ["snapCount=many", "'many' is not a valid number"],
  ])("causes one warning: %s", (line, warning) => {
    const { warnings } = parse(line);
    expect(warnings).toEqual([expect.stringContaining(warning)]);
    expect(warnings[0]).toMatch(/^zoo\.cfg:4: /u);
  });

  test("takes effect in a file that Ensemble wrote, where booleans may be 'yes'", () => {
    const text = "zookeeper.snapCount=7\nreadonlymode.enabled=yes\nenforceQuota=yes\n";
    const own = parseWithMessages(START + text, "zoo.cfg", () => null, { isOwnFile: true });
    expect(own).toMatchObject({ snapCount: 7, enforceQuota: true, warnings: [] });
    expect(own.live.fourLetterWords).toContain("isro");
  });
});

describe("Java system properties", () => {
  test("apply in the order of ZooKeeper's scripts, and a line in zoo.cfg overrides them", () => {
    const flags = {
      server: "-Xmx1g -Dzookeeper.snapCount=1000 -Dzookeeper.tickTime=5\t-Dzookeeper.maxCnxns=0x10",
      common: '-Dzookeeper.snapCount=2000 -Dzookeeper.preAllocSize="64"',
    };
    const config = parse("preAllocSize=128", flags);
    expect(config).toMatchObject({ snapCount: 2000, preAllocSizeKb: 128, live: { maxCnxns: 16 } });
    expect(config.tickTimeMs).toBe(3000);
    expect(config.warnings).toEqual([
      "SERVER_JVMFLAGS: -Dzookeeper.tickTime: has no effect: ZooKeeper does not read this property: add the line tickTime=…",
      `JVMFLAGS: -Dzookeeper.preAllocSize: '"64"' is not a valid number: using the default, as in ZooKeeper (65536)`,
      "-Xmx1g: no effect: this server is not a Java program",
    ]);
  });

  test("are shown together with those that ZooKeeper derives from zoo.cfg", () => {
    const commandLine = ["zookeeper.snapCount=5", "com.example.x=1"];
    expect(
      Object.fromEntries(
        parse("snapCount=6\nfoo=7\nserver.1=a:1:2", { commandLine }).shownProperties,
      ),
    ).toEqual({
      "com.example.x": "1",
      "zookeeper.foo": "7",
      "zookeeper.server.1": "a:1:2",
      "zookeeper.snapCount": "6",
    });
  });

  test("count only under ZooKeeper's own names, and the prefixed name wins", () => {
    const commandLine = ["zookeeper.fsync.warningthresholdms=5", "fsync.warningthresholdms=6"];
    expect(parse("", { commandLine }).fsyncWarningThresholdMs).toBe(5);
    expect(parse("", { commandLine: ["snapCount=5"] }).snapCount).toBe(100_000);
    expect(
      parse("", { commandLine: ["zookeeper.readonlymode.enabled=true"] }).warnings,
    ).toHaveLength(1);
  });

  test("override a line in zoo.cfg that ZooKeeper itself would ignore", () => {
    const config = parse("jute.maxbuffer=0x200000", { commandLine: ["jute.maxbuffer=0x3fffff"] });
    expect(config.juteMaxBufferBytes).toBe(4_194_303);
    expect(config.warnings).toEqual([expect.stringMatching(/JVM flag overrides it/u)]);
    expect(parse("jute.maxbuffer=0x200000").juteMaxBufferBytes).toBe(2_097_152);
  });
});

describe("Probable mistakes in zoo.cfg", () => {
  test.each([
    ['dataLogDir="/logs"', "without quotes around it"],
    ["dataLogDir=/logs # fast", "inline comments are not supported"],
    ["dataLogDir=~/logs", "'~' is not expanded"],
    ["dataLogDir=${HOME}/logs", "variables are not expanded"],
    [String.raw`dataLogDir=D:\tools\new`, String.raw`one '\' is an escape`],
    ["dataLogDir=D:\\\\tools\\\nclientPort=1", String.raw`a '\' at its end joins the next line`],
    [`metricsProvider.className=${PROMETHEUS}\nmetricsProvider.httpPort=-1`, "a port from 0"],
    ["admin.serverPort=-1", "expected a whole number from 0 to 65535, found '-1'"],
    ["server1=a:2888:3888", "server1: expected the key to be spelled server.1"],
    ["server-2=a:2888:3888", "server-2: expected the key to be spelled server.2"],
    ["tickTime=2000 # ms", "(inline comments are not supported), found '2000 # ms'"],
  ])("are refused: %s", (line, message) => {
    expect(() => parse(line)).toThrow(message);
  });

  test("are refused with their line when a required key is misspelt", () => {
    const read = (): unknown => parseWithMessages("\nDataDir=/d", "zoo.cfg", () => null);
    expect(read).toThrow("zoo.cfg:2: DataDir: expected the key to be spelled dataDir");
  });

  test("cause a warning when a folder is relative to the working directory", () => {
    const [warning] = parse("dataLogDir=logs").warnings;
    expect(warning).toBe(
      `zoo.cfg:4: dataLogDir: is relative to the working directory: using ${process.cwd()}/logs`,
    );
  });
});
