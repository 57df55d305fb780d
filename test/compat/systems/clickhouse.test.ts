/** Two ClickHouse 25.8 servers on three Ensemble servers, with the procedures of the manual. */
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { fillMemory } from "../../integration/support/fill-memory.ts";
import { startStock } from "../../support/ensemble/presets.ts";
import { ENTRY_POINT } from "../../support/entry-point.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { installReplicas, layOutReplicas, type Replica } from "../clickhouse/replicas.ts";
import { describeWithPeers } from "../support/real-peers.ts";
import { installS3Server, startS3Server } from "../support/s3-server.ts";
import { during, killLeader, makeLeader, restartAll } from "./faults.ts";
import { TEST_MS, setStage } from "./support.ts";

const PAGE = readFileSync("docs/develop/systems/clickhouse.md", "utf8");
const PATIENT = { interval: 500 };
const REPLICATED = "engine=ReplicatedMergeTree order by a";

/** Returns the first code block of a language in a section of the page. */
function blockOf(heading: string, language: string): string {
  const section = PAGE.split(/^#+ /mu).find((one) => one.startsWith(heading))!;
  return new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, "su").exec(section)![1];
}

const queriesOf = (heading: string): string[] => blockOf(heading, "sql").split(";").slice(0, -1);

/** Runs commands in which `ensemble` is this checkout. */
function shell(cwd: string, script: string, env = {}, allowFailure = false) {
  const ensemble = `ensemble() { "${process.execPath}" "${ENTRY_POINT}" "$@"; }`;
  return runCommand("bash", ["-c", `${ensemble}\n${script}`], { cwd, env, allowFailure });
}

async function setUp(hasFeatures: boolean) {
  const config = { "ensemble.memoryLimitInMb": 256, "ensemble.clickhouse": hasFeatures };
  const stage = await setStage("clickhouse", config);
  const { ensemble, folder } = stage;
  const { endpoint, server } = await startS3Server(folder, "files");
  onTestFinished(() => server.kill());
  const both = await layOutReplicas(folder);
  const [one, two] = both;
  for (const replica of both) onTestFinished(() => replica.kill());
  const start = async (group = ensemble) => {
    const ports = group.ids.map((id) => group.clientPort(id));
    await Promise.all([one.start(ports), two.start([...ports.slice(1), ports[0]])]);
  };
  await start();
  for (const replica of both) stage.showOnFailure(replica.logPath);

  const s3 = (name: string) => `'${endpoint}/files/${name}', 'key', 'secret', 'CSV'`;
  const queue = "mode='unordered', keeper_path='/clickhouse/queue', polling_max_timeout_ms=1000";
  for (const statement of [
    `create table t on cluster both (a UInt32) ${REPLICATED}`,
    "create database d on cluster both engine=Replicated('/clickhouse/databases/{shard}/d', '{shard}', '{replica}')",
    `create table d.t (a UInt32) ${REPLICATED}`,
    "create table m on cluster both (a UInt32, v UInt8) engine=KeeperMap('/m') primary key a",
    `create table q on cluster both (a UInt32) engine=S3Queue(${s3("*")}) settings ${queue}`,
    `create table loaded on cluster both (a UInt32) ${REPLICATED}`,
    "create materialized view load on cluster both to loaded as select a from q",
  ])
    await one.query(statement);

  let count = 0;
  let alters = 0;
  const expectOfBoth = (statement: string, rows: string) =>
    expect
      .poll(() => Promise.all(both.map((replica) => replica.query(statement))), PATIENT)
      .toEqual([rows, rows]);
  const sums = () => `${count}\t${(count * (count + 1)) / 2}`;
  /** Writes the next number to each engine. No statement may fail. */
  const job = async () => {
    const replica = both[++count % 2];
    for (const table of ["t", "d.t", "m"])
      await replica.query(`insert into ${table} (a) values (${count})`);
    await replica.query(`insert into function s3(${s3(`${count}.csv`)}) select ${count}`);
  };
  /** Changes the schemas, merges, and expects each number exactly once on both replicas. */
  const check = async () => {
    await expectOfBoth(
      "select max(is_readonly), min(active_replicas) from system.replicas",
      "0\t2",
    );
    await job();
    await one.query(`alter table t on cluster both add column c${++alters} UInt8 default 1`);
    await two.query(`alter table d.t add column c${alters} UInt8 default 1`);
    await job();
    for (const table of ["t", "d.t", "m", "loaded"])
      await expectOfBoth(`select count(), sum(a) from ${table}`, sums());
    await two.query("optimize table t final");
    await expectOfBoth(
      "select count() from system.parts where table = 't' and active and database = 'default'",
      "1",
    );
    for (const table of ["t", "d.t"])
      await expectOfBoth(`select sum(c${alters}) from ${table}`, String(count));
  };
  const sessions = () => Promise.all(both.map((replica) => replica.countSessions()));
  const stop = async () => {
    for (const [at, query] of queriesOf("Stop ClickHouse").entries()) {
      const paths = await Promise.all(both.map((replica) => replica.query(query)));
      writeFileSync(`${folder}/${["tables", "databases"][at]}.txt`, paths.join("\n"));
    }
    await Promise.all(both.map((replica) => replica.stop()));
  };
  return { ...stage, stage, both, one, two, job, check, sessions, start, stop, expectOfBoth };
}

/** Runs the statements that the page's query prints. */
async function runGenerated(heading: string, replicas: readonly Replica[]): Promise<void> {
  for (const replica of replicas) {
    const statements = await replica.query(blockOf(heading, "sql"));
    for (const statement of statements.split("\n")) await replica.query(statement);
  }
}

