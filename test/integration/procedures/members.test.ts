/** The procedures of docs/operate/members.md, as printed. */
import { expect, test } from "vitest";
import { CONFIG, DATA, Fleet, leaderLast, printed, restartInTurn, type Host } from "./hosts.ts";

const PAGE = "operate/members";
const OBSERVER = printed(PAGE, "observer");
/** The file with a server's `server.N` lines once `reconfig` is enabled. */
const DYNAMIC = `$(sed -n 's/^dynamicConfigFile=//p' ${CONFIG} | grep . || echo ${CONFIG})`;

async function enableReconfig(hosts: readonly Host[]): Promise<void> {
  const lines = await hosts[0]!.follow(PAGE, "super");
  for (const host of hosts) {
    await host.append(CONFIG, lines);
    await host.must(`sed -i '/^server\\./s/$/;2181/' ${CONFIG}`);
  }
  await restartInTurn(hosts);
}

async function prepare(fleet: Fleet, name: string, healthy: Host): Promise<Host> {
  const host = await fleet.add(name);
  await host.copyFrom(healthy, "/etc/zookeeper");
  // As after scp.
  await host.must("chown -R root /etc/zookeeper");
  return host;
}

test("a failed machine and a failed disk are replaced", async () => {
  const fleet = await Fleet.open();
  const [zk1, failed, zk3] = await fleet.deploy();
  await failed.must("systemctl kill --signal=KILL ensemble; ip link set eth0 down");
  const zk2 = await prepare(fleet, "zk2", zk1);
  await zk2.follow(PAGE, "replace");
  await zk1.whenWell(3);
  await zk2.expectData();

  // The quorum depends on the replacement while this disk is empty.
  await zk3.loseDisk();
  await zk3.followAs(3, PAGE, "replace");
  await zk1.whenWell(3);
  await zk3.expectData();
});

test("a server is added and removed with reconfig", async () => {
  const fleet = await Fleet.open();
  const hosts = await fleet.deploy();
  const [zk1] = hosts;
  await enableReconfig(hosts);
  const zk4 = await prepare(fleet, "zk4", zk1);
  await zk4.append(DYNAMIC, `\n${OBSERVER}`);
  await zk4.followAs(4, PAGE, "replace");
  expect(await zk1.follow(PAGE, "add")).toContain("server.4=zk4:2888:3888:participant;");
  await zk1.whenWell(4);
  await zk4.expectData();

  expect(await zk1.follow(PAGE, "remove")).not.toContain("server.4");
  await zk4.follow(PAGE, "retire");
  await zk1.whenWell(3);
});

test("a server is added and removed without reconfig", async () => {
  const fleet = await Fleet.open();
  const hosts = await fleet.deploy();
  const [zk1] = hosts;
  const zk4 = await prepare(fleet, "zk4", zk1);
  const all = [zk4, ...hosts];
  for (const host of all) await host.append(CONFIG, OBSERVER.replace(";2181", ""));
  await restartInTurn(hosts);
  await zk4.followAs(4, PAGE, "replace");
  expect(await zk4.role()).toBe("observer");
  for (const host of all) await host.must(`sed -i s/observer/participant/ ${CONFIG}`);
  await restartInTurn(all);
  await zk1.whenWell(4);
  await zk4.expectData();

  if ((await zk4.role()) !== "leader") {
    await (await leaderLast(hosts)).at(-1)!.must("ensemble transfer-leader --to 4");
  }
  await zk4.must("ensemble transfer-leader");
  for (const host of hosts) await host.must(`sed -i /^server.4=/d ${CONFIG}`);
  const order = await leaderLast(hosts);
  await restartInTurn(order.slice(0, -1));
  await zk4.follow(PAGE, "retire");
  await restartInTurn(order.slice(-1));
  await zk1.whenWell(3);
  await zk1.expectData();
});

test("a copy stays apart from its source, and all servers move to new addresses", async () => {
  const fleet = await Fleet.open();
  const hosts = await fleet.deploy();
  const [zk1, , zk3] = hosts;
  await enableReconfig(hosts);
  await zk3.must("systemctl stop ensemble");
  const copies = [await fleet.add("copy1"), await fleet.add("copy2"), await fleet.add("copy3")];
  for (const [index, copy] of copies.entries()) {
    await copy.copyFrom(zk3, "/etc/zookeeper", DATA);
    await copy.must(`echo ${index + 1} > ${DATA}/myid; sed -i s/=zk/=copy/ ${DYNAMIC}`);
  }
  for (const copy of copies) await copy.follow(PAGE, "forget");
  await copies[0]!.whenWell(3);
  await copies[0]!.expectData();
  await copies[0]!.must("ensemble shell set /app changed");
  await zk1.expectData();

  for (const host of [...copies, ...hosts]) await host.must("systemctl stop ensemble");
  for (const host of hosts) {
    await fleet.name(host, `moved${host.id}`);
    await host.must(`sed -i s/=zk/=moved/ ${DYNAMIC}`);
  }
  for (const host of hosts) await host.follow(PAGE, "forget");
  await zk1.whenWell(3);
  await zk3.expectData();
  expect(await zk1.must("ensemble shell config")).toMatch(/^(?:server\.\d=moved\d:.*\n){3}/u);
});
