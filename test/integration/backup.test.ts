/**
 * Backups of a running ensemble and restores from them, from end to end: the commands as users run
 * them, real servers, and clients that stay connected.
 */
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { isHistoryFile } from "../../src/storage/index.ts";
import { FolderStore, findRanges, openArchive } from "../../src/backup/index.ts";
import { readTreeAt } from "../../src/backup/point-in-time/read-tree.ts";
import { seededRandom, randomInt } from "../../src/base/index.ts";
import type { EnsembleClient } from "../../src/client/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { eventually } from "../support/eventually.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { SLOW } from "../support/scale.ts";
import { connect } from "../support/strict-client.ts";
import { CommandRun } from "./support/command-run.ts";

const PAIRS = 50;

let folder: string;
let ensemble: TestEnsemble;

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), "ensemble-backup-"));
  const config = { "ensemble.joiners": "true", snapCount: 1000 };
  ensemble = await TestEnsemble.start(3, config);
});

afterAll(async () => {
  await ensemble.dispose();
  rmSync(folder, { recursive: true, force: true });
});

const run = (...args: string[]) =>
  runCommand(process.execPath, [ENTRY_POINT, ...args], { cwd: folder, allowFailure: true });

const follow = (name: string, archive: string, id = "900"): CommandRun =>
  new CommandRun(folder, "backup", name, archive, "-s", ensemble.connectString(), "--id", id);

const stop = async ({ child, exit }: CommandRun): Promise<void> => {
  child.kill("SIGINT");
  expect(await exit).toBe(0);
};

const connectToAll = (): Promise<EnsembleClient> => connect(ensemble.connectString());

/** Writes the same number to two nodes in one transaction, again and again, until `stop`. */
class PairWriter {
  /** The number that each pair has after a transaction, by zxid. */
  readonly history: { readonly zxid: bigint; readonly pair: number; readonly value: number }[] = [];
  #isStopped = false;
  #work: Promise<void> = Promise.resolve();

  async start(client: EnsembleClient, root: string): Promise<void> {
    await client.create(root, null);
    for (const side of ["l", "r"]) {
      for (let pair = 0; pair < PAIRS; pair++) await client.create(`${root}/${side}${pair}`, "-1");
    }
    this.#work = (async () => {
      for (let value = 0; !this.#isStopped; value++) {
        const pair = value % PAIRS;
        const data = String(value);
        const [left] = await client.multi([
          { type: "setData", path: `${root}/l${pair}`, data },
          { type: "setData", path: `${root}/r${pair}`, data },
        ]);
        const zxid = left?.type === "setData" ? left.stat.mzxid : 0n;
        this.history.push({ zxid, pair, value });
      }
    })();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#work;
  }

  /** Returns the values that all pairs had after `zxid`. */
  valuesAt(zxid: bigint): string[] {
    const values = Array.from({ length: PAIRS }, () => "-1");
    for (const entry of this.history) {
      if (entry.zxid <= zxid) values[entry.pair] = String(entry.value);
    }
    return values;
  }
}

test("every moment under writes is restored as it was", SLOW, async () => {
  const archive = path.join(folder, "moments");
  const client = await connectToAll();
  const writer = new PairWriter();
  await writer.start(client, "/pairs");
  const archiver = follow("archive", archive);
  await archiver.match(/^Archiving /mu);
  // More than a snapshot's worth of writes, however fast the machine is.
  const goal = writer.history.length + 1500;
  await eventually("enough is written", () => writer.history.length >= goal);
  await writer.stop();
  const last = writer.history.at(-1)!;
  const store = new FolderStore(archive);
  const [name = ""] = readdirSync(archive);
  await eventually("the last transaction is archived", async () => {
    const [range] = findRanges(await openArchive(store, name));
    return range !== undefined && range.to.zxid >= last.zxid;
  });
  await stop(archiver);
  await client.close();

  const opened = await openArchive(store, name);
  const first = opened.bases[0]!.exactFrom;
  const random = seededRandom(1);
  const known = writer.history.filter(({ zxid }) => zxid >= first);
  expect(known.length).toBeGreaterThan(100);
  for (let count = 0; count < 20; count++) {
    const { zxid } = known[randomInt(random, 0, known.length)]!;
    const target = { kind: "zxid", zxid } as const;
    const { tree } = await readTreeAt(store, name, target);
    for (const side of ["l", "r"]) {
      const values = Array.from({ length: PAIRS }, (_, pair) =>
        tree.getNode(`/pairs/${side}${pair}`)?.data?.toString(),
      );
      expect(values).toEqual(writer.valuesAt(zxid));
    }
  }
});

