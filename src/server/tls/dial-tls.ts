/** Connects to a port between servers with TLS. The other end must prove to be the dialled host. */
import { X509Certificate } from "node:crypto";
import { isIP, type LookupFunction } from "node:net";
import { connect, type DetailedPeerCertificate, type TLSSocket } from "node:tls";
import { assertDefined, messageOf } from "../../base/index.ts";
import type { QuorumTlsSettings } from "../../config/index.ts";
import type { Endpoint } from "../net/endpoint.ts";
import { describeNames, namesHost } from "./certificate-names.ts";
import { revocationProblem } from "./check-chain.ts";
import type { Credentials } from "./credentials.ts";

export interface DialOptions extends Endpoint {
  readonly keepAlive?: boolean;
  readonly lookup?: LookupFunction | undefined;
}

/**
 * Returns the socket, which emits `secureConnect` when the other end is verified. With TLS 1.3,
 * that end verifies this end's certificate afterwards, and closes the connection if it refuses it.
 */
export function dialTls(
  credentials: Credentials<QuorumTlsSettings>,
  { host, port, lookup, keepAlive = false }: DialOptions,
): TLSSocket {
  const files = credentials.refresh();
  const problemOf = (peer: DetailedPeerCertificate): string | null => {
    const certificate = new X509Certificate(peer.raw);
    if (credentials.settings.checksDialled && !namesHost(certificate, host)) {
      return `its certificate is for '${describeNames(certificate)}', not for ${host}`;
    }
    return revocationProblem(peer, files, Date.now());
  };
  const socket = connect({
    host,
    port,
    lookup,
    // Java refuses a handshake whose server name is not a strict host name.
    servername: isIP(host) === 0 && /^[a-z\d.-]*[a-z\d]$/iu.test(host) ? host : "",
    secureContext: assertDefined(files.dialling, "Servers have a key to dial with").context,
    // The default would depend on the environment.
    rejectUnauthorized: true,
    checkServerIdentity: (_name, peer) => {
      try {
        const problem = problemOf(peer as DetailedPeerCertificate);
        return problem === null ? undefined : new Error(problem);
      } catch (cause) {
        return new Error(messageOf(cause), { cause });
      }
    },
  });
  return socket.setNoDelay(true).setKeepAlive(keepAlive);
}

/** Explains an error of a socket from `dialTls` before its `secureConnect`. */
export function explainDialError(error: NodeJS.ErrnoException): string {
  if (/PROTOCOL_VERSION|UNSUPPORTED_PROTOCOL/u.test(error.code ?? "")) {
    return "TLS version mismatch: compare ssl.quorum.enabledProtocols and .protocol";
  }
  if (error.code !== "ECONNRESET") return error.message.trim();
  return "it aborted the handshake: it does not accept TLS, or refuses this server's certificate";
}
