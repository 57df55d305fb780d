/** A ZooKeeper server cannot confirm its id, so it is admitted while it runs at its address. */
import { expect, onTestFinished, test } from "vitest";
import { complaintsOf } from "../support/checks/complaints.ts";
import { getsAnswer, greetingOf, introductionOf } from "../support/ensemble/claim-id.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

for (const line of ["3.4", "3.5", "3.9", "3.10"] as const) {
  await describeWithPeers(`Apache ${line}`, [() => installApacheZooKeeper(line)], () => {
    test("joins after a rollback, and its id is of no use while it is frozen or down", async () => {
      const group = await layOutSteady(3);
      onTestFinished(() => group.dispose());
      await group.start("ensemble");
      await group.kill(3);
      const { ports } = group.member(await group.whenLed());
      await group.start(line === "3.9" ? "apache" : `apache-${line}`, 3);
      await (await group.client(3)).create("/written");
      if (line === "3.9") expect(complaintsOf(group)).toEqual([]);
      const claim = () =>
        Promise.all([
          getsAnswer(ports.quorum, introductionOf(3n)),
          getsAnswer(ports.election, greetingOf(3n)),
        ]);
      await group.pause(3);
      await expect.poll(claim).toEqual([false, false]);
      await group.kill(3);
      expect(await claim()).toEqual([false, false]);
    });
  });
}
