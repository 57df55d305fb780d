/** Settings of a configuration file whose effect shows only on a running server. */
import { once } from "node:events";
import { appendFileSync, readdirSync } from "node:fs";
import { connect as openSocket } from "node:net";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import { loadServerConfig } from "../../src/config/index.ts";
import { startServer } from "../../src/server/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { eventually } from "../support/eventually.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { connect } from "../support/strict-client.ts";
import { startInProcess, startLeader } from "./support/in-process-server.ts";

async function modeOf(port: number): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  const socket = openSocket(port, "127.0.0.1").end("srvr");
  for await (const chunk of socket) chunks.push(chunk as Buffer);
  return /^Mode: (.*)$/mu.exec(Buffer.concat(chunks).toString())?.[1];
}

test("leaderServes=no keeps clients away from a leader", async () => {
  const port = await startLeader("leaderServes=no");
  await expect.poll(() => modeOf(port)).toBe("leader");
  await expect(connect(`127.0.0.1:${port}`, { firstConnectTimeoutMs: 500 })).rejects.toMatchObject({
    name: "ZkError",
  });
});

test("maxClientCnxns does not count clients that have disconnected", async () => {
  const port = await startLeader("maxClientCnxns=1\n4lw.commands.whitelist=*");
  for (let count = 0; count < 50; count += 1) {
    expect(await askFourLetterWord("127.0.0.1", port, "ruok")).toBe("imok");
  }
});

test("a leader serves clients by default, also with TCP keep-alive", async () => {
  const port = await startLeader("clientTcpKeepAlive=true\ntcpKeepAlive=true");
  await expect.poll(() => modeOf(port)).toBe("leader");
  const client = await connect(`127.0.0.1:${port}`);
  expect(await client.getChildren("/")).toBeDefined();
  await client.close();
});

test("nio.sessionlessCnxnTimeout closes a silent connection that has no session", async () => {
  const port = await startLeader("nio.sessionlessCnxnTimeout=200");
  const client = await connect(`127.0.0.1:${port}`);
  const silent = openSocket(port, "127.0.0.1");
  await once(silent.resume(), "close");
  expect(await client.exists("/")).not.toBeNull();
  await client.close();
});

/** Returns the ConnectRequest for a new session of 30 s. */
function encodeHello(): Buffer {
  const hello = Buffer.alloc(48);
  hello.writeInt32BE(44, 0);
  hello.writeInt32BE(30_000, 16);
  hello.writeInt32BE(16, 28);
  return hello;
}

test("nio.sessionlessCnxnTimeout closes a connection that outlives its session", async () => {
  const { server } = await startInProcess("nio.sessionlessCnxnTimeout=2000");
  await (await connect(`127.0.0.1:${server.clientPort}`)).close();
  const socket = openSocket({ port: server.clientPort, host: "127.0.0.1", allowHalfOpen: true });
  onTestFinished(() => void socket.destroy());
  socket.write(encodeHello());
  await once(socket, "data");
  const closeSession = Buffer.from("0000000800000001fffffff5", "hex");
  socket.write(closeSession);
  await once(socket.resume(), "end");
  await eventually("only the asking connection is left", async () => {
    const answer = await askFourLetterWord("127.0.0.1", server.clientPort, "srvr");
    return answer.includes("Connections: 1\n");
  });
});

test("autopurge.purgeInterval deletes old snapshots of earlier runs at startup", async () => {
  const { file, server } = await startInProcess("snapCount=4\npreAllocSize=64");
  const client = await connect(`127.0.0.1:${server.clientPort}`);
  const countSnapshots = (): number =>
    readdirSync(join(dirname(file), "data", "version-2")).filter((name) =>
      name.startsWith("snapshot."),
    ).length;
  while (countSnapshots() < 5) await client.create("/a", "", { mode: "persistentSequential" });
  await client.close();
  await server.stop();
  appendFileSync(file, "autopurge.purgeInterval=24\n");
  const config = loadServerConfig(file);
  const again = await startServer({ config, logger: nullLogger, clock: systemTimers });
  onTestFinished(() => again.stop());
  await expect.poll(countSnapshots).toBe(3);
});
