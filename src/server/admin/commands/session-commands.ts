/** The admin commands `sessions` and `POST end_session`, which ZooKeeper lacks. */
import { setTimeout as delay } from "node:timers/promises";
import { mapInSteps, type Steps } from "../../../base/index.ts";
import { isClientsOwn } from "../../../tree/index.ts";
import { SESSION_ORDERS, formatHex } from "../../../wire/index.ts";
import type { ListedSession, SessionQuery } from "../../../wire/index.ts";
import type { ServerFacts } from "../server-facts.ts";
import { SessionLister } from "../session-lister.ts";
import { refuseCaller, refuseParameter } from "./admin-command.ts";
import type { AdminCommand, AnswerFields, CommandContext, CommandResult } from "./admin-command.ts";

const LIMIT_MAX = 500;
const PATHS_MAX = 500;
const END_MS_MAX = 5000;
const POLL_INTERVAL_MS = 10;
const AN_ID = "a session id in hexadecimal, such as 0x100000a2c4e0001";

export function createSessionCommands(facts: ServerFacts): AdminCommand[] {
  const lister = new SessionLister(facts);
  const report = (context: CommandContext): CommandResult<"sessions"> => {
    const { parameters } = context;
    if (parameters.has("session")) return describeOne(context);
    return parameters.get("others") === "true"
      ? { gather: listOthers(lister, context) }
      : list(lister, context);
  };
  return [
    { names: ["sessions"], run: report },
    { names: ["end_session"], method: "POST", isStatusTrusted: true, run: end },
  ];
}

function list(lister: SessionLister, context: CommandContext): CommandResult<"sessions"> {
  const { parameters } = context;
  const {
    filter = "",
    after = "",
    sort = "address",
    limit = "100",
  } = Object.fromEntries(parameters);
  const order = SESSION_ORDERS.find((name) => name === sort);
  if (order === undefined) return refuseParameter("sort", SESSION_ORDERS.join(" or "), sort);
  if (!/^[1-9]\d*$/u.test(limit) || Number(limit) > LIMIT_MAX) {
    return refuseParameter("limit", `a whole number from 1 to ${LIMIT_MAX}`, limit);
  }
  const query = { filter, after, sort: order, limit: Number(limit) };
  return { gather: listPage(lister, query, context) };
}

function* listPage(
  lister: SessionLister,
  query: SessionQuery,
  { facts, rights, hasLogin }: CommandContext,
): Steps<AnswerFields<"sessions">> {
  const { page, counts } = yield* lister.list(query, rights, hasLogin);
  return {
    server_id: facts.reportedId,
    global_sessions: facts.tree.globalSessions.size,
    connected: counts.connected,
    local: counts.local,
    many_watches: counts.manyWatches,
    matching: counts.matching,
    sessions: page.sessions.map(describe),
    next: page.next,
  };
}

function describe(session: ListedSession) {
  return {
    session_id_hex: session.id,
    address: session.address,
    identities: session.identities,
    session_timeout: session.timeoutMs,
    local: session.isLocal,
    ephemerals: session.ephemerals,
    watches: session.watches,
    requests_per_second: session.perSecond,
    last_operation: session.lastOperation,
  };
}

function* listOthers(
  lister: SessionLister,
  context: CommandContext,
): Steps<AnswerFields<"sessions">> {
  const groups = yield* lister.listOthers(context.parameters.get("filter") ?? "", context.rights);
  const others = yield* mapInSteps(groups, ({ timeoutMs, ephemerals, ids }) => {
    return { session_timeout: timeoutMs, ephemerals, session_ids_hex: ids };
  });
  return { server_id: context.facts.reportedId, others };
}

function describeOne({ facts, parameters, rights }: CommandContext): CommandResult<"sessions"> {
  const text = parameters.get("session") ?? "";
  const id = parseSessionId(text);
  if (id === null) return refuseParameter("session", AN_ID, text);
  // Ids are consecutive, so an unknown session gets the same answer as a hidden one.
  if (!rights.seesSession(id))
    return refuseCaller("only an administrator sees the sessions of others");
  const paths = facts.tree.eachEphemeralOf(id).filter(isClientsOwn).take(PATHS_MAX).toArray();
  return {
    data: {
      server_id: facts.reportedId,
      known: facts.clients.sessions.knows(id),
      connected: facts.clients.sessions.connectionOf(id)?.isMovedAway === false,
      ephemerals: facts.tree.clientEphemeralCountOf(id),
      ephemeral_paths: paths.map(rights.showPath),
    },
  };
}

async function end({
  facts,
  parameters,
  rights,
}: CommandContext): Promise<CommandResult<"end_session">> {
  const text = parameters.get("target") ?? "";
  const id = parseSessionId(text);
  if (id === null) return refuseParameter("target", AN_ID, text);
  if (!(await catchUp(facts))) {
    const error = `The leader did not answer within ${END_MS_MAX} ms; the session was not ended`;
    return { statusCode: 503, data: { error } };
  }
  if (!rights.isAdministrator) return refuseCaller("the caller is no longer an administrator");
  if (facts.clients.sessions.knows(id) && !rights.mayDeleteEphemerals(id)) {
    return refuseCaller(
      "the session has, or could create, ephemeral znodes that the caller may not delete",
    );
  }
  return endSession(facts, id, text);
}

/**
 * The leader ends a session without a check, so a learner must not judge by old ACLs. Returns
 * whether this server has applied all that was committed before.
 */
function catchUp({ replica, clients }: ServerFacts): Promise<boolean> {
  if (replica.peer.leader !== undefined) return Promise.resolve(true);
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(false), END_MS_MAX).unref();
    clients.feeds.catchUp(() => {
      clearTimeout(timer);
      resolve(true);
    });
  });
}

/** @param name - the id as the caller wrote it. */
export async function endSession(
  facts: ServerFacts,
  id: bigint,
  name = formatHex(id),
): Promise<CommandResult<"end_session">> {
  const { sessions, leadership } = facts.clients;
  if (!sessions.knows(id)) {
    const error = `No session ${name}: it has ended, or it is local to another server`;
    return { statusCode: 404, data: { error } };
  }
  if (leadership.isChanging) {
    return { statusCode: 409, data: { error: "Leadership transfer in progress: try again" } };
  }
  const ephemerals = facts.tree.clientEphemeralCountOf(id);
  const isGlobal = facts.tree.globalSessions.has(id);
  sessions.end(id);
  const endMs = facts.clock.monotonicMs() + END_MS_MAX;
  // Without a quorum, the tree also holds uncommitted transactions.
  while (sessions.knows(id) || (isGlobal && !facts.replica.isServing)) {
    if (facts.clock.monotonicMs() > endMs) {
      const error = `The session close was not committed within ${END_MS_MAX} ms; it may still be`;
      return { statusCode: 503, data: { error } };
    }
    await delay(POLL_INTERVAL_MS);
  }
  return { data: { ephemerals } };
}

function parseSessionId(text: string): bigint | null {
  return /^0x[0-9a-f]{1,16}$/iu.test(text) ? BigInt.asIntN(64, BigInt(text)) : null;
}
