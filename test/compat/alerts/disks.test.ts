/** Alerts about disks that fill, are slow or hang. */
import { setTimeout as sleep } from "node:timers/promises";
import { test } from "vitest";
import { describeWithDiskFaults, diskFaults } from "../../support/disk-faults.ts";
import { describeWithSmallDisks, smallDisk } from "../../support/small-disk.ts";
import { describeWithPrometheus } from "./support/prometheus.ts";
import { DISK_BOUND, Recording } from "./support/recording.ts";
import { WatchedServers } from "./support/watched-servers.ts";

const MiB = 1024 * 1024;
const SLOW = ["EnsembleDiskSlow", "EnsembleWritesSlow"];

describeWithPrometheus("Alerts of a server", () => {
  describeWithSmallDisks("on a small disk", () => {
    test("warn while the disk fills, and page when it is full", async () => {
      const disk = smallDisk(20 * MiB);
      // The machine's own disk may be full enough to raise the alert.
      const config = { dataDir: smallDisk(20 * MiB).folder, dataLogDir: disk.folder };
      const servers = await WatchedServers.start(1, config);
      const client = await servers.connect();
      const recording = await Recording.start(servers.addresses, { ignored: SLOW });
      const write = () =>
        client.create("/n", Buffer.alloc(MiB / 2), { mode: "persistentSequential" });
      const grow = async (times: number): Promise<void> => {
        for (let count = 0; count < times; count++) {
          await write();
          await recording.hold(10);
        }
      };
      await grow(20);
      recording.expectFiring();
      await grow(10);
      recording.expectFiring(["EnsembleVolumeFills", 1]);

      disk.fill();
      const waiting = write();
      await servers.until(1, "ensemble_disk_full", (isFull) => isFull === 1);
      await recording.hold(2);
      recording.expectFiring(["EnsembleVolumeFills", 1], ["EnsembleDiskFull", 1]);
      recording.expectNotification({
        setup: "kubernetes",
        alert: ["EnsembleDiskFull", 1],
        labels: { severity: "critical" },
        summary: "The disk of member demo-0 of prod/demo is full",
        description: [
          "The member acknowledges no writes. The others continue while they are a majority, but " +
            "disks of the same size fill at about the same time.",
          "First step: Check disk usage. `df -i` shows free inodes.",
          "  kubectl exec -n prod demo-0 -- df -h /var/lib/ensemble/data",
          "  kubectl exec -n prod demo-0 -- du -ah -t 1M --exclude=lost+found /var/lib/ensemble",
          "Runbook: ensemble runbook EnsembleDiskFull --kubernetes prod/demo --pod demo-0",
        ],
      });

      disk.grow(100 * MiB);
      await waiting;
      await servers.until(1, "ensemble_disk_full", (isFull) => isFull === 0);
      await recording.hold(1);
      recording.expectFiring();
      await recording.replay();
    });

    test("report a snapshot for which there is no space", async () => {
      const [data, log] = [smallDisk(MiB), smallDisk(20 * MiB)];
      const config = { dataDir: data.folder, dataLogDir: log.folder, snapCount: 10 };
      const servers = await WatchedServers.start(1, config);
      const client = await servers.connect();
      const recording = await Recording.start(servers.addresses);
      for (let count = 0; count < 30; count++)
        await client.create(`/${count}`, Buffer.alloc(MiB / 4));
      await servers.until(1, "snapshot_error_count", (count) => count > 0);
      await recording.hold(1);
      recording.expectFiring(["EnsembleSnapshotsFail", 1]);
      await recording.replay();
    });
  });

  describeWithDiskFaults("whose syncs wait", () => {
    /** Starts a server, and returns a way to make many writes wait for its disk. */
    async function start(stallLimitMs: number) {
      const faults = diskFaults();
      const config = { "ensemble.disk.stallLimit": stallLimitMs };
      const servers = await WatchedServers.start(1, config, faults.env);
      const client = await servers.connect();
      await client.create("/n");
      // An operation gets its series with its first request, and a rate needs two samples.
      await client.setData("/n", "");
      const hang = (): (() => Promise<void>) => {
        faults.begin("hang", "/log.");
        const writes = Promise.allSettled(
          Array.from({ length: 150 }, () => client.setData("/n", "")),
        );
        return async () => {
          faults.end();
          await writes;
        };
      };
      return { servers, hang };
    }

    test("report syncs and writes that stay slow, and requests that pile up", async () => {
      const { servers, hang } = await start(60_000);
      const recording = await Recording.start(servers.addresses, {
        ignored: ["EnsembleVolumeFills"],
      });
      const whenPiledUp = () => servers.until(1, "outstanding_requests", (count) => count >= 150);
      for (let round = 0; round < 4; round++) {
        const release = hang();
        await whenPiledUp();
        await sleep(600);
        await release();
        await recording.hold(3);
        if (round === 0) recording.expectFiring();
      }
      recording.expectFiring(["EnsembleDiskSlow", 1], "EnsembleWritesSlow");
      const release = hang();
      await whenPiledUp();
      await recording.hold(11);
      recording.expectFiring(["EnsembleRequestsPileUp", 1]);
      await release();
      await recording.hold(1);
      recording.expectFiring();
      await recording.replay();
    });

    test("report a sync that hangs", async () => {
      const { servers, hang } = await start(3000);
      await servers.until(1, "ensemble_disk_stalled", (isStalled) => isStalled === 0);
      // The server drops its clients when it gives up, so their requests may or may not be there.
      const ignored = [...DISK_BOUND, "EnsembleRequestsPileUp"];
      const recording = await Recording.start(servers.addresses, { ignored });
      const release = hang();
      await servers.until(1, "ensemble_disk_stalled", (isStalled) => isStalled === 1);
      await recording.hold(11);
      recording.expectFiring(["EnsembleDiskStalls", 1]);
      await release();
      await servers.until(1, "ensemble_disk_stalled", (isStalled) => isStalled === 0);
      await recording.hold(7);
      recording.expectFiring();
      await recording.replay();
    });
  });
});
