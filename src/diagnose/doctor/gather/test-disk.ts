/** Measures fsync latency by writing a temporary file like a transaction log. */
import { randomBytes, randomUUID } from "node:crypto";
import { open, unlink } from "node:fs/promises";
import path from "node:path";
import { errnoOf } from "../../../base/index.ts";
import { UnavailableFact, type Known, type FsyncStats } from "../facts.ts";
import type { GatherOptions } from "./gather-options.ts";

const SYNC_COUNT = 100;
const BLOCK_BYTES = 4096;
/** A slow disk ends the test early. */
const TEST_MS_MAX = 5000;

export async function testDisk(folder: string, options: GatherOptions): Promise<Known<FsyncStats>> {
  try {
    const times = (await timeSyncs(folder, options)).sort((left, right) => left - right);
    return {
      count: times.length,
      meanMs: times.reduce((sum, ms) => sum + ms, 0) / times.length,
      maxMs: times[times.length - 1]!,
      p99Ms: times[Math.ceil(times.length * 0.99) - 1]!,
    };
  } catch (error) {
    const code = errnoOf(error);
    if (typeof code !== "string") throw error;
    const reason = `cannot write a test file in ${folder} (${code})`;
    return new UnavailableFact(
      reason,
      "run the doctor as the server's user, with space on the disk",
    );
  }
}

async function timeSyncs(folder: string, { clock, progress }: GatherOptions): Promise<number[]> {
  const name = path.join(folder, `.ensemble-doctor-${randomUUID()}`);
  const file = await open(name, "wx", 0o600);
  try {
    // Once unlinked, the file is freed however this process exits.
    await unlink(name);
    const show = progress.of("Testing the disk");
    const block = randomBytes(BLOCK_BYTES);
    const times: number[] = [];
    const endMs = clock.monotonicMs() + TEST_MS_MAX;
    // Preallocate, as the log does.
    await file.truncate(SYNC_COUNT * BLOCK_BYTES);
    do {
      const startMs = clock.monotonicMs();
      await file.write(block, 0, BLOCK_BYTES, times.length * BLOCK_BYTES);
      await file.datasync();
      show(times.push(clock.monotonicMs() - startMs), SYNC_COUNT);
    } while (times.length < SYNC_COUNT && clock.monotonicMs() < endMs);
    return times;
  } finally {
    await file.close();
  }
}
