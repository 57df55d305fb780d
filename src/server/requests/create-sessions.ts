/** Creates a server's session service, whose requests go to the leader through the router. */
import type { ServerConfig } from "../../config/index.ts";
import type { AuditTrail } from "../audit/index.ts";
import { SessionService, type SessionServiceOptions } from "../sessions/session-service.ts";
import type { AttachedParts } from "./attached-parts.ts";

interface SessionsContext extends Pick<
  SessionServiceOptions,
  "sid" | "clock" | "logger" | "complaints" | "metrics"
> {
  readonly config: ServerConfig;
  readonly audit: AuditTrail | undefined;
}

/** @param parts returns the parts that exist only once the replica does. */
export function createSessions(
  context: SessionsContext,
  parts: () => AttachedParts,
): SessionService {
  const { tickTimeMs, live: timeouts, localSessionsEnabled } = context.config;
  return new SessionService(
    { ...context, tickTimeMs, timeouts, localSessionsEnabled, audit: context.audit?.access },
    {
      newestZxid: () => parts().replica.peer.newestZxid,
      isGlobal: (sessionId) => parts().replica.tree.globalSessions.has(sessionId),
      submitSession: (sessionId, type, body) => {
        parts().router.route({ sessionId, cxid: 0, type, body, authInfo: [] });
      },
      askLeader: (sessionId, timeoutMs) => parts().router.revalidate(sessionId, timeoutMs),
      sessionMoved: (sessionId, owner, before) => {
        parts().router.sessionMoved(sessionId, owner, before);
      },
    },
  );
}
