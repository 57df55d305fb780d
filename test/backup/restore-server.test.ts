/** A restore from a server's files gives the moment that was asked for, or refuses. */
import {
  cpSync,
  existsSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerInspect, registerSubtree } from "../../src/cli/index.ts";
import { volumeFileOf } from "../../src/storage/index.ts";
import {
  ErrorCode,
  OpCode,
  formatVolumeRecord,
  makeZxid,
  openAcl,
  plainVolume,
} from "../../src/wire/index.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { BEGIN_MS, ServerHistory, runRestore, stateOf } from "./support/server-history.ts";

let count = 0;

async function restored(server: ServerHistory, ...flags: string[]) {
  const out = join(server.folder, `out-${count++}`);
  const result = await runRestore([server.data, out, "--data-log-dir", server.log, ...flags]);
  return { out, ...result, ...(await stateOf(out)) };
}

const at = (seconds: number): string[] => [
  "--time",
  new Date(BEGIN_MS + seconds * 1000).toISOString(),
];

function flip(file: string, place: number): void {
  const bytes = readFileSync(file);
  bytes[place]! ^= 1;
  writeFileSync(file, bytes);
}

/** Returns a server with three logs: up to 0x100000004, 0x100000008 and 0x10000000c. */
function threeLogs() {
  const server = new ServerHistory();
  return { server, logs: [server.add(3).roll(), server.add(4).roll(), server.add(4).roll()] };
}

test("a snapshot without any log is refused, unless the user means it", async () => {
  const { server } = threeLogs();
  server.snapshot();
  const run = (name: string, ...flags: string[]) =>
    runRestore([server.data, join(server.folder, name), ...flags]);
  await expect(run("a/b")).rejects.toThrow(/no transaction log.*--data-log-dir.*--snapshot-only/u);
  expect(existsSync(join(server.folder, "a"))).toBe(false);
  const meant = await run("meant", "--snapshot-only");
  expect(meant.time).toBe(new Date(server.timeMs).toISOString());
  expect(meant.warnings).toEqual([expect.stringContaining("No log has the time of 0x10000000c")]);
  const forced = await run("forced", "--force");
  expect(forced.warnings[0]).toMatch(/^Data may be missing or wrong: .* has no transaction log/u);
  expect(forced.remarks).toEqual(forced.warnings.map((warning) => `warning: ${warning}`));
  server.add(1).roll();
  await expect(restored(server, "--snapshot-only")).rejects.toThrow("omit --snapshot-only");
});

test("a restored folder is private, and opens as it is until a server has served from it", async () => {
  const { server } = threeLogs();
  const { out } = await restored(server);
  const home = join(out, "version-2");
  const all = [out, home, ...readdirSync(home).map((name) => join(home, name))];
  expect(all.map((each) => statSync(each).mode & 0o777)).toEqual([
    0o700, 0o700, 0o600, 0o600, 0o600, 0o600,
  ]);
  expect((await runRestore([out, `${out}-again`])).warnings).toEqual([]);
  writeFileSync(join(home, "currentEpoch"), String((await stateOf(out)).currentEpoch! + 1));
  await expect(runRestore([out, `${out}-served`])).rejects.toThrow("no transaction log");
});

test("a folder that the first versions restored opens, unless it is a server's", async () => {
  const server = new ServerHistory().add(2);
  const home = join(server.data, "version-2");
  rmSync(join(home, "snapshot.0"));
  server.tree.lastProcessedZxid = makeZxid(1001, 0);
  server.snapshot();
  for (const name of ["currentEpoch", "acceptedEpoch"]) writeFileSync(join(home, name), "1001");
  expect((await restored(server)).childCount).toBe(2);
  writeFileSync(join(server.data, "myid"), "1");
  await expect(restored(server)).rejects.toThrow("no transaction log");
});

