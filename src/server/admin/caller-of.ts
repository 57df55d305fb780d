/** Gives a caller the identities and the admission that the client port would give it. */
import { isLoopback } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { Id, ServerSpec } from "../../wire/index.ts";
import { Identity, addressId } from "../auth/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import { needsCertificate } from "../safety/index.ts";
import { CallerRights, type Guarded } from "./caller-rights.ts";
import type { ServerParts } from "./server-facts.ts";

interface Server {
  readonly config: ServerConfig;
  /** Undefined while the server reads its disk. */
  readonly parts:
    | (Pick<ServerParts, "replica"> & {
        readonly ensemble: { readonly own: ServerSpec | undefined };
        readonly clients: Pick<ServerParts["clients"], "authenticator" | "sessions">;
      })
    | undefined;
}

/** Returns the rights of an HTTP caller that has proved `logins`. */
export function rightsOf(
  server: Server,
  remoteAddress: string,
  logins: readonly Id[] = [],
): CallerRights {
  const { config, parts } = server;
  if (parts === undefined) return new CallerRights(guard(server), { ids: [], isAdmitted: false });
  const proved = [...logins, addressId(remoteAddress)];
  const { ids, isAdmitted } = new Identity(parts.clients.authenticator, remoteAddress, proved);
  // Plain HTTP has no certificates, so loopback takes their place. But a proxy or a port forward
  // brings anybody to a managed member's loopback.
  const isLocal = isLoopback(remoteAddress) && !isManaged(config);
  const hasCertificate = isLocal || ids.some(({ scheme }) => scheme === "x509" || scheme === "uri");
  const passesTls = hasCertificate || !needsCertificate({ config, own: parts.ensemble.own });
  return new CallerRights(guard(server), { ids, isAdmitted: isAdmitted && passesTls });
}

/**
 * Returns the rights of a connection that has sent a four-letter word. Whitelisting a word that
 * lists sessions is an opt-in, except on a managed member, which has `cons` by default.
 */
export function rightsOfWord(server: Server, caller: ClientConnection): CallerRights {
  return new CallerRights(guard(server), {
    ids: caller.authInfo,
    isAdmitted: caller.identity.isAdmitted,
    listsSessions: !isManaged(server.config),
  });
}

export function isManaged({ auth }: ServerConfig): boolean {
  return auth.operatorDigest !== null;
}

function guard(server: Server): Guarded {
  // A report in steps goes on reading the tree that it began with. Another one cannot judge that.
  const first = server.parts?.replica.tree;
  return {
    config: server.config,
    tree: () => (server.parts?.replica.tree === first ? first : undefined),
    idsOf: (id) => {
      const connection = server.parts?.clients.sessions.connectionOf(id);
      return connection?.isMovedAway === false ? connection.authInfo : undefined;
    },
  };
}
