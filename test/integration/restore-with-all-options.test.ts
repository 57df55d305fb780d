/**
 * Three servers with all options on, under a checked write load: a leader crash, a leadership
 * transfer, a backup and a restore. Other tests cover each option alone.
 */
import { appendFileSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { FolderStore, findRanges, openArchive } from "../../src/backup/index.ts";
import { CONFIG_KEYS } from "../../src/config/keys/index.ts";
import { listNeededKeys } from "../../src/storage/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { TestAuthority } from "../support/certificates.ts";
import { expectSameDigests } from "../support/checks/same-state.ts";
import { dumpTree, formatDump, type TreeDump } from "../support/checks/tree-dump.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { idOf, writeKeys } from "../support/disk-keys.ts";
import { formatZooCfg, type ZooCfg } from "../support/ensemble/member-layout.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { digestJaas } from "../support/quorum-jaas.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { EXPECTED, SigningKey, keySetOf } from "../support/token-issuer.ts";
import { CommandRun } from "./support/command-run.ts";
import { Workload } from "./support/workload.ts";
import { findViolations } from "./support/write-history.ts";

/** The boolean keys that stay off, and why. */
const OFF: Readonly<Record<string, string>> = {
  skipACL: "It disables the ACL checks.",
  "ensemble.encryption.decryptOnly": "It disables encryption.",
  "ensemble.runAlone": "It is the consent for one start without the other voters.",
  "admin.portUnification": "It is the alternative to admin.forceHttps.",
  "ensemble.ssl.required": "It is the alternative to client.portUnification.",
  portUnification: "It would accept plaintext between servers.",
  sessionRequireClientSASLAuth: "The clients authenticate with certificates.",
  quorumListenOnAllIPs: "Test servers listen only on loopback.",
};

/** Only the command line can set this key. */
const READ_ONLY = "readonlymode.enabled";

/** The boolean keys that are off by default. */
const ON = [
  "clientTcpKeepAlive",
  "ensemble.clickhouse",
  "enforceQuota",
  "localSessionsEnabled",
  "localSessionsUpgradingEnabled",
  READ_ONLY,
  "connection_throttle_weight_enabled",
  "snapshot.trust.empty",
  "ensemble.multiCreate2",
  "ensemble.joiners",
  "emulate353TTLNodes",
  "extendedTypesEnabled",
  "reconfigEnabled",
  "tcpKeepAlive",
  "allowSaslFailedClients",
  "enforce.auth.enabled",
  "kerberos.removeHostFromPrincipal",
  "kerberos.removeRealmFromPrincipal",
  "client.portUnification",
  "ssl.allowReverseDnsLookup",
  "ssl.clientHostnameVerification",
  "quorum.auth.enableSasl",
  "quorum.auth.learnerRequireSasl",
  "quorum.auth.serverRequireSasl",
  "ensemble.ssl.uriIdentities",
  "sslQuorum",
  "admin.forceHttps",
  "admin.needClientAuth",
  "audit.enable",
];

const WRITES_PER_STEP = 60;
const ACL = [{ perms: 31, id: { scheme: "x509", id: "CN=admin" } }];

/** Options that a value switches on. The load stays below the limits. */
const VALUES: ZooCfg = {
  "admin.enableServer": true,
  "ensemble.clientWorkers": 2,
  "ensemble.reads": "linearizable",
  "ensemble.acl.inherit": "/app",
  "ensemble.bootstrap": "explicit",
  "ensemble.id": "all-options",
  "ensemble.memoryLimitInMb": 1024,
  "ensemble.limits.requestsPerSecond": 100_000,
  "ensemble.limits.bytesPerSecond": 100_000_000,
  "ensemble.limits.watches": 1000,
  "ensemble.limits.connections": 50,
  "ensemble.jwt.issuer": EXPECTED.issuer,
  "ensemble.jwt.audience": EXPECTED.audience,
  "ensemble.jwt.keys": keySetOf(new SigningKey()),
  "enforce.auth.schemes": "x509",
  "snapshot.compression.method": "gz",
  "autopurge.purgeInterval": 1,
  "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
  "metricsProvider.httpHost": "127.0.0.1",
  connection_throttle_tokens: 1000,
  request_throttle_max_requests: 500,
  throttled_op_wait_time: 120_000,
  largeRequestThreshold: 100,
  maxCnxns: 100,
  txnLogSizeLimitInKb: 2048,
  snapCount: 300,
  maxSessionTimeout: 120_000,
  initLimit: 120,
  syncLimit: 120,
};

/** Writes certificates and keys. Returns the settings that name them, and the client's TLS. */
function writeSecrets(folder: string) {
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const authority = new TestAuthority("Authority");
  const issue = (name: string) =>
    authority.issue({ subject: { CN: name }, addresses: ["127.0.0.1"] });
  const [admin, member, ca] = [issue("admin"), issue("member"), authority.credentials.cert];
  write("admin.pem", admin.key + admin.cert);
  const settings: Record<string, string> = {
    "java.security.auth.login.config": write("jaas", digestJaas()),
    "ensemble.encryption.keyFile": writeKeys(join(folder, "keys"), 1),
  };
  for (const prefix of ["ssl", "ssl.quorum", "metricsProvider.ssl"]) {
    settings[`${prefix}.keyStore.location`] = write("member.pem", member.key + member.cert);
    settings[`${prefix}.trustStore.location`] = write("ca.pem", ca);
  }
  return { settings, tls: { ...admin, ca } };
}

async function start() {
  const baseFolder = temporaryFolder();
  const { settings, tls } = writeSecrets(baseFolder);
  const clientOptions = { tls, sessionTimeoutMs: 120_000, firstConnectTimeoutMs: DEADLINE_MS };
  const switches = Object.fromEntries(
    ON.filter((key) => key !== READ_ONLY).map((key) => [key, true]),
  );
  const group = await layOutSteady(
    3,
    { ...switches, ...VALUES, ...settings },
    {
      baseFolder,
      clientOptions,
      argsOf: ({ zooCfgPath }) => [ENTRY_POINT, "server", `-D${READ_ONLY}=true`, zooCfgPath],
    },
  );
  onTestFinished(() => group.dispose());
  for (const { folder, dataFolder, zooCfgPath, ports } of group.members) {
    const [metrics = 0, observers = 0] = await findFreePorts(2);
    const own = {
      dataLogDir: join(folder, "log"),
      observerMasterPort: observers,
      "admin.serverPort": ports.admin,
      "metricsProvider.httpsPort": metrics,
    };
    appendFileSync(zooCfgPath, formatZooCfg(own));
    writeFileSync(join(dataFolder, "initialize"), "");
  }
  await group.start("ensemble");
  const dump = async (id: number): Promise<TreeDump> => {
    const tree = await dumpTree(group.connectString(id), clientOptions);
    return new Map([...tree].filter(([path]) => path.startsWith("/app")));
  };
  return { group, clientOptions, dump };
}

async function run(group: TestEnsemble, line: string): Promise<void> {
  const command = new CommandRun(group.folder, ...line.split(" "));
  expect(await command.exit, `${line}\n${command.output}`).toBe(0);
}

/** A read-only server counts as serving for the fixture, but not here. */
async function whenInQuorum(group: TestEnsemble): Promise<number> {
  const modes = async () => (await Promise.all(group.ids.map((id) => group.mode(id)))).sort();
  await expect.poll(modes).toEqual(["follower", "follower", "leader"]);
  return group.whenLed();
}

async function expectEncrypted({ members }: TestEnsemble): Promise<void> {
  for (const { folder, dataFolder } of members) {
    const needed = await listNeededKeys([dataFolder, join(folder, "log")]);
    expect(new Set(needed.map(({ keyId }) => keyId))).toEqual(new Set([idOf(1)]));
  }
}

function expectCompressedAndAudited({ members }: TestEnsemble): void {
  for (const { dataFolder } of members) {
    expect(readdirSync(join(dataFolder, "version-2"))).toContainEqual(
      expect.stringMatching(/^snapshot\..*\.gz$/u),
    );
  }
  const audit = members.map(({ dataFolder }) =>
    readFileSync(join(dataFolder, "zookeeper_audit.log"), "utf8"),
  );
  expect(audit.join()).toContain("znode=/app/load/queue");
}

test("each boolean option is on, or is excluded for a reason", () => {
  const offByDefault = CONFIG_KEYS.filter(
    ({ kind, support = "used" }) => kind === "boolean" && support === "used",
  )
    .filter((key) => key.default !== "true" && key.default !== "yes")
    .map(({ name }) => name);
  expect([...ON, ...Object.keys(OFF)].sort()).toEqual(offByDefault.sort());
});

test("no write is lost in a failover, a leadership transfer, a backup and a restore", async () => {
  const { group, clientOptions, dump } = await start();
  const access = `-s ${group.connectString()} --tls-ca ca.pem --tls-cert admin.pem`;
  const crashed = await whenInQuorum(group);
  const owner = await group.client();
  await owner.create("/app", "", { acl: ACL });
  await owner.create("/owner", "", { mode: "ephemeral" });
  const load = await Workload.start(group.connectString(), "/app/load", {
    ...clientOptions,
    perBatch: 1,
    pauseMs: 200,
  });
  // A local session cannot move to another server. An ephemeral node upgrades it, here under load.
  for (const { client } of load.writers)
    await client.create("/writer-", "", { mode: "ephemeralSequential" });
  await load.progress(WRITES_PER_STEP);

  await group.kill(crashed);
  await load.progress(WRITES_PER_STEP);
  await group.start("ensemble", crashed);

  const leader = await whenInQuorum(group);
  await run(group, `transfer-leader ${access} -t ${DEADLINE_MS}`);
  expect(await whenInQuorum(group)).not.toBe(leader);
  await load.progress(WRITES_PER_STEP);

  // The base backup is taken under load, and the archived log must supply the rest.
  const archiving = `backup archive archive --allow-plaintext ${access}`;
  const archiver = new CommandRun(group.folder, ...archiving.split(" "));
  await archiver.match(/^Archiving /mu);
  await load.progress(WRITES_PER_STEP);
  const history = await load.finish();
  for (const id of group.ids) expect(findViolations(history, await dump(id))).toEqual([]);
  expect((await owner.exists("/owner"))?.ephemeralOwner).toBe(owner.sessionId);
  await expectSameDigests(group, group.ids);
  const before = formatDump(await dump(leader));
  const { stat } = await owner.createWithStat("/mistake");
  const store = new FolderStore(join(group.folder, "archive"));
  const archived = async () => findRanges(await openArchive(store, "all-options")).at(-1)?.to.zxid;
  await expect.poll(archived, { interval: 500 }).toBeGreaterThanOrEqual(stat.czxid);
  archiver.child.kill("SIGTERM");
  expect(await archiver.exit).toBe(0);
  await owner.close();
  await group.stop();
  expectCompressedAndAudited(group);
  await expectEncrypted(group);

  for (const { zooCfgPath } of group.members) {
    await run(group, `restore archive --zxid ${formatHex(stat.czxid - 1n)} --into ${zooCfgPath}`);
  }
  await group.start("ensemble");
  await whenInQuorum(group);
  for (const id of group.ids) expect(formatDump(await dump(id))).toEqual(before);
  const client = await group.client();
  expect(await client.exists("/mistake")).toBeNull();
  await client.create("/app/load/after");
  expect((await client.getAcl("/app/load/after")).acl).toEqual(ACL);
  await client.close();
  await group.stop();
  await expectEncrypted(group);
});
