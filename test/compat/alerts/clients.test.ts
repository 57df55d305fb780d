/** Alerts about clients that reach a server's limits. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { CHILD_COUNTER_MAX, makeZxid } from "../../../src/wire/index.ts";
import { runDoctor } from "../../integration/support/run-doctor.ts";
import { RawClient } from "../../integration/support/raw-client.ts";
import { writeBusyParent } from "../../support/busy-parent.ts";
import { describeWithSmallDisks } from "../../support/small-disk.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { startServerProcess, waitUntilServing } from "../../support/processes/server-process.ts";
import { describeWithPrometheus } from "./support/prometheus.ts";
import { Recording } from "./support/recording.ts";
import { WatchedServers } from "./support/watched-servers.ts";
import { ENTRY_POINT } from "../../support/entry-point.ts";

const MiB = 1024 * 1024;

/** Writes the files from which a process reads its memory limit, for both versions of cgroups. */
function writeMemoryLimit(root: string, bytes: number): void {
  const group = /^0::(.*)$/mu.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1] ?? "/";
  const files = [
    ...["max", "high"].map((name) => path.join(root, group, `memory.${name}`)),
    ...["", "soft_"].map((kind) => path.join(root, "memory", `memory.${kind}limit_in_bytes`)),
  ];
  for (const file of files) {
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, `${bytes}\n`);
  }
}

