/**
 * ZooKeeper and Ensemble servers with SASL between them, and MIT's KDC. Each server has its own
 * address and principal. Two voters need each other, so every write shows that their logins work.
 */
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { TestAuthority } from "../support/certificates.ts";
import { MountedSecret } from "../support/mounted-secret.ts";
import { digestJaas, kerberosJaas, saslSteps } from "../support/quorum-jaas.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { askServerMode } from "../support/clients/four-letter-word.ts";
import { TestKdc, requireKdc } from "./support/kdc.ts";
import { connectTo } from "../support/checks/mixed-use.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { Program } from "../support/ensemble/programs.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
let kdc: TestKdc;

const JAAS = {
  "DIGEST-MD5": () => digestJaas(),
  Kerberos: (id: number) => kerberosJaas(kdc.file("keytab"), `zkquorum/127.0.0.${id}@A.TEST`),
};

async function layOut(observers: readonly number[] = []) {
  const config = {
    initLimit: 60,
    syncLimit: 60,
    "quorum.auth.kerberos.servicePrincipal": "zkquorum/_HOST",
  };
  const jvmFlags = [
    "-Djava.security.auth.login.config=jaas.conf",
    `-Djava.security.krb5.conf=${kdc.env.KRB5_CONFIG}`,
  ];
  const options = { jvmFlags, observers, hasOwnAddresses: true };
  const group = await layOutSteady(2 + observers.length, config, options);
  onTestFinished(() => group.dispose());
  const launch = async (kind: Program, id: number, jaas: string, lines: string) => {
    const { folder, zooCfgPath } = group.member(id);
    writeFileSync(path.join(folder, "jaas.conf"), jaas);
    appendFileSync(zooCfgPath, `${lines}fips-mode=false\n`);
    await group.startServer(id, { program: kind });
  };
  return { group, launch };
}

function tlsLines(): string {
  const authority = new TestAuthority();
  const own = authority.issue({ subject: { CN: "member" }, addresses: HOSTS });
  return `${new MountedSecret({ own, trusted: [authority] }).lines()}sslQuorum=true\n`;
}

async function expectReplication(group: TestEnsemble, writerId = 1): Promise<void> {
  await group.whenServing();
  const writer = await connectTo(group, writerId);
  await writer.create("/large", Buffer.alloc(300_000, 1));
  // A new session follows the write, which a sync at a ZooKeeper leader may miss.
  const reader = await connectTo(group, 2);
  expect((await reader.exists("/large"))?.dataLength).toBe(300_000);
  await Promise.all([writer.close(), reader.close()]);
  expect(complaintsOf(group, ["ensemble"])).toEqual([]);
}

/** An archiver needs only the learner's section of a JAAS file. */
async function expectBackup(group: TestEnsemble, jaas: string): Promise<void> {
  const file = path.join(group.folder, "archiver.conf");
  writeFileSync(file, jaas.replace(/^QuorumServer .*\n/u, ""));
  const create = [
    "backup",
    "create",
    path.join(group.folder, "archive"),
    "-s",
    group.connectString(),
  ];
  const JVMFLAGS = `-Djava.security.auth.login.config=${file} -Djava.security.krb5.conf=${kdc.env.KRB5_CONFIG}`;
  const run = (...flags: string[]) =>
    runCommand(process.execPath, [ENTRY_POINT, ...create, ...flags], {
      env: { ...process.env, JVMFLAGS },
      allowFailure: true,
    });
  expect((await run()).stderr).toMatch(/the archiver needs .*--quorum-(?:tls|config)/u);
  const done = await run("--quorum-config", group.member(2).zooCfgPath);
  expect(done.exitCode, done.stderr).toBe(0);
}

await describeWithPeers("SASL between servers", [requireKdc, installApacheZooKeeper], () => {
  beforeAll(async () => {
    kdc = await TestKdc.create(mkdtempSync(path.join(tmpdir(), "ensemble-kerberos-")));
    for (const host of HOSTS) await kdc.add(`zkquorum/${host}@A.TEST`, "keytab");
  });

  afterAll(async () => {
    await kdc.stop();
    rmSync(kdc.file("."), { recursive: true, force: true });
  });

  test.each([
    ["DIGEST-MD5", "TCP", "ensemble", 3, "apache", 3],
    ["DIGEST-MD5", "TLS", "apache", 3, "ensemble", 3],
    ["Kerberos", "TLS", "ensemble", 3, "apache", 3],
    ["Kerberos", "TCP", "apache", 3, "ensemble", 3],
    ["DIGEST-MD5", "TCP", "ensemble", 2, "apache", 1],
  ] as const)("%s over %s: %s at step %i leads %s at step %i", async (...row) => {
    const [mechanism, carrier, leader, leaderStep, follower, followerStep] = row;
    const { group, launch } = await layOut();
    const tls = carrier === "TLS" ? tlsLines() : "";
    const noFeeds = "ensemble.maxFeeds=0\n";
    await launch(follower, 1, JAAS[mechanism](1), tls + noFeeds + saslSteps(followerStep));
    await launch(leader, 2, JAAS[mechanism](2), tls + saslSteps(leaderStep));
    await expectReplication(group);
    expect(await group.whenLed()).toBe(2);
    if (leader === "apache") await expectBackup(group, JAAS[mechanism](1));
  });

  test("a ZooKeeper observer logs in to a follower", async () => {
    const { group, launch } = await layOut([3]);
    const lines = `${saslSteps(3)}observerMasterPort=${(await findFreePorts(1))[0]!}\n`;
    for (const id of [1, 2]) await launch("ensemble", id, JAAS.Kerberos(id), lines);
    // With `_HOST`, ZooKeeper fails before the login to a follower. All servers have this key.
    const service = "quorum.auth.kerberos.servicePrincipal=zkquorum/127.0.0.1\n";
    await launch("apache", 3, JAAS.Kerberos(3), lines + service);
    await expectReplication(group, 3);
  });

  test("an observer with the lowest id joins during the first step", async () => {
    const { group, launch } = await layOut([1]);
    const tls = tlsLines();
    await launch("ensemble", 3, digestJaas(), tls);
    for (const id of [2, 1]) await launch("ensemble", id, digestJaas(), tls + saslSteps(1));
    await expectReplication(group);
  });

  test.each([
    ["wrong password", "DIGEST-MD5", () => digestJaas("guess"), 3],
    ["it did not authenticate", "DIGEST-MD5", digestJaas, 0],
    ["expected the host of server.2", "Kerberos", () => JAAS.Kerberos(1), 3],
  ] as const)("a server gets no vote: %s", async (reason, mechanism, jaas, step) => {
    const { group, launch } = await layOut();
    await launch("ensemble", 1, JAAS[mechanism](1), saslSteps(3));
    await launch("ensemble", 2, jaas(), saslSteps(step));
    await expect.poll(() => group.logText(1, "ensemble")).toContain(reason);
    for (const { id, ports } of group.members) {
      expect(await askServerMode("127.0.0.1", ports.client)).toBeUndefined();
      expect(group.logText(id, "ensemble")).not.toMatch(/s3cret|guess/u);
    }
  });
});
