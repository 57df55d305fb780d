/** Counts the traffic of a client, over all its connections. */
import type { Transport, TransportConnection } from "../../../src/client/index.ts";
import { nodeTransport } from "../../../src/client/transport/transport-node.ts";

export class CountingTransport implements Transport {
  connections = 0;
  requests = 0;
  receivedBytes = 0;
  readonly open = new Set<TransportConnection>();
  readonly #inner: Transport;

  constructor(inner: Transport = nodeTransport) {
    this.#inner = inner;
  }

  connect(...[server, handlers]: Parameters<Transport["connect"]>): TransportConnection {
    this.connections += 1;
    const connection = this.#inner.connect(server, {
      ...handlers,
      received: (chunk) => {
        this.receivedBytes += chunk.length;
        handlers.received(chunk);
      },
      closed: (cause) => {
        this.open.delete(connection);
        handlers.closed(cause);
      },
    });
    this.open.add(connection);
    const send = (bytes: Buffer): void => {
      for (let at = 0; at < bytes.length; at += 4 + bytes.readUInt32BE(at)) this.requests += 1;
      connection.send(bytes);
    };
    const close = (): void => {
      this.open.delete(connection);
      connection.close();
    };
    return { send, close };
  }
}
