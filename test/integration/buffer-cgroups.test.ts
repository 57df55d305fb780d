/** Clients that fill the socket buffers of a server under a limit that the kernel enforces. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { JuteWriter, OpCode, writeReadRequest } from "../../src/wire/index.ts";
import { TestAuthority } from "../support/certificates.ts";
import { describeUnless } from "../support/describe-unless.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { MemoryCgroup, whyNoMemoryCgroup } from "../support/memory-cgroup.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { fillMemory } from "./support/fill-memory.ts";
import { RawClient, body, connectRequest, request } from "./support/raw-client.ts";

const MiB = 1024 * 1024;
const VALUE = "x".repeat(1_000_000);
const read = request(1, OpCode.getData, body.read("/big"));
const write = request(1, OpCode.setData, body.setData("/big", VALUE));

const authority = new TestAuthority();
const own = authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });
const ca = authority.credentials.cert;

interface Setup {
  readonly mib: number;
  readonly hasTls: boolean;
  readonly workers: number;
  /** Whether the data is at its limit. */
  readonly isFull: boolean;
}

/** Starts a server with the node `/big`, and a quiet client at an address of its own. */
async function start({ mib, hasTls, workers, isFull }: Setup) {
  const group = new MemoryCgroup(mib * MiB);
  let peakBytes = 0;
  const sampler = setInterval(() => (peakBytes = Math.max(peakBytes, group.anonymousBytes)), 10);
  onTestFinished(() => {
    clearInterval(sampler);
    const { killCount } = group;
    console.log(`At most ${Math.round(peakBytes / MiB)} of ${mib} MiB, ${killCount} killed`);
    group.remove();
    expect(killCount).toBe(0);
  });
  const store = join(temporaryFolder(), "own.pem");
  writeFileSync(store, own.key + own.cert + ca);
  const tls = { "client.portUnification": true, "ssl.clientAuth": "none" };
  const ensemble = await TestEnsemble.start(
    1,
    {
      maxClientCnxns: 0,
      maxSessionTimeout: 120_000,
      "ensemble.clientWorkers": workers,
      ...(hasTls && { ...tls, "ssl.keyStore.location": store }),
    },
    { nodeFlags: ["--max-semi-space-size=8"], launcherOf: () => group.launcher },
  );
  onTestFinished(() => ensemble.dispose());
  const port = ensemble.clientPort(1);
  const open = async (localAddress: string): Promise<RawClient> => {
    const tlsOptions = { ca, localAddress };
    const client = await (hasTls
      ? RawClient.dialTls(port, tlsOptions)
      : RawClient.dial(port, "127.0.0.1", 0, localAddress));
    onTestFinished(() => client.destroy());
    client.write(connectRequest({ timeoutMs: 120_000 }));
    await client.connectResponse();
    return client;
  };
  const quiet = await open("127.0.0.2");
  await quiet.call(1, OpCode.create, body.create("/big", VALUE));
  if (isFull) {
    const data = Buffer.from(VALUE);
    await fillMemory([await ensemble.client()], "/big", { data, window: 4 });
  }
  // One by one, because hundreds of handshakes at once can outlast their timeout.
  const openMany = (count: number) => Array.fromAsync({ length: count }, () => open("127.0.0.1"));
  const closings = () => ensemble.log(1).filter((record) => "bufferLimitBytes" in record);
  return { quiet, openMany, closings };
}

/** Sends the frames at once, and expects that all succeed. */
async function pipeline(client: RawClient, frames: readonly Buffer[]): Promise<void> {
  for (const frame of frames) client.write(frame);
  for (let left = frames.length; left > 0; left--) expect((await client.next()).err).toBe(0);
}

function times(count: number, frame: Buffer): Buffer[] {
  return Array.from({ length: count }, () => frame);
}

function multiRead(count: number): Buffer {
  const writeHead = (writer: JuteWriter, type: number): void => {
    writer.writeInt(type);
    writer.writeBool(type === -1);
    writer.writeInt(-1);
  };
  return request(1, OpCode.multiRead, (writer) => {
    for (let index = 0; index < count; index++) {
      writeHead(writer, OpCode.getData);
      writeReadRequest(writer, { path: "/big", watch: false });
    }
    writeHead(writer, -1);
  });
}

describeUnless(whyNoMemoryCgroup(), "A server in a cgroup", () => {
  describe.each<Setup>([
    { mib: 256, hasTls: false, workers: 0, isFull: false },
    { mib: 256, hasTls: false, workers: 0, isFull: true },
    { mib: 256, hasTls: true, workers: 0, isFull: false },
    { mib: 512, hasTls: true, workers: 1, isFull: false },
  ])("with %j", (setup) => {
    test.each([
      ["do not read their replies", 60, Buffer.concat(times(40, read))],
      ["do not finish their requests", setup.mib, write.subarray(0, -1)],
    ])("survives clients that %s", async (_, count, bytes) => {
      const { quiet, openMany, closings } = await start(setup);
      for (const client of await openMany(count)) {
        client.stopReading();
        client.write(bytes);
      }
      for (let round = 0; round < 3; round++) await pipeline(quiet, [read, write]);
      await expect.poll(closings).not.toEqual([]);
      await pipeline(quiet, [read, write]);
    });

    test("serves large requests of many clients, and closes none", async () => {
      const { quiet, openMany, closings } = await start(setup);
      await pipeline(quiet, [...times(100, read), ...times(50, write)]);
      const clients = await openMany(50);
      await Promise.all(clients.map((client) => pipeline(client, [write, read, read, write])));
      expect(closings()).toEqual([]);
    });

    test("sends the largest replies that its free memory allows", async () => {
      const { quiet, closings } = await start(setup);
      await pipeline(quiet, [...times(20, read), ...times(4, multiRead(setup.isFull ? 10 : 67))]);
      expect(closings()).toEqual([]);
    });
  });
});