test("logs that end before the snapshot, or before it is exact, are refused", async () => {
  const { server } = threeLogs();
  const fuzzy = server.add(2).snapshot(makeZxid(1, 12));
  await expect(restored(server)).rejects.toThrow("only with the transactions up to 0x10000000e");
  expect(await restored(server, "--zxid", "0x10000000c")).toMatchObject({
    childCount: 11,
    counter: 13,
  });
  rmSync(fuzzy);
  server.snapshot();
  await expect(restored(server)).rejects.toThrow("end before the snapshot of 0x10000000e does");
  expect((await restored(server, "--snapshot-only")).childCount).toBe(13);
});

const setAcl = { type: OpCode.setACL, path: "/q", acl: openAcl, version: 1 } as const;

test.each([
  ["a creation, as 0.4.0 stored it", true, (server: ServerHistory) => server.add(1)],
  ["a creation", false, (server: ServerHistory) => server.add(1)],
  ["an ACL change, as 0.4.0 stored it", true, (server: ServerHistory) => server.apply(setAcl)],
  ["an ACL change", false, (server: ServerHistory) => server.apply(setAcl)],
])("a leader's snapshot is exact only without %s", async (_, hasDigest, change) => {
  const { server, logs } = threeLogs();
  const start = server.zxid;
  const restore = () => restored(server, "--zxid", "0x10000000c");
  for (const file of [...logs, join(server.data, "version-2/snapshot.0")]) rmSync(file);
  server.snapshot(start, hasDigest ? start : 0n);
  change(server);
  server.roll();
  expect(await restore()).toMatchObject({ childCount: 11 });
  server.snapshot(start, hasDigest ? start : 0n);
  await expect(restore()).rejects.toThrow("only with the transactions up to 0x10000000d");
});

/** A member whose join was interrupted. Its snapshot has an ACL change that it has not logged. */
function interruptedJoin(hasDigest: boolean, hasLog: boolean) {
  const { server, logs } = threeLogs();
  const start = server.zxid;
  for (const file of [...logs, join(server.data, "version-2/snapshot.0")]) rmSync(file);
  writeFileSync(volumeFileOf(server.data), formatVolumeRecord(plainVolume));
  server.apply({ type: OpCode.createSession, timeoutMs: 4000 });
  if (hasLog) server.roll();
  server.apply(setAcl);
  server.snapshot(start, hasDigest ? start : 0n);
  return server;
}

test.each([true, false])("the next digest shows a fuzzy snapshot (0.4.0: %s)", async (isOld) => {
  const restoring = restored(interruptedJoin(isOld, true), "--zxid", "0x10000000c");
  await expect(restoring).rejects.toThrow("0x10000000d shows that the snapshot is fuzzy");
});

test.each([true, false])("a leader's snapshot alone is in doubt (0.4.0: %s)", async (isOld) => {
  const { data, folder } = interruptedJoin(isOld, false);
  const file = join(folder, "export.json");
  const words = ["export", "/q", "--archive", data, "--snapshot-only", "-o", file];
  const { remarks, error } = await runCommands([registerSubtree], words);
  expect(error).toBeUndefined();
  expect(remarks.join()).toContain("No log confirms the snapshot");
  expect(remarks.join()).not.toContain("--exact");
  expect(readFileSync(file, "utf8")).toMatch(/"consistent": ?false/u);
});

test("a gap before the next epoch is not taken for a fuzzy snapshot", async () => {
  const server = new ServerHistory();
  server.add(3).snapshot();
  rmSync(server.add(2).roll());
  server.beginEpoch(2).add(2).roll();
  expect(await restored(server, "--zxid", "0x100000004")).toMatchObject({ childCount: 3 });
});

test("inspect verify reports a gap after a leader's snapshot", async () => {
  const server = interruptedJoin(false, true);
  rmSync(server.add(2).roll());
  server.beginEpoch(2).add(2).roll();
  const words = ["inspect", "verify", server.data, server.log];
  expect(String((await runCommands([registerInspect], words)).error)).toContain("Digest mismatch");
});

