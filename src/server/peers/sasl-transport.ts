/**
 * Adds SASL logins to the connections between servers, inside TLS if there is any. A password
 * admits its owner under any id. A Kerberos principal must name the host of a member or a guest. To
 * use the id of a member, it must name that member. The DNS has no part in this.
 */
import type { Socket } from "node:net";
import { SaslError } from "../../auth/index.ts";
import { isWildcard, messageOf, toError, type Clock } from "../../base/index.ts";
import type { QuorumSaslSettings, ServerConfig } from "../../config/index.ts";
import type { AuditedMember } from "../audit/index.ts";
import { openPeerMechanism, type PeerMechanism } from "../auth/index.ts";
import { peerAddress } from "../net/socket-address.ts";
import type { DialOptions, ServerTls } from "../tls/index.ts";
import { LOGIN_MS_MAX, LoginChannel } from "./login-channel.ts";
import { presentLogin, verifyLogin } from "./login-exchange.ts";
import type { PeerLogins, PeerPortKind, PeerTransport, SocketTaker } from "./peer-transport.ts";

export interface SaslTransportParts {
  readonly config: ServerConfig;
  readonly clock: Clock;
  /** Knows the hosts of the members in force and of the proposed ones, also without TLS. */
  readonly tls: Pick<ServerTls, "hostsOf" | "log" | "audit">;
  /** Makes and admits the connections that the logins run on. */
  readonly gate: PeerTransport;
}

/** Most logins that are checked at a time. One more ends the oldest. */
const CHECKS_MAX = 256;
/**
 * While logins are optional, a silence of so many ms after a greeting means that none will come. A
 * voter that dials an observer back has nothing to send until it gets the observer's vote.
 */
const SILENCE_MS = 500;

export class SaslTransport implements PeerTransport {
  readonly afterGreeting: PeerLogins = {
    logIn: (socket, host, done) => void this.#logIn(socket, host, done),
    check: (socket, head, done) => void this.#check("election", socket, head, done),
  };
  readonly #settings: QuorumSaslSettings;
  readonly #mechanism: PeerMechanism;
  readonly #parts: SaslTransportParts;
  readonly #checks = new Set<LoginChannel>();
  /** The hosts in the principals of accepted sockets, and the ids that they have stated. */
  readonly #names = new WeakMap<Socket, string>();
  readonly #ids = new Map<Socket, bigint>();
  readonly #users = new WeakMap<Socket, string>();
  #isStopped = false;

  private constructor(
    settings: QuorumSaslSettings,
    mechanism: PeerMechanism,
    parts: SaslTransportParts,
  ) {
    this.#settings = settings;
    this.#mechanism = mechanism;
    this.#parts = parts;
  }

  /** @throws ConfigError when a keytab or the Kerberos configuration cannot be used. */
  static async open(
    settings: QuorumSaslSettings,
    parts: SaslTransportParts,
  ): Promise<SaslTransport> {
    const mechanism = await openPeerMechanism(settings, parts.clock, parts.tls.log);
    return new SaslTransport(settings, mechanism, parts);
  }

