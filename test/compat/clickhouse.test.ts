/**
 * Runs a real ClickHouse on an Ensemble server with `ensemble.clickhouse`. KeeperMap tables live in
 * the tree, and replicated tables are created and dropped there. As a Python module, ClickHouse has
 * no port for other replicas, so no replica becomes active; see `clickhouse-replicas.test.ts`.
 */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { installClickHouse, runClickHouse } from "./support/chdb.ts";
import { connectTo } from "../support/checks/mixed-use.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const checks = fileURLToPath(new URL("clickhouse/checks.py", import.meta.url));
const replicated = "engine=ReplicatedMergeTree";

/** Statements, each with its expected outcome: rows, or an error. */
const story: readonly (readonly [statement: string, outcome: unknown])[] = [
  ["create database d engine=Atomic", []],
  ["create table d.m (k String, v UInt32) engine=KeeperMap('/m', 1000) primary key k", []],
  ["insert into d.m select toString(number), number from numbers(500)", []],
  ["insert into d.m select toString(number), number + 1 from numbers(500)", []],
  ["select count(), sum(v) from d.m", [[500, 125_250]]],
  ["select v from d.m where k = '42'", [[43]]],
  ["select count() from d.m where k in ('1', '2', 'missing')", [[2]]],
  ["set keeper_map_strict_mode = 1", []],
  ["insert into d.m values ('7', 1)", "KEEPER_EXCEPTION"],
  ["alter table d.m update v = v * 10 where k = '1'", []],
  ["alter table d.m delete where k > '5'", []],
  ["select _version, v from d.m where k = '1'", [[2, 20]]],
  ["insert into d.m select toString(number + 1000), 0 from numbers(1000)", "LIMIT_EXCEEDED"],
  ["truncate table d.m", []],
  ["select count() from d.m", [[0]]],
  ["drop table d.m sync", []],
  // A write above `jute.maxbuffer` fails, but a read may be longer.
  ["create table d.l (k UInt64, v String) engine=KeeperMap('/l') primary key k", []],
  ["insert into d.l select number, repeat('x', 150) from numbers(20000)", "KEEPER_EXCEPTION"],
  ["insert into d.l select number, repeat('x', 150) from numbers(2000)", []],
  ["select count() from d.l where k in (select number from numbers(60000))", [[2000]]],
  ["drop table d.l sync", []],
  [
    "select name from system.zookeeper where path = '/keeper' order by name limit 1",
    [["api_version"]],
  ],
  ["select count() from system.zookeeper_info", [[1]]],
  ["select value from system.events where event = 'ZooKeeperInit'", [[1]]],
  ["select generateSerialID('s') from numbers(3)", [[0], [1], [2]]],
  [`create table d.r1 (a Int32) ${replicated}('/r', 'r1') order by a`, []],
  [`create table d.r2 (a Int32) ${replicated}('/r', 'r2') order by a`, []],
  [
    `create table d.r3 (a Int32, b Int32) ${replicated}('/r', 'r3') order by a`,
    "INCOMPATIBLE_COLUMNS",
  ],
  ["select distinct total_replicas from system.replicas", [[2]]],
  ["drop table d.r1 sync", []],
  ["drop table d.r2 sync", []],
];

await describeWithPeers("ClickHouse on our server", [installClickHouse], () => {
  let group: TestEnsemble;

  beforeAll(async () => {
    group = await layOutSteady(1, { "ensemble.clickhouse": true, extendedTypesEnabled: true });
    await group.start("ensemble");
  });

  afterAll(() => group.dispose());

  test("KeeperMap and replicated tables work, and dropping them deletes their nodes", async () => {
    const folder = join(group.folder, "clickhouse");
    await mkdir(folder);
    const input = story.map(([statement]) => statement).join("\n");
    const args = [String(group.member(1).ports.client), folder];
    const { stdout } = await runClickHouse(checks, args, input);
    const outcomes = stdout
      .trimEnd()
      .split("\n")
      .map((line): unknown => JSON.parse(line));
    expect(story.map(([statement], at) => [statement, outcomes[at]])).toEqual(story);
    const mntr = await askFourLetterWord("127.0.0.1", group.clientPort(1), "mntr");
    expect(mntr).toContain("zk_ensemble_large_requests_total\t1\n");
    expect(group.logText(1)).not.toContain("invalid request");
    const client = await connectTo(group, 1);
    expect(await client.exists("/r")).toBeNull();
    expect((await client.getChildren("/keeper_map")).children).toEqual([]);
    await client.close();
  });
});
