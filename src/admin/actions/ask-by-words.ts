/**
 * Gets a server's sessions from `cons` and `dump`, which ZooKeeper has too. These answers are
 * complete, so the console filters them itself.
 */
import { nextRate, type Rate } from "../../base/index.ts";
import { formatHex, matchesFilter, type ListedSession } from "../../wire/index.ts";
import { askConnections, askEphemerals, type Answer, type Ephemerals } from "../index.ts";
import { needsRoot } from "./admin-access.ts";
import type { AdminContext } from "./admin-context.ts";
import { ResponseCache } from "./response-cache.ts";
import type { Server } from "./reach-servers.ts";
import { bareSession, type ServerSessions } from "./server-sessions.ts";

interface Listing {
  readonly sessions: Answer<readonly ListedSession[]>;
  readonly ephemerals: Answer<Ephemerals>;
}

const HIDDEN_ID = formatHex(0n);

/** The last readings of each server's sessions. */
class Rates {
  readonly byServer = new Map<string, ReadonlyMap<string, Rate>>();
}

export async function askByWords(
  ensemble: AdminContext,
  server: Server,
  filter: string,
): Promise<Answer<ServerSessions>> {
  const { sessions, ephemerals } = await readListing(ensemble, server);
  if (!sessions.ok) return sessions;
  const owners = ephemerals.ok ? ephemerals.value : null;
  const pick = (all: readonly ListedSession[], text: string): ListedSession[] => {
    return all.filter((one) => matchesFilter(one, text, () => owners?.get(one.id) ?? []));
  };
  const shown = sessions.value.filter(({ id }) => id !== HIDDEN_ID);
  const hiddenCount = sessions.value.length - shown.length;
  const connectedIds = new Set(shown.map(({ id }) => id));
  const others = [...(owners ?? [])]
    .filter(([id]) => !connectedIds.has(id) && id !== HIDDEN_ID)
    .map(([id, paths]) => ({ ...bareSession(id), ephemerals: paths.length }));
  const matching = pick(shown, filter);
  const hidesPaths = filter !== "" && [...(owners?.values() ?? [])].flat().some(isHiddenPath);
  const hidesSome = hiddenCount > 0 || hidesPaths;
  const share: ServerSessions = {
    sessions: matching,
    connected: connectedIds.size + hiddenCount,
    matching: matching.length,
    manyWatches: 0,
    otherCount: null,
    localCount: 0,
    listOthers: async (text) => owners && pick(others, text),
    connectedIds,
    hasEphemeralPaths: ephemerals.ok,
    hidesSome,
    canEnd: false,
    lacks: [
      ...(ephemerals.ok ? [] : [`Ephemeral znodes are unknown: ${ephemerals.message}.`]),
      ...(hidesSome ? [`Some sessions or paths are hidden. ${needsRoot(ensemble)}`] : []),
    ],
  };
  return { ok: true, value: share };
}

function isHiddenPath(path: string): boolean {
  return path.endsWith("/*");
}

export function readListing(ensemble: AdminContext, server: Server): Promise<Listing> {
  return ensemble.part(ResponseCache).get(["cons", server.name], async () => {
    const { address, admin, options } = server;
    // In this order, a new session never seems to have nodes but no connection.
    const ephemerals = await askEphemerals(address, admin, options);
    const connections = await askConnections(address, admin, options);
    if (!connections.ok) return { sessions: connections, ephemerals };
    const nowMs = ensemble.options.clock.monotonicMs();
    const before = ensemble.part(Rates).byServer.get(server.name);
    const rates = new Map<string, Rate>();
    ensemble.part(Rates).byServer.set(server.name, rates);
    const value = connections.value.map(({ session, received, ...connection }) => {
      const id = formatHex(session);
      const rate = nextRate(before?.get(id), received, nowMs);
      rates.set(id, rate);
      return {
        ...bareSession(id),
        address: connection.address,
        serverId: server.id,
        timeoutMs: connection.timeoutMs,
        ephemerals: ephemerals.ok ? (ephemerals.value.get(id)?.length ?? 0) : null,
        perSecond: rate.perSecond,
        lastOperation: connection.lastOperation,
      };
    });
    return { sessions: { ok: true, value }, ephemerals };
  });
}
