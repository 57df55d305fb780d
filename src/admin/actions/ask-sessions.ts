/** Gets a server's sessions from Ensemble's admin command `sessions`. */
import type { ListedSession, SessionQuery } from "../../wire/index.ts";
import type { Answer } from "../index.ts";
import { needsRoot } from "./admin-access.ts";
import type { AdminContext } from "./admin-context.ts";
import { ResponseCache } from "./response-cache.ts";
import { askEnsemble, type Server } from "./reach-servers.ts";
import { bareSession, type ServerSessions } from "./server-sessions.ts";

/** Long backoff, because each failed authentication is written to the audit log. */
const ANONYMOUS_MS = 600_000;

class Anonymous {
  untilMs = -Infinity;
}

export async function askSessions(
  ensemble: AdminContext,
  server: Server,
  query: SessionQuery,
): Promise<Answer<ServerSessions>> {
  const { answer, isAnonymous } = await askPage(ensemble, server, query);
  if (!answer.ok) return answer;
  const { value } = answer;
  const sessions = value.sessions.map((row) => ({
    id: row.session_id_hex,
    address: row.address,
    identities: row.identities,
    serverId: server.id,
    timeoutMs: row.session_timeout,
    ephemerals: row.ephemerals,
    watches: row.watches,
    perSecond: row.requests_per_second,
    lastOperation: row.last_operation,
    isLocal: row.local,
  }));
  const hidesSome = value.hidden !== undefined;
  const share: ServerSessions = {
    sessions,
    connected: value.connected,
    matching: value.matching,
    manyWatches: value.many_watches,
    otherCount: value.global_sessions - (value.connected - value.local),
    localCount: value.local,
    listOthers: (filter) => {
      return ensemble
        .part(ResponseCache)
        .get(["others", server.name, filter], () => askOthers(server, filter, isAnonymous));
    },
    hasEphemeralPaths: true,
    hidesSome,
    canEnd: !isAnonymous,
    lacks: describeHidden(ensemble, isAnonymous, hidesSome),
  };
  return { ok: true, value: share };
}

function describeHidden(
  ensemble: AdminContext,
  isAnonymous: boolean,
  hidesSome: boolean,
): string[] {
  if (!isAnonymous) return hidesSome ? ["The paths of closed subtrees are not searched."] : [];
  const what = hidesSome ? "Identities, and the sessions of others," : "Identities";
  return [`${what} are hidden. ${needsRoot(ensemble)}`];
}

/** Asks whether a server knows a session, and for its first ephemeral nodes. */
export function askSession(server: Server, id: string) {
  return askEnsemble(server, "sessions?session", { parameters: { session: id } });
}

async function askPage(ensemble: AdminContext, server: Server, query: SessionQuery) {
  const parameters = { ...query, limit: String(query.limit) };
  const anonymous = ensemble.part(Anonymous);
  const nowMs = ensemble.options.clock.monotonicMs();
  if (nowMs >= anonymous.untilMs) {
    const answer = await askEnsemble(server, "sessions", { parameters, needsLogin: true });
    if (answer.ok || answer.code !== "notAllowed") return { answer, isAnonymous: false };
    anonymous.untilMs = nowMs + ANONYMOUS_MS;
  }
  const answer = await askEnsemble(server, "sessions", { parameters, login: undefined });
  return { answer, isAnonymous: true };
}

async function askOthers(
  server: Server,
  filter: string,
  isAnonymous: boolean,
): Promise<ListedSession[] | null> {
  const parameters = { others: "true", filter };
  const answer = await askEnsemble(server, "sessions?others", {
    parameters,
    ...(isAnonymous && { login: undefined }),
  });
  if (!answer.ok) return null;
  return answer.value.others.flatMap(({ session_timeout, ephemerals, session_ids_hex }) =>
    session_ids_hex.map((id) => ({ ...bareSession(id), timeoutMs: session_timeout, ephemerals })),
  );
}
