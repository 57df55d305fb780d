/** Unchanged clients of a follower do not notice that leaders crash. */
import { expect, onTestFinished, test } from "vitest";
import { askAdmin, enableAdminServers } from "../support/clients/admin-client.ts";
import { CountingWriters } from "../support/clients/counting-writers.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { recipePrograms, startRecipePeer } from "./support/recipe-peer.ts";

const CRASHES = 20;
const FOLLOWER = 1;
const sessionTimeoutMs = 15_000;

await describeWithPeers("Curator's LeaderLatch on a follower", [recipePrograms.curator], () => {
  test(`keeps its leadership through ${CRASHES} leader crashes`, async () => {
    const group = await layOutSteady(3, { maxSessionTimeout: 60_000 });
    onTestFinished(() => group.dispose());
    const [adminPort = 0] = await enableAdminServers(group);
    await group.start("ensemble");
    const servers = group.connectString(FOLLOWER);
    const curator = await startRecipePeer("curator", servers, { sessionTimeoutMs });
    onTestFinished(() => curator.kill());
    const node = await curator.ask("/latch", "acquire", "election");
    for (let crash = 0; crash < CRASHES; crash++) {
      // It wins an election if its log is the longest.
      if ((await group.whenLed()) === FOLLOWER) {
        const request = { method: "POST", headers: { Authorization: "ip" } };
        await askAdmin(adminPort, "/commands/transfer_leadership", request);
      }
      const leader = await group.whenLed();
      expect(leader).not.toBe(FOLLOWER);
      await group.whenServing();
      const survivors = group.ids.filter((id) => id !== leader);
      const writers = await CountingWriters.start(group, survivors, 2);
      await group.kill(leader);
      await group.whenLed(survivors);
      await group.whenServing(survivors);
      expect(writers.closedCount).toBe(0);
      await writers.expectAllAnswered(survivors);
      expect(await curator.ask("/latch", "leads")).toBe(node);
      await group.start("ensemble", leader);
    }
    expect(await curator.ask("/latch", "states")).toBe("[CONNECTED]");
  });
});
