/**
 * Receivers behind a slow link, while clients write several times the sender's queue limit. The
 * sender rolls and purges its log meanwhile.
 */
import { randomBytes } from "node:crypto";
import { readFile, rm, writeFile } from "node:fs/promises";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { registerStatus } from "../../src/cli/status/command.ts";
import { registerBackup } from "../../src/cli/backup/command.ts";
import { linesOf, runCommands } from "../cli/support/run-commands.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { SlowLink } from "./support/slow-link.ts";

const VALUE_BYTES = 50_000;

/** Starts servers with 20 MB of data. */
async function start(count: number) {
  const servers = await TestEnsemble.start(count, {
    "ensemble.learnerQueueMaxInKb": 1024,
    "autopurge.purgeInterval": 1,
    snapshotSizeFactor: -1,
    txnLogSizeLimitInKb: 1024,
    preAllocSize: 64,
    snapCount: 100,
    initLimit: 20,
    syncLimit: 20,
    "ensemble.election.timeout": 0,
  });
  onTestFinished(() => servers.dispose());
  const leader = count === 1 ? 1 : await servers.whenLed();
  const away = servers.ids.find((id) => id !== leader) ?? 0;
  if (count > 1) await servers.kill(away);
  const client = await connect(servers.connectString([leader]));
  onTestFinished(() => client.close());
  for (let n = 0; n < 400; n++) await client.create(`/n${n}`, randomBytes(VALUE_BYTES));
  // More transactions than the leader keeps in memory, so that it sends a snapshot.
  await Promise.all(Array.from({ length: 500 }, () => client.setData("/n0", "")));
  return { servers, leader, away, client };
}

type Setup = Awaited<ReturnType<typeof start>>;

/** Writes up to 1 MB/s until `work` ends. */
async function underWrites({ client }: Setup, work: Promise<unknown>): Promise<void> {
  const done = work.then(() => true);
  done.catch(() => undefined);
  for (let n = 0; !(await Promise.race([done, sleep(50, false)])); n++) {
    await client.setData(`/n${n % 400}`, randomBytes(VALUE_BYTES));
  }
}

async function throttle(port: number, bytesPerSecond: number): Promise<number> {
  const link = await SlowLink.open(port, bytesPerSecond);
  onTestFinished(() => link.close());
  return link.port;
}

async function replaceDisk({ servers, leader, away }: Setup, bytesPerSecond: number) {
  const { zooCfgPath, dataFolder } = servers.member(away);
  const { quorum } = servers.member(leader).ports;
  const port = await throttle(quorum, bytesPerSecond);
  await writeFile(
    zooCfgPath,
    (await readFile(zooCfgPath, "utf8")).replace(`:${quorum}:`, `:${port}:`),
  );
  await rm(path.join(dataFolder, "version-2"), { recursive: true });
  await servers.startServer(away);
}

test("a follower that is faster than the writes joins at the first attempt", async () => {
  const setup = await start(3);
  const { servers, leader, away, client } = setup;
  const before = servers.log(leader).length;
  await replaceDisk(setup, 3e6);
  await underWrites(setup, servers.whenServing([away]));
  const records = servers.log(leader).slice(before);
  expect(records.filter(({ message }) => message === "Looking for a leader again")).toEqual([]);
  expect(records.filter(({ method }) => method === "snap")).toHaveLength(1);
  expect(records.filter(({ message }) => message === "Dropping learner")).toEqual([]);
  await using joined = await connect(servers.connectString([away]));
  await joined.sync("/");
  for (let n = 0; n < 400; n++) {
    expect(await joined.exists(`/n${n}`)).toEqual(await client.exists(`/n${n}`));
  }
});

test("status gives both rates for a follower that is slower than the writes", async () => {
  const setup = await start(3);
  await replaceDisk(setup, 1e5);
  const words = ["status", "-s", setup.servers.connectString()];
  const status = async () => (await runCommands([registerStatus], words)).lines.join("\n");
  const expected = /too slow to sync.*It receives \S+ .B\/s, and clients write \S+ .B\/s/su;
  await underWrites(setup, expect.poll(status, { interval: 1000 }).toMatch(expected));
});

test("a base backup that is faster than the writes completes, and is restorable", async () => {
  const setup = await start(1);
  const archive = temporaryFolder();
  const server = `127.0.0.1:${await throttle(setup.servers.clientPort(1), 3e6)}`;
  await underWrites(setup, linesOf([registerBackup], ["backup", "create", archive, "-s", server]));
  const verified = await runCommands([registerBackup], ["backup", "verify", archive]);
  expect(verified).toMatchObject({ error: undefined, exitCode: 0 });
});
