/** Both ends of a connection in one thread, with a stream in place of the client's socket. */
import { Duplex } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { BatchWriter, WINDOW_BYTES, readBatch } from "../../../src/server/workers/batch.ts";
import type { BatchReceiver } from "../../../src/server/workers/batch.ts";
import { RemoteSocket } from "../../../src/server/workers/remote-socket.ts";
import { SocketRelay } from "../../../src/server/workers/socket-relay.ts";

const ID = 7;

function channelTo(receiver: () => BatchReceiver): BatchWriter {
  const deliver = (batch: ArrayBuffer): void => readBatch(batch, new Map([[ID, receiver()]]));
  return new BatchWriter((batch) => setImmediate(deliver, batch), queueMicrotask);
}

function connect() {
  const input: Buffer[] = [];
  const output: Buffer[] = [];
  const socket = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, done) => {
      output.push(chunk);
      done();
    },
  });
  const addresses = { remoteAddress: "127.0.0.1", remotePort: 1 };
  const toWorker: BatchWriter = channelTo(() => relay);
  const remote = new RemoteSocket(ID, toWorker, addresses);
  const toMain = channelTo(() => remote);
  const relay = new SocketRelay(ID, toMain, Object.assign(socket, { setTimeout: vi.fn() }));
  remote.on("data", (chunk: Buffer) => input.push(chunk));
  return { socket, remote, input, output };
}

async function settle(): Promise<void> {
  for (let turn = 0; turn < 100; turn++) await nextTurn();
}

const bytesOf = (length: number): Buffer => Buffer.alloc(length, `${length} bytes, `);

test("output is copied, and arrives whole at each size around that of a batch", async () => {
  const { remote, output } = connect();
  const sizes = Array.from({ length: 30 }, (_, less) => [1, 128 * 1024 - less]).flat();
  for (const bytes of sizes.map(bytesOf)) {
    remote.write(bytes, () => bytes.fill(0));
    expect(bytes[0]).toBe(0);
  }
  await settle();
  expect(Buffer.concat(output).equals(Buffer.concat(sizes.map(bytesOf)))).toBe(true);
});

test("output beyond the window counts until the client has taken it", async () => {
  const { socket, remote } = connect();
  const drained = vi.fn();
  remote.on("drain", drained);
  socket.cork();
  expect(remote.write(bytesOf(WINDOW_BYTES))).toBe(true);
  expect(remote.write(bytesOf(500_000))).toBe(false);
  await settle();
  expect([remote.writableLength, drained.mock.calls.length]).toEqual([500_000, 0]);
  socket.uncork();
  await settle();
  expect([remote.writableLength, drained.mock.calls.length]).toEqual([0, 1]);
});

test("a pause stops the reading after a window, and loses nothing", async () => {
  const { socket, remote, input } = connect();
  remote.pause();
  const chunks = Array.from({ length: 100 }, (_, index) => Buffer.alloc(10_000, index));
  for (const chunk of chunks) socket.push(chunk);
  await settle();
  expect(input).toEqual([]);
  expect(1_000_000 - socket.readableLength).toBeLessThanOrEqual(WINDOW_BYTES + 10_000);
  remote.resume();
  await settle();
  expect(Buffer.concat(input).equals(Buffer.concat(chunks))).toBe(true);
});

test.each([false, true])("the end waits for input and its answer (half open: %s)", async (isOn) => {
  const { socket, remote, output } = connect();
  remote.allowHalfOpen = isOn;
  remote.on("data", () => setImmediate(() => remote.write("answer")));
  remote.pause();
  socket.push("request");
  socket.push(null);
  await settle();
  remote.resume();
  await settle();
  expect([output.join(""), socket.writableEnded]).toEqual(["answer", !isOn]);
});

test("after destroy, only earlier output passes", async () => {
  const { socket, remote, input, output } = connect();
  socket.push("request");
  remote.write("before");
  remote.destroy();
  remote.write("after");
  await settle();
  expect([input, output.join(""), socket.destroyed]).toEqual([[], "before", true]);
});
