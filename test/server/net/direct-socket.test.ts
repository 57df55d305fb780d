/** Tests of the short way past Node's streams, with real sockets on loopback. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { closeSync, fstatSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { Socket, connect, createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { TLSSocket } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { Chunks, LONG_READ_BYTES, makeDirect } from "../../../src/server/net/direct-socket.ts";

/** More than the system's buffers of both ends take. */
const FLOOD_BYTES = 24 * 2 ** 20;
const POLL = { interval: 5 };

async function connectPair(): Promise<{ near: Socket; far: Socket }> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const far = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [[near]] = (await Promise.all([once(server, "connection"), once(far, "connect")])) as [
    [Socket],
    unknown,
  ];
  server.close();
  onTestFinished(() => {
    near.destroy();
    far.destroy();
  });
  for (const socket of [near, far]) socket.setNoDelay().on("error", () => undefined);
  return { near, far };
}

async function directPair(): Promise<{ near: Socket; far: Socket }> {
  const pair = await connectPair();
  expect(makeDirect(pair.near)).toBe(true);
  return pair;
}

async function readToEnd(socket: Socket): Promise<Buffer> {
  const chunks: Buffer[] = [];
  socket.on("data", (chunk: Buffer) => chunks.push(chunk)).resume();
  await once(socket, "end");
  return Buffer.concat(chunks);
}

test("chunks stay as they are while this and other sockets read on", async () => {
  const pairs = [await directPair(), await directPair()];
  const reads = pairs.map(({ near }) => readToEnd(near));
  const sent = pairs.map((): Buffer[] => []);
  for (const length of [1, 100, 4096, 4097, 3000, 3000, 3000, 4000, 4000, 70_000, 5]) {
    for (const [index, { near, far }] of pairs.entries()) {
      sent[index]!.push(randomBytes(length));
      far.write(sent[index]!.at(-1)!);
      await once(near, "data");
    }
  }
  for (const { far } of pairs) far.end();
  for (const [index, read] of reads.entries()) {
    expect((await read).equals(Buffer.concat(sent[index]!))).toBe(true);
  }
});

test("a socket with long reads gets its bytes whole, and others keep their short reads", async () => {
  const [long, short] = [await connectPair(), await directPair()];
  expect(makeDirect(long.near, new Chunks(LONG_READ_BYTES))).toBe(true);
  let longest = 0;
  short.near.on("data", ({ length }: Buffer) => (longest = Math.max(longest, length)));
  const transfers = [long, short].map(async ({ near, far }) => {
    const bytes = randomBytes(8 * LONG_READ_BYTES);
    far.end(bytes);
    return (await readToEnd(near)).equals(bytes);
  });
  expect(await Promise.all(transfers)).toEqual([true, true]);
  expect(longest).toBeLessThanOrEqual(2 ** 16);
});

test("bytes that were put back come before later ones", async () => {
  const { near, far } = await connectPair();
  far.write("first");
  const [head] = (await once(near, "data")) as [Buffer];
  near.pause().unshift(head);
  makeDirect(near);
  far.end(" second");
  await expect.poll(() => near.readableLength, POLL).toBe(12);
  expect(String(await readToEnd(near))).toBe("first second");
});

test("a paused socket delivers nothing and keeps little, however often it is resumed", async () => {
  const { near, far } = await directPair();
  const bytes = randomBytes(2 ** 21);
  let count = 0;
  near.on("data", () => (count += 1)).pause();
  far.end(bytes);
  await expect.poll(() => near.readableLength >= near.readableHighWaterMark, POLL).toBe(true);
  for (let round = 0; round < 20; round++) {
    near.resume().pause();
    await turn();
  }
  expect(count).toBe(0);
  expect(near.readableLength).toBeLessThanOrEqual(near.readableHighWaterMark + 2 ** 16);
  expect((await readToEnd(near)).equals(bytes)).toBe(true);
});

test("a paused socket notices that the other end is gone", async () => {
  const { near, far } = await directPair();
  near.on("data", () => undefined);
  await turn();
  near.pause();
  far.resetAndDestroy();
  await expect.poll(() => near.destroyed, POLL).toBe(true);
});

test("a short write needs no stream, and frees its buffer at once", async () => {
  const { near, far } = await directPair();
  let isFree = false;
  expect(near.write(Buffer.from("a"), () => (isFree = true))).toBe(true);
  expect({ isFree, streamed: near.bytesWritten }).toEqual({ isFree: true, streamed: 0 });
  near.write("62", "hex");
  near.write(Buffer.from("c"));
  near.end("d");
  expect(String(await readToEnd(far))).toBe("abcd");
});

test.each([1000, 5 * 2 ** 20])(
  "writes of %i bytes keep their order and their buffers when the system is full",
  async (length) => {
    const { near, far } = await directPair();
    const bytes = randomBytes(FLOOD_BYTES);
    let [isBlocked, unfreed] = [false, 0];
    for (let at = 0; at < bytes.length; at += length) {
      const piece = Buffer.from(bytes.subarray(at, at + length));
      unfreed += 1;
      isBlocked = !near.write(piece, () => {
        piece.fill(0);
        unfreed -= 1;
      });
    }
    expect(isBlocked).toBe(true);
    const read = readToEnd(far);
    await once(near, "drain");
    near.write(Buffer.from("end"));
    near.end();
    expect((await read).equals(Buffer.concat([bytes, Buffer.from("end")]))).toBe(true);
    expect(unfreed).toBe(0);
  },
);

test("a closed socket does not write to the file that has its descriptor now", async () => {
  const { near } = await directPair();
  const { fd } = (near as unknown as { _handle: { fd: number } })._handle;
  const folder = mkdtempSync(path.join(tmpdir(), "direct-socket-"));
  const files: number[] = [];
  onTestFinished(() => {
    for (const file of files) closeSync(file);
    rmSync(folder, { recursive: true });
  });
  near.destroy();
  while ((files.at(-1) ?? -1) < fd) files.push(openSync(path.join(folder, "file"), "a"));
  const error = await new Promise((resolve) => near.write(Buffer.from("stray"), resolve));
  expect(error).toMatchObject({ code: "ERR_STREAM_DESTROYED" });
  expect(fstatSync(files[0]!).size).toBe(0);
});

test("a write to a broken connection fails and closes the socket", async () => {
  const { near, far } = await directPair();
  far.resetAndDestroy();
  let failure: Error | null | undefined;
  // The loop does not yield, so no read finds the break first.
  while (near.writable) near.write(Buffer.alloc(1), (error) => (failure ??= error));
  await new Promise((resolve) => near.once("close", resolve));
  expect(failure).toMatchObject({ syscall: "write" });
});

test("while silence is limited, writes go through the stream, which renews the timer", async () => {
  const { near } = await directPair();
  near.setTimeout(3_600_000).write(Buffer.from("a"));
  near.setTimeout(0).write(Buffer.from("bc"));
  expect(near.bytesWritten).toBe(1);
});

test("TLS, a socket without a connection and one that is direct already are left alone", async () => {
  const { near, far } = await directPair();
  const secure = new TLSSocket(far);
  onTestFinished(() => void secure.destroy());
  expect([secure, new Socket(), near].map((socket) => makeDirect(socket))).toEqual([
    false,
    false,
    false,
  ]);
});
