/** Alerts about members that are killed, or that come back with bad data. */
import { renameSync, rmSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import { hasLogged } from "../../support/checks/has-logged.ts";
import { spoilLog } from "../../support/ensemble/spoil-log.ts";
import { describeWithPrometheus } from "./support/prometheus.ts";
import { Recording } from "./support/recording.ts";
import { WatchedServers } from "./support/watched-servers.ts";

const VALUE = "a value to spoil";

/** Kills a follower, and changes a byte of a value in its log. Returns its id and its folder. */
async function spoilFollower(servers: WatchedServers, checksum: "wrong" | "matching") {
  const { ensemble } = servers;
  const [id] = (await ensemble.followers()) as [number];
  const client = await servers.connect([await ensemble.whenLed()]);
  await client.create("/spoilt", VALUE);
  // Damage at the very end of a log would pass for an interrupted write.
  for (let count = 0; count < 20; count++) await client.create(`/after-${count}`, "x".repeat(500));
  const isLogged = () => hasLogged(ensemble.member(id), "/after-19");
  await expect.poll(isLogged).toBe(true);
  await ensemble.kill(id);
  const folder = spoilLog(ensemble.member(id), VALUE, checksum);
  return { id, folder, client };
}

describeWithPrometheus("Alerts of three servers", () => {
  test("follow the loss of one, two and all members, and end when they return", async () => {
    const servers = await WatchedServers.start(3);
    const { ensemble } = servers;
    const recording = await Recording.start(servers.addresses);
    const leader = await ensemble.whenLed();
    const [first, second] = (await ensemble.followers()) as [number, number];

    await ensemble.kill(first);
    await servers.whenFollowed(1);
    await recording.hold(4);
    recording.expectFiring();
    await recording.hold(8);
    recording.expectFiring(
      "EnsembleNoSpareVoter",
      ["EnsembleFollowersNotInSync", leader],
      ["EnsembleMemberDown", first],
    );

    await ensemble.kill(second);
    await servers.until(leader, "leader_uptime", Number.isNaN);
    await recording.hold(2);
    recording.expectFiring("EnsembleHasNoLeader", ["EnsembleMemberDown", first]);
    const impact =
      "Without a leader, clients can neither read nor write. Acknowledged data is safe, and no " +
      "session expires meanwhile.";
    recording.expectNotification({
      setup: "plain",
      alert: "EnsembleHasNoLeader",
      labels: { severity: "critical" },
      summary: "demo has no reachable leader; members up: 1",
      description: [
        impact,
        "First step: See which members are missing, and why.",
        "  ensemble status -s demo:2181",
        "Runbook: ensemble runbook EnsembleHasNoLeader -s demo:2181",
      ],
    });

    await ensemble.kill(leader);
    await recording.hold(11);
    recording.expectFiring(
      "EnsembleHasNoLeader",
      ...ensemble.ids.map((id) => ["EnsembleMemberDown", id] as const),
    );

    await servers.restart(1, 2, 3);
    await recording.hold(1);
    recording.expectFiring();

    recording.loseTargets(2);
    recording.expectFiringOnKubernetes("EnsembleHasNoLeader");
    await recording.replay();
  });

  test("report the fourth new leader in half an hour", async () => {
    const servers = await WatchedServers.start(3);
    const recording = await Recording.start(servers.addresses);
    for (let count = 1; count <= 4; count++) {
      recording.expectFiring();
      const leader = await servers.ensemble.whenLed();
      await servers.ensemble.kill(leader);
      await servers.whenFollowed(1);
      await servers.restart(leader);
      await recording.hold(3);
    }
    recording.expectFiring("EnsembleLeaderFlaps");
    await recording.hold(30);
    recording.expectFiring();
    await recording.replay();
  });

  test("report the fifth rejoin of a member, and repeated client rejections", async () => {
    const servers = await WatchedServers.start(3);
    const recording = await Recording.start(servers.addresses);
    const [id] = (await servers.ensemble.followers()) as [number];
    for (let count = 1; count <= 5; count++) {
      recording.expectFiring();
      await servers.ensemble.kill(id);
      await servers.restart(id);
      await recording.hold(2);
    }
    recording.expectFiring("EnsembleLeaderFlaps");
    await recording.hold(30);
    recording.expectFiring();
    for (let count = 1; count <= 12; count++) {
      const client = await servers.connect([id]);
      await expect(client.addAuth("other", "x")).rejects.toMatchObject({ code: "authFailed" });
      await recording.hold(1);
    }
    recording.expectFiring(["EnsembleConnectionsRefused", id]);
    await recording.hold(6);
    recording.expectFiring();
    await recording.replay();
  });

  test("report files that are deleted under a member", async () => {
    const servers = await WatchedServers.start(3);
    const recording = await Recording.start(servers.addresses);
    await recording.hold(1);
    rmSync(path.join(servers.ensemble.member(1).dataFolder, "version-2", "acceptedEpoch"));
    await servers.until(1, "ensemble_deleted_files_total", (count) => count > 0);
    await recording.hold(1);
    recording.expectFiring(["EnsembleFilesDeleted", 1]);
    await recording.replay();
  });

  test("report a damaged log until its folder is removed", async () => {
    const servers = await WatchedServers.start(3);
    const recording = await Recording.start(servers.addresses);
    const { id, folder } = await spoilFollower(servers, "wrong");
    await servers.restart(id);
    await recording.hold(11);
    recording.expectFiring(["EnsembleHistoryDamaged", id]);

    rmSync(path.join(folder, "quarantine-1"), { recursive: true });
    await servers.until(id, "ensemble_quarantined_histories", (count) => count === 0);
    await recording.hold(1);
    recording.expectFiring();
    await recording.replay();
  });

  test("report a member with other data until its data is replaced", async () => {
    const servers = await WatchedServers.start(3, { "ensemble.resyncOnMismatch": false });
    const recording = await Recording.start(servers.addresses);
    const { id, folder, client } = await spoilFollower(servers, "matching");
    await servers.restart(id);
    await client.create("/next");
    await servers.until(id, "digest_mismatches_count", (count) => count > 0);
    await recording.hold(1);
    recording.expectFiring(["EnsembleTreesDiffer", id]);

    await servers.ensemble.kill(id);
    renameSync(folder, path.join(folder, "../before-1"));
    await servers.restart(id);
    const repaired = await servers.connect([id]);
    expect(String((await repaired.getData("/spoilt")).data)).toBe(VALUE);
    await recording.hold(1);
    recording.expectFiring();
    await recording.replay();
  });
});
