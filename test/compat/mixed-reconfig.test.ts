/** Reconfigurations of an ensemble that has servers of both kinds. */
import { expect, onTestFinished, test } from "vitest";
import {
  layOutReconfigurable,
  reconfigure,
  startListing,
  whenWaiting,
  writeListing,
} from "../support/ensemble/reconfiguration.ts";
import { eventually } from "../support/eventually.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const [APACHE, OURS] = [[1, 2, 3], 4];

// A ZooKeeper leader that is removed names its successor, who then leads without an election.
await describeWithPeers("After a ZooKeeper leader was removed", [installApacheZooKeeper], () => {
  test("an Ensemble server that was away joins its successor", async () => {
    const group = await layOutReconfigurable(4);
    onTestFinished(() => group.dispose());
    await group.start("apache", APACHE);
    const leader = await group.whenLed(APACHE);
    const rest = APACHE.filter((id) => id !== leader);
    await reconfigure(group, [leader], { remove: [leader] });
    await group.stop(leader);
    await group.whenLed(rest);

    await group.startServer(OURS, { program: "ensemble" });
    await group.whenServing(OURS);
    const client = await group.client(OURS);
    expect(await client.create("/joined")).toBe("/joined");
    expect(group.logText(OURS)).not.toContain("Ignoring an invalid vote");
  });
});

await describeWithPeers("A ZooKeeper follower", [installApacheZooKeeper], () => {
  test("answers the writes behind a reconfiguration that waits for its new voter", async () => {
    const group = await layOutReconfigurable(4);
    onTestFinished(() => group.dispose());
    for (const id of [1, 2]) await startListing(group, id, [1, 2, 3]);
    const leader = await group.whenLed([1, 2]);
    await writeListing(group, 3, [1, 2, 3]);
    await group.start("apache", 3);
    const [admin, writer] = [await group.client(3), await group.client(3)];
    await startListing(group, 4, [1, 2, 3, 4], { 4: "observer" });
    await whenWaiting(group, 4, [leader]);
    await group.pause(4);

    const added = admin.reconfigure({ add: [group.serverLine(4)] });
    const isHeld = () => group.logText(leader).includes("waits for its new voters");
    await eventually("the reconfiguration waits", isHeld);
    const answers = await Promise.all([writer.create("/behind"), added]);
    expect(answers).toEqual(["/behind", expect.objectContaining({ version: expect.anything() })]);
    expect(await writer.create("/later")).toBe("/later");
    group.resume(4);
  });
});
