/** Three servers under a limit that the kernel enforces. */
import { expect, onTestFinished, test } from "vitest";
import { footprintBytesMax } from "../../src/server/memory/index.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { describeUnless } from "../support/describe-unless.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { MemoryCgroup, whyNoMemoryCgroup } from "../support/memory-cgroup.ts";
import { fillMemory } from "./support/fill-memory.ts";

const MiB = 1024 * 1024;

describeUnless(whyNoMemoryCgroup(), "Servers in cgroups", () => {
  test.each([
    { mib: 256, bytes: 100, window: 250, nodesMin: 350_000, rewrites: 20_000 },
    { mib: 256, bytes: 30_000, window: 250, nodesMin: 3200, rewrites: 5000 },
    { mib: 256, bytes: 1_000_000, window: 25, nodesMin: 95, rewrites: 100 },
    { mib: 512, bytes: 1_000_000, window: 25, nodesMin: 320, rewrites: 200 },
    { mib: 1024, bytes: 30_000, window: 250, nodesMin: 25_000, rewrites: 10_000 },
  ])("of $mib MiB survive values of $bytes bytes without end", async (load) => {
    const { window, nodesMin, rewrites } = load;
    const groups = [1, 2, 3].map(() => new MemoryCgroup(load.mib * MiB));
    let peakBytes = 0;
    const sampler = setInterval(() => {
      peakBytes = Math.max(peakBytes, ...groups.map((group) => group.anonymousBytes));
    }, 10);
    onTestFinished(() => {
      clearInterval(sampler);
      for (const group of groups) group.remove();
    });
    const endStep = (name: string): void => {
      const peak = `at most ${Math.round(peakBytes / MiB)} of ${load.mib} MiB`;
      console.log(`${load.bytes} bytes, ${name}: ${peak}`);
      peakBytes = 0;
      expect(groups.map((group) => group.killCount)).toEqual([0, 0, 0]);
    };
    const ensemble = await TestEnsemble.start(
      3,
      { initLimit: 60, syncLimit: 40, snapshotSizeFactor: -1 },
      {
        nodeFlags: ["--max-semi-space-size=8"],
        launcherOf: (id) => groups[id - 1]!.launcher,
      },
    );
    onTestFinished(async ({ task }) => {
      // A lost connection does not tell its cause.
      if (task.result?.state === "fail")
        for (const id of ensemble.ids) console.log(ensemble.logText(id).slice(-6000));
      await ensemble.dispose();
    });
    const leader = await ensemble.whenLed();
    const [steady = 0, shaky = 0] = await ensemble.followers();
    const connect = (id: number) => ensemble.client(id);
    const clients = await Promise.all([leader, steady, leader, steady].map(connect));
    const data = Buffer.alloc(load.bytes, "x");
    endStep("idle");

    await clients[0]!.create("/fill");
    const paths = await fillMemory(clients, "/fill", { data, window });
    expect(paths.length).toBeGreaterThan(nodesMin);
    endStep(`filled with ${paths.length} nodes`);

    const rewrite = async (): Promise<void> => {
      let count = 0;
      const writers = clients.flatMap((client) =>
        Array.from({ length: window }, async () => {
          while (count < rewrites) await client.setData(paths[count++ % paths.length]!, data);
        }),
      );
      await Promise.all(writers);
    };
    await ensemble.pause(shaky);
    await rewrite();
    await ensemble.kill(shaky);
    endStep("rewritten while a follower hangs");

    const countSnapshots = async (): Promise<number> => {
      const text = await askFourLetterWord("127.0.0.1", ensemble.clientPort(leader), "mntr");
      return Number(/^zk_snap_count\t(\d+)/mu.exec(text)?.[1]);
    };
    const snapshotCount = await countSnapshots();
    await ensemble.startServer(shaky);
    await rewrite();
    await ensemble.whenServing();
    expect(await countSnapshots()).toBeGreaterThan(snapshotCount);
    endStep("a follower restarted and got a snapshot");

    await ensemble.kill(leader);
    await ensemble.whenLed([steady, shaky]);
    await ensemble.start("ensemble", leader);
    const client = await ensemble.client();
    await expect(client.create("/fill/one-too-many", data)).rejects.toMatchObject({
      code: "quotaExceeded",
    });
    await client.delete(paths[0]!);
    await client.create(paths[0]!, data);
    endStep("a new leader");

    for (let at = 0; at < paths.length; at += 1000) {
      const deletions = paths.slice(at, at + 1000).map((path) => client.delete(path));
      await Promise.all(deletions);
    }
    const large = await fillMemory([client], "/fill", { data: Buffer.alloc(900_000), window: 25 });
    expect(large.length * 900_000).toBeGreaterThan(0.8 * footprintBytesMax(load.mib));
    endStep(`emptied, and filled with ${large.length} large nodes`);
  });
});
