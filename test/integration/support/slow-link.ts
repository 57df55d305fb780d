/**
 * A link between servers that limits the bytes per second from the side that accepts the
 * connection. It reads one chunk at a time and then pauses, so that the sender's socket fills up as
 * it does with a slow network. Or it delays all bytes, as a long distance does.
 */
import { createConnection, createServer } from "node:net";
import type { AddressInfo, Server, Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

export class SlowLink {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(server: Server) {
    this.#server = server;
  }

  /** Listens on a free port of 127.0.0.1 in front of `targetPort`. */
  static async open(targetPort: number, bytesPerSecond: number): Promise<SlowLink> {
    return SlowLink.#listen(targetPort, (socket, target) => {
      socket.pipe(target);
      void carrySlowly(target, socket, bytesPerSecond);
    });
  }

  /** As `open`, for a link that delays each direction by `delayMs` and limits nothing. */
  static async distant(targetPort: number, delayMs: number): Promise<SlowLink> {
    return SlowLink.#listen(
      targetPort,
      (socket, target) => {
        socket.on("data", (chunk) => setTimeout(() => target.write(chunk), delayMs));
        target.on("data", (chunk) => setTimeout(() => socket.write(chunk), delayMs));
      },
      delayMs,
    );
  }

  static async #listen(
    targetPort: number,
    carry: (socket: Socket, target: Socket) => void,
    delayMs = 0,
  ): Promise<SlowLink> {
    const server = createServer({ noDelay: true });
    const link = new SlowLink(server);
    server.on("connection", (socket) => {
      const target = createConnection({ host: "127.0.0.1", port: targetPort, noDelay: true });
      link.#track(socket, target, delayMs);
      carry(socket, target);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return link;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Closes each of the two sockets when the other one closes. */
  #track(one: Socket, other: Socket, delayMs: number): void {
    for (const [socket, peer] of [
      [one, other],
      [other, one],
    ] as const) {
      this.#sockets.add(socket);
      socket.on("error", () => undefined);
      socket.on("close", () => {
        this.#sockets.delete(socket);
        if (delayMs === 0) peer.destroy();
        else setTimeout(() => peer.destroy(), delayMs);
      });
    }
  }
}

async function carrySlowly(from: Socket, to: Socket, bytesPerSecond: number): Promise<void> {
  try {
    for await (const chunk of from) {
      to.write(chunk as Buffer);
      await sleep(((chunk as Buffer).length / bytesPerSecond) * 1000);
    }
  } catch {
    // One of the sockets has closed, and its own event closes the other one.
  }
}
