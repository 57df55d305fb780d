/** A learner reads no requests of a held connection, but may still send it watch events. */
import { expect, test, vi } from "vitest";
import { ObserverRelay } from "../../../src/server/requests/observer-relay.ts";
import { ConnectionLease } from "../../../src/server/sessions/connection-lease.ts";
import { HERE, SessionService } from "../../../src/server/sessions/session-service.ts";

function createLearner() {
  let nowMs = 0;
  const logged: string[] = [];
  const options = {
    sid: 1n,
    tickTimeMs: 2_000,
    timeouts: { minSessionTimeoutMs: 4_000, maxSessionTimeoutMs: 40_000 },
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    limitedLog: { warn: (message: string) => logged.push(message) },
    sessionKeys: { verify: () => "zookeeper" },
  };
  const contact = { confirmedAtMs: 0, servingSinceMs: 0, isStale: false };
  const host = {
    contact,
    renewal: { connected: vi.fn() },
    globalSessions: () => new Map(),
    submitSession: vi.fn(),
    askLeader: vi.fn(),
  };
  const sessions = new SessionService(options as never, host as never);
  const connection = {
    sessionId: 0n,
    isConnecting: true,
    lease: new ConnectionLease(),
    frames: { hold: vi.fn(), release: vi.fn(), setIdleTimeout: vi.fn() },
    sendConnectResponse: vi.fn(),
    destroy: vi.fn(),
  };
  const connect = (sessionId = 0n): void => {
    sessions.connect(connection as never, { sessionId, timeoutMs: 30_000 } as never);
    if (sessionId === 0n) sessions.created(connection.sessionId);
  };
  /** Returns whether the connection is still open afterwards. */
  const spend = (forMs: number, state: "healthy" | "stale" | "partitioned"): boolean => {
    contact.isStale = state === "stale";
    for (let ms = 0; ms < forMs; ms += 100) {
      nowMs += 100;
      if (state !== "partitioned") contact.confirmedAtMs = nowMs;
      sessions.enforceLeases(nowMs);
    }
    return connection.destroy.mock.calls.length === 0;
  };
  return { sessions, connection, connect, spend, logged };
}

test("lag closes a connection after a third of its timeout without a break", () => {
  const { connect, spend } = createLearner();
  connect();
  spend(9_000, "stale");
  spend(100, "healthy");
  expect([spend(10_000, "stale"), spend(200, "stale")]).toEqual([true, false]);
});

test("a hold that began without a quorum counts too", () => {
  const { connect, spend } = createLearner();
  connect();
  expect([spend(21_000, "partitioned"), spend(100, "stale")]).toEqual([true, false]);
});

test("the start and the end of a lag are logged, also without clients", () => {
  const { spend, logged } = createLearner();
  spend(1_000, "stale");
  spend(1_000, "healthy");
  expect(logged).toEqual([
    expect.stringMatching(/^Holding/u),
    expect.stringMatching(/^No longer/u),
  ]);
});

test.each([
  ["released", [HERE], [1, 0]],
  ["dropped if an observer has asked for the session since", [HERE, 2], [0, 1]],
])("requests behind a connect request are %s", (_, owners, expected) => {
  const { sessions, connection, connect } = createLearner();
  const relay = new ObserverRelay({ sessions } as never);
  connect(7n);
  for (const owner of owners) relay.asked(7n, owner);
  const consent = Buffer.of(0, 0, 0, 0, 0, 0, 0, 7, 1);
  relay.answered({ zxid: 1n } as never, consent);
  const outcomes = [connection.sendConnectResponse, connection.destroy];
  expect(outcomes.map(({ mock }) => mock.calls.length)).toEqual(expected);
});
