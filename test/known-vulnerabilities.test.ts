/**
 * Vulnerabilities and losses of data that ZooKeeper and similar systems have had. Each must be in
 * the title of a test, so that no such test is removed unnoticed.
 */
import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

const CVES = `2016-5017 2017-5637 2018-8012 2019-0201 2023-44981 2024-23944 2024-51504 2025-58457
  2026-24281 2026-24308`;

const ZOOKEEPER_BUGS = `1277 1622 2101 2164 2184 2325 2332 2355 2574 2623 2678 2845 2846 3023 3056
  3104 3109 3127 3145 3231 3306 3496 3531 3575 3642 3781 3829 3911 4074 4306 4352 4394 4643 4646
  4685 4712 4736 4743 4785 4787 4839 4846 4858 4925 4958 4986 5058 5094`;

const HOLES = [
  ...CVES.split(/\s+/u).map((number) => `CVE-${number}`),
  ...ZOOKEEPER_BUGS.split(/\s+/u).map((number) => `ZOOKEEPER-${number}`),
  ...["etcd#13766", "etcd#14370", "etcd#20418", "ClickHouse#112101", "ClickHouse#115457"],
  ...["opcode 20", "Zab in TLA+", "Jepsen"],
];

test("each known hole is in the title of a test", () => {
  const titles = globSync(`${import.meta.dirname}/*/**/*.test.ts`)
    .flatMap((file) => readFileSync(file, "utf8").match(/(?:test\(|\)\(|\[)\s*".*",/gu) ?? [])
    .join("\n")
    .replaceAll(/ZOOKEEPER-\d+(?:, \d+)+/gu, (list) => list.replaceAll(" ", " ZOOKEEPER-"));
  expect(HOLES.filter((hole) => !titles.includes(hole))).toEqual([]);
});