test("two archivers that are killed at random leave one chain without a gap", SLOW, async () => {
  const archive = path.join(folder, "race");
  const client = await connectToAll();
  const writer = new PairWriter();
  await writer.start(client, "/race");
  const base = follow("create", archive);
  expect(await base.exit).toBe(0);
  const store = new FolderStore(archive);
  const [name = ""] = readdirSync(archive);
  // On a slow machine, more archivers are killed before they have written a segment.
  const isShort = async () => (await openArchive(store, name)).segments.length <= 3;
  const random = seededRandom(2);
  const killOften = async (id: string): Promise<void> => {
    for (let round = 0; round < 3 || (round < 12 && (await isShort())); round++) {
      const archiver = follow("archive", archive, id);
      await archiver.match(/^Archiving /mu);
      await sleep(randomInt(random, 500, 2000));
      archiver.child.kill("SIGKILL");
      await archiver.exit;
    }
  };
  await Promise.all([killOften("900"), killOften("901")]);
  await writer.stop();
  await client.close();

  const opened = await openArchive(store, name);
  const { bases, segments } = opened;
  expect(bases).toHaveLength(1);
  expect(findRanges(opened)).toHaveLength(1);
  expect(segments.length).toBeGreaterThan(3);
  const verified = await run("backup", "verify", archive);
  expect(verified.stdout).toMatch(/: good\n$/u);
});

test("damage anywhere is found, and named", SLOW, async () => {
  const archive = path.join(folder, "damaged");
  expect(await follow("create", archive).exit).toBe(0);
  const random = seededRandom(3);
  const files = readdirSync(archive, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(".zst"))
    .map(({ parentPath, name }) => path.join(parentPath, name));
  expect(files.length).toBeGreaterThan(0);
  for (const file of files) {
    const whole = readFileSync(file);
    const bytes = Buffer.from(whole);
    const at = randomInt(random, 0, bytes.length);
    bytes[at] = bytes[at]! ^ 0x10;
    writeFileSync(file, bytes);
    const { exitCode, stderr } = await run("backup", "verify", archive);
    expect(stderr).toContain(path.basename(file));
    expect(exitCode).toBe(1);
    writeFileSync(file, whole);
  }
  expect((await run("backup", "verify", archive)).exitCode).toBe(0);
});

