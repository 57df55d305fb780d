/** Which clients a server disconnects to renew their passwords, and what its leader hears. */
import { describe, expect, test } from "vitest";
import { PasswordRenewal } from "../../../src/server/sessions/password-renewal.ts";
import { UnsettledSessions } from "../../../src/server/sessions/unsettled-sessions.ts";
import { decodePasswordNews, type SessionKeyState } from "../../../src/wire/index.ts";

const keyOf = (phase: string, round = 1, ...exempt: bigint[]) =>
  ({ phase, round, exempt: new Set(exempt) }) as unknown as SessionKeyState;

function createFollower(key = keyOf("renewing"), issuer = "generated") {
  let nowMs = 0;
  const connections = new Set<{ sessionId: bigint }>();
  const peer = { sessionKey: key, contact: { isIsolated: false } };
  const [closed, settled]: [bigint[], bigint[]] = [[], []];
  const server = {
    replica: { peer, isServing: true },
    authenticator: { sessionKeys: { issuer } },
    sessions: { touch: () => undefined },
    connections,
    closer: { close: ([one]: [{ sessionId: bigint }]) => closed.push(one.sessionId) },
  };
  const router = {
    sendToLeader: ({ data }: { data: Buffer }) => settled.push(...decodePasswordNews(data).settled),
  };
  const renewal = new PasswordRenewal(server as never, () => router as never);
  const connect = (sessionId: bigint, passwordKind: string, more = {}): void => {
    const usual = { isOpen: true, timeoutMs: 4000, connectedAtMs: nowMs };
    const connection = { sessionId, passwordKind, ...usual, ...more };
    connections.add(connection);
    renewal.connected(connection as never);
  };
  const wait = (ms = 1000) => {
    renewal.tick((nowMs += ms));
    return { closed: closed.splice(0), settled: settled.splice(0) };
  };
  return { peer, connect, wait };
}

const NOTHING = { closed: [], settled: [] };

describe("A server", () => {
  test.each([
    ["renewing", "zookeeper", "generated"],
    ["zookeeper", "generated", "zookeeper"],
  ])("in the phase %s reports a session only after its proof", (phase, before, after) => {
    const { connect, wait } = createFollower(keyOf(phase));
    connect(7n, before);
    expect(wait(500)).toEqual(NOTHING);
    expect(wait(500)).toEqual({ closed: [7n], settled: [] });
    connect(7n, "unproven");
    expect(wait()).toEqual({ closed: [7n], settled: [] });
    connect(7n, after);
    expect(wait()).toEqual({ closed: [], settled: [7n] });
    expect(wait()).toEqual(NOTHING);
  });

  test("leaves a client alone that ignores its password twice", () => {
    const { connect, wait } = createFollower();
    const closes = [1, 2, 3].map(() => (connect(7n, "unproven"), wait().closed.length));
    expect(closes).toEqual([1, 1, 0]);
  });

  test.each([
    ["a local session", "zookeeper", { isLocal: true }, []],
    ["a short timeout", "zookeeper", { timeoutMs: 3999 }, []],
    ["a session that has moved", "generated", { isMovedAway: true }, []],
    ["ClickHouse", "zookeeper", { isClickHouse: true }, [7n]],
    ["a file's password", "file", {}, [7n]],
  ])("does not disconnect %s", (_, kind, more, settled) => {
    const { connect, wait } = createFollower();
    connect(7n, kind, more);
    expect(wait()).toEqual({ closed: [], settled });
  });

  test("disconnects nobody with a key file, or without a quorum", () => {
    const [withFile, isolated] = [createFollower(keyOf("renewing"), "a1"), createFollower()];
    isolated.peer.contact.isIsolated = true;
    for (const { connect, wait } of [withFile, isolated]) {
      connect(7n, "zookeeper");
      expect(wait()).toEqual(NOTHING);
    }
    isolated.peer.contact.isIsolated = false;
    expect(isolated.wait().closed).toEqual([7n]);
  });

  test("looks only at exempt sessions once it is keyed, and at all in a new round", () => {
    const { peer, connect, wait } = createFollower(keyOf("keyed", 1, 7n));
    for (const id of [7n, 8n]) connect(id, "generated");
    expect(wait()).toEqual({ closed: [], settled: [7n] });
    peer.sessionKey = keyOf("zookeeper", 2);
    expect(wait()).toEqual({ closed: [7n, 8n], settled: [] });
  });

  test.each([
    ["renewing", "zookeeper", 25],
    ["zookeeper", "generated", 250],
  ])("in the phase %s paces its disconnects", (phase, kind, count) => {
    const { connect, wait } = createFollower(keyOf(phase));
    for (let id = 0n; id < 1000n; id++) connect(id, kind);
    expect([wait(), wait(100), wait(150)].map(({ closed }) => closed.length)).toEqual([
      count,
      0,
      count,
    ]);
  });
});

describe("A leader", () => {
  const sessions = new Map([7n, 8n].map((id) => [id, 0]));
  const news = (round: number, settled: bigint[], guessable: bigint[] = []) => ({
    round,
    settled,
    guessable,
  });

  test("counts the sessions that were proposed before the round", () => {
    const unsettled = new UnsettledSessions();
    unsettled.begin(keyOf("renewing", 2), sessions);
    unsettled.created(9n);
    unsettled.caughtUp(1);
    expect(unsettled.ids).toBeUndefined();
    unsettled.caughtUp(2);
    unsettled.created(10n);
    unsettled.receive(news(1, [7n]));
    unsettled.receive(news(2, [8n]));
    expect(unsettled.ids).toEqual(new Set([7n, 9n]));
  });

  test("takes over the live exempt sessions, and those that are becoming global", () => {
    const unsettled = new UnsettledSessions();
    unsettled.receive(news(0, [], [9n]));
    unsettled.begin(keyOf("keyed", 2, 6n, 7n), sessions);
    expect(unsettled.ids).toEqual(new Set([7n, 9n]));
    unsettled.ended(7n);
    expect(unsettled.ids).toEqual(new Set([9n]));
  });
});