await describeWithPeers("ClickHouse", [installReplicas, installS3Server], () => {
  describe.each([true, false])("with ensemble.clickhouse=%s", { timeout: TEST_MS }, (isOn) => {
    test("replicates through faults, a full memory and large reads", async () => {
      const { stage, ensemble, client, folder, one, two, ...rig } = await setUp(isOn);
      const { job, check, sessions } = rig;
      await check();
      // A repeated block counts once.
      for (const replica of [one, two])
        await replica.query("insert into t (a) settings insert_quorum=2 values (0)");
      await rig.expectOfBoth("select count() from t where a = 0", "1");
      await one.query("alter table t delete where a = 0");
      const first = await sessions();

      // Nothing that spares a replica's own server costs it its session.
      await makeLeader(stage, 3);
      await killLeader(stage, { job });
      await makeLeader(stage, 1);
      await during({ job }, async () => {
        await ensemble.pause(1);
        await Promise.all([sleep(3000), ensemble.whenLed([2, 3])]);
        ensemble.resume(1);
      });
      await check();
      const shed = { method: "POST", headers: { authorization: "ip" } };
      const body = JSON.stringify({ percentage: 100, keep_local_sessions: true });
      const url = `http://127.0.0.1:${ensemble.member(1).ports.admin}/commands/shed`;
      expect((await fetch(url, { ...shed, body })).status).toBe(200);
      await check();

      // The cleanup reads all blocks at once, and then deletes those beyond the window.
      const path =
        "select zookeeper_path from system.replicas where database='default' and table='t'";
      const blocks = `${await one.query(path)}/blocks`;
      const window = "replicated_deduplication_window=10000, max_cleanup_delay_period=2";
      await one.query(`alter table t modify setting ${window}, cleanup_delay_period=1`);
      const createMany = async (parent: string, count: number) => {
        for (let at = 0; at < count; at += 500) {
          const names = Array.from({ length: 500 }, (_, n) => String(at + n).padStart(19, "0"));
          const paths = names.map((name) => `${parent}/202701_${name}_${name}`);
          await client.multi(paths.map((one) => ({ type: "create", path: one, data: "" })));
        }
      };
      await createMany(blocks, 10_500);
      await one.query("system restart replica t");
      await expect
        .poll(async () => (await client.exists(blocks))?.numChildren, PATIENT)
        .toBe(10_000);
      await client.create("/many");
      await createMany("/many", 100_000);
      const listing = "select count(), max(dataLength) from system.zookeeper where path = '/many'";
      expect(await two.query(listing)).toBe("100000\t0");

      await client.create("/fill");
      for (const bytes of [500_000, 5000, 0])
        await fillMemory([client], "/fill", { data: Buffer.alloc(bytes), window: 10 });
      for (const table of ["t", "d.t", "m"]) {
        const rows = "select number + 1000000 from numbers(1000)";
        const insert = one.query(`insert into ${table} (a) ${rows}`);
        await expect(insert).rejects.toThrow("System error");
      }
      await client.deleteSubtree("/fill");
      await check();
      expect(await sessions()).toEqual(first);
      for (const id of ensemble.ids) expect(ensemble.logText(id)).not.toContain("jute.maxbuffer:");

      await makeLeader(stage, 1);
      await killLeader(stage, { job });
      await restartAll(stage, { job });
      await check();
      await shell(folder, `ensemble status -s ${ensemble.connectString()}`);
    });

    test("is repaired after a restore, and moves to another ensemble", async () => {
      const { ensemble, folder, both, one, two, check, start, stop, ...rig } = await setUp(isOn);
      const servers = ensemble.connectString();
      await check();
      await shell(folder, `ensemble backup create archive -s ${servers}`);
      // The backup lacks these rows, this column and this table.
      await one.query(`create table d.late (a UInt32) ${REPLICATED}`);
      await one.query("insert into d.late values (7)");
      await two.query("alter table t add column late UInt8 default 7");
      await two.query("insert into t (a) values (0)");
      await one.query("system sync replica t");
      await two.query("system sync replica d.late");
      await ensemble.stop();
      await stop();
      for (const { zooCfgPath } of ensemble.members)
        await shell(folder, `ensemble restore archive --into ${zooCfgPath}`);
      await ensemble.start("ensemble");
      await shell(folder, blockOf("After a restore", "sh"), { ENSEMBLE: servers }, true);
      await start();
      await runGenerated("After a restore", both);
      await runGenerated("Rebuild the metadata", both);
      await rig.expectOfBoth("select a, late from t where a = 0", "0\t7");
      await rig.expectOfBoth("select a from d.late", "7");
      await one.query("delete from t where a = 0");
      await check();

      // This ensemble stands in for ClickHouse Keeper.
      const next = await startStock("ensemble", 3, { "ensemble.clickhouse": isOn });
      onTestFinished(() => next.dispose());
      await stop();
      const addresses = { KEEPER: servers, ENSEMBLE: next.connectString() };
      const output = await shell(folder, blockOf("Move from ClickHouse Keeper", "sh"), addresses);
      expect(output.stderr).toContain(
        "warning: altered ClickHouse tables lose their schema version",
      );
      await ensemble.stop();
      await start(next);
      await runGenerated("Rebuild the metadata", both);
      await check();
      await rig.expectOfBoth("select a from d.late", "7");
    });
  });
});