describeWithPrometheus("Alerts of a server", () => {
  test("name a parent that uses up its counter, until the runbook has made it anew", async () => {
    const servers = await WatchedServers.layOut(1);
    const { ensemble } = servers;
    const zxid = makeZxid(31_000_000, 2 ** 31);
    await writeBusyParent(ensemble.member(1).dataFolder, CHILD_COUNTER_MAX - 1, zxid);
    await servers.restart(1);
    const recording = await Recording.start(servers.addresses);
    const client = await ensemble.client();
    const next = () => client.create("/log/n-", "x", { mode: "persistentSequential" });
    expect([await next(), await next()]).toEqual(["/log/n-2147483646", "/log/n-2147483647"]);
    await recording.hold(11);
    recording.expectFiring("EnsembleCounterRunsOut");
    const to = ["-s", ensemble.connectString()];
    const findings = async () =>
      (await runDoctor("--only", "counters", ...to)).findings("counters");
    expect(await findings()).toEqual([
      expect.stringContaining("/log has exhausted its sequence numbers"),
    ]);

    const file = path.join(temporaryFolder(), "log.jsonl");
    const run = (...args: string[]) => runCommand(process.execPath, [ENTRY_POINT, ...args]);
    await run("export", "/log", ...to, "-o", file);
    await run("shell", ...to, "deleteall", "/log");
    await run("import", file, ...to, "--no-counters");
    expect(await next()).toBe("/log/n-0000000003");
    expect(await findings()).toEqual([]);
    await recording.hold(1);
    recording.expectFiring();
  });

  test("report data that nears its room in memory, until it is deleted", async () => {
    const servers = await WatchedServers.start(1, { "ensemble.memoryLimitInMb": 4 });
    const recording = await Recording.start(servers.addresses);
    const client = await servers.connect();
    await client.create("/large", Buffer.alloc(900_000));
    await recording.hold(3);
    recording.expectFiring(["EnsembleDataFillsMemory", 1]);
    await client.delete("/large");
    await recording.hold(1);
    recording.expectFiring();
    await recording.replay();
  });

  test("report many expired sessions, but not a few", async () => {
    const servers = await WatchedServers.start(1, {
      tickTime: 100,
      "ensemble.disk.stallLimit": 60_000,
    });
    const recording = await Recording.start(servers.addresses);
    const abandon = async (count: number, total: number): Promise<void> => {
      const port = servers.ensemble.clientPort(1);
      // A raw client never pings. Its session expires, also if that comes before the answer.
      await Promise.allSettled(
        Array.from({ length: count }, () => RawClient.open(port, { timeoutMs: 200 })),
      );
      await servers.until(1, "stale_sessions_expired", (expired) => expired >= total);
      await recording.hold(1);
    };
    await abandon(3, 3);
    recording.expectFiring();
    await abandon(12, 15);
    recording.expectFiring("EnsembleSessionsExpire");
    await recording.hold(11);
    recording.expectFiring();
    await recording.replay();
  });

  test("report refused connections, a long reply, a quota and file descriptors", async () => {
    const servers = await WatchedServers.start(1, { maxClientCnxns: 20, "jute.maxbuffer": 4096 });
    const { ensemble } = servers;
    const shell = (...words: string[]) =>
      runCommand(process.execPath, [
        ENTRY_POINT,
        "shell",
        "-s",
        ensemble.connectString(),
        ...words,
      ]);
    const client = await servers.connect();
    await client.create("/app");
    await shell("setquota", "-n", "50", "/app");
    const recording = await Recording.start(servers.addresses);

    const names = Array.from({ length: 46 }, (_, index) => `/app/${"n".repeat(100)}${index}`);
    await Promise.all(names.map((name) => client.create(name)));
    await recording.hold(11);
    recording.expectFiring("EnsembleQuotaNearlyUsed");
    await client.getChildren("/app");
    await recording.hold(1);
    recording.expectFiring("EnsembleQuotaNearlyUsed", ["EnsembleRequestsTooLarge", 1]);
    await Promise.all(names.map((name) => client.delete(name)));
    await recording.hold(16);
    recording.expectFiring();

    await expect(shell("set", "/app", "x".repeat(5000))).rejects.toThrow();
    await recording.hold(1);
    recording.expectFiring(["EnsembleRequestsTooLarge", 1]);
    await recording.hold(16);

    const port = ensemble.clientPort(1);
    await servers.until(1, "num_alive_connections", (count) => count === 1);
    for (let count = 1; count < 20; count++) await RawClient.open(port, { timeoutMs: 90_000 });
    for (let round = 0; round < 3; round++) {
      await (
        await RawClient.dial(port)
      ).closed;
      await recording.hold(2);
      if (round === 0) recording.expectFiring();
    }
    recording.expectFiring(["EnsembleConnectionsRefused", 1]);

    const limit = (await servers.read(1, "open_file_descriptor_count")) + 5;
    await runCommand("prlimit", [`--pid=${ensemble.process(1).pid}`, `--nofile=${limit}`]);
    await recording.hold(11);
    recording.expectFiring(["EnsembleFilesRunOut", 1]);
    await recording.replay();
  });

  describeWithSmallDisks("in a container", () => {
    test("report nodes that use up the memory", async () => {
      // The guard follows the limit, and would refuse these nodes.
      const servers = await WatchedServers.layOut(1, { "ensemble.memoryGuard": false });
      const { folder, zooCfgPath, ports } = servers.ensemble.member(1);
      // In its own mount namespace the server finds a limit, which nothing enforces.
      const limits = temporaryFolder();
      writeMemoryLimit(limits, 1024 * MiB);
      const script = 'mount --bind "$0" /sys/fs/cgroup && exec "$@"';
      const server = await startServerProcess({
        name: "contained",
        file: "unshare",
        args: [
          "--mount",
          "sh",
          "-c",
          script,
          limits,
          process.execPath,
          ENTRY_POINT,
          "server",
          zooCfgPath,
        ],
        folder,
        clientPort: ports.client,
      });
      onTestFinished(() => server.kill());
      await waitUntilServing([server]);
      await servers.until(1, "ensemble_memory_limit_bytes", (bytes) => bytes === 1024 * MiB);
      const idleBytes = await servers.read(1, "process_resident_memory_bytes");
      writeMemoryLimit(limits, Math.round(1.5 * idleBytes));
      const recording = await Recording.start(servers.addresses);

      const client = await servers.connect();
      for (let count = 0; count < idleBytes / 1_000_000; count++) {
        await client.create(`/${count}`, Buffer.alloc(1_000_000, "x"));
      }
      await recording.hold(11);
      recording.expectFiring(["EnsembleMemoryRunsOut", 1]);
      writeMemoryLimit(limits, 1024 * MiB);
      await recording.hold(1);
      recording.expectFiring();
      await recording.replay();
    });
  });
});
