/**
 * All client ports of one server: `clientPort` and `secureClientPort` of its configuration, each
 * with its own limits on connections, and the external port, which shares those of its model. An
 * admitted socket goes to a worker if one runs, and otherwise stays on this thread.
 */
import type { Socket } from "node:net";
import { assert, isLoopback } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { certificateUris } from "../auth/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import { readDescriptorLimit } from "../metrics/file-descriptors.ts";
import type { ClientSocket } from "../net/client-socket.ts";
import type { Endpoint } from "../net/endpoint.ts";
import { routeClient, type ClientRoutes, type PortKind } from "../net/route-client.ts";
import { peerAddress } from "../net/socket-address.ts";
import { TlsAcceptor, subjectName, type Credentials, type TlsHandlers } from "../tls/index.ts";
import { WorkerPool } from "../workers/index.ts";
import { ClientConnection, type ClientGate } from "./client-connection.ts";
import { ClientPort } from "./client-port.ts";
import { ConnectionCount } from "./connection-count.ts";
import type { AcceptedClient } from "./connection-gate.ts";
import { DescriptorReserve } from "./descriptor-reserve.ts";
import { ExternalView } from "./external-view.ts";

export interface ClientPortsOptions {
  readonly config: ServerConfig;
  readonly limitedLog: RateLimitedLog;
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

/**
 * The timeout for a session begins up to so much later than the connection. Most have their session
 * by then, which saves them a timer.
 */
const GREETING_MS = 100;

export class ClientPorts {
  readonly #config: ServerConfig;
  readonly #limitedLog: RateLimitedLog;
  readonly #gate: ClientGate;
  readonly #added: (connection: ClientConnection) => void;
  readonly #reserve: DescriptorReserve;
  readonly #routes: ClientRoutes;
  readonly #workers: WorkerPool;
  readonly #plain: ClientPort | null;
  readonly #secure: ClientPort | null;
  readonly #external: ClientPort | null;
  readonly #view: ExternalView;
  /** The connections whose timeout for a session has not begun. */
  readonly #newest: ClientConnection[] = [];
  #isClosed = false;

  constructor({ config, limitedLog, gate, added, credentials }: ClientPortsOptions) {
    this.#config = config;
    this.#limitedLog = limitedLog;
    this.#gate = gate;
    this.#added = added;
    this.#reserve = new DescriptorReserve(readDescriptorLimit(), limitedLog);
    const plain = (socket: ClientSocket): void => {
      this.#countPlain(socket);
      this.#add(socket, { subject: null, isSecure: false });
    };
    const handlers = this.#tlsHandlers();
    const acceptor = new TlsAcceptor(limitedLog, { ...handlers });
    const { sessionlessTimeoutMs: silenceTimeoutMs } = config;
    this.#routes = {
      silenceTimeoutMs,
      plain,
      tls: (socket) => {
        assert(credentials !== null, "A port with TLS has credentials");
        acceptor.accept(socket, credentials);
      },
    };
    const forWorkers = { ...handlers, plain, silenceTimeoutMs, credentials, limitedLog };
    this.#workers = new WorkerPool(config.clientWorkers, forWorkers);
    const { clientPort, clientPortAddress, secureClientPort, secureClientPortAddress } = config;
    const likePlain = this.#portsAt(clientPortAddress, kindOfClientPort(config));
    const likeSecure = this.#portsAt(secureClientPortAddress, "tls");
    this.#plain = likePlain(clientPort);
    this.#secure = likeSecure(secureClientPort);
    this.#external = (clientPort === null ? likeSecure : likePlain)(config.externalPort);
    this.#view = new ExternalView(config.live);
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
    await this.#workers.start();
    for (const port of [this.#plain, this.#secure, this.#external]) {
      await port?.listen();
    }
  }

  /**
   * Moves the port for plain clients, or that for TLS. Connected clients stay.
   *
   * @returns false if the server has no such port.
   * @throws ListenError when the new port cannot be opened; the old one stays in use then.
   */
  async move(endpoint: Endpoint, isSecure: boolean): Promise<boolean> {
    const port = isSecure ? this.#secure : this.#plain;
    await port?.move(endpoint);
    return port !== null;
  }

  close(): void {
    this.#isClosed = true;
    this.#plain?.close();
    this.#secure?.close();
    this.#external?.close();
  }

