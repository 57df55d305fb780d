/** What the operator's pods report about a store, and what a user then reads in a status. */
import { cpSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { recordSuccession } from "../../src/backup/archive/succession.ts";
import { FolderStore } from "../../src/backup/index.ts";
import type { KubeObject } from "../../src/kube/index.ts";
import { findNewestOf } from "../../src/operator/backup/archive-lines.ts";
import { findRefusal } from "../../src/operator/backup/refused-restores.ts";
import { formatListing, parseListing } from "../../src/operator/backup/store-listing.ts";
import { ArchivedHistory, START_MS } from "../backup/support/archived-history.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";

const HOUR_MS = 3_600_000;
const hostOf = (name: string, namespace: string): string =>
  `${name}-0.${name}-members.${namespace}.svc.cluster.local:2888`;

/** Returns a folder whose archive has an ensemble before and after a restore, and another one. */
async function layOut(): Promise<{ folder: string; newest: ArchivedHistory<FolderStore> }> {
  const folder = temporaryFolder();
  const store = new FolderStore(path.join(folder, "archive"));
  const write = async (name: string, hours: number, member: string) => {
    const history = new ArchivedHistory(store, name);
    history.skewMs = hours * HOUR_MS;
    history.origin = { historyId: null, members: [member] };
    for (let count = 1; count <= 5; count++) {
      history.create(`/n${count}`, count);
      if (count === 1) await history.addBase();
      else await history.addSegment(count, count);
    }
    return history;
  };
  await write("plain", 5, "zk1:2888");
  await write("before", 0, hostOf("zk-1", "shop"));
  await recordSuccession(store, "after", { earlier: ["before"] }, START_MS + HOUR_MS);
  return { folder, newest: await write("after", 1, hostOf("zk-1", "shop")) };
}

function offer(folder: string, ...options: string[]): CommandRun {
  const fixed = ["--token", "t", "--port", "0", "--report", "report", "--namespace", "shop"];
  return new CommandRun(folder, "backup", "offer", "archive", ".", ...fixed, ...options);
}

/** Runs the pod of a restore, and returns the lines of the restore's message. */
async function refusalOf(folder: string, spec: Record<string, string>): Promise<string[]> {
  const { archive = null, ...moment } = spec;
  const options = Object.entries(moment).flatMap(([name, value]) => [`--${name}`, value]);
  const run = offer(folder, ...options, ...(archive === null ? [] : ["--ensemble", archive]));
  const exitCode = await run.exit;
  const terminated = { exitCode, message: readFileSync(path.join(folder, "report"), "utf8") };
  const metadata = { name: "undo", namespace: "shop" };
  const status = { containerStatuses: [{ name: "backup", lastState: { terminated } }] };
  const object = { metadata, spec } as unknown as KubeObject;
  const report = findRefusal(
    { object, store: { name: "offsite", spec: { recipients: [] } }, archive },
    { metadata, status } as unknown as KubeObject,
    0,
  );
  expect(report?.message).not.toContain("--");
  const lines = report?.message.replaceAll(/; [\d.]+ \w+/gu, "; SIZE").split("\n") ?? [];
  expect(lines.pop()).toContain("kubectl edit ensemblerestore/undo -n shop");
  return lines;
}

const BEFORE =
  "  before (shop/zk-1): 2026-12-01T00:01:00.000Z to 2026-12-01T00:05:00.000Z; SIZE, superseded";
const AFTER = "  after (shop/zk-1): 2026-12-01T01:01:00.000Z to 2026-12-01T01:05:00.000Z; SIZE";
const PLAIN = "  plain: 2026-12-01T05:01:00.000Z to 2026-12-01T05:05:00.000Z; SIZE";

test("a listing counts the latest histories of new Ensembles", async () => {
  const { folder } = await layOut();
  const options = ["--report", "report", "--namespace", "shop", "--new-ensembles", "fresh,zk-1"];
  expect(await new CommandRun(folder, "backup", "summary", "archive", ...options).exit).toBe(0);
  const listing = parseListing(readFileSync(path.join(folder, "report"), "utf8"));
  expect(listing?.latestCounts).toEqual([0, 1]);
});

test("a store is listed with namespaces, names and times", async () => {
  const { folder } = await layOut();
  const options = ["--report", "report", "--namespace", "shop"];
  expect(await new CommandRun(folder, "backup", "summary", "archive", ...options).exit).toBe(0);
  const { archives = [] } = parseListing(readFileSync(path.join(folder, "report"), "utf8")) ?? {};
  expect(archives.map(({ archive }) => archive)).toEqual(["after", "before", "plain"]);
  expect(archives[0]).toEqual({
    ...{ archive: "after", namespace: "shop", ensemble: "zk-1" },
    ...{ latest: true, sizeBytes: expect.toSatisfy((bytes: number) => bytes > 0) as number },
    ranges: [{ from: "2026-12-01T01:01:00.000Z", to: "2026-12-01T01:05:00.000Z" }],
  });
});

test("a listing of many histories fits into a termination message, with the nearest", () => {
  const histories = Array.from({ length: 200 }, (_, index) => ({
    name: `${index}`.padStart(36, "0"),
    members: [hostOf("zk", index === 7 ? "shop" : "other")],
    spans: [[START_MS, START_MS + index]] as const,
  }));
  const refusal = { archive: null, message: "€".repeat(5000) };
  for (const words of [undefined, refusal]) {
    const text = formatListing({ histories, warnings: ["€".repeat(5000)] }, "shop", words);
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(4096);
    const { archives = [], omitted = 0 } = parseListing(text) ?? {};
    expect([archives[0]?.namespace, archives.length + omitted]).toEqual(["shop", 200]);
  }
});

test("a restore that cannot choose lists the archives", async () => {
  const { folder } = await layOut();
  const choose = "Set spec.archive to one of these:";
  expect(await refusalOf(folder, {})).toEqual([
    `EnsembleBackupStore offsite has several archives. ${choose}`,
    ...[AFTER, BEFORE, PLAIN],
  ]);
  expect(await refusalOf(folder, { archive: "typo" })).toContain(
    `EnsembleBackupStore offsite has no archive typo. ${choose}`,
  );
  expect(await refusalOf(temporaryFolder(), {})).toEqual([
    "EnsembleBackupStore offsite has no archive: check its location",
  ]);
});

test("a moment that cannot be restored is refused with what to write instead", async () => {
  const { folder, newest } = await layOut();
  expect(await refusalOf(folder, { archive: "after", time: "2026-12-01T00:03:00Z" })).toEqual([
    expect.stringContaining("The archive begins at"),
    "For this time, set spec.archive to one of these:",
    BEFORE,
  ]);
  const [late] = await refusalOf(folder, { archive: "after", time: "2026-12-01T02:00:00Z" });
  expect(late).toContain("To restore that, use spec.zxid: '0x100000005'");
  const [, , third] = await newest.store.list("after/log");
  await newest.store.remove(third!.name);
  const [lost] = await refusalOf(folder, { archive: "after" });
  expect(lost).toMatch(/reached at least 0x100000005\. .* use spec.zxid: '0x100000003'/u);
});

test("a time that an archiver is about to reach is waited for", async () => {
  const { folder, newest } = await layOut();
  const timeMs = Date.now();
  const run = offer(folder, "--ensemble", "after", "--time", new Date(timeMs).toISOString());
  await run.match(/^The archive has not reached the recovery target yet/mu);
  newest.skewMs += timeMs - newest.timeMs;
  newest.create("/later", 6);
  await newest.addSegment(6, 6);
  await run.match(/^Offering \d+ nodes of after/mu);
  expect(existsSync(path.join(folder, "report"))).toBe(false);
});

test("a new Ensemble gets the newest archive of its name, or learns that there is none", async () => {
  const { folder } = await layOut();
  await offer(folder, "--newest-of", "zk-1").match(/^Offering \d+ nodes of after/mu);
  const time = "2026-12-01T00:03:00Z";
  expect(await refusalOf(folder, { "newest-of": "zk-1", time })).toEqual([
    expect.stringContaining("set spec.archive, and spec.supersedes to [after]"),
    ...[AFTER, BEFORE, PLAIN],
  ]);
  const rollback = ["--time", time, "--ensemble", "before", "--supersedes", "after"];
  await offer(folder, "--newest-of", "zk-1", ...rollback).match(/^Offering \d+ nodes of before/mu);
  await offer(folder, "--newest-of", "zk", "--own-only").exit;
  const listing = parseListing(readFileSync(path.join(folder, "report"), "utf8"));
  expect(listing?.refusal?.message).toBe("The store has no archive of shop/zk");
});

/** Starts the pod of a bootstrap. Returns how the operator and a member ask it. */
async function bootstrap(folder: string, ...options: string[]) {
  const run = offer(folder, "--own-only", "--allow-empty", "--newest-of", ...options);
  const port = /port (\d+)/u.exec(String(await run.match(/^Offering .* port \d+/mu)))![1];
  const get = (at: string, headers = {}) => fetch(`http://127.0.0.1:${port}${at}`, { headers });
  const observe = async (recorded = "none") =>
    (await get("/t/", { "ensemble-recorded": recorded })).json() as Promise<{ checksum: string }>;
  return { run, observe, ask: async (at = "/t/") => (await get(at)).status };
}

test("a member that asks gets the archive's end at that time, once the operator knows it", async () => {
  const { folder, newest } = await layOut();
  const { observe, ask } = await bootstrap(folder, "zk-1");
  const grow = async (count: number) => {
    newest.create(`/later${count}`, count);
    await newest.addSegment(count, count);
  };
  await grow(6);
  expect(await observe()).toMatchObject({ zxid: "0x100000005", isConfirmed: false });
  expect(await ask()).toBe(503);
  const confirmed = { zxid: "0x100000006", ends: { after: "0x100000006" }, isConfirmed: true };
  await expect.poll(observe).toMatchObject(confirmed);
  await grow(7);
  expect(await observe((await observe()).checksum)).toMatchObject(confirmed);
  expect([await ask(), await ask("/empty")]).toEqual([200, 503]);
});

test("an offer that requires TLS gives no data without it, and needs all its options", async () => {
  const { folder } = await layOut();
  const tls = ["--tls-cert", "key.pem", "--tls-ca", "ca.pem", "--tls-only"];
  const { observe, ask } = await bootstrap(folder, "zk-1", "--members", "localhost", ...tls);
  expect(await ask()).toBe(403);
  expect(await observe()).toMatchObject({ isConfirmed: false });
  await offer(folder, ...tls).match(/Expected --members, --tls-cert and --tls-ca/u);
});

test("the verdict that a store is empty holds only until it has an archive", async () => {
  const [{ folder: source }, folder] = [await layOut(), temporaryFolder()];
  mkdirSync(path.join(folder, "archive"));
  const [empty, late] = [await bootstrap(folder, "zk-1"), await bootstrap(folder, "zk-1")];
  await expect.poll(() => empty.ask("/empty")).toBe(200);
  cpSync(source, folder, { recursive: true });
  expect(await late.ask("/empty")).toBe(503);
  await expect.poll(late.observe).toMatchObject({ archive: "after", isConfirmed: true });
  expect(await late.ask("/empty")).toBe(503);
});

test("a second line that appears before a member asks makes the bootstrap ask", async () => {
  const { folder, newest } = await layOut();
  const { run, ask } = await bootstrap(folder, "zk-1");
  const rival = new ArchivedHistory(newest.store, "rival");
  rival.origin = newest.origin;
  rival.skewMs = newest.skewMs;
  await rival.addBase();
  expect(await ask()).toBe(503);
  expect(await run.exit).not.toBe(0);
  expect(readFileSync(path.join(folder, "report"), "utf8")).toContain("2 separate lines");
});

test("an unreadable, corrupt or anonymous archive never counts as none", () => {
  const old = { name: "old", members: [hostOf("zk", "shop")], spans: [[0, 1]] as const, endMs: 1 };
  const find = (other: object, warnings: string[] = []) =>
    findNewestOf(
      "shop/zk",
      { histories: [old, { ...old, name: "new", endMs: 2, ...other }], warnings },
      { kind: "latest" },
    );
  expect(() => find({}, ["HTTP 503"])).toThrow("HTTP 503");
  expect(() => find({ spans: [] })).toThrow("[new, old]");
  expect(find({ spans: [], begin: { zxid: 1n, timeMs: 2 }, succession: { old: 2 } })).toBe("new");
  expect(find({ members: [] })).toBeUndefined();
  expect(find({ members: [hostOf("zk", "staging")] })).toBe("old");
});

test.each(["new", "new=", "new=../old"])("--continues %s is a usage error", async (value) => {
  const run = new CommandRun(
    temporaryFolder(),
    "backup",
    "create",
    "archive",
    "--continues",
    value,
  );
  await run.match(/expected names of histories/u);
  expect(await run.exit).toBe(2);
});
