/** A link to a server's client port that counts round trips, and lets a test handle each request. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { onTestFinished } from "vitest";

/** Returns the frame to send on. Later requests wait for it. */
type OnRequest = (frame: Buffer) => Promise<Buffer>;

export class RequestLink {
  address = "";
  /** The longest chain of requests of which each was sent after the reply to the one before. */
  roundTrips = 0;
  readonly #port: number;
  readonly #onRequest: OnRequest | undefined;

  private constructor(port: number, onRequest?: OnRequest) {
    this.#port = port;
    this.#onRequest = onRequest;
  }

  /** It closes when the test ends. */
  static async open(port: number, onRequest?: OnRequest): Promise<RequestLink> {
    const link = new RequestLink(port, onRequest);
    const listener = createServer({ noDelay: true }, (near) => link.#serve(near));
    await once(listener.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void listener.close());
    link.address = `127.0.0.1:${(listener.address() as AddressInfo).port}`;
    return link;
  }

  async roundTripsOf(work: () => Promise<unknown>): Promise<number> {
    const before = this.roundTrips;
    await work();
    return this.roundTrips - before;
  }

  #serve(near: Socket): void {
    const far = connect({ port: this.#port, host: "127.0.0.1", noDelay: true });
    const depths = new Map<number, number>();
    let sent: Promise<unknown> = Promise.resolve();
    onFrames(near, (frame) => {
      // Pings and events have negative xids.
      if (frame.readInt32BE(4) >= 0) depths.set(frame.readInt32BE(4), this.roundTrips + 1);
      sent = sent
        .then(async () => far.write((await this.#onRequest?.(frame)) ?? frame))
        .catch(() => near.destroy());
    });
    onFrames(far, (frame) => {
      this.roundTrips = Math.max(this.roundTrips, depths.get(frame.readInt32BE(4)) ?? 0);
      near.write(frame);
    });
    near.on("error", () => undefined).on("close", () => far.destroy());
    far.on("error", () => undefined).on("close", () => near.end());
  }
}

function onFrames(socket: Socket, take: (frame: Buffer) => void): void {
  let rest = Buffer.alloc(0);
  socket.on("data", (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
      const end = 4 + rest.readInt32BE(0);
      take(rest.subarray(0, end));
      rest = rest.subarray(end);
    }
  });
}