  /** Ends the workers and their connections, after the output so far. */
  stopWorkers(): Promise<void> {
    return this.#workers.stop();
  }

  /** Returns a maker of ports that share their limits on connections. */
  #portsAt(address: string | null, kind: PortKind): (port: number | null) => ClientPort | null {
    const count = new ConnectionCount(this.#config.live);
    const host = address ?? "0.0.0.0";
    return (port) => (port === null ? null : this.#port({ host, port }, kind, count));
  }

  #port(endpoint: Endpoint, kind: PortKind, count: ConnectionCount): ClientPort {
    const { clientPortListenBacklog: backlog, clientTcpKeepAlive: tcpKeepAlive } = this.#config;
    const pauseOnConnect = this.#config.clientWorkers > 0;
    const admit = (socket: ClientSocket): boolean => {
      if (this.#reserve.admit(socket) && this.#isWithin(count, socket)) return true;
      this.#gate.metrics.noteRejection("limit", peerAddress(socket));
      return false;
    };
    const take = (socket: Socket): void => {
      const worker = this.#workers.choose();
      if (worker !== undefined) worker.adopt(socket, kind, admit);
      else if (admit(socket)) routeClient(socket, kind, this.#routes);
      else socket.destroy();
    };
    const failed = ({ message: reason }: Error): void =>
      this.#limitedLog.warn("Cannot accept a client connection", { reason });
    return new ClientPort({ endpoint, backlog, tcpKeepAlive, pauseOnConnect, failed }, (socket) => {
      // A client that closes and connects again may be here before its worker's report.
      if (count.exceededBy(peerAddress(socket)) === null) take(socket);
      else this.#workers.afterDisconnects(() => take(socket));
    });
  }

  #isWithin(count: ConnectionCount, socket: ClientSocket): boolean {
    const exceeded = count.admit(socket);
    if (exceeded === null) return true;
    const limit = this.#config.live[exceeded];
    this.#limitedLog.warn(refusals[exceeded], { remote: peerAddress(socket), [exceeded]: limit });
    return false;
  }

  #countPlain(socket: ClientSocket): void {
    const { metrics } = this.#gate;
    if (isLoopback(peerAddress(socket))) metrics.plainLocalConnections += 1;
    else metrics.plainRemoteConnections += 1;
  }

  #tlsHandlers(): TlsHandlers<ClientSocket> {
    return {
      secured: (socket, certificate) => {
        const subject = certificate && subjectName(certificate);
        const uris = certificate === null ? [] : certificateUris(certificate);
        // With `client.portUnification`, clients with TLS may use the plain port, too.
        const isSecure =
          this.#secure !== null && (this.#plain === null || socket.localPort === this.#secure.port);
        this.#add(socket, { subject, uris, isSecure });
      },
      refused: (remoteAddress, refusal, speaksTls) => {
        if (speaksTls) this.#gate.metrics.noteRejection("tls", remoteAddress);
        this.#gate.metrics.authFailures += 1;
        this.#gate.metrics.failedHandshakes += 1;
        if (refusal !== null) this.#gate.audit?.loginRefused("client", { remoteAddress }, refusal);
      },
    };
  }

  #add(socket: ClientSocket, client: AcceptedClient): void {
    const { juteMaxBufferBytes, sessionlessTimeoutMs, externalPort } = this.#config;
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    const isExternal = externalPort !== null && socket.localPort === externalPort;
    const accepted = isExternal ? { ...client, view: this.#view } : client;
    const connection = new ClientConnection(socket, this.#gate, juteMaxBufferBytes, accepted);
    connection.frames.planIdleTimeout(sessionlessTimeoutMs, () => {
      if (connection.isOpen) return;
      this.#gate.metrics.sessionlessExpired += 1;
      connection.destroy();
    });
    if (this.#newest.push(connection) === 1) setTimeout(this.#beginTimeouts, GREETING_MS).unref();
    this.#added(connection);
  }

  readonly #beginTimeouts = (): void => {
    for (const { frames } of this.#newest.splice(0)) frames.beginIdleTimeout();
  };
}

function kindOfClientPort({ isClientTlsRequired, clientPortUnification }: ServerConfig): PortKind {
  if (isClientTlsRequired) return "tls";
  return clientPortUnification ? "both" : "plain";
}
