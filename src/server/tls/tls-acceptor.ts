/**
 * Turns accepted sockets into TLS sockets, for every kind of port: it does the handshake and checks
 * the certificate of the other end. Sockets that fail are closed here, and the rest of the server
 * does not see them. This class does not listen: the ports accept and count connections, and hand
 * them over.
 */
import type { X509Certificate } from "node:crypto";
import { reverse } from "node:dns/promises";
import type { Socket } from "node:net";
import { createServer, type Server, type TlsOptions, type TLSSocket } from "node:tls";
import type { DetailedPeerCertificate } from "node:tls";
import { errnoOf, messageOf } from "../../base/index.ts";
import type { TlsSettings } from "../../config/index.ts";
import type { LoginRefusal } from "../audit/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import { peerAddress } from "../net/socket-address.ts";
import {
  hasDuplicateSubjects,
  isIssuedByDuplicateCa,
  revocationProblem,
  type Trust,
} from "./check-chain.ts";
import type { TlsUse } from "./credentials.ts";
import type { Accepting } from "./handshakes.ts";
import { KeyUsage, keyUsageOf } from "./signed-fields.ts";

type Warnings = Pick<RateLimitedLog, "warn">;

/** The part of `Credentials` that a handshake needs. */
export interface AcceptorCredentials {
  readonly use: TlsUse;
  readonly settings: TlsSettings;
  refresh(): { readonly accepting: Accepting };
}

/** Callbacks for the sockets. */
export interface TlsHandlers<Secured = TLSSocket> {
  /**
   * Takes a socket whose handshake is done.
   *
   * @param certificate - the verified certificate of the other end; null without one.
   */
  secured(socket: Secured, certificate: X509Certificate | null): void;
  /**
   * Called when a handshake failed; its socket is being closed.
   *
   * @param refusal - null if the other end just hung up, as a health check does.
   * @param speaksTls - false for a probe or a port scan, which sends nothing, or no TLS.
   */
  refused(remoteAddress: string, refusal: LoginRefusal | null, speaksTls: boolean): void;
}

/** Node's message for a connection that ends during the handshake. */
const HANG_UP = "socket hang up";
/** Error codes of handshakes that failed over a certificate, a version or a cipher. */
const MISMATCH = /CERT|UNKNOWN_CA|UNSUPPORTED_PROTOCOL|NO_SHARED/u;

export class TlsAcceptor {
  readonly #log: Warnings;
  readonly #handlers: TlsHandlers;
  /** They never listen; they run the handshakes. */
  readonly #servers = new WeakMap<Accepting, Server>();
  /** By accepted socket. When Node reports a bad certificate, the address is gone already. */
  readonly #addresses = new WeakMap<Socket, string>();
  /** The certificates that the other end has sent; null until its handshake is done. */
  readonly #sent = new WeakMap<TLSSocket, DetailedPeerCertificate | null>();

  constructor(log: Warnings, handlers: TlsHandlers) {
    this.#log = log;
    this.#handlers = handlers;
  }

  /** Begins the handshake. Bytes that were already read must be put back with `unshift`. */
  accept(socket: Socket, credentials: AcceptorCredentials): void {
    const { accepting } = credentials.refresh();
    const server = this.#servers.get(accepting) ?? this.#addServer(credentials, accepting);
    this.#addresses.set(socket, peerAddress(socket));
    server.emit("connection", socket);
  }

  #addServer(credentials: AcceptorCredentials, accepting: Accepting): Server {
    const { plan, context, contextFor } = accepting;
    const { clientAuth, handshakeTimeoutMs } = credentials.settings;
    const options: TlsOptions = {
      ca: [],
      requestCert: clientAuth !== "none",
      // Under `want`, clients without a certificate are accepted; `problemOf` checks the
      // certificates.
      rejectUnauthorized: clientAuth === "need" && !hasDuplicateSubjects(plan.trusted),
      handshakeTimeout: handshakeTimeoutMs,
      ...(contextFor && { SNICallback: (host, done) => done(null, contextFor(host)) }),
    };
    const server = createServer(options, (socket) => {
      void this.#verify(socket, credentials, plan);
    });
    // The context that Node's server creates lacks `allowPartialTrustChain`.
    Object.assign(server, { _sharedCreds: context });
    if (plan.lists.length > 0) server.on("keylog", (_line, socket) => this.#noteChain(socket));
    server.on("tlsClientError", (error, socket) => {
      const reason = socket.authorizationError ?? error;
      if (typeof reason === "string") this.#refuse(socket, credentials, reason);
      else this.#refuse(socket, credentials, reason.message, MISMATCH.test(errnoOf(reason) ?? ""));
    });
    this.#servers.set(accepting, server);
    return server;
  }

