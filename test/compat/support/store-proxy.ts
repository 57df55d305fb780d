/** Stands between a store and its emulator, and lets requests fail. */
import { once } from "node:events";
import { createServer, request as send } from "node:http";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { Fault } from "../../backup/support/small-s3.ts";

export class StoreProxy {
  /** Method and URL of each request. */
  readonly requests: string[] = [];
  fault: Fault = () => false;
  /** Gets the emulator's response; returns true if it is not to be passed on. */
  intercept: (reply: IncomingMessage, response: ServerResponse) => boolean = () => false;
  /** A header that is removed from the emulator's responses. */
  dropped = "";
  readonly #server = createServer();

  /** @param rewrite changes the path and query of each request. */
  async start(target: string, rewrite: (url: string) => string): Promise<string> {
    this.#server.on("request", (request: IncomingMessage, response: ServerResponse) => {
      const { method, url = "", headers } = request;
      this.requests.push(`${method} ${url}`);
      if (this.fault(request, response)) return;
      const onward = send(
        target,
        { method, headers, path: rewrite(request.url ?? "") },
        (reply) => {
          const kept = Object.entries(reply.headers).filter(([name]) => name !== this.dropped);
          response.writeHead(reply.statusCode ?? 502, Object.fromEntries(kept));
          response.once("close", () => reply.destroy());
          if (!this.intercept(reply, response)) reply.pipe(response);
        },
      );
      request.pipe(onward).on("error", () => response.destroy());
    });
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }
}
