/**
 * All client ports of one server: `clientPort` and `secureClientPort` of its configuration, each
 * with its own limits on connections.
 */
import type { Socket } from "node:net";
import { certificateUris } from "../auth/index.ts";
import { ClientConnection } from "./client-connection.ts";
import type { ClientGate } from "./client-connection.ts";
import type { AcceptedClient } from "./connection-gate.ts";
import { ClientPort } from "./client-port.ts";
import type { ServerConfig } from "../../config/index.ts";
import { ConnectionCount } from "./connection-count.ts";
import { DescriptorReserve } from "./descriptor-reserve.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import { readFileDescriptors } from "../metrics/file-descriptors.ts";
import { isLoopback, peerAddress } from "../net/socket-address.ts";
import type { Endpoint } from "../net/endpoint.ts";
import { TlsAcceptor, subjectName } from "../tls/index.ts";
import type { Credentials, TlsHandlers } from "../tls/index.ts";

export interface ClientPortsOptions {
  readonly config: ServerConfig;
  readonly complaints: RateLimitedLog;
  readonly gate: ClientGate;
  /** Called with each new connection. */
  readonly added: (connection: ClientConnection) => void;
  /** Null without TLS. */
  readonly credentials: Credentials | null;
}

/** Log messages for refused connections, by the limit that they exceed. */
const refusals = {
  maxClientCnxns: "Too many connections from one address: refusing another",
  maxCnxns: "Too many connections: refusing another",
} as const;

export class ClientPorts {
  readonly #config: ServerConfig;
  readonly #complaints: RateLimitedLog;
  readonly #gate: ClientGate;
  readonly #added: (connection: ClientConnection) => void;
  readonly #reserve: DescriptorReserve;
  readonly #plain: ClientPort | null;
  readonly #secure: ClientPort | null;

  constructor({ config, complaints, gate, added, credentials }: ClientPortsOptions) {
    this.#config = config;
    this.#complaints = complaints;
    this.#gate = gate;
    this.#added = added;
    this.#reserve = new DescriptorReserve(readFileDescriptors()?.max ?? null, complaints);
    const plain = (socket: Socket): void => {
      this.#countPlain(socket);
      this.#add(socket, { subject: null, isSecure: false });
    };
    const acceptor = new TlsAcceptor(complaints, this.#tlsHandlers());
    const tls =
      credentials === null ? {} : { tls: (socket: Socket) => acceptor.accept(socket, credentials) };
    const { clientPort, clientPortAddress, secureClientPort, secureClientPortAddress } = config;
    this.#plain = this.#port(clientPort, clientPortAddress, {
      ...(config.isClientTlsRequired ? {} : { plain }),
      ...(config.clientPortUnification ? tls : {}),
    });
    this.#secure = this.#port(secureClientPort, secureClientPortAddress, tls);
  }

  /** The port in use for plain clients once listening; 0 when there is none. */
  get plainPort(): number {
    return this.#plain?.port ?? 0;
  }

  /** The port in use for clients with TLS only, once listening; 0 when there is none. */
  get securePort(): number {
    return this.#secure?.port ?? 0;
  }

  /** @throws ListenError when a port cannot be opened. */
  async listen(): Promise<void> {
    for (const port of [this.#plain, this.#secure]) {
      await port?.listen();
    }
  }

  /**
   * Moves the port for plain clients; connected clients stay.
   *
   * @throws ListenError when the new port cannot be opened; the old one stays in use then.
   */
  async move(endpoint: Endpoint): Promise<void> {
    await this.#plain?.move(endpoint);
  }

  close(): void {
    this.#plain?.close();
    this.#secure?.close();
  }

  #port(
    port: number | null,
    address: string | null,
    takers: Readonly<Partial<Record<"plain" | "tls", (socket: Socket) => void>>>,
  ): ClientPort | null {
    if (port === null) return null;
    const { clientPortListenBacklog: backlog, clientTcpKeepAlive: tcpKeepAlive } = this.#config;
    const { sessionlessTimeoutMs: silenceTimeoutMs } = this.#config;
    const endpoint = { host: address ?? "0.0.0.0", port };
    const count = new ConnectionCount(this.#config.live);
    const admit = (socket: Socket): boolean => {
      const isAdmitted = this.#reserve.admit(socket) && this.#isWithin(count, socket);
      if (!isAdmitted) this.#gate.metrics.connectionsRejected += 1;
      return isAdmitted;
    };
    return new ClientPort(
      { endpoint, backlog, tcpKeepAlive, silenceTimeoutMs },
      { admit, ...takers },
    );
  }

  #isWithin(count: ConnectionCount, socket: Socket): boolean {
    const exceeded = count.admit(socket);
    if (exceeded === null) return true;
    const limit = this.#config.live[exceeded];
    this.#complaints.warn(refusals[exceeded], { remote: peerAddress(socket), [exceeded]: limit });
    return false;
  }

  #countPlain(socket: Socket): void {
    const { metrics } = this.#gate;
    if (isLoopback(peerAddress(socket))) metrics.plainLocalConnections += 1;
    else metrics.plainRemoteConnections += 1;
  }

  #tlsHandlers(): TlsHandlers {
    return {
      secured: (socket, certificate) => {
        const subject = certificate && subjectName(certificate);
        const uris = certificate === null ? [] : certificateUris(certificate);
        // With `client.portUnification`, clients with TLS may use the plain port, too.
        const isSecure = this.#secure !== null && socket.localPort === this.#secure.port;
        this.#add(socket, { subject, uris, isSecure });
      },
      refused: (remoteAddress, refusal) => {
        this.#gate.metrics.authFailures += 1;
        this.#gate.metrics.failedHandshakes += 1;
        if (refusal !== null) this.#gate.audit?.loginRefused("client", { remoteAddress }, refusal);
      },
    };
  }

  #add(socket: Socket, client: AcceptedClient): void {
    const { juteMaxBufferBytes, sessionlessTimeoutMs } = this.#config;
    const connection = new ClientConnection(socket, this.#gate, juteMaxBufferBytes, client);
    socket.setTimeout(sessionlessTimeoutMs, () => {
      if (connection.isOpen) return;
      this.#gate.metrics.sessionlessExpired += 1;
      socket.destroy();
    });
    this.#added(connection);
  }
}
