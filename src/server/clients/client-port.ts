/**
 * One port for clients: plain, with TLS, or both. It only accepts sockets. The connection handles
 * what happens on it, and `tls/` handles the handshake.
 */
import { createServer } from "node:net";
import type { AddressInfo, Server, Socket } from "node:net";
import { detectTls } from "../net/detect-tls.ts";
import { isSameEndpoint, listen } from "../net/endpoint.ts";
import type { Endpoint } from "../net/endpoint.ts";

export interface ClientPortOptions {
  /** Port 0 means any free port. */
  readonly endpoint: Endpoint;
  readonly backlog: number | null;
  /** Whether TCP keep-alive is on. */
  readonly tcpKeepAlive: boolean;
  /** Milliseconds after which a connection that has sent nothing is closed. */
  readonly silenceTimeoutMs: number;
}

/** Receivers of accepted sockets; a socket that is not admitted is closed. */
export interface ClientPortHandlers {
  /** Whether there is room for another connection. */
  admit(socket: Socket): boolean;
  /** Takes a client without TLS; absent where TLS is required. */
  readonly plain?: (socket: Socket) => void;
  /** Takes a client that begins a TLS handshake; absent without TLS. */
  readonly tls?: (socket: Socket) => void;
}

export class ClientPort {
  readonly #options: ClientPortOptions;
  readonly #handlers: ClientPortHandlers;
  #server: Server | undefined;
  #endpoint: Endpoint;

  constructor(options: ClientPortOptions, handlers: ClientPortHandlers) {
    this.#options = options;
    this.#endpoint = options.endpoint;
    this.#handlers = handlers;
  }

  /** The port in use once listening. */
  get port(): number {
    return (this.#server?.address() as AddressInfo | null)?.port ?? this.#endpoint.port;
  }

  /** @throws ListenError when the port cannot be opened. */
  async listen(): Promise<void> {
    await this.#listen(this.#endpoint);
  }

  /**
   * Listens at another endpoint from now on; connected clients stay. Rejects when the new port
   * cannot be opened, and then listens at the old endpoint again.
   */
  async move(endpoint: Endpoint): Promise<void> {
    const before = this.#endpoint;
    if (isSameEndpoint(endpoint, before)) return;
    this.#server?.close();
    this.#endpoint = endpoint;
    try {
      await this.#listen(endpoint);
    } catch (error) {
      this.#endpoint = before;
      await this.#listen(before);
      throw error;
    }
  }

  async #listen(endpoint: Endpoint): Promise<void> {
    const { backlog, tcpKeepAlive } = this.#options;
    const server = createServer({ noDelay: true, keepAlive: tcpKeepAlive }, (socket) => {
      this.#accept(socket);
    });
    this.#server = server;
    await listen(server, endpoint, { what: "client", backlog });
  }

  close(): void {
    this.#server?.close();
  }

  #accept(socket: Socket): void {
    const { plain, tls } = this.#handlers;
    if (!this.#handlers.admit(socket)) socket.destroy();
    else if (plain !== undefined && tls !== undefined) this.#peek(socket, plain, tls);
    else (plain ?? tls)?.(socket);
  }

  /** Lets the first byte decide between plain and TLS. */
  #peek(socket: Socket, plain: (socket: Socket) => void, tls: (socket: Socket) => void): void {
    detectTls(socket, this.#options.silenceTimeoutMs, (isTls) => {
      if (isTls) {
        tls(socket);
      } else {
        plain(socket);
        socket.resume();
      }
    });
  }
}
