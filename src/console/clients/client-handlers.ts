/** Handles the calls of the Clients page. */
import { ResponseCache, askSession, findSession, listClients } from "../../admin/actions/index.ts";
import {
  SESSIONS_AT_ONCE_MAX,
  postAdmin,
  reachServers,
  readListing,
} from "../../admin/actions/index.ts";
import { OPERATIONS, formatHex, isRanking, pathProblem } from "../../wire/index.ts";
import type { EphemeralsView, clientCalls } from "../api/clients.ts";
import type { EnsembleContext } from "../ensemble-context.ts";
import type { Handlers } from "../handler.ts";

const PAGE_SIZE = 50;
const PATHS_MAX = 500;

const operationTitles: Record<string, string> = {};
for (const { short, name, title = name } of OPERATIONS) {
  if (short !== undefined) operationTitles[short] ??= title;
}

export const clientHandlers: Handlers<typeof clientCalls> = {
  clients: async (input, { ensemble }) => ({
    ...(await listClients(
      ensemble,
      input,
      isRanking(input.sort) ? SESSIONS_AT_ONCE_MAX : PAGE_SIZE,
    )),
    pageSize: PAGE_SIZE,
    isRanking: isRanking(input.sort),
    filteredPath: findFilteredPath(ensemble, input.filter),
    operationTitles,
    own: ensemble.readerId === null ? null : formatHex(ensemble.readerId),
  }),

  async ephemerals({ session }, { ensemble }) {
    let reason = "no server is serving";
    const { servers } = await reachServers(ensemble);
    for (const server of servers.filter(({ isServing }) => isServing)) {
      const own = await askSession(server, session);
      if (own.ok) return viewOf(ensemble, own.value.ephemerals, own.value.ephemeral_paths);
      const { ephemerals } = await readListing(ensemble, server);
      if (ephemerals.ok) {
        const paths = ephemerals.value.get(session) ?? [];
        return viewOf(ensemble, paths.length, paths);
      }
      reason = ephemerals.message;
    }
    return { unknown: `Cannot list ephemeral znodes: ${reason}.` };
  },

  async endSession({ session }, context) {
    const { admin } = await findSession(context.ensemble, session);
    const parameters = { target: session };
    const { ephemerals } = await postAdmin(context, admin, "end_session", { parameters });
    context.ensemble.part(ResponseCache).clear();
    return { ephemerals };
  },
};

/** Users of a chroot may write a path with or without it. */
function findFilteredPath(ensemble: EnsembleContext, filter: string): string | null {
  const path = filter.trim().replace(/\/$/u, "");
  return pathProblem(path) === undefined ? (ensemble.treePathOf(path) ?? path) : null;
}

function viewOf(
  ensemble: EnsembleContext,
  count: number,
  paths: readonly string[],
): EphemeralsView {
  const nodes = paths.slice(0, PATHS_MAX).map((path) => {
    return { path, treePath: ensemble.treePathOf(path) };
  });
  return { count, nodes };
}