  /**
   * Node 24 drops the issuers that the other end has sent before it hands the socket over. `keylog`
   * is the only event that shows the socket earlier.
   */
  #noteChain(socket: TLSSocket): void {
    if (this.#sent.has(socket)) return;
    this.#sent.set(socket, null);
    socket.prependOnceListener("secure", () => {
      this.#sent.set(socket, socket.getPeerCertificate(true));
    });
  }

  async #verify(socket: TLSSocket, credentials: AcceptorCredentials, trust: Trust): Promise<void> {
    // Until the socket is handed over, its errors need a handler.
    socket.on("error", () => undefined);
    const certificate = socket.getPeerX509Certificate();
    if (certificate === undefined) {
      if (credentials.settings.clientAuth !== "need") this.#handlers.secured(socket, null);
      else this.#refuse(socket, credentials, "peer did not return a certificate");
      return;
    }
    try {
      const problem =
        (await problemOf(socket, certificate, credentials.settings, trust)) ??
        revocationProblem(this.#sent.get(socket) ?? null, trust, Date.now());
      // The client may have disconnected during the reverse lookup.
      if (problem === null && !socket.destroyed) this.#handlers.secured(socket, certificate);
      else this.#refuse(socket, credentials, problem ?? HANG_UP, problem !== null);
    } catch (error) {
      this.#refuse(socket, credentials, messageOf(error));
    }
  }

  #refuse(socket: TLSSocket, { use }: AcceptorCredentials, reason: string, speaksTls = true): void {
    const remote = this.#addresses.get(acceptedSocketOf(socket)) ?? peerAddress(socket);
    reportFailedHandshake({ use, remote, reason }, this.#handlers, this.#log, speaksTls);
    socket.destroy();
  }
}

/** Returns the socket that was given to `accept`. */
export function acceptedSocketOf(socket: TLSSocket): Socket {
  return (socket as { _parent?: Socket })._parent ?? socket;
}

export function reportFailedHandshake(
  failure: { readonly use: TlsUse; readonly remote: string; readonly reason: string },
  handlers: Pick<TlsHandlers, "refused">,
  log: Warnings,
  speaksTls = true,
): void {
  const { use, remote, reason } = failure;
  const refusal = reason === HANG_UP ? null : { scheme: "tls", reason: reason.trim() };
  handlers.refused(remote, refusal, speaksTls);
  log.warn("TLS handshake failed", failure, use);
}

/** Returns the reason why the certificate is not accepted; null when it is. */
async function problemOf(
  socket: TLSSocket,
  certificate: X509Certificate,
  { clientHostCheck }: TlsSettings,
  { trusted }: Trust,
): Promise<string | null> {
  const error = socket.authorized ? null : String(socket.authorizationError);
  const isMistaken =
    error === "CERT_SIGNATURE_FAILURE" && isIssuedByDuplicateCa(certificate, trusted, Date.now());
  if (error !== null && !isMistaken) return error;
  // OpenSSL also takes a key that may only agree on keys. Java does not.
  if ((keyUsageOf(certificate) & KeyUsage.signs) === 0) return "its key usage forbids signatures";
  const address = peerAddress(socket);
  if (clientHostCheck === "nothing" || certificate.checkIP(address) !== undefined) return null;
  if (clientHostCheck === "addressOrName") {
    const names = await reverse(address).catch(() => []);
    if (names.some((name) => certificate.checkHost(name) !== undefined)) return null;
  }
  return `the certificate is not for ${address}`;
}
