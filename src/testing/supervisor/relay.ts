/** A TCP proxy to one server that can simulate a network partition. */
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { LOCAL_HOST } from "../../system/ports/index.ts";

export class Relay {
  readonly port: number;
  readonly #serverPort: number;
  readonly #listener = createServer({ noDelay: true }, (socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();
  #isCut = false;

  constructor(port: number, serverPort: number) {
    this.port = port;
    this.#serverPort = serverPort;
  }

  /** Takes connections. Without this they are refused, as those to a server that is down. */
  async listen(): Promise<void> {
    if (this.#listener.listening) return;
    await once(this.#listener.listen(this.port, LOCAL_HOST), "listening");
  }

  refuse(): void {
    this.#listener.close();
  }

  setCut(isCut: boolean): void {
    if (isCut === this.#isCut) return;
    this.#isCut = isCut;
    for (const socket of this.#sockets) {
      if (isCut) socket.unpipe().resume();
      // Its stream has a gap now.
      else socket.destroy();
    }
  }

  #accept(client: Socket): void {
    this.#track(client);
    if (this.#isCut) {
      client.resume();
      return;
    }
    const server = connect({ host: LOCAL_HOST, port: this.#serverPort, noDelay: true });
    this.#track(server);
    for (const [from, to] of [[client, server] as const, [server, client] as const]) {
      from.pipe(to);
      from.on("close", () => {
        if (!this.#isCut) to.destroySoon();
      });
    }
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    // An error is followed by "close".
    socket.on("error", () => undefined).on("close", () => this.#sockets.delete(socket));
  }
}