  dial(kind: PeerPortKind, to: DialOptions, connected: () => void): Socket {
    const { gate } = this.#parts;
    if (kind === "election") return gate.dial(kind, to, connected);
    const socket: Socket = gate.dial(kind, to, () => void this.#logIn(socket, to.host, connected));
    return socket;
  }

  guard(kind: PeerPortKind, take: SocketTaker): SocketTaker {
    const { gate } = this.#parts;
    if (kind === "election") return gate.guard(kind, take);
    return gate.guard(kind, (socket) => {
      void this.#check(kind, socket, Buffer.alloc(0), () => take(socket));
    });
  }

  confirm(socket: Socket, sid: bigint): boolean {
    if (!this.#parts.gate.confirm(socket, sid)) return false;
    const host = this.#names.get(socket);
    if (host === undefined) return true;
    if (!this.#ids.has(socket)) socket.once("close", () => this.#ids.delete(socket));
    this.#ids.set(socket, sid);
    const hosts = this.#parts.tls.hostsOf(sid);
    if (hosts.length === 0 || isAmong(host, hosts)) return true;
    const reason = `its principal is for '${host}': expected the host of server.${sid}`;
    this.#refuse(socket, { ip: peerAddress(socket), server: sid }, reason);
    return false;
  }

  isAuthenticated(socket: Socket): boolean {
    return this.#users.has(socket) || this.#parts.gate.isAuthenticated?.(socket) === true;
  }

  admitted(socket: Socket, sid: bigint): void {
    this.#parts.gate.admitted?.(socket, sid, this.#users.get(socket));
  }

  /** Ends the connections whose id now belongs to another host. */
  sweep(): void {
    for (const [socket, sid] of this.#ids) if (!socket.destroyed) this.confirm(socket, sid);
  }

  stop(): void {
    this.#isStopped = true;
    this.#mechanism.stop?.();
    for (const channel of this.#checks) channel.abort("the server is shutting down");
  }

  async #logIn(socket: Socket, host: string, done: () => void): Promise<void> {
    if (this.#settings.logsIn) {
      const remote = `${host}:${socket.remotePort ?? 0}`;
      const channel = new LoginChannel(socket, Buffer.alloc(0), LOGIN_MS_MAX);
      try {
        await presentLogin(channel, this.#mechanism, host);
      } catch (error) {
        socket.destroy(toError(error));
        this.#fail(socket, "Cannot authenticate to a server", remote, error);
        return;
      } finally {
        channel.release();
      }
    }
    socket.resume();
    // The caller may have given up during the login.
    if (socket.writable) done();
  }

  async #check(kind: PeerPortKind, socket: Socket, head: Buffer, done: () => void): Promise<void> {
    const { isRequired } = this.#settings;
    const remote = peerAddress(socket);
    const channel = this.#beginCheck(socket, head);
    try {
      if (await channel.hasPacket(kind === "election" && !isRequired ? SILENCE_MS : undefined)) {
        const acceptor = this.#mechanism.accept((host) => this.#admit(socket, host));
        this.#users.set(socket, await verifyLogin(channel, acceptor));
      } else if (isRequired) {
        throw new SaslError("it did not authenticate, and quorum.auth.serverRequireSasl is on");
      }
    } catch (error) {
      this.#refuse(socket, { ip: remote, port: kind }, error);
      return;
    } finally {
      this.#checks.delete(channel);
      channel.release();
    }
    // A learner may have to wait for the end of the election, so its socket stays paused.
    if (kind === "election") socket.resume();
    if (!socket.destroyed) done();
  }

  #beginCheck(socket: Socket, head: Buffer): LoginChannel {
    const [oldest] = this.#checks;
    if (oldest !== undefined && this.#checks.size >= CHECKS_MAX) {
      this.#checks.delete(oldest);
      oldest.abort(`more than ${CHECKS_MAX} logins are in progress`);
    }
    const channel = new LoginChannel(socket, head, LOGIN_MS_MAX);
    this.#checks.add(channel);
    return channel;
  }

  #admit(socket: Socket, host: string): void {
    const { tls, config } = this.#parts;
    if (!isAmong(host, [...tls.hostsOf("all"), ...config.live.saslGuests])) {
      const expected = "a host of server.N or ensemble.quorum.auth.guests";
      throw new SaslError(`its principal is for '${host}': expected ${expected}`);
    }
    this.#names.set(socket, host);
  }

  #refuse(socket: Socket, member: AuditedMember & { readonly ip: string }, cause: unknown): void {
    const refusal = { scheme: "sasl", reason: messageOf(cause) };
    const user = this.#users.get(socket);
    if (!this.#isStopped) this.#parts.tls.audit.memberRefused({ ...member, user }, refusal);
    this.#fail(socket, "Refusing a server", member.ip, cause);
  }

  #fail(socket: Socket, message: string, remote: string, cause: unknown): void {
    const reason = messageOf(cause);
    if (!this.#isStopped) this.#parts.tls.log.warn(message, { remote, reason });
    socket.destroy();
  }
}

function isAmong(host: string, hosts: readonly string[]): boolean {
  return !isWildcard(host) && hosts.some((one) => one.toLowerCase() === host);
}
