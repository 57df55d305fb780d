/** The manual's commands on the machines of machines.md, with their defaults. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { eventually } from "../../support/eventually.ts";
import { SERVERS, Site } from "./machines.ts";

const site = new Site();
const { zk1, zk2, zk3 } = site;
const has = (machine: typeof zk1, log: string, pattern: RegExp) =>
  eventually(`${log} has ${pattern}`, () => pattern.test(machine.read(log)));

beforeAll(async () => {
  await site.boot();
  await site.start();
  await zk1.must("ensemble shell create /app one");
  zk1.background("ensemble backup archive backups --health-port 8090", "archiver.log");
  const isReady = async () =>
    (await zk1.run("curl --fail --silent 127.0.0.1:8090/readyz")).code === 0;
  await eventually("the archiver is ready", isReady, DEADLINE_MS, 500);
});

afterAll(() => site[Symbol.asyncDispose]());

test("no tool warns of the page's settings, or of the archiver", async () => {
  const status = await zk1.must(`ensemble status -s ${SERVERS} --archiver 127.0.0.1:8090`);
  expect(status).toMatch(/^WELL.*tolerates 1 failure\n.*Next: nothing to do\n$/su);
  // The data of these machines is in memory. There, a slow sync only shows a busy processor.
  expect(await zk1.must("ensemble doctor zoo.cfg --skip data-in-tmp,disk-slow")).toMatch(
    /^0 errors, 0 warnings/mu,
  );
  expect(zk1.read("server.log")).not.toMatch(/Refusing a server|non-member server/u);
});

test.each([["localhost:2181"], ["zk1:2181"], [SERVERS]])(
  "a lock's holder is found and ended with -s %s",
  async (servers) => {
    const holder = zk1.background("ensemble lock /locks/report -- sleep 600", "lock.log");
    let id: string | undefined;
    const isListed = async (): Promise<boolean> => {
      const { text } = await zk1.run(`ensemble sessions -s ${servers} /locks/report`);
      return (id = /0x[0-9a-f]{12,}/u.exec(text)?.[0]) !== undefined;
    };
    await eventually("the holder is listed", isListed, DEADLINE_MS, 1000);
    await zk1.must(`ensemble end-session -s ${servers} ${id}`);
    await eventually("the holder has ended", () => holder.exitCode !== null);
  },
);

test("top shows paths, errors and short sessions", async () => {
  // Reports hide the names below a znode that the caller cannot list.
  await zk1.must("ensemble shell create /shop '' digest:shop:x:cdrwa,world:anyone:r");
  zk1.write(
    "loop.mjs",
    `import { connect } from "${process.cwd()}/src/index.ts";
    for (let count = 0; count < 10_000; count++) {
      const client = await connect("zk1:2181", { followMembers: false });
      await client.create("/shop/orders/a").catch(() => client.create("/shop/a")).catch(() => {});
      await client.close();
    }`,
  );
  const loop = zk1.background(`${process.execPath} loop.mjs`, "loop.log");
  let text = "";
  const isShown = async () =>
    /noAuth +\/shop\/a$/mu.test((text = await zk1.must("ensemble top -s zk1:2181 --once")));
  await eventually("top shows the errors", isShown);
  loop.kill();
  expect(text).toMatch(/noNode +\/shop\/orders\/a$/mu);
  expect(text.match(/ no\w+ +10\.77\.1\.2 +short /gu)).toHaveLength(1);
  await zk1.must("ensemble shell delete /shop");
});

test("the lead is handed over on the leader's machine; elsewhere the error says where", async () => {
  expect((await zk2.run("ensemble transfer-leader --to 3")).text).toMatch(
    /zk1:8080.* on its machine/su,
  );
  await zk1.must("ensemble transfer-leader -s zk1:2181 --admin-port 8080 --to 3");
  await zk3.must(`ensemble transfer-leader -s ${SERVERS} --to 1`);
  expect(await site.leader()).toBe(zk1);
});

test("rebalance moves clients from the machine that it runs on", async () => {
  zk2.write(
    "clients.mjs",
    `import { connect } from "${process.cwd()}/src/index.ts";
    await Promise.all(Array.from({ length: 15 }, () => connect("${SERVERS}")));
    console.log("connected");`,
  );
  await site.filter("ip saddr 10.77.2.2 tcp dport 2181 reject with tcp reset");
  const clients = zk2.background(`${process.execPath} clients.mjs`, "clients.log");
  await has(zk2, "clients.log", /connected/u);
  await site.filter();
  const elsewhere = await zk1.run(`ensemble rebalance -s ${SERVERS}`);
  expect(elsewhere.text).toMatch(/zk2:8080.* on its machine/su);
  const there = await zk2.run(`ensemble rebalance -s ${SERVERS}`);
  clients.kill();
  expect(there.text).toMatch(/^2 .* 15 +10 +\d\b/mu);
});

test("the commands for data, backups and files work", async () => {
  const lines = [
    "shell set /app two",
    "export /app > app.json",
    "import app.json --only-missing",
    "mirror start zk1:2181/app zk2:2181/mirrored --once",
    "run-once /jobs/a -- true",
    "backup create copies",
    "backup list copies",
    "backup verify copies",
    "backup drill copies",
    "restore copies restored",
    "inspect summary restored/version-2/snapshot.*",
    "inspect verify data",
    "blame data /shop",
    `runbook EnsembleHasNoLeader -s ${SERVERS}`,
  ];
  const failures: string[] = [];
  for (const line of lines) {
    const { code, text } = await zk2.run(`ensemble ${line}`);
    if (code !== 0) failures.push(`${line}: ${text}`);
  }
  expect(failures).toEqual([]);
  expect(await zk3.must("echo 'sync /\nget /mirrored' | ensemble shell")).toMatch(/^two$/mu);
});
