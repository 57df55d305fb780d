/**
 * The client's transports over TCP and TLS, with Node's sockets. Each attempt looks up the server's
 * name again, because the server may come back at another address. Small writes leave at once (no
 * Nagle delay).
 */
import { ADDRCONFIG, lookup, type LookupAddress } from "node:dns";
import { connect, isIP, type LookupFunction, type Socket } from "node:net";
import type { ConnectionOptions, SecureContextOptions } from "node:tls";
import { errnoOf, messageOf } from "../../base/index.ts";
import { KnownAddresses, loadTls } from "../../system/index.ts";
import type { ServerAddress } from "../servers/connect-string.ts";
import type { Transport, TransportConnection, TransportHandlers } from "./transport.ts";

/** Milliseconds that a closed connection has to send its remaining bytes before it is destroyed. */
const CLOSE_MS_MAX = 1000;

/**
 * TLS settings: Node's, of which `ca` (the trusted CA certificates), `cert`, `key` and
 * `passphrase` (the client's own certificate) or `pfx` matter most. PEM text, not file names.
 */
export interface TlsOptions extends SecureContextOptions {
  /** The name that the servers' certificates must have. @default the host of each server */
  readonly servername?: string;
  /** Replaces the check of that name, as in Node. */
  readonly checkServerIdentity?: ConnectionOptions["checkServerIdentity"];
}

/** Plain TCP connections. */
export const nodeTransport: Transport = {
  connect: (server, handlers) => openSocket(server, undefined, handlers).connection,
};

/** Connections with TLS, to the servers' `secureClientPort`. */
export function tlsTransport(options: TlsOptions): Transport {
  return { connect: (server, handlers) => openSocket(server, options, handlers).connection };
}

/** Begins to open a connection, and returns its socket too. */
export function openSocket(
  server: ServerAddress,
  tls: TlsOptions | undefined,
  handlers: TransportHandlers,
): { readonly socket: Socket; readonly connection: TransportConnection } {
  if (tls === undefined) {
    const socket = connect({ ...addressOf(server), noDelay: true });
    return { socket, connection: wire(socket, "connect", handlers) };
  }
  const name = isIP(server.host) === 0 ? { servername: server.host } : {};
  const socket = loadTls().connect({ ...name, ...tls, ...addressOf(server) });
  socket.setNoDelay();
  return { socket, connection: wire(socket, "secureConnect", handlers) };
}

/** @throws Error when Node cannot use the keys, certificates or ciphers. */
export function checkTlsOptions(options: TlsOptions): void {
  // Node treats non-PEM text as an empty CA list, and then trusts no server.
  const isName = (ca: unknown): boolean => typeof ca === "string" && /^[^\n]{1,999}$/u.test(ca);
  if ([options.ca].flat().some(isName)) throw new Error("'ca' must be PEM text, not a file name");
  loadTls().createSecureContext(options);
}

function addressOf({ host, port }: ServerAddress): {
  host: string;
  port: number;
  lookup: LookupFunction;
} {
  return { host, port, lookup: knownAddresses.lookup };
}

/** As in `net.connect`. With this flag, Windows would not count loopback addresses. */
const HINTS = process.platform === "win32" ? 0 : ADDRCONFIG;

/** Shared by all clients of the process, as the resolver is. */
const knownAddresses = new KnownAddresses(
  (host, options, callback) => lookup(host, { ...options, hints: HINTS }, callback),
  { order: shuffle, keepsMissing: false },
);

/**
 * Puts addresses in random order, so that clients spread over the servers behind one name. The
 * first address is still of the family that the system prefers.
 */
function shuffle(found: readonly LookupAddress[]): LookupAddress[] {
  const preferred = found[0]?.family;
  return found
    .map((address) => ({ address, rank: Math.random() + (address.family === preferred ? 0 : 1) }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ address }) => address);
}

class TlsError extends Error {}

/** Shortens an error of OpenSSL to its reason. Returns any other error as it is. */
export function plainSocketError(error: Error): Error {
  if (!("library" in error && "reason" in error)) return error;
  return new TlsError(`TLS failed: ${String(error.reason)}`, { cause: error });
}

/** Whether a connection failed in TLS, as for a certificate that is not trusted. */
export function isTlsFailure(error: Error): boolean {
  return error instanceof TlsError || /CERT|TLS|SIGNATURE/u.test(errnoOf(error) ?? "");
}

function wire(
  socket: Socket,
  opened: "connect" | "secureConnect",
  handlers: TransportHandlers,
): TransportConnection {
  let isOpen = false;
  let isDone = false;
  let cause: Error | null = null;
  socket.on(opened, () => {
    isOpen = true;
    if (!isDone) handlers.opened();
  });
  socket.on("data", (chunk: Buffer) => {
    if (!isDone) handlers.received(chunk);
  });
  socket.on("error", (error) => {
    // The error for a host with several addresses, such as a dual-stack localhost, has no message.
    if (error instanceof AggregateError) error.message ||= error.errors.map(messageOf).join(", ");
    cause = plainSocketError(error);
  });
  socket.on("close", () => {
    if (isDone) return;
    isDone = true;
    handlers.closed(cause);
  });
  return {
    send(bytes: Buffer): void {
      if (!isDone) socket.write(bytes);
    },
    close(): void {
      if (isDone) return;
      isDone = true;
      if (!isOpen) {
        socket.destroy();
        return;
      }
      socket.end();
      socket.setTimeout(CLOSE_MS_MAX, () => socket.destroy());
    },
  };
}
