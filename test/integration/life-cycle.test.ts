/** The life cycle of an ensemble whose snapshot is larger than 2 GiB, under writes. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LifeCycle, type Step } from "../../bench/lifecycle/life-cycle.ts";
import { formatRow } from "../../bench/lifecycle/results.ts";
import { fingerprintOf, writeSourceTree } from "../../bench/lifecycle/source-tree.ts";
import { describeUnless } from "../support/describe-unless.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { whyNoMemoryCgroup } from "../support/memory-cgroup.ts";

/** Large values reach that size with little CPU time. */
const SIZE = { nodes: 22_000, nodeBytes: 100_000 };
const TIMEOUT_MS = 20 * 60_000;

describeUnless(whyNoMemoryCgroup(), "A tree above 2 GiB", () => {
  test("is sent, written, backed up and restored unchanged", { timeout: TIMEOUT_MS }, async () => {
    const folder = await mkdtemp(path.join(tmpdir(), "ensemble-test-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    const source = await writeSourceTree(folder, SIZE);
    const cycle = await LifeCycle.layOut({
      side: "ours",
      source,
      // A busy machine cannot cause an election.
      voters: 1,
      folder: path.join(folder, "servers"),
      built: { entryPoint: ENTRY_POINT, nodeFlags: ["--max-semi-space-size=8"] },
      timeoutMs: TIMEOUT_MS / 2,
    });
    onTestFinished(() => cycle.dispose());
    const run = async (...steps: Step[]): Promise<void> => {
      for (const step of steps)
        console.log(formatRow({ ...SIZE, side: "ours", step }, await cycle[step]()));
    };

    await run("start", "steady", "join", "restart", "snapshot");
    const { file, bytes } = await cycle.newestSnapshot();
    expect(path.basename(file)).not.toBe(path.basename(source.file));
    expect(bytes).toBeGreaterThan(2 ** 31);
    expect(await fingerprintOf(file)).toEqual(await fingerprintOf(source.file));
    // The last step compares the restored tree with the source.
    await run("backup", "verify", "restore");
  });
});
