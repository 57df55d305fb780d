import {
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { takeClaim } from "../../src/system/files/claim-file.ts";
import { takeKernelLock } from "../../src/system/files/kernel-lock.ts";
import { FolderInUseError, lockFolder } from "../../src/system/files/lock-folder.ts";
import { markOf } from "../../src/system/files/process-mark.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

/** The mark of a process that cannot exist: its id is above the largest that Linux assigns. */
const deadMark = "4194305 1";
/** The mark of a running process other than this one. */
const otherMark = markOf(process.ppid);

/** Folders on usual file systems, and on those where files cannot be locked. */
const kinds = ["with kernel locks", "without kernel locks"] as const;

function folderOf(kind: (typeof kinds)[number]): string {
  const folder = temporaryFolder();
  // A folder in place of the guard file cannot be locked.
  if (kind === "without kernel locks") mkdirSync(path.join(folder, "lock.guard"));
  return folder;
}

function lock(folder: string): { wasStale: boolean; release: () => void } {
  const held = lockFolder(folder, "lock");
  onTestFinished(() => held.release());
  return held;
}

test("a held lock stays taken if no probe file can be created beside it", () => {
  // Only the probe's path exceeds SQLite's limit of 512 bytes.
  const file = path.join(`${temporaryFolder()}/`.padEnd(250, "x"), "x".repeat(230), "guard");
  mkdirSync(path.dirname(file), { recursive: true });
  const lock = takeKernelLock(file);
  expect(takeKernelLock(file)).toBe("taken");
  if (typeof lock !== "string") lock.release();
});

describe.each(kinds)("lockFolder() %s", (kind) => {
  test("refuses a second holder until the first one releases the lock", () => {
    const folder = folderOf(kind);
    const before = readdirSync(folder);
    const first = lock(folder);
    expect(readFileSync(path.join(folder, "lock"), "utf8")).toBe(`${markOf(process.pid)}\n`);
    expect(() => lock(folder)).toThrow(new FolderInUseError(folder, process.pid));
    first.release();
    expect(readdirSync(folder).filter((name) => !before.includes(name))).toEqual(
      kind === "with kernel locks" ? ["lock.guard"] : [],
    );
    expect(lock(folder).wasStale).toBe(false);
  });

  test.each([
    ["a process that does not run", `${deadMark}\n`],
    ["an earlier process with the id of one that runs", `${process.ppid} 1\n`],
    ["a process whose start time was unknown", `${process.ppid} -\n`],
    ["a process that holds no lock here, as in a copy or after a reboot", `${otherMark}\n`],
    ["nobody, as a crash has cut it off", ""],
  ])("takes over a lock file that names %s", (_, text) => {
    const folder = folderOf(kind);
    writeFileSync(path.join(folder, "lock"), text);
    expect(lock(folder).wasStale).toBe(true);
  });

  test.each([
    ["no file yet", null],
    ["an empty file", ""],
    ["the file of the holder before", `${deadMark}\n`],
  ])("refuses a second holder while the first one is taking the lock, with %s", (_, text) => {
    const folder = folderOf(kind);
    const file = path.join(folder, "lock");
    if (text !== null) writeFileSync(file, text);
    // The first holder has taken only its first step. The second one takes all its steps meanwhile.
    const first = kind === "with kernel locks" ? takeKernelLock(`${file}.guard`) : takeClaim(file);
    if (typeof first === "string") throw new Error(`Expected a lock, got '${first}'`);
    const before = readdirSync(folder);
    expect(() => lock(folder)).toThrow(FolderInUseError);
    expect(readdirSync(folder)).toEqual(before);
    if (text !== null) expect(readFileSync(file, "utf8")).toBe(text);
    first.release();
    lock(folder);
  });

  test("reports a missing folder", () => {
    const folder = path.join(folderOf(kind), "missing");
    expect(() => lock(folder)).toThrow(expect.objectContaining({ code: "ENOENT" }));
  });
});

test("a process that can lock the guard respects the claim of one that cannot", () => {
  const folder = temporaryFolder();
  const file = path.join(folder, "lock");
  const claim = takeClaim(file);
  if (typeof claim === "string") throw new Error(`Expected a claim, got '${claim}'`);
  expect(() => lock(folder)).toThrow(new FolderInUseError(folder, process.pid));
  claim.release();
  writeFileSync(`${file}.claim ${deadMark} 1`, "");
  lock(folder);
});

test.runIf(process.platform === "linux")("a holder whose guard was deleted still holds", () => {
  const folder = temporaryFolder();
  lock(folder);
  rmSync(path.join(folder, "lock.guard"));
  for (let attempt = 0; attempt < 2; attempt += 1)
    expect(() => lock(folder)).toThrow(new FolderInUseError(folder, process.pid));
});

test("a process that cannot lock the guard respects a holder that has it open", () => {
  const folder = folderOf("without kernel locks");
  const guard = openSync(path.join(folder, "lock.guard"), "r");
  writeFileSync(path.join(folder, "lock"), `${markOf(process.pid)}\n`);
  expect(() => lock(folder)).toThrow(new FolderInUseError(folder, process.pid));
  closeSync(guard);
  lock(folder);
});

test("takeClaim() removes the claims of processes that have ended", () => {
  const file = path.join(temporaryFolder(), "lock");
  writeFileSync(`${file}.claim ${deadMark} 1`, "");
  const claim = takeClaim(file);
  expect(claim).not.toBeTypeOf("string");
  expect(readdirSync(path.dirname(file))).toHaveLength(1);
});
