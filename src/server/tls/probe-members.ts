/**
 * Finds out which members are ready for TLS, by a handshake with their election ports. No greeting
 * follows, so the connection does not replace the one for votes.
 */
import type { QuorumTlsSettings } from "../../config/index.ts";
import type { ServerSpec } from "../../wire/index.ts";
import type { Endpoint } from "../net/endpoint.ts";
import type { Credentials } from "./credentials.ts";
import { dialTls, explainDialError } from "./dial-tls.ts";

export interface MemberProbe extends Endpoint {
  readonly sid: bigint;
  /** The reason why TLS with this member fails; null when it works. */
  readonly problem: string | null;
}

/** A member that keeps the connection for so many ms has accepted this server's certificate. */
const REFUSAL_MS_MAX = 500;

/** Probes all members but the one with the id `own`. */
export function probeMembers(
  credentials: Credentials<QuorumTlsSettings>,
  members: ReadonlyMap<bigint, ServerSpec>,
  own: bigint | null,
): Promise<MemberProbe[]> {
  const targets = [...members.values()].flatMap(({ sid, addresses: [first] }) =>
    sid === own || first === undefined ? [] : { sid, host: first.host, port: first.electionPort },
  );
  return Promise.all(targets.map(async (to) => ({ ...to, problem: await probe(credentials, to) })));
}

function probe(credentials: Credentials<QuorumTlsSettings>, to: Endpoint): Promise<string | null> {
  const { promise, resolve } = Promise.withResolvers<string | null>();
  const { handshakeTimeoutMs } = credentials.settings;
  const refusal = "it refuses this server's certificate; its log has the reason";
  const socket = dialTls(credentials, to);
  let timer = setTimeout(resolve, handshakeTimeoutMs, `no response in ${handshakeTimeoutMs} ms`);
  socket.once("secureConnect", () => {
    clearTimeout(timer);
    timer = setTimeout(resolve, REFUSAL_MS_MAX, null);
  });
  socket.on("error", (error: Error) =>
    resolve(socket.authorized ? refusal : explainDialError(error)),
  );
  socket.once("close", () => resolve(refusal));
  socket.resume();
  return promise.finally(() => {
    clearTimeout(timer);
    socket.destroy();
  });
}
