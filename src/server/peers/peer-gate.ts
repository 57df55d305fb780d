/**
 * Makes and admits the connections between servers as the settings in force demand: plain or with
 * TLS. A certificate admits its owner if it names a member or a guest. To use the id of a member,
 * it must name that member. Where a connection comes from proves nothing.
 */
import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { isWildcard } from "../../base/index.ts";
import type { AuditedMember } from "../audit/index.ts";
import { detectTls } from "../../system/index.ts";
import { formatSocketAddress, peerAddress } from "../net/socket-address.ts";
import {
  TlsAcceptor,
  describeNames,
  dialTls,
  explainDialError,
  namesHost,
  revokes,
} from "../tls/index.ts";
import type { DialOptions, ServerTls } from "../tls/index.ts";
import { plainTransport } from "./peer-transport.ts";
import type { PeerPortKind, PeerTransport, SocketTaker } from "./peer-transport.ts";

const NO_TLS = "it connects without TLS, and portUnification is off";

interface Connection {
  readonly kind: PeerPortKind;
  readonly isTls: boolean;
  readonly certificate: X509Certificate | null;
  /** The id that the other end has stated; absent if this server has dialled. */
  sid?: bigint;
}

/** An open connection with another server. */
export type PeerConnection = Readonly<Connection> & { readonly remote: string };

export class PeerGate implements PeerTransport {
  readonly #tls: ServerTls;
  /** Plain connections are here, too, because TLS may be switched on while they are open. */
  readonly #open = new Map<Socket, Connection>();
  #refusedCount = 0;

  constructor(tls: ServerTls) {
    this.#tls = tls;
  }

  get refusedCount(): number {
    return this.#refusedCount;
  }

  /** Omits quorum port connections that have sent nothing: they are probes. */
  get connections(): PeerConnection[] {
    return [...this.#open]
      .filter(([socket]) => !socket.connecting && !socket.destroyed)
      .filter(([socket, { kind }]) => kind !== "quorum" || socket.bytesRead > 0)
      .map(([socket, connection]) => ({ ...connection, remote: formatSocketAddress(socket) }));
  }

  /** Links without TLS. They carry data, unlike the connections for votes. */
  get plainLinks(): PeerConnection[] {
    return this.connections.filter(({ kind, isTls }) => kind === "quorum" && !isTls);
  }

  dial(kind: PeerPortKind, to: DialOptions, connected: () => void): Socket {
    const { quorum, log } = this.#tls;
    if (quorum?.settings.dialsTls !== true) {
      return this.#addPlain(plainTransport.dial(kind, to, connected), kind);
    }
    const socket = dialTls(quorum, to);
    const failed = (error: Error): void => {
      const fields = { host: to.host, port: to.port, reason: explainDialError(error) };
      log.warn("Cannot connect to a server with TLS", fields);
    };
    // Only errors after the TCP connection count as TLS failures.
    socket.once("connect", () => socket.once("error", failed));
    socket.once("secureConnect", () => {
      socket.off("error", failed);
      // The caller may have given up during the handshake.
      if (socket.writableEnded) return;
      const certificate = socket.getPeerX509Certificate() ?? null;
      this.#add(socket, { kind, isTls: true, certificate });
      connected();
    });
    return socket;
  }

  guard(kind: PeerPortKind, take: SocketTaker): SocketTaker {
    const acceptor = new TlsAcceptor(this.#tls.log, {
      secured: (socket, certificate) => {
        this.#add(socket, { kind, isTls: true, certificate });
        const members = this.#tls.hostsOf("all").filter((host) => !isWildcard(host));
        const hosts = [...members, ...(this.#tls.quorum?.settings.guests ?? [])];
        const expected = "a host of server.N or ensemble.ssl.quorum.guests";
        if (this.#demandName(socket, hosts, expected)) take(socket);
      },
      refused: (ip, refusal) => {
        if (refusal !== null) this.#tls.audit.memberRefused({ ip, port: kind }, refusal);
        this.#refusedCount += 1;
      },
    });
    const admit = (socket: Socket, isTls: boolean): void => {
      const { quorum } = this.#tls;
      if (quorum !== null && isTls) acceptor.accept(socket, quorum);
      else if (quorum === null || quorum.settings.takesPlain) take(this.#addPlain(socket, kind));
      else this.#refuse(this.#addPlain(socket, kind), NO_TLS);
    };
    return (socket) => {
      const timeoutMs = this.#tls.quorum?.settings.handshakeTimeoutMs;
      if (timeoutMs === undefined) admit(socket, false);
      else detectTls(socket, timeoutMs, (isTls) => admit(socket, isTls));
    };
  }

  confirm(socket: Socket, sid: bigint): boolean {
    const connection = this.#open.get(socket);
    if (connection === undefined) return this.#tls.quorum === null;
    connection.sid = sid;
    const hosts = this.#tls.hostsOf(sid);
    return hosts.length === 0 || this.#demandName(socket, hosts, `the host of server.${sid}`);
  }

  isAuthenticated(socket: Socket): boolean {
    return (this.#open.get(socket)?.certificate ?? null) !== null;
  }

  admitted(socket: Socket, sid: bigint, user?: string): void {
    const member = this.#describe(socket);
    this.#tls.audit.memberAdmitted({ ...member, server: sid, user: user ?? member.user });
  }

  /**
   * Ends connections with revoked certificates, and those whose id now belongs to another host.
   * Once TLS is required, it also ends plain connections for votes: the next vote dials again.
   * Plain links stay, because their end would disconnect clients.
   */
  sweep(): void {
    const { quorum } = this.#tls;
    if (quorum === null) return;
    for (const [socket, { kind, isTls, certificate, sid }] of this.#open) {
      if (!isTls && kind === "election" && !quorum.settings.takesPlain) socket.destroy();
      if (certificate === null || socket.destroyed) continue;
      if (quorum.files.lists.some((list) => revokes(list, certificate))) {
        this.#refuse(socket, `the certificate for '${describeNames(certificate)}' is revoked`);
      } else if (sid !== undefined) this.confirm(socket, sid);
    }
  }

  /** Closes the socket and returns false if its certificate names none of `hosts`. */
  #demandName(socket: Socket, hosts: readonly string[], expected: string): boolean {
    // Whether a certificate is needed was decided when the socket was accepted.
    const certificate = this.#open.get(socket)?.certificate ?? null;
    if (certificate === null || this.#tls.quorum?.settings.checksAccepted !== true) return true;
    if (hosts.some((host) => namesHost(certificate, host))) return true;
    const found = `its certificate is for '${describeNames(certificate)}'`;
    this.#refuse(socket, `${found}: expected ${expected}`);
    return false;
  }

  #refuse(socket: Socket, reason: string): void {
    this.#refusedCount += 1;
    this.#tls.audit.memberRefused(this.#describe(socket), { scheme: "tls", reason });
    this.#tls.log.warn("Refusing a server", { remote: peerAddress(socket), reason });
    socket.destroy();
  }

  #describe(socket: Socket): AuditedMember {
    const { kind: port, sid: server, certificate = null } = this.#open.get(socket) ?? {};
    const member = { ip: peerAddress(socket), port, server };
    if (certificate === null) return member;
    return { ...member, user: describeNames(certificate), certificate: certificate.fingerprint256 };
  }

  #addPlain(socket: Socket, kind: PeerPortKind): Socket {
    this.#add(socket, { kind, isTls: false, certificate: null });
    return socket;
  }

  #add(socket: Socket, connection: Connection): void {
    this.#open.set(socket, connection);
    socket.once("close", () => this.#open.delete(socket));
  }
}
