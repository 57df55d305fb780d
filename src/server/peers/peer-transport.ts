/** The transport interface for connections between servers, and its plain TCP implementation. */
import { createConnection, type Socket } from "node:net";
import type { DialOptions } from "../tls/index.ts";

/** What a connection carries; `quorum` includes the port for observers. */
export type PeerPortKind = "quorum" | "election";

export type SocketTaker = (socket: Socket) => void;

/** Both sides of a login. `done` is called only on success; a failure closes the socket. */
export interface PeerLogins {
  /** Logs in to the server that was dialled as `host`. */
  logIn(socket: Socket, host: string, done: () => void): void;
  /** Checks the login of an accepted socket, from which `head` was read already. */
  check(socket: Socket, head: Buffer, done: () => void): void;
}

export interface PeerTransport {
  /** The logins that follow the greeting on the election port; absent without SASL. */
  readonly afterGreeting?: PeerLogins;
  /** Connects to a server; calls `connected` when the socket may be used. */
  dial(kind: PeerPortKind, to: DialOptions, connected: () => void): Socket;
  /** Returns the receiver of a port's sockets. `take` gets the admitted ones, perhaps paused. */
  guard(kind: PeerPortKind, take: SocketTaker): SocketTaker;
  /** Whether the other end of an accepted socket may have this id. If not, it is closed. */
  confirm(socket: Socket, sid: bigint): boolean;
  /** Whether the other end of an accepted socket has shown a certificate, or has logged in. */
  isAuthenticated?(socket: Socket): boolean;
  /** Records that an accepted socket is now used as server `sid`; `user` is its SASL name. */
  admitted?(socket: Socket, sid: bigint, user?: string): void;
}

/** TCP without any check. */
export const plainTransport: PeerTransport = {
  dial: (_kind, to, connected) =>
    createConnection({ ...to, noDelay: true }).once("connect", connected),
  guard: (_kind, take) => take,
  confirm: () => true,
};
