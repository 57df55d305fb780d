/** Failures of the environment while a whole server starts, runs and stops. */
import { writeFileSync } from "node:fs";
import { Server } from "node:net";
import { join } from "node:path";
import { Registry } from "prom-client";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import { serve, type ServeDeps } from "../../src/cli/shared/serve.ts";
import { parseServerConfig } from "../../src/config/index.ts";
import { startServer } from "../../src/server/index.ts";
import { registerRuntimeMetrics } from "../../src/server/metrics/runtime-metrics.ts";
import { ElectionNetwork } from "../../src/server/peers/election-network.ts";
import { Replica } from "../../src/server/replica/replica.ts";
import { Storage, StorageError } from "../../src/storage/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { RawClient } from "../integration/support/raw-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

afterEach(() => vi.restoreAllMocks());

function optionsOf(lines = "") {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "initialize"), "");
  const ports = "clientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false";
  const text = `dataDir=${folder}\n${ports}\n${lines}`;
  const config = parseServerConfig(text, join(folder, "zoo.cfg"), () => "1");
  return { config, logger: nullLogger, clock: systemTimers, triesPeers: false };
}

async function start(options = optionsOf()): Promise<void> {
  const server = await startServer(options);
  onTestFinished(() => server.stop({ handsOver: false }));
}

test("a disk failure during a graceful shutdown fails the command", async () => {
  const options = optionsOf();
  const failure = new StorageError("sync-failed", "EIO");
  vi.spyOn(Storage.prototype, "checkFiles").mockRejectedValue(failure);
  const server = await startServer(options);
  onTestFinished(() => server.stop({ handsOver: false }));
  const deps = { startServer: () => Promise.resolve(server) } as unknown as ServeDeps;
  await expect(serve({ ...options, stopWanted: Promise.resolve() }, deps)).rejects.toBe(failure);
});

test("a single server answers a client that connects before it serves", async () => {
  const server = await startServer(optionsOf());
  onTestFinished(() => server.stop({ handsOver: false }));
  const { client, session } = await RawClient.open(server.clientPort);
  await client.destroy();
  expect(session.timeoutMs).toBeGreaterThan(0);
});

test("a failed accept on the client port is only logged", async () => {
  const [listen, warn] = [vi.spyOn(Server.prototype, "listen"), vi.fn()];
  await start({ ...optionsOf(), logger: { ...nullLogger, warn } });
  (listen.mock.contexts.at(-1) as Server).emit("error", new Error("accept ENOBUFS"));
  expect(warn.mock.lastCall?.[1]).toMatchObject({ reason: "accept ENOBUFS" });
});

test("the data directory is unlocked if the audit log cannot be created", async () => {
  const options = optionsOf();
  const auditFile = join(options.config.dataDir, "initialize/logs/audit.log");
  await expect(start({ ...options, config: { ...options.config, auditFile } })).rejects.toThrow(
    "initialize/logs",
  );
  await start(options);
});

test("memory metrics need no free descriptor", async () => {
  const registry = new Registry();
  registerRuntimeMetrics(registry);
  vi.spyOn(process, "memoryUsage").mockImplementation(() => {
    throw new Error("EMFILE");
  });
  expect(await registry.metrics()).toMatch(/^jvm_memory_bytes_used\{area="nonheap"\} [1-9]/mu);
});

test("election messages do not cancel the snapshot of a server without a quorum", async () => {
  const send = vi.spyOn(ElectionNetwork.prototype, "send").mockReturnValue();
  const started = vi.spyOn(Replica.prototype, "start");
  const members = "server.1=127.0.0.1:0:0\nserver.2=127.0.0.1:1:2";
  await start(optionsOf(`tickTime=2000\ninitLimit=5\nsyncLimit=2\n${members}`));
  const nextVote = () => new Promise<void>((resolve) => send.mockImplementation(() => resolve()));
  await nextVote();
  vi.spyOn(Storage.prototype, "writeSnapshot").mockImplementation(async (chunks) => {
    await nextVote();
    expect([...chunks]).not.toEqual([]);
  });
  expect(await (started.mock.contexts[0] as Replica).takeSnapshot()).toBe(0n);
});
