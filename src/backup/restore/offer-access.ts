/**
 * Decides who gets restored data. A member proves itself with its certificate. One without TLS has
 * no secret, so it is known by its address.
 */
import { lookup } from "node:dns/promises";
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket, createSecureContext, createServer, type SecureContext } from "node:tls";
import { addressMatches, isLoopback, toError } from "../../base/index.ts";
import { readUserPem } from "../../system/files/index.ts";
import { detectTls } from "../../system/index.ts";

const HANDSHAKE_MS_MAX = 15_000;

/** The members' certificate for each other. Both ends of a transfer show it. */
export interface MemberTls {
  /** A PEM file with the key and its chain. */
  readonly keyFile: string;
  readonly caFile: string;
  /** The domain of the members' hosts. The other end needs a certificate for all of them. */
  readonly domain: string;
}

export interface OfferAccess {
  /** @default TLS is not accepted */
  readonly tls?: MemberTls | undefined;
  /** The DNS name whose addresses need no TLS; null if all do. @default only this host */
  readonly plainFrom?: string | null | undefined;
}

/** Reads the files for each connection, because certificates are renewed. */
export function readContext({ keyFile, caFile }: MemberTls): SecureContext {
  const key = readUserPem(keyFile);
  const ca = readUserPem(caFile);
  return createSecureContext({ key, cert: key, ca, allowPartialTrustChain: true });
}

/** Returns a name that only the members' certificate covers. */
export function memberNameOf({ domain }: MemberTls): string {
  return `any-pod.${domain}`;
}

/** Lets a server accept mutual TLS at its port. Probes and the operator stay plain. */
export function acceptTls(server: Server, tls: MemberTls): void {
  const listeners = server.listeners("connection");
  const serve = (socket: Socket): void => {
    for (const listener of listeners) listener.call(server, socket);
  };
  // It never listens. Without a server name, it has no certificate and trusts nobody.
  const handshakes = createServer({
    ca: [],
    requestCert: true,
    rejectUnauthorized: true,
    handshakeTimeout: HANDSHAKE_MS_MAX,
    SNICallback: (_name, done) => {
      try {
        done(null, readContext(tls));
      } catch (error) {
        done(toError(error));
      }
    },
  });
  handshakes.on("secureConnection", serve).on("tlsClientError", (_, socket) => socket.destroy());
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    detectTls(socket, HANDSHAKE_MS_MAX, (isTls) => {
      socket.allowHalfOpen = false;
      if (isTls) handshakes.emit("connection", socket);
      else serve(socket.resume());
    });
  });
}

export async function isMember(socket: Socket, { tls, plainFrom }: OfferAccess): Promise<boolean> {
  if (tls !== undefined && socket instanceof TLSSocket) {
    // A user's CA also signs other certificates.
    const exactly = { subject: "never", partialWildcards: false } as const;
    return socket.getPeerX509Certificate()?.checkHost(memberNameOf(tls), exactly) !== undefined;
  }
  const { remoteAddress, localAddress } = socket;
  if (plainFrom === null || remoteAddress === undefined) return false;
  // The sidecar of a service mesh connects from within the pod.
  if (isLoopback(remoteAddress) || remoteAddress === localAddress) return true;
  if (plainFrom === undefined) return false;
  const members = await lookup(plainFrom, { all: true }).catch(() => []);
  const remote = remoteAddress.replace(/^::ffff:/iu, "");
  return members.some(({ address }) => addressMatches(remote, address));
}