describe("a deletion is undone in place", () => {
  test("under a connected client, which goes on by itself with the restored data", async () => {
    const archive = path.join(folder, "undo");
    const client = await connectToAll();
    await client.create("/app", "v1");
    await client.create("/app/lock-", null, { mode: "ephemeralSequential" });
    const archiver = follow("archive", archive);
    await archiver.match(/^Archiving /mu);
    const kept = await client.create("/app/job-", "kept", { mode: "persistentSequential" });
    const lost = await client.create("/app/job-", "later", { mode: "persistentSequential" });
    const created = (await client.exists(lost))!.czxid;
    await client.delete(lost);
    await client.delete(kept);
    const isArchived = async (): Promise<boolean> => {
      const { stdout } = await run("backup", "list", archive, "--json");
      const to = /"to":\{"zxid":"(0x[0-9a-f]+)"/u.exec(stdout)?.[1] ?? "0x0";
      return BigInt(to) >= created + 2n;
    };
    await eventually("the deletions are archived", isArchived);
    await stop(archiver);

    const restored = path.join(folder, "restored");
    const done = await run("restore", archive, restored, "--before", formatHex(created));
    expect(done.stderr).toBe("");
    expect(done.stdout).toContain(`(${formatHex(created - 1n)})`);
    await ensemble.kill(ensemble.ids);
    await ensemble.wipe(ensemble.ids);
    for (const id of ensemble.ids) {
      const data = path.join(ensemble.member(id).dataFolder, "version-2");
      cpSync(path.join(restored, "version-2"), data, { recursive: true });
      await ensemble.startServer(id);
    }
    await ensemble.whenServing();

    // The session has ended with its ephemeral node. A new one sees the restored data.
    await expect(client.getData("/app")).rejects.toMatchObject({ code: "sessionExpired" });
    await client.close();
    const next = await connectToAll();
    expect((await next.getChildren("/app")).children).toEqual([path.posix.basename(kept)]);
    expect((await next.getData(kept)).data?.toString()).toBe("kept");
    // No sequence number is given out twice.
    const after = await next.create("/app/job-", null, { mode: "persistentSequential" });
    expect(after > lost, `${after} after ${lost}`).toBe(true);
    await next.close();
  });

  test("a folder with data is refused, and stays as it is", SLOW, async () => {
    const { dataFolder } = ensemble.member(1);
    // The running server writes its small files at any time.
    const history = () => readdirSync(path.join(dataFolder, "version-2")).filter(isHistoryFile);
    const before = history();
    const { exitCode, stderr } = await run("restore", path.join(folder, "undo"), dataFolder);
    expect(exitCode).toBe(1);
    expect(stderr).toContain("has data: move it aside first");
    expect(history()).toEqual(before);
    expect(existsSync(path.join(folder, "nothing"))).toBe(false);
  });
});

test("after a loss of archived transactions, the archive keeps both histories", SLOW, async () => {
  const archive = path.join(folder, "lost");
  const write = async (count: number): Promise<void> => {
    const client = await connectToAll();
    for (let number = 0; number < count; number++) {
      await client.create("/n-", null, { mode: "persistentSequential" });
    }
    await client.close();
  };
  const restart = async (): Promise<void> => {
    await ensemble.kill(ensemble.ids);
    await ensemble.wipe(ensemble.ids);
    for (const id of ensemble.ids) await ensemble.startServer(id);
    await ensemble.whenServing();
  };
  await restart();
  await write(50);
  expect(await follow("create", archive).exit).toBe(0);
  // The new ensemble begins in the same epoch, and has less.
  await restart();
  await write(5);
  const archiver = follow("archive", archive);
  await archiver.match(/^Cannot continue history 'zookeeper'\. The ensemble lacks the archived/mu);
  await archiver.match(/^Archiving zookeeper~2 from 0x/mu);
  await stop(archiver);
  const { stdout } = await run("backup", "verify", archive);
  expect(stdout).toMatch(/^zookeeper: .*: good\nzookeeper~2: .*: good\n$/u);
});

test("a base backup with --pin outlives a prune without a pin file", async () => {
  const create = (...flags: string[]) =>
    run("backup", "create", "pins", "-s", ensemble.connectString(), "--json", ...flags);
  const { zxid } = JSON.parse((await create("--pin")).stdout) as { zxid: string };
  await (await connectToAll()).close();
  await create();
  const isKept = async (...flags: string[]) => {
    await run("backup", "prune", "pins", "--keep-daily", "0", "--grace", "0s", ...flags);
    return (await run("backup", "list", "pins")).stdout.includes(`(${zxid})`);
  };
  for (const line of [`zookeper ${zxid}`, `zookeeper ${zxid}0`, `zookeeper ${zxid}`]) {
    writeFileSync(path.join(folder, "pin-list"), line);
    expect(await isKept("--pin-file", "pin-list"), line).toBe(true);
  }
  // A pipe can be read only once.
  execFileSync("mkfifo", [path.join(folder, "pin-pipe")]);
  const written = writeFile(path.join(folder, "pin-pipe"), `zookeeper ${zxid}\n`);
  expect(await isKept("--pin-file", "pin-pipe")).toBe(true);
  await written;
  expect([await isKept(), await isKept("--pin-file", "/dev/null")]).toEqual([true, false]);
});
