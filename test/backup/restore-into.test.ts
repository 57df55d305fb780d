/** A restore into the folders of a server: its files, its epochs, and a kill at each step. */
import { once } from "node:events";
import {
  appendFileSync,
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { rollBackSwitch, switchFolders } from "../../src/backup/restore/switch-folders.ts";
import { formatHost } from "../../src/base/index.ts";
import { registerRestore } from "../../src/cli/index.ts";
import { Folder, checkDataFolders, nodeFiles, peekVolume } from "../../src/storage/index.ts";
import { clockEpoch, formatVolumeRecord, zxidEpoch } from "../../src/wire/index.ts";
import { linesOf } from "../cli/support/run-commands.ts";
import { idOf, writeKeys } from "../support/disk-keys.ts";
import { SECOND_LOOPBACK } from "../support/network/second-loopback.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { SLOW } from "../support/scale.ts";
import { BEGIN_MS, ServerHistory, runRestore, stateOf } from "./support/server-history.ts";

const [port = 0, ...peerPorts] = await findFreePorts(7);
const [, electionPort] = peerPorts;

/** Returns a server with 9 children of `/q`: voter 1 of three, or a standalone one. */
function layOut(isMember = true) {
  const server = new ServerHistory().add(9);
  server.roll();
  const cfg = join(server.folder, "zoo.cfg");
  const lines = [`dataDir=${server.data}`, `dataLogDir=${server.log}`, `clientPort=${port}`];
  lines.push("clientPortAddress=127.0.0.1", "initLimit=5", "syncLimit=2");
  for (const id of isMember ? [1, 2, 3] : []) {
    const host = id === 2 ? formatHost(SECOND_LOOPBACK) : "127.0.0.1";
    lines.push(`server.${id}=${host}:${peerPorts.slice(2 * id - 2, 2 * id).join(":")}`);
  }
  writeFileSync(cfg, `${lines.join("\n")}\n`);
  writeFileSync(join(server.data, "myid"), "1\n");
  const into = (source: string, ...flags: string[]) =>
    runRestore([source, "--into", cfg, ...flags]);
  /** Leaves the sign of a server that has served: the epoch of a leader. */
  const serve = () => {
    for (const name of ["acceptedEpoch", "currentEpoch"])
      writeFileSync(join(server.data, "version-2", name), "1025");
  };
  return { server, cfg, into, serve, state: () => stateOf(server.data, server.log) };
}

/** Returns the files and folders below a folder, without those of the lock. */
function contentOf(folder: string): Record<string, string> {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter(({ name }) => !name.startsWith("ensemble.lock.guard"))
    .map((entry) => {
      const file = join(entry.parentPath, entry.name);
      return [file.slice(folder.length), entry.isFile() ? readFileSync(file, "hex") : "folder"];
    });
  return Object.fromEntries(entries) as Record<string, string>;
}

function olderSource(): string[] {
  const source = new ServerHistory().add(2);
  source.roll();
  return [source.data, "--data-log-dir", source.log];
}

test("the former data is set aside, and the printed command brings it back", SLOW, async () => {
  const { server, cfg, into, serve, state } = layOut();
  const former = [server.data, server.log].map((each) => contentOf(join(each, "version-2")));
  const { aside, undo, warnings } = await into(server.data, "--zxid", "0x100000003");
  expect({ undo, warnings }).toEqual({
    undo: `ensemble restore ${aside} --into ${cfg}`,
    warnings: [],
  });
  const asides = [aside!, aside!.replace(server.data, server.log)];
  expect(asides.map((each) => contentOf(join(each, "version-2")))).toEqual(former);
  expect(await state()).toMatchObject({ childCount: 2, counter: 9, currentEpoch: 1024 });
  serve();
  expect((await into(aside!)).warnings).toEqual([]);
  expect(await state()).toMatchObject({ childCount: 9, counter: 9, currentEpoch: 2048 });
  expect((await runRestore([aside!, join(server.folder, "out")])).zxid).toBe("0x10000000a");
});

test.for([
  { by: "default", moment: [] },
  { by: "time", moment: ["--time", new Date(BEGIN_MS + 3000).toISOString()] },
  { by: "the next zxid", moment: ["--before", "0x100000004"] },
])("the other voters get the zxid of a moment that is chosen by $by", SLOW, async ({ moment }) => {
  const source = new ServerHistory().add(moment.length === 0 ? 2 : 5);
  source.roll();
  const from = [source.data, "--data-log-dir", source.log];
  const { cfg } = layOut();
  const lines = await linesOf([registerRestore], ["restore", ...from, ...moment, "--into", cfg]);
  const words = ["restore", ...from, "--zxid", "0x100000003", "--into", cfg];
  expect(lines.slice(2, 4)).toEqual([
    "Before you start any server, each other voter needs the same recovery target:",
    `  ensemble ${words.join(" ")}`,
  ]);
  source.add(2).roll();
  const other = layOut();
  await linesOf([registerRestore], words.with(-1, other.cfg));
  expect(await other.state()).toMatchObject({ childCount: 2 });
});

test("an undo sends the other voters to their own folders, also when it is repeated", async () => {
  const { server, cfg, into, serve } = layOut();
  const { aside } = await into(server.data, "--zxid", "0x100000003");
  serve();
  for (const run of ["first", "repeated"]) {
    const lines = await linesOf([registerRestore], ["restore", aside!, "--into", cfg]);
    expect(lines.slice(2, -1), run).toEqual([
      "Before you start any server, each other voter needs the undo command that its own restore printed",
    ]);
  }
});

test("a repeated or corrected restore has the same epochs, and the same way back", async () => {
  const { server, into, state } = layOut();
  const [source = "", ...flags] = olderSource();
  const first = await into(source, ...flags);
  const once = await state();
  expect((await into(source, ...flags)).undo).toBe(first.undo);
  expect(await state()).toEqual(once);
  expect(readdirSync(server.data).filter((name) => name.startsWith("before-"))).toHaveLength(1);
  expect((await into(source, ...flags, "--zxid", "0x100000002")).undo).toBe(first.undo);
  expect(await state()).toMatchObject({ counter: 9, currentEpoch: 1024, acceptedEpoch: 1024 });
});

test("the undo of restores that have not served puts each file back as it was", async () => {
  const { server, into } = layOut();
  const before = contentOf(server.folder);
  const [source = "", ...flags] = olderSource();
  await into(source, ...flags);
  const { aside } = await into(source, ...flags, "--zxid", "0x100000002");
  expect(await into(aside!)).toMatchObject({ isPutBack: true, zxid: "0x10000000a", undo: null });
  expect(contentOf(server.folder)).toEqual(before);
  await expect(into(aside!)).rejects.toThrow("no action is needed");
});

test("while another member serves, a terminal is asked, and a script needs --yes", async () => {
  const { server, cfg, into } = layOut();
  const before = contentOf(server.folder);
  let state = "Mode: follower\n";
  const other = createServer((socket) => socket.resume().end(state)).listen(port, SECOND_LOOPBACK);
  await once(other, "listening");
  onTestFinished(() => void other.close());
  const words = ["restore", server.data, "--zxid", "0x100000003", "--into", cfg];
  const answer = (text: string) => {
    const stdin = Object.assign(Readable.from([text]), { isTTY: true });
    return linesOf([registerRestore], words, { stdin });
  };
  await expect(answer("\n")).rejects.toThrow("Nothing was changed");
  await expect(into(server.data)).rejects.toMatchObject({
    code: "usage",
    message: expect.stringMatching(/in service: 2\. .* add --yes$/u),
  });
  expect(contentOf(server.folder)).toEqual(before);
  const advice = (await answer("y\n")).join("\n");
  expect(advice).toContain(`ensemble rejoin ${cfg}`);
  expect(advice).not.toContain("each other voter");
  const again = async (...flags: string[]) =>
    (await into(server.data, "--zxid", "0x100000003", ...flags)).warnings;
  expect(await again("--yes")).toEqual([
    expect.stringContaining("in service: 2. One lost disk needs no"),
  ]);
  state = "This ZooKeeper instance is not currently serving requests\n";
  await expect(again()).rejects.toThrow("are running, and may be in service: 2");
  state += "Volume: empty\n";
  expect(await again()).toEqual([]);
});

test("data of another ensemble needs consent", async () => {
  const { cfg, into, state } = layOut();
  const [source = "", ...flags] = olderSource();
  const volume = { ensembleId: "staging", isIdSettled: true, isIncomplete: false };
  writeFileSync(join(source, "version-2", "volume.json"), formatVolumeRecord(volume));
  appendFileSync(cfg, "ensemble.id=production\n");
  const before = await state();
  await expect(into(source, ...flags)).rejects.toThrow(/of 'staging', .* add --yes/u);
  expect(await state()).toEqual(before);
  const { warnings } = await into(source, ...flags, "--yes");
  expect(warnings).toEqual([expect.stringMatching(/of 'staging', .* ensemble.id=production/u)]);
});

test("a restore from the server's own files can be repeated, although it has moved them", async () => {
  const { server, into, state } = layOut();
  const first = await into(server.data, "--zxid", "0x100000003");
  const once = await state();
  expect(await into(server.data, "--zxid", "0x100000003")).toEqual(first);
  expect(await state()).toEqual(once);
});

test("an undo leaves room for numbers that only other voters know, once", async () => {
  const { server, into, state } = layOut();
  const { aside } = await into(server.data, "--zxid", "0x100000003");
  const restored = new ServerHistory().add(12);
  restored.roll();
  const undo = () => into(aside!, "--replaces", restored.log);
  await undo();
  const once = await state();
  expect(once).toMatchObject({ childCount: 9, counter: 100_012 });
  await undo();
  expect(await state()).toEqual(once);
});

test("without data, a standalone server and a voter take the clock's epoch", async () => {
  const [source = "", ...flags] = olderSource();
  const before = clockEpoch(Date.now())!;
  const alone = layOut(false);
  rmSync(join(alone.server.data, "version-2"), { recursive: true });
  rmSync(alone.server.log, { recursive: true });
  await alone.into(source, ...flags);
  expect(zxidEpoch((await alone.state()).lastZxid)).toBeGreaterThanOrEqual(before);
  const { server, into, state } = layOut();
  await into(source, ...flags);
  rmSync(join(server.data, "version-2"), { recursive: true });
  rmSync(server.log, { recursive: true });
  await expect(into(source, ...flags, "--zxid", "0x900000001")).rejects.toThrow("no transaction");
  expect([join(server.data, "version-2"), server.log].filter(existsSync)).toEqual([]);
  expect(await into(source, ...flags)).toMatchObject({ aside: null, undo: null, warnings: [] });
  expect((await state()).currentEpoch).toBe(1024);
  expect((await state()).acceptedEpoch).toBeGreaterThanOrEqual(before);
});

test("owner, modes, membership and identity stay, and damaged former data is a warning", async () => {
  const { server, into, state } = layOut();
  const home = join(server.data, "version-2");
  const volume = { ensembleId: "e-1", isIdSettled: true, isIncomplete: true, historyId: "h-1" };
  writeFileSync(join(home, "volume.json"), formatVolumeRecord(volume));
  writeFileSync(join(home, "activeConfig"), "version=7");
  writeFileSync(join(home, "snapshot.0"), "damaged");
  writeFileSync(join(home, "currentEpoch"), "damaged");
  chmodSync(join(home, "snapshot.0"), 0o644);
  chmodSync(home, 0o755);
  const uid = process.getuid?.() === 0 ? 65_534 : statSync(home).uid;
  chownSync(home, uid, statSync(home).gid);
  const [source = "", ...flags] = olderSource();
  const { aside, warnings } = await into(source, ...flags);
  expect(warnings).toEqual([
    expect.stringContaining("Invalid epoch"),
    expect.stringContaining("snapshot.0"),
  ]);
  expect(await state()).toMatchObject({ childCount: 2, counter: 9 });
  for (const name of readdirSync(home)) {
    expect(statSync(join(home, name)), name).toMatchObject({ uid, mode: 0o100640 });
  }
  expect(statSync(aside!).mode & 0o007).toBe(0);
  for (const each of [aside!, join(server.data, "ensemble.lock.guard")]) {
    expect(statSync(each).uid, each).toBe(uid);
  }
  expect(readFileSync(join(home, "activeConfig"), "utf8")).toBe("version=7");
  const origin = { cause: "restore", history: null, zxid: 0x100000003n, epoch: 1024 };
  const key = expect.any(String) as string;
  const branch = { isSettled: false, origin: { ...origin, key, replaces: ["h-1"] } };
  const kept = { ensembleId: "e-1", isIdSettled: true, isIncomplete: false };
  expect(await peekVolume({ dataDir: server.data })).toEqual({ ...kept, branch });
});

test("the disk keys of the configuration encrypt the new data, and read the former", async () => {
  const { server, cfg, into, serve } = layOut();
  const keyFile = writeKeys(join(server.folder, "keys"), 1);
  appendFileSync(cfg, `ensemble.encryption.keyFile=${keyFile}\n`);
  const first = await into(server.data, "--zxid", "0x100000003");
  await expect(stateOf(server.data, server.log)).rejects.toThrow(idOf(1));
  serve();
  const { aside, warnings } = await into(first.aside!);
  expect(warnings).toEqual([]);
  expect(await into(aside!)).toMatchObject({
    zxid: expect.stringMatching(/^0x400\w{8}$/u) as string,
  });
});

test("a running server, a bad source and a stop change nothing", async () => {
  const { server, cfg, into } = layOut();
  const before = contentOf(server.folder);
  const lock = await nodeFiles.lock(server.log);
  await expect(into(server.data)).rejects.toThrow("another server is running");
  await lock.release();
  const other = createServer().listen(electionPort, "127.0.0.1");
  await once(other, "listening");
  await expect(into(server.data)).rejects.toThrow(`Port ${electionPort} of ${cfg} is in use`);
  await once(other.close(), "close");
  await expect(into(server.data, "--zxid", "0x200000001")).rejects.toThrow("no transaction");
  const stopped = runRestore([server.data, "--into", cfg], { onStopSignal: (now) => now() });
  await expect(stopped).rejects.toThrow("Stopped");
  await expect(runRestore([server.data, "out", "--into", cfg])).rejects.toThrow("Expected either");
  expect(contentOf(server.folder)).toEqual(before);
});

/** Returns a file system that does nothing more from one of its changes on, as after a kill. */
function dyingAt(step: number) {
  const { promise: died, resolve } = Promise.withResolvers<true>();
  let left = step;
  const mortal =
    <Args extends unknown[]>(change: (...args: Args) => Promise<void>) =>
    (...args: Args): Promise<void> => {
      if (left-- > 0) return change(...args);
      resolve(true);
      return new Promise(() => undefined);
    };
  const files = {
    ...nodeFiles,
    rename: mortal((from: string, to: string) => nodeFiles.rename(from, to)),
    remove: mortal((file: string) => nodeFiles.remove(file)),
    syncFolder: mortal(() => Promise.resolve()),
  };
  return { files, died };
}

test(
  "after a kill at any step no server starts on a mix, and the next restore finishes",
  SLOW,
  async () => {
    let refusedCount = 0;
    for (let step = 0, isKilled = true; isKilled; step++) {
      const { server, into, state } = layOut();
      const before = contentOf(server.data);
      const draft = join(server.data, ".restoring-killed");
      mkdirSync(draft);
      for (const name of ["snapshot.40000000001", "currentEpoch"])
        writeFileSync(join(draft, name), "new");
      const foldersOn = (files: typeof nodeFiles) => ({
        data: new Folder(files, server.data),
        log: new Folder(files, server.log),
      });
      const { files, died } = dyingAt(step);
      const switching = switchFolders(
        foldersOn(files),
        new Folder(files, draft),
        "before-restore-1",
      );
      isKilled = await Promise.race([died, switching.then(() => false)]);
      const folders = { dataDir: server.data, dataLogDir: server.log };
      const refusal = await checkDataFolders(folders).then(() => null, String);
      if (refusal === null) {
        const isNew = readdirSync(draft).length === 0;
        if (isNew) expect(readdirSync(join(server.log, "version-2"))).toEqual([]);
        else expect(contentOf(server.data)).toMatchObject(before);
        continue;
      }
      refusedCount += 1;
      expect(refusal).toContain("a restore was interrupted");
      // The way back is killed too.
      const second = dyingAt(2 + (step % 9));
      await Promise.race([second.died, rollBackSwitch(foldersOn(second.files))]);
      const { aside } = await into(server.data, "--zxid", "0x100000003");
      expect(await state()).toMatchObject({ childCount: 2, counter: 9 });
      expect(await stateOf(aside!, aside!.replace(server.data, server.log))).toMatchObject({
        childCount: 9,
      });
      expect(readdirSync(server.data).filter((name) => /^\.|-1$/u.test(name))).toEqual([]);
    }
    expect(refusedCount).toBeGreaterThan(15);
  },
);
