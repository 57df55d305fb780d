/**
 * Drills in a thread of their own: their result, their time limit, and their end.
 * @module-tag slow
 */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { FolderStore } from "../../src/backup/stores/folder-store.ts";
import { drillInWorker } from "../../src/backup/jobs/drill-in-worker.ts";
import { ArchivedHistory, START_MS } from "./support/archived-history.ts";

let archive: string;
let history: ArchivedHistory<FolderStore>;

beforeAll(async () => {
  archive = mkdtempSync(path.join(tmpdir(), "ensemble-drill-"));
  history = new ArchivedHistory(new FolderStore(archive));
  history.create("/a", 1);
  await history.addBase();
  history.create("/b", 2);
  await history.addSegment(2, 2);
});

afterAll(() => {
  rmSync(archive, { recursive: true });
});

const start = (msMax: number, signal = new AbortController().signal) =>
  drillInWorker({ archive, keys: {}, ensemble: "demo", nowMs: START_MS }, msMax, signal);

test("a drill that takes too long is stopped, and so is one that nobody wants any more", async () => {
  await expect(start(1)).rejects.toThrow("timed out after");
  await expect(start(60_000, AbortSignal.abort())).rejects.toThrow(
    "The restore test was cancelled",
  );
  const stop = new AbortController();
  const stopped = start(60_000, stop.signal);
  stop.abort();
  await expect(stopped).rejects.toThrow("The restore test was cancelled");
});

test("a drill returns the new base, or the error that names a damaged object", async () => {
  expect(await start(60_000)).toMatchObject({ manifest: { exactFrom: history.zxid } });
  history.create("/c", 3);
  await history.addSegment(3, 3);
  const folder = path.join(archive, "demo", "log");
  const name = readdirSync(folder).sort().at(-1)!;
  writeFileSync(path.join(folder, name), "damaged");
  const failed = start(60_000);
  await expect(failed).rejects.toMatchObject({
    code: "damaged",
    message: expect.stringContaining(name),
  });
  await expect(failed).rejects.toThrow("restart its archiver");
  await expect(failed).rejects.toThrow("With --force, a restore or export continues anyway");
});
