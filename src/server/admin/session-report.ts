/**
 * Reports sessions, their ephemeral nodes, and connections, as `dump` shows them. The text comes in
 * pieces, because there may be very many of each.
 */
import { ascending, groupInSteps, listInSteps, mapInSteps, sortInSteps } from "../../base/index.ts";
import type { Steps, Stream } from "../../base/index.ts";
import { formatHex } from "../../wire/index.ts";
import { formatSocketAddress } from "../net/socket-address.ts";
import type { CallerRights } from "./caller-rights.ts";
import { formatDate } from "./java-text.ts";
import type { PortKind, ServerFacts } from "./server-facts.ts";

/** Time for a new connection to open a session. Expiry times are rounded to it, too. */
const CONNECTION_GRAIN_MS = 10_000;

/** Returns the whole report. Sessions are grouped by expiry on a leader, which alone knows it. */
export function* dumpSessions(
  facts: ServerFacts,
  rights: CallerRights,
  port: PortKind,
): Stream<string> {
  yield "SessionTracker dump:\n";
  yield* (facts.clients.leading === undefined ? dumpGlobalSessions : dumpDeadlines)(facts, rights);
  yield "ephemeral nodes dump:\n";
  const { tree } = facts;
  const owners = yield* listInSteps(tree.ephemeralOwners());
  yield `Sessions with Ephemerals (${owners.length}):\n`;
  for (const owner of owners) {
    yield `${formatHex(rights.showSession(owner))}:\n`;
    for (const path of tree.eachEphemeralOf(owner)) yield `\t${rights.showPath(path)}\n`;
  }
  yield* dumpConnections(facts, rights, port);
}

/** Returns expiry times on the monotonic clock, in ms, with the sessions of each, soonest first. */
export function* sessionDeadlines(
  facts: ServerFacts,
  { showSession }: CallerRights,
): Steps<(readonly [deadlineMs: number, ids: readonly bigint[]])[]> {
  const { leading } = facts.clients;
  const times = leading === undefined ? [] : yield* leading.timesLeft();
  const nowMs = facts.clock.monotonicMs();
  const deadlines: [number, bigint[]][] = [];
  for (const [leftMs, ids] of times) {
    deadlines.push([Math.round(nowMs + leftMs), yield* mapInSteps(ids, showSession)]);
  }
  return deadlines;
}

function* dumpDeadlines(facts: ServerFacts, rights: CallerRights): Stream<string> {
  const deadlines = yield* sessionDeadlines(facts, rights);
  const count = deadlines.reduce((sum, [, ids]) => sum + ids.length, 0);
  yield `Session Sets (${deadlines.length})/(${count}):\n`;
  for (const [deadlineMs, ids] of deadlines) {
    yield `${ids.length} expire at ${formatDate(facts.wallTimeOf(deadlineMs))}:\n`;
    for (const id of ids) yield `\t${formatHex(id)}\n`;
  }
}

function* dumpGlobalSessions({ tree }: ServerFacts, { showSession }: CallerRights): Stream<string> {
  const unsorted = yield* listInSteps(tree.globalSessions);
  const sessions = yield* sortInSteps(unsorted, ([left], [right]) => ascending(left, right));
  yield `Global Sessions(${sessions.length}):\n`;
  for (const [id, timeoutMs] of sessions) yield `${formatHex(showSession(id))}\t${timeoutMs}ms\n`;
}

function* dumpConnections(
  facts: ServerFacts,
  rights: CallerRights,
  port: PortKind,
): Stream<string> {
  const connections = facts.connectionsAt(port);
  const nowMs = facts.clock.monotonicMs();
  const sets = yield* groupInSteps(connections, ({ socket, sessionId, timeoutMs, isOpen }) => {
    const dueMs = nowMs + (isOpen ? timeoutMs : CONNECTION_GRAIN_MS);
    const setMs = (Math.floor(dueMs / CONNECTION_GRAIN_MS) + 1) * CONNECTION_GRAIN_MS;
    const id = formatHex(rights.showSession(sessionId));
    return [setMs, `\tip: /${formatSocketAddress(socket)} sessionId: ${id}\n`];
  });
  yield "Connections dump:\n";
  yield `Connections Sets (${sets.size})/(${connections.length}):\n`;
  for (const [setMs, lines] of [...sets].sort(([left], [right]) => left - right)) {
    yield `${lines.length} expire at ${formatDate(facts.wallTimeOf(setMs))}:\n`;
    yield* lines;
  }
}
