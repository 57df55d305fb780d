/** Tenants through a failover, and then on ZooKeeper, which knows no tenants. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Perms, connect, type ZkError } from "../../src/index.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

type Work = (client: Awaited<ReturnType<typeof connect>>) => Promise<unknown>;

const KAFKA = "kafka.path=/kafka\nkafka.password=one\nkafka.znodes=3\n";
const HOUSE = "house.path=/house\nhouse.password=two\n";
const PREFIX = "org.apache.zookeeper.server.auth";

test("ZooKeeper serves the tenants' data after a rollback", async () => {
  const [tenants, jaas] = ["tenants", "jaas"].map((name) => join(temporaryFolder(), name));
  writeFileSync(tenants, KAFKA + HOUSE);
  const jvmFlags: string[] = [];
  const group = await TestEnsemble.start(3, { "ensemble.tenants.file": tenants }, { jvmFlags });
  onTestFinished(() => group.dispose());
  const attempt = async (options: object, work: Work) => {
    await using client = await connect(group.connectString(), options);
    return await work(client).catch((error: unknown) => (error as ZkError).code);
  };
  const until = (options: object, work: Work) =>
    expect.poll(() => attempt(options, work), { timeout: DEADLINE_MS });
  const kafka = { sasl: { mechanism: "digest-md5", user: "kafka", password: "one" } };
  const house = { auth: [{ scheme: "digest", auth: "house:two" }] };
  const read =
    (path: string): Work =>
    async (client) =>
      (await client.getText(path)).text;
  await until(kafka, (client) => client.create("/kafka/a", "topic")).toBe("/kafka/a");
  await until(house, (client) => client.create("/house/a", "table")).toBe("/house/a");

  const leader = await group.whenLed();
  await group.kill(leader);
  await group.whenLed(group.ids.filter((id) => id !== leader));
  expect(await attempt(kafka, (client) => client.create("/kafka/b"))).toBe("/kafka/b");
  expect(await attempt(kafka, (client) => client.create("/kafka/c"))).toBe("quotaExceeded");
  await group.start("ensemble", leader);

  // ZooKeeper gives a digest login no other identity.
  writeFileSync(tenants, `${KAFKA}${HOUSE}house.acl=Open\n`);
  for (const id of group.ids) process.kill(group.process(id).pid, "SIGHUP");
  const ofLogin = [{ perms: Perms.all, id: { scheme: "auth", id: "" } }];
  await until(house, async (client) => {
    for (const path of ["/house", "/house/a"]) await client.setAcl(path, ofLogin);
    return (await client.getAcl("/house")).acl.some(({ id }) => id.scheme === "digest");
  }).toBe(true);
  await group.stop();
  writeFileSync(jaas, `Server { ${PREFIX}.DigestLoginModule required user_kafka="one"; };`);
  for (const { zooCfgPath } of group.members) {
    const provider = `authProvider.1=${PREFIX}.SASLAuthenticationProvider`;
    writeFileSync(
      zooCfgPath,
      readFileSync(zooCfgPath, "utf8").replace(/ensemble\.tenants.*/u, provider),
    );
  }
  jvmFlags.push(`-Djava.security.auth.login.config=${jaas}`);
  // In FIPS mode, its default, ZooKeeper refuses DIGEST-MD5.
  jvmFlags.push("-Dzookeeper.fips-mode=false");
  await group.start("apache");
  expect(await attempt(kafka, read("/kafka/a"))).toBe("topic");
  expect(await attempt(house, read("/house/a"))).toBe("table");
  expect(await attempt(house, read("/kafka/a"))).toBe("noAuth");
  expect(await attempt(kafka, read("/house/a"))).toBe("noAuth");
});
