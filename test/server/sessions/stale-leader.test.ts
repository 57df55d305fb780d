/** A leader that may have been deposed cannot tell whether an unknown session has expired. */
import { expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { SessionKeys } from "../../../src/server/auth/session-keys.ts";
import type { ClientConnection } from "../../../src/server/clients/client-connection.ts";
import { ConnectionLease } from "../../../src/server/sessions/connection-lease.ts";
import {
  SessionService,
  type SessionHost,
  type SessionServiceOptions,
} from "../../../src/server/sessions/session-service.ts";
import { sessionPassword } from "../../../src/wire/index.ts";

test.for([
  [200, "expired"],
  [1_100, "closed"],
] as const)("%i ms after its last confirmation, an unknown session is %s", ([nowMs, expected]) => {
  const options = {
    sid: 1n,
    tickTimeMs: 2_000,
    electionTimeoutMs: 1_000,
    timeouts: { minSessionTimeoutMs: 4_000, maxSessionTimeoutMs: 40_000 },
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    limitedLog: nullLogger,
    sessionKeys: new SessionKeys({ file: "zoo.cfg", sessionKeyFile: null }),
  } as unknown as SessionServiceOptions;
  const contact = { confirmedAtMs: 0, servingSinceMs: 0, isIsolated: false };
  const host = { contact, globalSessions: () => new Map() } as unknown as SessionHost;
  const sessions = new SessionService(options, host);
  sessions.lead(new Map());
  const outcomes: string[] = [];
  const connection = {
    lease: new ConnectionLease(),
    sendConnectResponse: (id: bigint) => outcomes.push(id === 0n ? "expired" : "resumed"),
    destroy: () => outcomes.push("closed"),
  } as unknown as ClientConnection;
  const request = { protocolVersion: 0, lastZxidSeen: 0n, timeoutMs: 30_000, readOnly: false };
  sessions.connect(connection, { ...request, sessionId: 7n, password: sessionPassword(7n) });
  expect(outcomes).toEqual([expected]);
});

test("a server that lags too far opens no local session either", () => {
  const options = {
    sid: 1n,
    tickTimeMs: 2_000,
    localSessionsEnabled: true,
    timeouts: { minSessionTimeoutMs: 4_000, maxSessionTimeoutMs: 40_000 },
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    limitedLog: nullLogger,
  };
  const host = { contact: { confirmedAtMs: 0, servingSinceMs: 0, isStale: true } };
  const sessions = new SessionService(options as never, host as never);
  let isClosed = false;
  const connection = {
    lease: new ConnectionLease(),
    sessionId: 0n,
    destroy: () => (isClosed = true),
  };
  sessions.connect(connection as never, { sessionId: 0n, timeoutMs: 30_000 } as never);
  expect([isClosed, sessions.localCount]).toEqual([true, 0]);
});
