/**
 * Counts round trips without a clock: the longest chain of a client's requests in which each was
 * sent after the reply to the one before. A pipeline of any length is one round trip.
 */
import type { Transport } from "../../../src/client/index.ts";
import { FrameDecoder, OpCode } from "../../../src/wire/index.ts";

export class RoundTripCounter implements Transport {
  count = 0;
  readonly #inner: Transport;

  constructor(inner: Transport) {
    this.#inner = inner;
  }

  readonly connect: Transport["connect"] = (server, handlers) => {
    // The handshake does not wait for late replies on the connection that the client has left.
    const chainLengths = new Map([[0, this.count + 1]]);
    const sent = readFrames((xid, frame) => {
      if (xid !== 0 && !isBackground(frame)) chainLengths.set(xid, this.count + 1);
    });
    const received = readFrames((xid) => {
      this.count = Math.max(this.count, chainLengths.get(xid) ?? 0);
    });
    const connection = this.#inner.connect(server, {
      ...handlers,
      received(chunk) {
        received(chunk);
        handlers.received(chunk);
      },
    });
    const send = connection.send.bind(connection);
    connection.send = (bytes, ...rest) => {
      sent(bytes);
      send(bytes, ...rest);
    };
    return connection;
  };
}

/** No caller waits for reserved xids such as pings, for lease syncs, or for the membership. */
function isBackground(frame: Buffer): boolean {
  const op = frame.readInt32BE(4);
  return frame.readInt32BE(0) < 0 || op === OpCode.sync || frame.includes("/zookeeper/config");
}

/** Both frames of a handshake begin with 0, which serves as their xid. */
function readFrames(take: (xid: number, frame: Buffer) => void): (chunk: Buffer) => void {
  const decoder = new FrameDecoder(2 ** 24);
  return (chunk) =>
    decoder.push(chunk, (bytes, at, end) => take(bytes.readInt32BE(at), bytes.subarray(at, end)));
}
