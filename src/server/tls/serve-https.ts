/**
 * Puts TLS in front of an HTTP server. Node's HTTPS server can neither share a port with plain HTTP
 * nor trust an intermediate CA alone.
 */
import type { X509Certificate } from "node:crypto";
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { assertDefined } from "../../base/index.ts";
import { detectTls } from "../../system/index.ts";
import type { Trust } from "./check-chain.ts";
import type { ServerTls } from "./server-tls.ts";
import { TlsAcceptor, acceptedSocketOf } from "./tls-acceptor.ts";

/** A caller's certificate, and the files that have verified it. They may have changed since. */
export interface VerifiedCertificate {
  readonly certificate: X509Certificate;
  readonly handshake: Trust;
}

const handshakes = new WeakMap<Socket, Trust>();
const certificates = new WeakMap<Socket, VerifiedCertificate>();

/** Returns the certificate of a request's socket; null if it has none. */
export function certificateOf(socket: Socket): VerifiedCertificate | null {
  return certificates.get(socket) ?? null;
}

/** Does nothing if `use` has no TLS. The server still listens, and keeps its limits. */
export function serveHttps(server: Server, tls: ServerTls, use: "admin" | "metrics"): void {
  if (tls[use] === null) return;
  const listeners = server.listeners("connection");
  const serve = (socket: Socket): void => {
    if (server.listening) for (const listener of listeners) listener.call(server, socket);
    else socket.destroy();
  };
  const acceptor = new TlsAcceptor(tls.log, {
    secured: (socket, certificate) => {
      const handshake = handshakes.get(acceptedSocketOf(socket));
      if (certificate && handshake) certificates.set(socket, { certificate, handshake });
      serve(socket);
    },
    refused: (remoteAddress, refusal) => {
      if (refusal !== null) tls.audit.loginRefused(use, { remoteAddress }, refusal);
    },
  });
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    const credentials = assertDefined(tls[use], "HTTPS stays on while a server runs");
    const { takesPlain, handshakeTimeoutMs } = credentials.settings;
    detectTls(socket, handshakeTimeoutMs, (isTls) => {
      if (isTls || !takesPlain) {
        // Otherwise a caller that hangs up in the handshake holds the socket until the timeout.
        socket.allowHalfOpen = false;
        acceptor.accept(socket, credentials);
        handshakes.set(socket, credentials.files);
      } else {
        serve(socket);
        socket.resume();
      }
    });
  });
}
