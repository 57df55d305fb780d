/** Long queues on ZooKeeper. Its releases 3.6 to 3.8 keep one watch mode for each path and session. */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { Queue, connect } from "../../src/index.ts";
import { testBacklogs } from "../integration/support/backlog-tests.ts";
import { fillQueue } from "../support/clients/fill-queue.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { recipePrograms, startRecipePeer } from "./support/recipe-peer.ts";

for (const [line, program] of [
  ["3.6", "apache-3.6"],
  ["3.9", "apache"],
] as const) {
  const installs = [() => installApacheZooKeeper(line), recipePrograms.curator];
  await describeWithPeers(`Long queues on ZooKeeper ${line}`, installs, () => {
    let group: TestEnsemble;

    beforeAll(async () => {
      group = await layOutSteady(1);
      await group.start(program);
    });
    afterAll(() => group.dispose());

    testBacklogs(() => group.connectString(), 10_000);

    test("Curator's producers and consumers work beside a kept listing", async () => {
      await using client = await connect(group.connectString());
      const curator = await startRecipePeer("curator", group.connectString());
      onTestFinished(() => curator.kill());
      for (const order of ["priority", "delay"] as const) {
        const queue = new Queue(client, `/${order}`, { order });
        await fillQueue(client, queue, 300);
        for (let round = 1; round <= 10; round++) {
          await curator.ask(queue.path, "put", order, "first", -round * 3_600_000);
          await using item = await queue.take();
          expect(item.text()).toBe("first");
          await item.done();
        }
      }
      const shared = new Queue(client, "/shared");
      await fillQueue(client, shared, 500);
      const held = await shared.take();
      await curator.ask(shared.path, "consume");
      await eventually("Curator has begun", async () => (await shared.size()) < 500);
      let ours = 0;
      for (let item: typeof held | null = held; item !== null; item = await shared.tryTake()) {
        await item.done();
        ours += 1;
      }
      await eventually("the queue is empty", async () => (await shared.size()) === 0);
      expect(ours + (await curator.ask(shared.path, "consumed")).split(",").length).toBe(500);
    });
  });
}
