/**
 * Tests of logs and snapshots that no server reads. A start refuses to serve an older tree without
 * them.
 */
import { copyFileSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { temporaryFolder } from "../support/temporary-folder.ts";
import {
  WarningLogger,
  appendAll,
  bodyOf,
  freshStorage,
  range,
  recoverFrom,
} from "./support/storage-world.ts";

/** Returns a data folder with transactions 1 to 6: log.1, log.4, and snapshots at 0 and 3. */
async function dataFolder(): Promise<string> {
  const folder = temporaryFolder();
  const storage = await freshStorage(folder);
  await appendAll(storage, range(1n, 3n));
  storage.rollLog();
  await storage.writeSnapshot(bodyOf(2), { lastProcessedZxid: 3n });
  await appendAll(storage, range(4n, 6n));
  await storage.close();
  return folder;
}

const fileIn = (folder: string, name: string): string => path.join(folder, "version-2", name);

function compress(folder: string, name: string): void {
  const file = fileIn(folder, name);
  writeFileSync(`${file}.gz`, gzipSync(readFileSync(file)));
  rmSync(file);
}

function rename(folder: string, names: Readonly<Record<string, string>>): void {
  for (const [from, to] of Object.entries(names)) {
    renameSync(fileIn(folder, from), fileIn(folder, to));
  }
}

describe("recovery refuses to start, and names", () => {
  test.each<[string, (folder: string) => void, string]>([
    ["a compressed log", (folder) => compress(folder, "log.4"), "log.4.gz' (compressed)"],
    ["a renamed log", (folder) => rename(folder, { "log.4": "log.4.txt" }), "log.4.txt'"],
    [
      "a log without its number",
      (folder) => rename(folder, { "log.4": "old-log 2" }),
      "old-log 2'",
    ],
    [
      "a log that another tool compressed",
      (folder) => {
        rmSync(fileIn(folder, "log.4"));
        writeFileSync(fileIn(folder, "log.4.xz"), "?");
      },
      "log.4.xz' (compressed)",
    ],
    [
      "a log under a name that says nothing",
      (folder) => rename(folder, { "log.4": "last.bin" }),
      "last.bin'",
    ],
    [
      "a compressed log between others",
      (folder) => {
        compress(folder, "log.1");
        rmSync(fileIn(folder, "snapshot.3"));
      },
      "log.1.gz' (compressed)",
    ],
    [
      "a log that was moved into a folder",
      (folder) => {
        mkdirSync(fileIn(folder, "old"));
        rename(folder, { "log.4": "old/log.4" });
      },
      "old/log.4'; move them to '",
    ],
    [
      "a version-2 that is in another one",
      (folder) => {
        renameSync(path.join(folder, "version-2"), path.join(folder, "copy"));
        mkdirSync(path.join(folder, "version-2"));
        renameSync(path.join(folder, "copy"), fileIn(folder, "version-2"));
      },
      "version-2/version-2/snapshot.3'",
    ],
    [
      "a folder in other letters",
      (folder) => renameSync(path.join(folder, "version-2"), path.join(folder, "Version-2")),
      "Version-2'; rename it to version-2",
    ],
    [
      "a data folder further down",
      (folder) => {
        mkdirSync(path.join(folder, "data"));
        renameSync(path.join(folder, "version-2"), path.join(folder, "data/version-2"));
      },
      "/data' does. Check the dataDir",
    ],
    [
      "a snapshot that the log needs",
      (folder) =>
        rename(folder, { "snapshot.0": "snapshot.0.old", "snapshot.3": "snapshot.3.old" }),
      "snapshot.3.old'",
    ],
    [
      "files beside version-2",
      (folder) => {
        for (const name of ["log.1", "log.4", "snapshot.0", "snapshot.3"]) {
          renameSync(fileIn(folder, name), path.join(folder, name));
        }
      },
      "snapshot.3'; move them to '",
    ],
  ])("%s", async (_, change, name) => {
    const folder = await dataFolder();
    change(folder);
    const refused = { code: "misplaced-files", message: expect.stringContaining(name) as string };
    await expect(recoverFrom(folder)).rejects.toMatchObject(refused);
  });

  test("the data folder, when the given folder is version-2 itself", async () => {
    const folder = await dataFolder();
    const advice = `set dataDir or dataLogDir to '${folder}'`;
    await expect(recoverFrom(path.join(folder, "version-2"))).rejects.toThrow(advice);
    expect((await recoverFrom(folder)).state.lastZxid).toBe(6n);
  });
});

test("copies, temporary files and unrelated folders do not prevent a start", async () => {
  const folder = await dataFolder();
  const copy = (from: string, to: string): void => {
    copyFileSync(fileIn(folder, from), fileIn(folder, to));
  };
  copy("log.4", "log.4.bak");
  copy("log.1", "copy of log.1");
  copy("snapshot.3", "snapshot.3~");
  copy("snapshot.3", "snapshot.9.tmp");
  copy("log.4", ".nfs0000000001log.9");
  compress(folder, "log.1");
  mkdirSync(fileIn(folder, "lost+found"));
  mkdirSync(fileIn(folder, "log.9.d"));
  writeFileSync(path.join(folder, "zookeeper.log.1"), "a log of another kind");
  expect((await recoverFrom(folder)).state.lastZxid).toBe(6n);
});

test.each<[string, (folder: string) => void, string]>([
  [
    "data that was put aside",
    (folder) => renameSync(path.join(folder, "version-2"), path.join(folder, "version-2.bak")),
    "Starting with no data, but a sibling directory may contain some",
  ],
  [
    "logs that may be in another folder",
    (folder) => {
      for (const name of ["log.1", "log.4"]) rmSync(fileIn(folder, name));
    },
    "Found a snapshot but no transaction log: check dataLogDir",
  ],
  [
    "trusted logs that are not complete",
    (folder) => {
      for (const name of ["snapshot.0", "snapshot.3", "log.1"]) rmSync(fileIn(folder, name));
    },
    "The log does not begin with the first transaction",
  ],
])("a start warns of %s", async (_, change, message) => {
  const folder = await dataFolder();
  change(folder);
  const logger = new WarningLogger();
  await recoverFrom(folder, { logger, trustEmpty: true });
  expect(logger.warnings.map((warning) => warning.message)).toEqual([message]);
});