test("inspect verify tells an interrupted join from corruption", async () => {
  const { data, log, zxid } = interruptedJoin(false, true);
  const verify = () => runCommands([registerInspect], ["inspect", "verify", data, log]);
  const { error, remarks } = await verify();
  expect([error, remarks.join()]).toEqual([undefined, expect.stringContaining("No log confirms")]);
  expect(remarks.join()).toMatch(/Digest mismatch .* which a fuzzy snapshot may explain/u);
  const served = { ...plainVolume, committedZxid: zxid - 1n };
  writeFileSync(volumeFileOf(data), formatVolumeRecord(served));
  expect(String((await verify()).error)).toContain("Digest mismatch");
});

test("logs that end before the recorded commit are not taken for the latest state", async () => {
  const { server, logs } = threeLogs();
  const verify = () =>
    runCommands([registerInspect], ["inspect", "verify", server.data, server.log]);
  const volume = { ...plainVolume, committedZxid: server.zxid };
  writeFileSync(volumeFileOf(server.data), formatVolumeRecord(volume));
  expect(await restored(server)).toMatchObject({ warnings: [] });
  expect((await verify()).error).toBeUndefined();
  rmSync(logs[2]!);
  const loss = /at 0x100000008, but transactions up to 0x10000000c were acknowledged/u;
  await expect(restored(server)).rejects.toThrow(loss);
  expect((await verify()).error).toMatchObject({
    code: "damaged",
    message: expect.stringMatching(loss),
  });
  expect(await restored(server, "--zxid", "0x100000008")).toMatchObject({ warnings: [] });
  expect((await restored(server, "--force")).warnings).toEqual([expect.stringMatching(loss)]);
});

test("a snapshot from the start of an epoch has the time of the log that leads to it", async () => {
  const { server } = threeLogs();
  server.tree.lastProcessedZxid = makeZxid(2, 0);
  server.snapshot();
  const time = new Date(server.timeMs).toISOString();
  expect(await restored(server)).toMatchObject({ childCount: 11, time, warnings: [] });
});

test("a hole costs the moments after it, and --force names it", async () => {
  const { server, logs } = threeLogs();
  rmSync(logs[1]!);
  const hole = "between 0x100000004 and 0x100000009 are missing";
  for (const flags of [[], at(6), ["--before", "0x100000009"], ["--zxid", "0x100000006"]]) {
    await expect(restored(server, ...flags)).rejects.toThrow(hole);
  }
  expect(await restored(server, ...at(4))).toMatchObject({
    childCount: 3,
    counter: 11,
    warnings: [],
  });
  const forced = await restored(server, "--force");
  expect(forced.childCount).toBe(7);
  expect(forced.warnings).toEqual([
    expect.stringContaining(hole),
    expect.stringContaining("digest"),
  ]);
});

test("the missing end of an epoch is found by the digest after it", async () => {
  const { server, logs } = threeLogs();
  server.beginEpoch(2).add(2).roll();
  expect((await restored(server, ...at(12.5))).zxid).toBe("0x10000000c");
  rmSync(logs[2]!);
  await expect(restored(server, ...at(10))).rejects.toThrow("does not follow 0x100000008");
  await expect(restored(server)).rejects.toThrow("wrong digest after transaction 0x200000002");
});

test("a failed request does not hide the missing end of an epoch", async () => {
  const { server, logs } = threeLogs();
  server.beginEpoch(2).apply({ type: OpCode.error, err: ErrorCode.noNode });
  server.add(1).roll();
  expect((await restored(server, ...at(12.5))).zxid).toBe("0x10000000c");
  rmSync(logs[2]!);
  await expect(restored(server, ...at(10))).rejects.toThrow("does not follow 0x100000008");
});

