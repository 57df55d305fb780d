/** The round trips of the commands and calls that walk a subtree, and what pipelining must keep. */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { EnsembleClient } from "../../src/client/index.ts";
import { Perms, openAcl, parentPath } from "../../src/wire/index.ts";
import { ShellRun } from "../cli/shell/support/run-shell.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { connect } from "../support/strict-client.ts";
import { RequestLink } from "./support/request-link.ts";

let ensemble: TestEnsemble;
let client: EnsembleClient;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(1);
  client = await connect(ensemble.connectString());
});

afterAll(async () => {
  await client.close();
  await ensemble.dispose();
});

const shell = (address: string, line: string) =>
  new ShellRun(["shell", "-s", address, ...line.split(" ")]).done;

const aclOf = (perms: number) => openAcl.map((entry) => ({ ...entry, perms }));

/** Creates a tree with `widths[n]` children for each znode of level n. Returns its paths. */
async function createTree(root: string, widths: readonly number[]): Promise<string[]> {
  const levels = [[root]];
  for (const width of widths) {
    const below = (parent: string) => Array.from({ length: width }, (_, n) => `${parent}/n${n}`);
    levels.push(levels.at(-1)!.flatMap(below));
  }
  const paths = levels.flat();
  for (let at = 0; at < paths.length; at += 1000) {
    await client.multi(paths.slice(at, at + 1000).map((path) => ({ type: "create", path })));
  }
  return paths;
}

/** As zkCli prints them: all children of a znode, and then what is below each. */
function inPrintedOrder(paths: readonly string[]): string[] {
  const children = Map.groupBy(paths.toSorted(), parentPath);
  const below = (parent: string): string[] => {
    const own = children.get(parent) ?? [];
    return [...own, ...own.flatMap(below)];
  };
  return [paths[0]!, ...below(paths[0]!)];
}

test.each([
  ["/topics", [300, 1, 4, 1]],
  ["/flat", [3000]],
])("ls -R and setAcl -R of %s take at most twice the round trips of find", async (root, widths) => {
  const paths = await createTree(root, widths);
  const link = await RequestLink.open(ensemble.clientPort(1));
  const measure = async (line: string) => {
    const before = link.roundTrips;
    const { exitCode, told, lines } = await shell(link.address, line);
    expect([exitCode, told]).toEqual([0, ""]);
    return { lines, roundTrips: link.roundTrips - before };
  };
  const found = await measure(`find ${root}`);
  const listed = await measure(`ls -R ${root}`);
  const changed = await measure(`--json setAcl -R ${root} world:anyone:rda`);
  expect(listed.lines).toEqual(inPrintedOrder(paths));
  expect(JSON.parse(changed.lines.join())).toEqual({ path: root, changed: 3001 });
  for (const { roundTrips } of [listed, changed]) {
    expect(roundTrips).toBeLessThanOrEqual(2 * found.roundTrips);
    // zkCli takes at least one for each znode.
    expect(roundTrips).toBeLessThanOrEqual(paths.length / 100);
  }
});

test("setAcl -R repairs a tree that cannot be listed, and goes on after a failure", async () => {
  const paths = await createTree("/closed", [3, 2]);
  for (const path of paths)
    await client.setAcl(path, aclOf(path === "/closed/n1" ? 0 : Perms.admin));
  const { exitCode, told } = await shell(
    ensemble.connectString(),
    "setAcl -R /closed world:anyone:cdrwa",
  );
  expect([exitCode, told]).toEqual([6, expect.stringMatching(/^[^\n]*'\/closed\/n1'[^\n]*\n$/u)]);
  for (const path of paths.filter((one) => !one.startsWith("/closed/n1"))) {
    expect((await client.getAcl(path)).acl, path).toEqual(openAcl);
  }
  expect((await shell(ensemble.connectString(), "setAcl -R /none world:anyone:r")).exitCode).toBe(
    3,
  );
});

test("setAcl -R reports each znode that refuses once", async () => {
  const [, ...children] = await createTree("/refusing", [3]);
  for (const path of children) await client.setAcl(path, aclOf(0));
  const { exitCode, told } = await shell(
    ensemble.connectString(),
    "setAcl -R /refusing world:anyone:r",
  );
  expect([exitCode, told.match(/\/refusing\/n\d/gu)]).toEqual([6, children]);
});

test("ls -R prints all that comes before a znode that it may not list", async () => {
  const paths = await createTree("/partly", [3, 2]);
  await client.setAcl("/partly/n1", aclOf(Perms.admin));
  const { exitCode, lines } = await shell(ensemble.connectString(), "ls -R /partly");
  expect([exitCode, lines]).toEqual([6, inPrintedOrder(paths).slice(0, 6)]);
});

test("the feed's snapshot and a deletion take a round trip for a batch of znodes", async () => {
  const { length } = await createTree("/wide", [60, 110]);
  const link = await RequestLink.open(ensemble.clientPort(1));
  await using linked = await connect(link.address);
  const reading = await link.roundTripsOf(async () => {
    const feed = linked.changes("/wide");
    expect((await feed.next()).value?.changes).toHaveLength(length);
    await feed.return();
  });
  const deleting = await link.roundTripsOf(() => linked.deleteSubtree("/wide"));
  expect(await client.exists("/wide")).toBeNull();
  for (const roundTrips of [reading, deleting]) expect(roundTrips).toBeLessThan(length / 150);
});
