/** Finds a server that can end a session. */
import type { AdminAddress, AdminAnswer } from "../index.ts";
import { ActionError, type AdminContext } from "./admin-context.ts";
import { askSession } from "./ask-sessions.ts";
import { CANNOT_END } from "./list-clients.ts";
import { reachServers } from "./reach-servers.ts";

/**
 * Only its own server knows a local session. Any server can end a global one.
 * @throws ActionError if no server that can be asked knows the session.
 */
export async function findSession(
  ensemble: AdminContext,
  session: string,
): Promise<AdminAnswer<"sessions?session"> & { readonly admin: AdminAddress }> {
  const serving = (await reachServers(ensemble)).servers.filter(({ isServing }) => isServing);
  if (serving.length === 0) throw new ActionError("notServing", "No reachable server is serving");
  const reasons: string[] = [];
  for (const server of serving) {
    const { admin, name } = server;
    const answer = await askSession(server, session);
    if (!answer.ok) reasons.push(`. Server ${name}: ${answer.message}`);
    else if (answer.value.known && admin !== null) return { ...answer.value, admin };
  }
  const why = reasons.join("");
  if (reasons.length === serving.length) throw new ActionError("failed", CANNOT_END + why);
  const message = `Session ${session} not found on any server. It may have expired or closed${why}`;
  throw new ActionError("notFound", message);
}
