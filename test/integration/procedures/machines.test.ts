/** The manual's procedures for backups, keys, a finished migration and quorum loss, as printed. */
import { expect, test } from "vitest";
import { ZOO_CFG } from "../on-call/machines.ts";
import { CONFIG, DATA, Fleet, printed, restartInTurn } from "./hosts.ts";

const CHECK = `sudo -u zookeeper /usr/local/bin/ensemble server --check ${CONFIG}`;
const BACKUPS = printed("operate/machines", "backups");

test("the archiver runs from its unit as the service user, and resumes after a restart", async () => {
  const [zk1] = await (await Fleet.open()).deploy();
  // The doctor's exit code depends on the machine that runs the test.
  const { text } = await zk1.run(printed("operate/machines", "verify"));
  expect(text).toMatch(/^WELL.*^\d+ errors?, /msu);
  await zk1.follow("operate/machines", "archiver");
  const verify = "systemd-analyze verify /etc/systemd/system/ensemble-archiver.service";
  expect(await zk1.must(verify)).not.toContain("ensemble-archiver.service");
  await zk1.until("curl --fail --silent 127.0.0.1:8090/readyz && echo is ready", /is ready/u);
  expect(await zk1.must(BACKUPS)).toMatch(/^f9b9a0db\S+: .* to /u);
  expect(await zk1.must("find /srv/backups/zookeeper ! -user zookeeper")).toBe("");

  await zk1.must("systemctl stop ensemble-archiver; ensemble shell set /app later");
  await zk1.must("systemctl start ensemble-archiver");
  await zk1.until("ensemble export /app --archive /srv/backups/zookeeper", /later/u);
});

test("the service user can read the key files, and nobody else", async () => {
  const zk1 = await (await Fleet.open()).add("zk1");
  await zk1.follow("security/session-keys", "create");
  await zk1.follow("security/encryption", "create");
  const files = ["/etc/zookeeper/session.keys", "/etc/ensemble/keys"];
  const keys = `ensemble.session.keyFile=${files[0]}\nensemble.encryption.keyFile=${files[1]}\n`;
  await zk1.append(CONFIG, ZOO_CFG + keys);
  expect(await zk1.follow("operate/machines", "myid")).toContain("server 1 of 3");
  expect(await zk1.must(`stat -c '%U %a' ${files.join(" ")}`)).toBe("zookeeper 600\n".repeat(2));
});

test("after a migration is finished, empty disks and other ids are refused", async () => {
  // ZooKeeper's file has none of Ensemble's keys, and perhaps no final newline.
  const migrated = ZOO_CFG.replaceAll(/^ensemble\..*\n/gmu, "").trimEnd();
  const hosts = await (await Fleet.open()).deploy(migrated);
  const [zk1, zk2, zk3] = hosts;
  await zk1.follow("operate/machines", "archiver");
  await zk1.until(BACKUPS, /^zookeeper: /mu);
  for (const host of hosts) await host.follow("operate/migration", "finish");
  await restartInTurn(hosts);
  expect(await zk1.whenWell(3)).toContain("Ensemble f9b9a0db ");
  await zk1.expectData();
  await zk1.until(BACKUPS, /^f9b9a0db\S+: /mu);

  for (const host of [zk2, zk3]) await host.loseDisk();
  for (const host of [zk2, zk3]) await host.followAs(host.id, "operate/members", "replace");
  await zk1.until("ensemble status -s zk1:2181,zk2:2181,zk3:2181", /too few disks/u);
  await zk1.must(`sed -i s/id=f9b9/id=0000/ ${CONFIG}`);
  expect((await zk1.run(CHECK)).text).toContain("is it the right disk?");
});

test.each([false, true])("a quorum is rebuilt from one survivor; reconfig: %s", async (isOn) => {
  const page = "operate/quorum-loss";
  const config = `${ZOO_CFG}\nreconfigEnabled=${isOn}\n`;
  const hosts = await (await Fleet.open()).deploy(config);
  const [zk1, zk2, zk3] = hosts;
  await zk3.expectData();
  await zk1.loseDisk();
  await zk1.must(`echo 1 | sudo -u zookeeper tee ${DATA}/myid`);
  // Server 2 keeps its data, so that it has to rejoin.
  for (const host of [zk2, zk3]) await host.must("systemctl stop ensemble");
  expect(await zk3.run(printed(page, "inspect"))).toMatchObject({
    code: 1,
    text: expect.stringContaining("lastZxid: 0x"),
  });
  const lines = (await zk3.follow(page, "recover")).match(/^server\.\d=.*\n/gmu)!;
  for (const host of [zk1, zk2]) {
    await host.must(`sed -i '/^server\\./d; /^dynamicConfigFile/d' ${CONFIG}`);
    await host.append(CONFIG, `${lines.join("")}standaloneEnabled=false\n`);
  }
  await zk2.follow(page, "rejoin");
  for (const host of [zk1, zk2]) {
    await host.must("systemctl start ensemble");
    expect(await host.role()).toBe("observer");
  }

  for (const host of hosts) {
    await host.must(`systemctl stop ensemble; : > ${CONFIG}`);
    await host.append(CONFIG, config);
  }
  for (const host of hosts)
    await (isOn ? host.follow("operate/members", "forget") : host.must("systemctl start ensemble"));
  await zk1.whenWell(3);
  expect(await zk1.must("ensemble shell config")).not.toContain("observer");
  await zk1.expectData();
});
