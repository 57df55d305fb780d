/** Tests of what a server reports about its machine: its folders, pauses and jumps of the clock. */
import { randomBytes } from "node:crypto";
import { mkdirSync, realpathSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { PauseMonitor } from "../../../src/server/host/index.ts";
import { readFolders } from "../../../src/server/host/read-folders.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const DAY_MS = 86_400_000;
const NOW_MS = 1000 * DAY_MS;

test("readFolders() takes the growth from the files of the last week", async () => {
  const dataDir = temporaryFolder();
  mkdirSync(path.join(dataDir, "version-2"));
  const files = { "snapshot.1": [30, 9e5], "snapshot.2": [5, 3e4], "snapshot.3": [1, 4e4] };
  for (const [name, [days = 0, bytes = 0]] of Object.entries(files)) {
    const file = path.join(dataDir, "version-2", name);
    writeFileSync(file, randomBytes(bytes));
    utimesSync(file, 0, new Date(NOW_MS - days * DAY_MS));
  }
  const folders = await readFolders({ dataDir, dataLogDir: `${dataDir}/` }, NOW_MS);
  expect(folders.map(({ history }) => history)).toEqual([
    { snapshotBytes: 4e4, writtenBytesPerDay: 1e4, snapshotGrowthBytesPerDay: 2500 },
  ]);
});

test("readFolders() follows links, and describes a folder that does not exist yet", async () => {
  const [target, dataDir] = [realpathSync(temporaryFolder()), temporaryFolder()];
  symlinkSync(target, path.join(dataDir, "link"));
  const [, logs] = await readFolders({ dataDir, dataLogDir: `${dataDir}/link/new` }, NOW_MS);
  expect(logs).toMatchObject({
    key: "dataLogDir",
    path: `${target}/new`,
    existingPath: target,
    history: { snapshotBytes: 0, writtenBytesPerDay: null, snapshotGrowthBytesPerDay: null },
  });
});

test("PauseMonitor tells pauses from jumps, and forgets both after an hour", () => {
  let [monotonicMs, wallMs] = [0, NOW_MS];
  const watch = new PauseMonitor(
    { monotonicMs: () => monotonicMs, wallMs: () => wallMs },
    () => true,
  );
  const pass = (ms: number, jumpMs = 0): number[] => {
    monotonicMs += ms;
    wallMs += ms + jumpMs;
    watch.poll();
    return [watch.pauseMs, watch.clockJumpMs];
  };
  // The server did not serve before the first look.
  expect(pass(9000)).toEqual([0, 0]);
  expect(pass(3500)).toEqual([3000, 0]);
  expect(pass(500, -7000)).toEqual([3000, -7000]);
  for (let count = 0; count < 7190; count++) pass(500);
  expect(pass(500)).toEqual([3000, -7000]);
  for (let count = 0; count < 10; count++) pass(500);
  expect(pass(500)).toEqual([0, 0]);
});