test("damage costs only what depends on it", async () => {
  const { server, logs } = threeLogs();
  flip(server.snapshot(), 40);
  const older = await restored(server);
  expect(older).toMatchObject({
    childCount: 11,
    warnings: [expect.stringContaining("an older one")],
  });
  flip(logs[1]!, 60);
  await expect(restored(server)).rejects.toThrow(/between 0x100000004 and 0x100000006.*corrupt/u);
  expect(await restored(server, "--zxid", "0x100000003")).toMatchObject({
    childCount: 2,
    counter: 11,
  });
  expect((await restored(server, "--force")).childCount).toBe(10);
  flip(join(server.data, "version-2", "snapshot.0"), 40);
  await expect(restored(server)).rejects.toThrow(
    "every snapshot up to the recovery target is corrupt",
  );
  expect((await restored(server, "--force")).childCount).toBe(10);
});

test("a time is taken only where the next transaction is known to be later", async () => {
  const { server } = threeLogs();
  expect((await restored(server, ...at(4.5))).zxid).toBe("0x100000004");
  expect((await restored(server, ...at(12))).zxid).toBe("0x10000000c");
  await expect(restored(server, ...at(12.001))).rejects.toThrow(
    /end at 0x10000000c \(2026-06-01T00:00:12/u,
  );
  await expect(restored(server, ...at(0.5))).rejects.toThrow("they begin at 0x100000001");
  server.timeMs -= 4000;
  server.beginEpoch(2).add(6).roll();
  await expect(restored(server, ...at(10.5))).rejects.toThrow(
    /went back: first 0x10000000a .* last 0x200000002/u,
  );
  expect((await restored(server, ...at(13.5))).zxid).toBe("0x200000005");
});

test("newer data in a file that no server reads is refused", async () => {
  const { server, logs } = threeLogs();
  cpSync(logs[2]!, `${logs[2]}.bak`);
  rmSync(logs[2]!);
  await expect(restored(server)).rejects.toThrow("misplaced or misnamed files");
});

test("--replaces raises the counters and the epoch above those of other data", async () => {
  const { server } = threeLogs();
  const other = new ServerHistory().beginEpoch(0x70000000).add(30);
  other.roll();
  const both = await restored(server, "--replaces", other.data, "--replaces", other.log);
  expect(both).toMatchObject({ childCount: 11, counter: 30, currentEpoch: 0x70000000 + 1000 });
  const { warnings } = await restored(server, "--replaces", other.data);
  expect(warnings).toContainEqual(expect.stringContaining("pass it with another --replaces"));
  await expect(restored(server, "--replaces", other.folder)).rejects.toThrow("has no data");
});

test("a destination that cannot be written is found before the source is opened", async () => {
  const { folder } = new ServerHistory();
  await expect(runRestore([join(folder, "none"), "/proc/none/out"])).rejects.toThrow(
    "Cannot create",
  );
});

test("a stop leaves nothing behind", async () => {
  const { server } = threeLogs();
  const words = [server.data, join(server.folder, "a", "b"), "--data-log-dir", server.log];
  let stop = (): void => undefined;
  // The clock is read between the reading and the writing.
  const wallMs = (): number => {
    stop();
    return Date.now();
  };
  const clock = { wallMs, monotonicMs: () => 0 };
  const onStopSignal = (handler: () => void): void => void (stop = handler);
  await expect(runRestore(words, { clock, onStopSignal })).rejects.toThrow("Stopped");
  await expect(runRestore(words, { onStopSignal: (now) => now() })).rejects.toThrow("Stopped");
  expect(readdirSync(server.folder).sort()).toEqual(["data", "log"]);
});

test("a snapshot that does not match its own digest is refused", async () => {
  const server = new ServerHistory().add(1);
  rmSync(join(server.data, "version-2", "snapshot.0"));
  Object.defineProperty(server.tree, "digest", { value: 1n });
  server.snapshot();
  await expect(restored(server, "--snapshot-only")).rejects.toThrow("wrong digest");
});
