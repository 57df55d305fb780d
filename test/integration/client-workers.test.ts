/** A server whose clients' sockets belong to worker threads. */
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import type { Worker } from "node:worker_threads";
import { expect, onTestFinished, test } from "vitest";
import { OpCode } from "../../src/wire/index.ts";
import { askFourLetterWord, askServerMode } from "../support/clients/four-letter-word.ts";
import { WarningLogger } from "../storage/support/storage-world.ts";
import { TestAuthority, type Credentials } from "../support/certificates.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { startLeader } from "./support/in-process-server.ts";
import { RawClient, body, connectRequest, dataOf, request } from "./support/raw-client.ts";

const host = "127.0.0.1";

async function start(workerCount: number, ...settings: string[]) {
  /** The threads that have reported that they are ready. */
  const threads: Worker[] = [];
  const note = (thread: Worker): void => void thread.once("message", () => threads.push(thread));
  process.on("worker", note);
  // This runs after the server has stopped.
  onTestFinished(() => {
    process.off("worker", note);
    expect(threads.filter(({ threadId }) => threadId !== -1)).toEqual([]);
  });
  const logger = new WarningLogger();
  const usual = [`ensemble.clientWorkers=${workerCount}`, "admin.enableServer=false"];
  const port = await startLeader([...usual, ...settings].join("\n"), logger);
  await expect.poll(() => askServerMode(host, port)).toBe("leader");
  expect(threads).toHaveLength(workerCount);
  return { port, threads, warnings: () => logger.warnings.map(({ message }) => message) };
}

test("workers serve plain and TLS on one port, and follow revocations", async () => {
  const authority = new TestAuthority();
  const ca = authority.credentials.cert;
  const own = authority.issue({ subject: { CN: "server" }, addresses: [host] });
  const alice = authority.issue({ subject: { CN: "alice" } });
  const folder = temporaryFolder();
  const store = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const { port, warnings } = await start(
    2,
    "client.portUnification=true",
    `ssl.keyStore.location=${store("own.pem", own.key + own.cert)}`,
    `ssl.trustStore.location=${store("ca.pem", ca)}`,
    `ensemble.ssl.crlFile=${store("crl.pem", authority.revoke([]))}`,
  );
  const openAs = async (credentials: Credentials): Promise<RawClient> => {
    const client = await RawClient.dialTls(port, { ca, ...credentials });
    client.write(connectRequest());
    await client.connectResponse();
    return client;
  };
  const secure = await openAs(alice);
  expect(String((await secure.call(1, OpCode.whoAmI)).body)).toContain("CN=alice");

  // The replies exceed what the server keeps for one client.
  const value = "0123456".repeat(140_000);
  await secure.call(2, OpCode.create, body.create("/large", value));
  const xids = Array.from({ length: 20 }, (_, index) => 3 + index);
  for (const client of [secure, (await RawClient.open(port)).client]) {
    client.write(
      Buffer.concat(xids.map((xid) => request(xid, OpCode.getData, body.read("/large")))),
    );
    const whole = (await client.take(xids.length)).filter((reply) => dataOf(reply) === value);
    expect(whole.map(({ xid }) => xid)).toEqual(xids);
  }

  store("crl.pem", authority.revoke([alice]));
  for (let round = 0; round < 2; round++) {
    await expect(openAs(alice)).rejects.toThrow();
    await openAs(own);
  }
  await expect.poll(warnings).toContain("TLS handshake failed");
});

test("a limit on connections covers all workers, and not the clients that have left", async () => {
  const { port } = await start(2, "maxClientCnxns=2", "4lw.commands.whitelist=*");
  await RawClient.open(port);
  for (let round = 0; round < 20; round++) {
    expect(await askFourLetterWord(host, port, "ruok")).toBe("imok");
  }
  const halfClosed = connect({ host, port }).end("cons");
  expect((await halfClosed.toArray()).join("")).toContain("sid=0x");
  await RawClient.open(port);
  await expect(RawClient.open(port)).rejects.toThrow();
});

test("a worker that ends is replaced, and its clients keep their sessions", async () => {
  const { port, threads, warnings } = await start(1, "maxClientCnxns=1");
  const { client, session } = await RawClient.open(port, { timeoutMs: 20_000 });
  const resume = async (): Promise<RawClient> => {
    const again = await RawClient.open(port, session);
    expect(again.session.sessionId).toBe(session.sessionId);
    return again.client;
  };
  await threads[0]!.terminate();
  await client.closed;
  await (await resume()).destroy();
  expect(warnings()).toContain("Client worker thread failed: restarting it");

  await expect.poll(() => threads.length).toBe(2);
  const atReplacement = await resume();
  await threads[1]!.terminate();
  await atReplacement.closed;
});
