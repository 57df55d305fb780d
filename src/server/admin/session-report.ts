/**
 * Reports sessions, their ephemeral nodes, and connections, as `dump` shows them. The text comes in
 * pieces, because there may be very many of each.
 */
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
): Generator<string> {
  yield "SessionTracker dump:\n";
  yield* (facts.clients.leading === undefined ? dumpGlobalSessions : dumpDeadlines)(facts, rights);
  yield "ephemeral nodes dump:\n";
  const { tree } = facts;
  const owners = [...tree.ephemeralOwners()];
  yield `Sessions with Ephemerals (${owners.length}):\n`;
  for (const owner of owners) {
    yield `${formatHex(rights.showSession(owner))}:\n`;
    for (const path of tree.ephemeralsOf(owner)) yield `\t${rights.showPath(path)}\n`;
  }
  yield* dumpConnections(facts, rights, port);
}

/** Returns expiry times on the monotonic clock, in ms, with the sessions of each, soonest first. */
export function sessionDeadlines(
  facts: ServerFacts,
  { showSession }: CallerRights,
): readonly (readonly [deadlineMs: number, ids: readonly bigint[]])[] {
  const nowMs = facts.clock.monotonicMs();
  const times = facts.clients.leading?.timesLeft() ?? [];
  return times.map(([leftMs, ids]) => [Math.round(nowMs + leftMs), [...ids].map(showSession)]);
}

function* dumpDeadlines(facts: ServerFacts, rights: CallerRights): Generator<string> {
  const deadlines = sessionDeadlines(facts, rights);
  const count = deadlines.reduce((sum, [, ids]) => sum + ids.length, 0);
  yield `Session Sets (${deadlines.length})/(${count}):\n`;
  for (const [deadlineMs, ids] of deadlines) {
    yield `${ids.length} expire at ${formatDate(facts.wallTimeOf(deadlineMs))}:\n`;
    for (const id of ids) yield `\t${formatHex(id)}\n`;
  }
}

function* dumpGlobalSessions(
  { tree }: ServerFacts,
  { showSession }: CallerRights,
): Generator<string> {
  const sessions = [...tree.globalSessions].sort(([left], [right]) => (left < right ? -1 : 1));
  yield `Global Sessions(${sessions.length}):\n`;
  for (const [id, timeoutMs] of sessions) yield `${formatHex(showSession(id))}\t${timeoutMs}ms\n`;
}

function* dumpConnections(
  facts: ServerFacts,
  rights: CallerRights,
  port: PortKind,
): Generator<string> {
  const connections = facts.connectionsAt(port);
  const nowMs = facts.clock.monotonicMs();
  const sets = new Map<number, string[]>();
  for (const { socket, sessionId, timeoutMs, isOpen } of connections) {
    const dueMs = nowMs + (isOpen ? timeoutMs : CONNECTION_GRAIN_MS);
    const setMs = (Math.floor(dueMs / CONNECTION_GRAIN_MS) + 1) * CONNECTION_GRAIN_MS;
    const id = formatHex(rights.showSession(sessionId));
    const line = `\tip: /${formatSocketAddress(socket)} sessionId: ${id}\n`;
    const lines = sets.get(setMs);
    if (lines === undefined) sets.set(setMs, [line]);
    else lines.push(line);
  }
  yield "Connections dump:\n";
  yield `Connections Sets (${sets.size})/(${connections.length}):\n`;
  for (const [setMs, lines] of [...sets].sort(([left], [right]) => left - right)) {
    yield `${lines.length} expire at ${formatDate(facts.wallTimeOf(setMs))}:\n`;
    yield* lines;
  }
}
