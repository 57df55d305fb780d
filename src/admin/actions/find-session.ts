/** Finds a server that can end a session. */
import type { AdminAddress, AdminAnswer } from "../index.ts";
import { needsRoot } from "./admin-access.ts";
import { ActionError, type AdminContext } from "./admin-context.ts";
import { askSession } from "./ask-sessions.ts";
import { CANNOT_END } from "./list-clients.ts";
import { reachServers } from "./reach-servers.ts";

type Found = AdminAnswer<"sessions?session"> & { readonly admin: AdminAddress };

/**
 * Only its own server knows a local session. Any server can end a global one, but only its
 * own knows its identities, and so needs the fewest permissions of the caller.
 * @throws ActionError if no server that can be asked knows the session.
 */
export async function findSession(ensemble: AdminContext, session: string): Promise<Found> {
  const serving = (await reachServers(ensemble)).servers.filter(({ isServing }) => isServing);
  if (serving.length === 0) throw new ActionError("notServing", "No reachable server is serving");
  const reasons: string[] = [];
  let found: Found | undefined;
  let isRefused = false;
  for (const server of serving) {
    const { admin, name } = server;
    const answer = await askSession(server, session);
    if (!answer.ok) {
      reasons.push(`. Server ${name}: ${answer.message}`);
      isRefused ||= answer.code === "notAllowed";
    } else if (answer.value.known && admin !== null) {
      if (answer.value.connected !== false) return { ...answer.value, admin };
      found ??= { ...answer.value, admin };
    }
  }
  if (found !== undefined) return found;
  if (isRefused) throw new ActionError("notAllowed", needsRoot(ensemble) + reasons.join(""));
  const why = reasons.join("");
  if (reasons.length === serving.length) throw new ActionError("failed", CANNOT_END + why);
  const message = `Session ${session} not found on any server. It may have expired or closed${why}`;
  throw new ActionError("notFound", message);
}
