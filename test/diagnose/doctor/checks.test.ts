/** Each check names its broken set-ups, and is silent on those that only look broken. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import type { FolderReport, PeerReport } from "../../../src/admin/host-answer.ts";
import { generalWarning } from "../../../src/config/index.ts";
import { CHECK_NAMES } from "../../../src/diagnose/doctor/check-names.ts";
import { lostDisk } from "../../../src/diagnose/doctor/checks/lost-disk.ts";
import { unsafeSettings } from "../../../src/diagnose/doctor/checks/unsafe-settings.ts";
import { evaluate } from "../../../src/diagnose/doctor/evaluate.ts";
import { UnavailableFact } from "../../../src/diagnose/doctor/facts.ts";
import type { Facts, LargeNode, ServerFacts } from "../../../src/diagnose/doctor/facts.ts";
import {
  answers,
  beforeStart,
  folderWith,
  found,
  hostWith,
  listOf,
  portsWith,
  running,
  settingsWith,
} from "./healthy-facts.ts";

const unknown = new UnavailableFact("not known", "ask");
const dead = { kind: "silent", code: "connectionRefused", message: "refused" } as const;
const PROMETHEUS = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
const SUPER = { "DigestAuthenticationProvider.superDigest": "super:abc=" };

const lines = (...given: Parameters<typeof settingsWith>): Facts =>
  running({ 2: { settings: settingsWith(...given) } });
const folder = (changes: Partial<FolderReport>, more: Partial<ServerFacts> = {}): Facts =>
  running({ 2: { host: hostWith(2, { folders: [folderWith(changes)] }), ...more } });
const mounted = (type: string, root = "/"): Facts =>
  folder({ mount: { point: "/data", type, root } });
const seen = (id: number, peer: Partial<PeerReport>, more: Partial<ServerFacts> = {}): Facts =>
  running({ 2: { host: hostWith(2, {}, { [id]: peer }), ...more } });
const syncs = (count: number, meanMs: number, maxMs: number, p99Ms: number | null): Facts =>
  running({ 2: { syncs: { count, meanMs, maxMs, p99Ms } } });
const placed = (kind: "node" | "zone", ...[one, two, three]: string[]): Facts =>
  running({
    1: { placement: { [kind]: one } },
    2: { placement: { [kind]: two } },
    3: { placement: { [kind]: three } },
  });
const listed = (...list: Parameters<typeof listOf>): Facts =>
  beforeStart({ members: listOf(...list) });
const node = (kind: LargeNode["kind"], bytes: number): Facts =>
  running({}, { largest: [{ path: "/big", kind, bytes, children: 50_000 }] });
const busy = (counter: number) => ({ busyParents: [{ path: "/log", counter }] });
const clients = (address: string, count: number, perAddressMax = 60): Facts =>
  running({ 2: { connections: { byAddress: new Map([[address, count]]), perAddressMax } } });
const offset = (ms: number) => ({ clock: { minMs: ms, maxMs: ms + 5 } });
const swap = (machineSwapBytes: number, processSwapBytes: number) =>
  hostWith(1, { memory: { limitBytes: 4e9, machineSwapBytes, processSwapBytes } });
const onInternet = (settings: Record<string, string> = {}, isRootOpen = true): Facts => {
  const host = hostWith(2, { addresses: ["10.0.0.2", "203.0.113.9"] });
  return running({ 2: { host, settings: settingsWith(settings) } }, { isRootOpen });
};
const hosting = (name: string, changes: Parameters<typeof running>[0] = {}): Facts =>
  running(changes, { systems: [found(name, "0x1")] });
const granted = (ms: number) => ({
  connections: { byAddress: new Map(), perAddressMax: 60, timeoutsMs: new Map([["0x1", ms]]) },
});
const atMost = (sessionTimeoutMaxMs: number) => ({ sessionTimeoutMaxMs });
const growing = { snapshotBytes: 1e9, writtenBytesPerDay: 2e9, snapshotGrowthBytesPerDay: 5e8 };
const sharedPort = { settings: settingsWith({ clientPort: "40000" }) };
const reserving = { first: 32_768, last: 60_999, reserved: [{ first: 40_000, last: 40_000 }] };

function findingsOf(facts: Facts, check: string): string[] {
  const { findings = [] } = evaluate(facts).checks.find((one) => one.check === check) ?? {};
  return findings.map(({ kind, servers, problem }) => `${kind} ${servers.join()}: ${problem}`);
}

/** For each check: a broken set-up, and the pattern of its only finding. */
const broken: Record<string, readonly (readonly [Facts, RegExp])[]> = {
  service: [
    [running({ 1: { state: dead } }), /^error zk1: Not responding: refused/u],
    [
      running({ 2: { state: answers({ causes: [{ code: "disk-full", message: "Full" }] }) } }),
      /^error zk2: Not ready: Full/u,
    ],
    [beforeStart({ corruption: "log.1 is bad" }), /^error zoo.cfg: .* is corrupt: log.1 is bad/u],
    [beforeStart({ refusal: "zoo.cfg:3: bad" }), /^error zoo.cfg: .* not start: zoo.cfg:3: bad/u],
  ],
  voters: [
    [beforeStart({ members: null }), /^warning zoo.cfg: There is one voter/u],
    [listed(["a", "b"]), /There are 2 voters/u],
    [listed(["a", "b", "c", "d"]), /4 voters tolerate no more failures than 3/u],
    [listed(["a", "b", "a"]), /loss of host a .*: it has servers 1, 3/u],
    [listed(["127.0.0.1", "127.0.0.2", "localhost"]), /loss of host localhost/u],
    [seen(3, { addresses: ["10.0.0.1"] }), /^warning zk2: The loss of host 10.0.0.1 /u],
    [listed(["a", "b", "c"], "group.1=1:2:3", "weight.1=5"), /loss of host a/u],
    [placed("node", "n1", "n1", "n2"), /^warning zk1,zk2,zk3: The loss of node n1/u],
    [placed("zone", "a", "b", "b"), /loss of zone b .* servers 2, 3/u],
  ],
  "disk-fills": [
    [
      lines({ "autopurge.purgeInterval": "0" }),
      /^error zk2: Purging is off.*data fills up in 9 d/u,
    ],
    [folder({ space: { totalBytes: 1e9, freeBytes: 1.5e8 } }), /^error zk2: .* log need 167 MB/u],
    [folder({ space: { totalBytes: 2e10, freeBytes: 1e9 } }), /^warning zk2: .* 1 GB free, of 20/u],
    [folder({ history: growing }), /^warning zk2: Snapshots are growing: .* fills up in 9 d/u],
  ],
  "data-in-tmp": [
    [folder({ path: "/tmp/zookeeper" }), /^error zk2: dataDir \/tmp\/zookeeper is in \/tmp/u],
    [
      folder({ path: "/tmp/zk" }, { settings: settingsWith({ clientPortAddress: "127.0.0.1" }) }),
      /^warning zk2/u,
    ],
    [mounted("tmpfs"), /is in memory \(tmpfs\)/u],
    [mounted("overlay"), /the container's writable layer/u],
    [mounted("ext4", "/pods/1/volumes/kubernetes.io~empty-dir/data"), /an emptyDir/u],
    [
      running({ 2: { host: unknown, folders: [{ key: "dataLogDir", path: "/var/tmp/log" }] } }),
      /^error zk2: dataLogDir \/var\/tmp\/log is in \/var\/tmp/u,
    ],
  ],
  "disk-slow": [
    [syncs(100, 5, 200, 140), /^warning zk2: p99 fsync latency is 140 ms \(12 ms on the fastest/u],
    [syncs(100, 5, 900, 501), /^error zk2/u],
    [syncs(5000, 25, 90, null), /^warning zk2: Mean fsync latency is 25 ms/u],
    [syncs(5000, 2, 3900, null), /^warning zk2: The slowest fsync took 3.9 s/u],
    [syncs(20, 80, 90, 90), /^warning zk2: Mean fsync latency is 80 ms/u],
    [syncs(2, 3000, 3100, 3100), /^error zk2: Mean fsync/u],
  ],
  "lost-disk": [
    [running({ 2: { state: answers({ isEnsemble: false }) } }), /^warning zk2: .* lost its disk/u],
  ],
  "unsafe-settings": [
    [lines({ forceSync: "no" }), /^error zk2: forceSync=no/u],
    [lines({}, { "zookeeper.skipACL": "yes" }), /^error zk2: skipACL=yes/u],
    [lines({ "snapshot.trust.empty": "true" }), /^warning zk2: snapshot.trust.empty/u],
    [lines({ maxClientCnxn: "9" }), /zoo.cfg:5: maxClientCnxn: .* did you mean 'maxClientCnxns'/u],
    [lines({ skipACL: "true" }), /^warning zk2: .* 'true' is off/u],
    [lines({ "jute.maxbuffer": "4000000" }), /has no effect: .* only as a JVM flag/u],
  ],
  names: [
    [seen(3, { addresses: [] }), /^error zk2: Cannot resolve 'zk3' of server.3/u],
    [seen(2, { addresses: ["127.0.1.1"] }), /'zk2' = 127.0.1.1: the other machines cannot/u],
    [seen(1, { addresses: ["127.0.0.1"] }), /'zk1' = 127.0.0.1: that is this machine/u],
    [seen(2, { addresses: ["10.0.0.9"] }), /^error zk2: .* this machine does not have/u],
    [seen(3, { addresses: ["10.0.0.9"] }), /^warning zk2: .* 10.0.0.9 here, but has 10.0.0.3/u],
  ],
  ids: [
    [
      beforeStart({
        takenPorts: [2888, 3888],
        host: hostWith(
          1,
          {},
          { 3: { addresses: ["127.0.0.1"], ports: portsWith("refused", "refused") } },
        ),
      }),
      /myid is 1, but another process holds that id's ports, .* those of server 3 .* free. .* cannot tell/u,
    ],
    [beforeStart({ id: null, idProblem: "myid: expected a file" }), /^error zoo.cfg: myid: exp/u],
    [beforeStart({ id: 2 }), /myid is 2, but this machine has the address of server 1/u],
    [
      running({ 2: { id: 7 } }),
      /^error zk2: Its id is 7, but its member list has only servers 1, 2, 3/u,
    ],
    [running({ 2: { id: 1, host: unknown } }), /^error zk2: myid is 1, but .* the id of zk1/u],
    [
      running({ 2: { id: 1, host: hostWith(1, { addresses: ["10.0.0.2"] }) } }),
      /^error zk2: myid is 1, but this machine has the address of server 2/u,
    ],
    [
      running({ all: { host: unknown }, 2: { id: 1 } }),
      /^error zk1,zk2: .* the same id, 1. The doctor cannot tell/u,
    ],
    [
      running({
        all: { host: hostWith(1, {}, { 2: { addresses: ["10.0.0.1"] } }) },
        2: { id: 1 },
        3: { host: unknown },
      }),
      /^error zk1,zk2: .* cannot tell/u,
    ],
  ],
  lists: [
    [running({ 1: { members: listOf(["zk1", "zk2"]) } }), /^error zk1: .*server.3 is missing he/u],
    [running({ 3: { members: listOf(["old", "zk2", "zk3"]) } }), /^warning zk3: .* old:2888/u],
    [running({ 1: { members: listOf(["zk1", "zk2", "zk3"], "group.1=1:2:3") } }), /groups/u],
    [running({ 1: { state: answers({ mode: "standalone" }) } }), /^error zk1,zk3: .* different e/u],
    [running({ 2: { state: answers({ ensembleId: "two" }) } }), /^error zk1,zk2: .* different e/u],
    [running({ 2: { isForeign: true } }), /^error zk1,zk2: .* different ensembles/u],
    [
      { ...running(), file: listed(["zk1", "zk2"]).file },
      /^error zoo.cfg: Its member list differs/u,
    ],
  ],
  ports: [
    [
      seen(1, { ports: portsWith("open", "unreachable") }),
      /^error zk2: Cannot connect to the election port 3888 of server 1 at zk1, though/u,
    ],
    [seen(3, { ports: portsWith("refused", "open") }), /^error zk2: .* quorum port 2888 of/u],
    [
      beforeStart({ host: hostWith(1, {}, { 2: { ports: portsWith("unreachable", "refused") } }) }),
      /^warning zoo.cfg: Cannot connect to the quorum port/u,
    ],
    [running({ 2: sharedPort }), /^warning zk2: .* port 40000: it is in ip_local_port_range/u],
    [lines({ clientPort: "2889" }), /^error zk2: Port 2889 is used for two purposes/u],
    [beforeStart({ takenPorts: [3888] }), /^error zoo.cfg: Another program listens on 3888/u],
  ],
  "too-large": [
    [lines({}, { "jute.maxbuffer": "4000000" }), /^error zk1,zk3: .* 1048575 here, but 4000000/u],
    [node("data", 900_000), /^warning : The data of \/big is 900 kB, 85 % of jute.maxbuffer/u],
    [node("children", 2e6), /^error : The list of 50,000 children of \/big is 2 MB/u],
  ],
  counters: [
    [running({}, busy(2 ** 30)), /^warning : \/log has used 50 % .* After 1,073,741,823 more/u],
    [running({ 2: busy(2 ** 31 - 1) }), /^error : \/log has exhausted its sequence numbers/u],
  ],
  connections: [
    [clients("10.0.1.7", 48), /^warning zk2: 10.0.1.7 has 48 of 60 connections/u],
    [clients("10.0.1.7", 60), /^error zk2: .* new connections are rejected/u],
    [lines({ maxCnxns: "50" }), /^warning zk2: Clients have 47 of 50/u],
    [running({ 2: { openFiles: { open: 900, max: 1024 } } }), /900 of 1024 file descriptors/u],
  ],
  memory: [
    [beforeStart({ host: swap(5e8, 0) }), /^warning zoo.cfg: The machine has 500 MB in swap/u],
    [running({ 1: { host: swap(5e8, 9e7) } }), /^warning zk1: The server has 90 MB in swap/u],
    [beforeStart({ javaHeapBytes: 8e9 }), /heap may grow to 8 GB, but there is only 4 GB/u],
    [running({ 2: { placement: { memoryLimitBytes: 1e9 } } }), /^warning zk2: The heap may grow/u],
    [running({ 2: { residentBytes: 3.8e9 } }), /uses 3.8 GB of 4 GB/u],
    [running({ 2: { pauseMs: 2500 } }), /^warning zk2: The process paused for 2.5 s/u],
  ],
  clocks: [
    [running({ 2: offset(5305) }), /^warning zk2: The clock is 5 s ahead of that of zk3/u],
    [running({ 3: offset(-60_000) }), /^warning zk3: The clock is 1 min behind that of zk1/u],
    [running({ 1: offset(-600), 3: offset(900) }), /^warning zk3: .* 1.5 s ahead of that of zk1/u],
    [running({ 2: { clockJumpMs: -4000 } }), /^warning zk2: The clock has jumped back by 4 s/u],
  ],
  "open-door": [
    [onInternet(), /^error zk2: The root znode is world-writable, .* public address 203.0.113.9/u],
    [
      onInternet({
        "enforce.auth.enabled": "true",
        "enforce.auth.schemes": "digest",
      }),
      /^error/u,
    ],
    [clients("2001:db8::7", 1), /^error zk2: .* client connected from the public address/u],
    [beforeStart({ host: hostWith(1, { addresses: ["203.0.113.9"] }) }), /^error zoo.cfg/u],
    [
      running({
        2: {
          state: answers({ isEnsemble: false }),
          settings: settingsWith({ sessionRequireClientSASLAuth: "true" }),
        },
      }),
      /^warning zk2: .* compute a session/u,
    ],
    [lines(SUPER), /^warning zk2: superDigest is set, and clients may connect without TLS/u],
  ],
  monitoring: [
    [running({ 2: { refusedWords: ["ruok", "mntr"] } }), /^warning zk2: .* disabled: ruok, mntr$/u],
    [
      beforeStart({ settings: settingsWith({ "4lw.commands.whitelist": "ruok" }) }),
      /disabled: mntr$/u,
    ],
    [lines({ "metricsProvider.className": "a.NullMetricsProvider" }), /Metrics are off/u],
    [
      lines({ "metricsProvider.className": PROMETHEUS, "metricsProvider.httpHost": "127.0.0.1" }),
      /served at 127.0.0.1 only/u,
    ],
    [
      running({
        all: { settings: settingsWith({ "metricsProvider.className": PROMETHEUS }) },
        2: { closedMetricsPort: 7000 },
      }),
      /^warning zk2: The Prometheus port 7000 is unreachable/u,
    ],
  ],
  systems: [
    [hosting("HBase"), /^warning zk1,zk2,zk3: HBase \(\/app\) .* 90 s by default, but gets 40 s/u],
    [hosting("HBase", { 1: granted(40_000) }), /^warning zk1,zk2,zk3: HBase .* 90 s by default/u],
    [hosting("HBase", { all: atMost(90_000), 2: atMost(89_999) }), /^warning zk2: HBase/u],
    [
      hosting("Patroni", { 1: { ...granted(60_000), ...atMost(90_000) } }),
      /^warning zk2,zk3: Patroni .* of 60 s, but gets 40 s. .* may be promoted/u,
    ],
    ...Object.entries({
      ...{ Solr: 30, HDFS: 10, YARN: 10, Kafka: 18, BookKeeper: 10, Flink: 60, Spark: 60 },
      ...{ ClickHouse: 30, Patroni: 30, Dubbo: 60 },
    }).map(([name, seconds]): [Facts, RegExp] => [
      hosting(name, { all: atMost(seconds * 1000), 2: atMost(8000) }),
      new RegExp(`^warning zk2: ${name} .* of ${seconds} s by default, but gets 8 s`, "u"),
    ]),
    [
      hosting("Solr", { 2: { refusedWords: ["mntr", "conf", "stat"] } }),
      /^warning zk2: Solr .* cannot run mntr, conf, which/u,
    ],
    [
      hosting("HBase", { all: atMost(90_000), 3: { refusedWords: ["conf", "stat"] } }),
      /^warning zk3: HBase .* cannot run stat, which zk_dump needs/u,
    ],
    [hosting("Pulsar"), /^warning zk1,zk2,zk3: Pulsar .* of 10485760, but it is 1048575/u],
  ],
};

/** For each check: set-ups that resemble the broken ones, but are fine. */
const fine: Record<string, readonly Facts[]> = {
  voters: [
    listed(["a", "b", "c"], "server.4=a:1:2:observer"),
    listed(["a", "a", "b", "b", "c"]),
    listed(["a", "a", "b", "b", "c", "c"], "group.1=1:2", "group.2=3:4", "group.3=5:6"),
    placed("zone", "a", "b", "c"),
  ],
  "disk-fills": [folder({ space: { totalBytes: 1e12, freeBytes: 15e10 } })],
  "data-in-tmp": [folder({ path: "/tmpdata/zk" }), mounted("xfs")],
  "disk-slow": [syncs(100, 5, 900, 20), syncs(50, 5, 90, 90)],
  "lost-disk": [lines({ "ensemble.bootstrap": "automatic" })],
  "unsafe-settings": [
    lines({ forceSync: "yes", serverCnxnFactory: "Netty", "jvm.pause.monitor": "true" }),
    lines({ "ssl.ocsp": "true" }, { "zookeeper.log.dir": "/var/log" }),
  ],
  names: [
    seen(
      2,
      { addresses: ["127.0.1.1"] },
      { settings: settingsWith({ quorumListenOnAllIPs: "true" }) },
    ),
    seen(2, { host: "0.0.0.0", addresses: ["0.0.0.0"] }),
  ],
  lists: [running({ 2: { members: listOf(["zk1", "0.0.0.0", "zk3"]) } })],
  ports: [
    running({ 2: { ...sharedPort, host: hostWith(2, { outgoingPorts: reserving }) } }),
    running({
      1: { state: answers({ isEnsemble: false }) },
      2: { host: hostWith(2, {}, { 1: { ports: portsWith("refused", "open") } }) },
    }),
  ],
  "too-large": [node("data", 800_000), lines({ "jute.maxbuffer": "4000000" })],
  counters: [running({}, busy(2 ** 30 - 1))],
  connections: [clients("10.0.1.7", 5000, 0)],
  memory: [running({ 1: { host: swap(5e8, 0) } })],
  clocks: [running({ 2: offset(1100) })],
  "open-door": [
    onInternet({}, false),
    onInternet({ clientPortAddress: "10.0.0.2" }),
    onInternet({ sessionRequireClientSASLAuth: "true" }),
    onInternet({ ...SUPER, clientPortAddress: "127.0.0.1", secureClientPort: "2281" }),
  ],
  monitoring: [
    lines({ "metricsProvider.className": PROMETHEUS }),
    running({ all: { refusedWords: ["conf", "stat"] } }),
  ],
  systems: [
    running({ all: { ...atMost(4000), refusedWords: ["conf"] } }, { systems: [] }),
    hosting("HBase", { 1: granted(30_000) }),
    hosting("HBase", { all: atMost(90_000), 1: granted(90_000) }),
    hosting("Kafka", { all: { refusedWords: ["conf", "stat"] } }),
    hosting("Pulsar", { all: { settings: settingsWith({}, { "jute.maxbuffer": "10485760" }) } }),
  ],
};

test.each(Object.entries(broken))("%s names each broken set-up", (check, cases) => {
  expect(cases.map(([facts]) => findingsOf(facts, check))).toEqual(
    cases.map(([, pattern]): unknown[] => [expect.stringMatching(pattern)]),
  );
});

test.each(Object.entries(fine))("%s passes what only looks broken", (check, cases) => {
  const results = cases.map((facts) => evaluate(facts).checks.find((one) => one.check === check));
  expect(results).toMatchObject(cases.map(() => ({ findings: [], status: "passed" })));
});

test.each([
  ["an Ensemble server", [2181, 2888, 3888]],
  ["a ZooKeeper follower", [2181, 3888]],
])("%s that has the ports of the file's id is not to be stopped", (_, takenPorts) => {
  const free = { addresses: ["127.0.0.1"], ports: portsWith("refused", "refused") };
  const members = listOf([], "server.1=zk1:2888:3888;2181", "server.3=zk1:2890:3890;2183");
  const facts = beforeStart({ takenPorts, members, host: hostWith(1, {}, { 3: free }) });
  const { checks } = evaluate(facts, ["ids", "ports"]);
  expect(checks.flatMap(({ findings }) => findings.map((one) => one.cure))).toEqual([
    expect.stringMatching(/Compare myid .* restart only the one that differs$/u),
    ...takenPorts.map(() => "Two servers seem to have the same id: see the ids check"),
  ]);
});

test("service names a diverged member, even if it is unconfirmed", () => {
  const { status } = running();
  const members = status.members.map((it) =>
    it.id === 3 ? { ...it, problem: "otherBranch" } : it,
  );
  const facts = running({ 3: { state: { kind: "unconfirmed" } } });
  expect(findingsOf({ ...facts, status: { ...status, members } }, "service")).toEqual([
    expect.stringMatching(/^error zk3: Its history has diverged/u),
  ]);
});

const fixesOf = (facts: Facts) => evaluate(facts).checks[0]!.findings.map(({ cure }) => cure);

test("a server that waits for reconfig gets no advice about its network or its lines", () => {
  const { status } = running();
  const members = status.members.map((it) => (it.id === 3 ? { ...it, problem: "notMember" } : it));
  const waiting = { state: answers({ mode: null }), members: listOf(["zk1", "zk2", "zk4"]) };
  const facts = { ...running({ 3: waiting }), status: { ...status, members } };
  expect(fixesOf(facts)).toContainEqual(expect.stringMatching(/^Add server 3 with 'reconfig'/u));
  expect(findingsOf(facts, "lists")).toEqual([]);
});

test("service offers a new ensemble 'initialize', and no recovery from an empty disk", () => {
  const causes = ["looking-for-leader", "incomplete-disk", "too-few-whole-disks"].map((code) => ({
    code,
    message: code,
  }));
  expect(fixesOf(running({ all: { state: answers({ mode: null, causes }) } }))).toEqual([
    expect.stringMatching(/^Bring the lost disks back.* Or, .*new ensemble.*'initialize'/u),
    expect.stringContaining("'ensemble status'"),
  ]);
});

test("service does not ask to start servers whose ports are not forwarded", () => {
  expect(fixesOf(running({ 2: { state: dead }, 3: { state: dead } }))).toEqual(
    [2, 3].map((id) => `Check the machine of server ${id}, and the network to it`),
  );
});

test("counters needs the whole walk, unless a server lists its busy parents", () => {
  const statusOf = (facts: Facts) =>
    evaluate(facts).checks.find(({ check }) => check === "counters")?.status;
  expect(statusOf(running({}, { gaps: [unknown] }))).toBe("notChecked");
  expect(statusOf(running({ 2: { busyParents: [] } }, { gaps: [unknown] }))).toBe("passed");
});

test.each([
  ["a hidden part of the tree", running({}, { systems: [], gaps: [unknown] }), "not known"],
  ["an unknown limit", hosting("Kafka", { 2: { sessionTimeoutMaxMs: unknown } }), "not known"],
  ["unknown words", hosting("Solr", { 2: { refusedWords: unknown } }), "not known"],
  ["an unknown jute.maxbuffer", hosting("Pulsar", { all: { settings: unknown } }), "not known"],
  ["a timeout that may be cut", hosting("Patroni", { 2: granted(40_000) }), "requested more"],
])("systems does not pass with %s", (_, facts, reason) => {
  expect(evaluate(facts).checks.at(-1)).toMatchObject({
    status: "notChecked",
    notChecked: [{ reason: expect.stringContaining(reason) as unknown }],
  });
});

test("a healthy ensemble passes every check", () => {
  const { checks } = evaluate({ ...running(), file: beforeStart().file });
  expect(checks.map(({ check, status }) => [check, status])).toEqual(
    ["service", ...CHECK_NAMES].map((check) => [check, "passed"]),
  );
});

test("before the start, the checks that need servers do not pass", () => {
  const open = evaluate(beforeStart()).checks.filter(({ status }) => status !== "passed");
  expect(open.map(({ check, status }) => `${check} ${status}`)).toEqual(
    ["lists", "too-large", "counters", "connections", "clocks", "systems"].map(
      (check) => `${check} notChecked`,
    ),
  );
});

/** `counters` is about the tree alone, which one server shows for all. */
const ABOUT_SERVERS = CHECK_NAMES.filter((name) => name !== "counters");
const aboutServers = (facts: Facts) =>
  evaluate(facts).checks.filter(({ check }) => check !== "counters");

test("no check of servers passes while one server tells nothing", () => {
  const healthy = Object.keys(running().servers[0]!);
  const always = ["name", "id", "state", "isForeign", "reachedAt", "residentBytes"];
  const facts = healthy.filter((key) => ![...always, "closedMetricsPort"].includes(key));
  const checks = aboutServers(
    running({ 2: Object.fromEntries(facts.map((key) => [key, unknown])) }),
  );
  expect(checks.slice(1)).toMatchObject(
    ABOUT_SERVERS.map(() => ({ status: "notChecked", notChecked: [{ servers: ["zk2"] }] })),
  );
});

test("no check of servers passes on one server of three", () => {
  const facts = running();
  const checks = aboutServers({ ...facts, servers: facts.servers.slice(2) });
  expect(checks).toMatchObject(
    ["service", ...ABOUT_SERVERS].map(() => ({
      notChecked: [{ servers: ["server 1", "server 2"] }],
    })),
  );
});

test("each check has broken set-ups here, and a section in the manual", () => {
  const manual = readFileSync("docs/tools/doctor.md", "utf8");
  const headings = Array.from(manual.matchAll(/^## ([a-z-]+)$/gmu), ([, name]) => name);
  expect(headings).toEqual(["service", ...CHECK_NAMES]);
  expect(Object.keys(broken)).toEqual(headings);
});

test("a missing guard against empty disks, or an empty value, is only advice", () => {
  const adviceOf = (facts: Facts) =>
    [lostDisk, unsafeSettings]
      .flatMap((check) => check.run(facts))
      .map((one) => "isAdvice" in one && one.isAdvice && one.cure);
  const state = answers({ isEnsemble: false });
  const advice = [expect.stringContaining("db.autocreate=false")];
  expect(adviceOf(running({ 2: { state } }))).toEqual(advice);
  const settings = settingsWith({ "db.autocreate": "false" });
  expect(adviceOf(running({ 2: { settings, state } }))).toEqual([]);
  expect(
    adviceOf(beforeStart({ settings: settingsWith({ "ensemble.bootstrap": "automatic" }) })),
  ).toEqual([]);
  const empty = generalWarning("empty_value", "ensemble.id: is empty");
  const emptied = { ...settingsWith(), warnings: [empty] };
  expect(adviceOf(beforeStart({ settings: emptied }))).toEqual([expect.any(String)]);
});

test("a server of 0.6 still needs a setting against empty disks", () => {
  const curesOf = (release: string, settings = settingsWith()) => {
    const facts = running({ 2: { settings } });
    const version = `3.9.5-ensemble-${release}`;
    const members = facts.status!.members.map((member) => ({ ...member, version }));
    return lostDisk
      .run({ ...facts, servers: [facts.servers[1]!], status: { ...facts.status!, members } })
      .map((one) => "cure" in one && one.cure);
  };
  const automatic = settingsWith({ "ensemble.bootstrap": "automatic" });
  expect(curesOf("0.6.0", automatic)).toEqual([expect.stringContaining("bootstrap=explicit")]);
  expect(curesOf("0.6.0", settingsWith({ "ensemble.bootstrap": "Explicit" }))).toEqual([]);
  expect(curesOf("0.6.0", settingsWith({ "db.autocreate": "false" }))).toEqual([]);
  for (const release of ["0.7.1", "0.60.0"]) expect(curesOf(release, automatic)).toEqual([]);
});
