/** The calls of the page Locks and queues on a ZooKeeper server, with Curator's and kazoo's nodes. */
import { beforeAll, describe, expect, test } from "vitest";
import { Group, Lock, Semaphore, connect, type EnsembleClient } from "../../src/index.ts";
import { ConsoleProcess } from "../integration/console/support/console-process.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { recipePrograms, startRecipePeer, type RecipePeer } from "./support/recipe-peer.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const needs = [installApacheZooKeeper, recipePrograms.curator, recipePrograms.kazoo];

await describeWithPeers("The console's view of other libraries' recipes", needs, () => {
  let group: TestEnsemble;
  let site: ConsoleProcess;
  let client: EnsembleClient;
  const view = (path: string) =>
    site.first("followRecipe", { path, activeFrom: 0, waitingFrom: 0 });

  beforeAll(async () => {
    group = await layOutSteady(1);
    return () => group.dispose();
  });

  beforeAll(async () => {
    await group.start("apache");
    site = await ConsoleProcess.start(group.connectString());
    client = await connect(group.connectString());
    return () => Promise.all([site.stop(), client.close()]);
  });

  describe.each([
    ["curator", "Curator"],
    ["kazoo", "kazoo"],
  ] as const)("%s", (layout, library) => {
    let peer: RecipePeer;
    const isKazoo = layout === "kazoo";

    beforeAll(async () => {
      peer = await startRecipePeer(layout, group.connectString());
      return () => peer.kill();
    });

    test("the scan names each recipe once, and its holder", async () => {
      const root = `/${layout}/all`;
      const kinds = {
        election: isKazoo ? "lock" : "election",
        lock: "lock",
        read: "readWriteLock",
        semaphore: "semaphore",
        write: isKazoo ? "lock" : "readWriteLock",
      };
      const expected: object[] = [];
      for (const [name, kind] of Object.entries(kinds)) {
        const path = `${root}/${name}`;
        const entries = [{ path: await peer.ask(path, "acquire", name) }];
        const doubt: unknown = kind === "lock" ? expect.stringContaining("may also be") : null;
        expected.push({ path, kind, library, doubt, active: { total: 1, entries } });
      }
      for (const kind of ["fifo", "simple"]) {
        const path = `${root}/x-${kind}`;
        for (const text of ["a", "b"]) await peer.ask(path, "put", kind, text, 0);
        if (kind === "fifo") await peer.ask(path, "claim");
        const entries = kind === "fifo" ? [{ label: "a" }] : [];
        const waiting = { total: 2 - entries.length };
        expected.push({ path, kind: "queue", library, active: { entries }, waiting });
      }
      await new Group(client, `${root}/y`, { layout }).register("ours");
      await peer.ask(`${root}/y`, "join", layout);
      expected.push({ kind: "group", active: { total: 2 } });
      const input = { path: root, filter: "", from: 0 };
      const list = async () => (await site.first("followRecipes", input))?.recipes;
      await expect.poll(list).toMatchObject(expected);
    });

    test.each(["lock", "semaphore"])("a client that waits for a %s is no holder", async (kind) => {
      const path = `/${layout}/${kind}`;
      const options = { id: "ours", layout };
      const ours =
        kind === "lock" ? new Lock(client, path, options) : new Semaphore(client, path, 2, options);
      const holds = [await ours.acquire()];
      if (kind === "semaphore") holds.push(await ours.acquire());
      const acquired = peer.ask(path, "acquire", kind);
      if (kind === "semaphore" && !isKazoo) {
        // Curator creates its permit before it has the right to it.
        const permits = async () => (await client.getChildren(`${path}/leases`)).children.length;
        await expect.poll(permits).toBe(3);
      }
      const active = { entries: holds.map(() => ({ label: "ours" })) };
      await expect.poll(() => view(path)).toMatchObject({ active, waiting: { total: 1 } });
      for (const hold of holds) await hold.release();
      const passed = { active: { entries: [{ path: await acquired }] }, waiting: { total: 0 } };
      await expect.poll(() => view(path)).toMatchObject(passed);
    });

    test("a queue with priorities has its order, and the age of its oldest item", async () => {
      const path = `/${layout}/ranked`;
      await peer.ask(path, "put", "priority", "old", 9);
      await peer.ask(path, "put", "priority", "urgent", 1);
      const waiting = { entries: [{ label: "urgent" }, { label: "old" }] };
      await expect.poll(() => view(path)).toMatchObject({ waiting });
      const queue = await view(path);
      expect(queue?.oldestMs).toBe(queue?.waiting.entries[1]?.sinceMs);
    });
  });
});
