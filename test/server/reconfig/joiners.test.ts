/** What servers outside the configuration get, and how a reconfiguration waits for them. */
import { describe, expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import type { ServerConfig } from "../../../src/config/index.ts";
import { EnsembleView, Joiners } from "../../../src/server/reconfig/index.ts";
import { RequestRouter } from "../../../src/server/requests/request-router.ts";
import { WaitingReconfig } from "../../../src/server/requests/waiting-reconfig.ts";
import { ErrorCode, OpCode, parseQuorumConfig } from "../../../src/wire/index.ts";
import type { Learner } from "../../../src/zab/index.ts";
import { configText } from "../../zab/scripted-peer.ts";

const PATIENCE_MS = 20_000;
const configOf = (...voters: number[]) => parseQuorumConfig(configText(5n, voters));
const learner = (fields: Partial<Learner> = {}) =>
  ({ link: 2, sid: -1n, stage: "connected", isArchiver: false, ...fields }) as Learner;

function open(settings: object = {}, isAuthenticated = false) {
  const config = {
    ...{ initLimitTicks: 10, tickTimeMs: 2000, reconfigEnabled: true, takesJoiners: false },
    ...{ quorumSasl: null, live: { quorumTls: null }, ...settings },
  } as ServerConfig;
  const view = new EnsembleView(1n, configOf(1, 2, 3), undefined);
  const learners = new Set<Learner>();
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  const joiners = new Joiners({
    ...{ config, view, clock },
    learners: () => learners,
    isAuthenticated: () => isAuthenticated,
    close: (one) => learners.delete(one),
  });
  const resumed: number[] = [];
  const asked = { next: configOf(1, 2, 3, 4), isInvitation: false };
  const reconfig = new WaitingReconfig({
    hasObserverMasters: "observerMasterPort" in settings,
    replica: {
      joiners,
      peer: { leader: { learners: () => learners } } as never,
      authorisedConfig: ({ authInfo }) => (authInfo.length > 0 ? asked : undefined),
    },
    ...{ clock, logger: nullLogger },
    resume: ({ cxid }) => resumed.push(cxid),
  });
  const request = { sessionId: 9n, cxid: 7, type: OpCode.reconfig, zxid: 1n, timeMs: 0 };
  return {
    ...{ joiners, view, learners, reconfig, resumed },
    admits: (sid: bigint) => joiners.mayLearn(learner(), sid),
    ask: (authInfo = [{ scheme: "super", id: "" }]) =>
      reconfig.holds({ ...request, body: Buffer.of(), authInfo }, 4),
    wait: (ms: number): void => {
      for (const untilMs = nowMs + ms; nowMs < untilMs;) {
        nowMs += 100;
        joiners.tick(nowMs);
        reconfig.tick(nowMs);
      }
    },
  };
}

describe("A non-member", () => {
  test("gets no data and casts no vote, although reconfigEnabled is set", () => {
    const { joiners, admits } = open();
    expect([admits(2n), joiners.mayVote(2n)]).toEqual([true, true]);
    expect([admits(4n), joiners.mayVote(4n)]).toEqual([false, false]);
  });

  test("is served as an authenticated guest with reconfigEnabled, or through an open port", () => {
    expect(open({}, true).admits(4n)).toBe(true);
    expect(open({ reconfigEnabled: false }, true).admits(4n)).toBe(false);
    expect(open({ reconfigEnabled: false, takesJoiners: true }).admits(4n)).toBe(true);
  });

  test.each([
    [{ takesJoiners: true }, true],
    [{ quorumSasl: { isRequired: true } }, true],
    [{ quorumSasl: { isRequired: false } }, false],
    [{ live: { quorumTls: { takesPlain: false, clientAuth: "need" } } }, true],
    [{ live: { quorumTls: { takesPlain: true, clientAuth: "need" } } }, false],
    [{ live: { quorumTls: { takesPlain: false, clientAuth: "want" } } }, false],
  ])("is heard in elections with %j: %s", (settings, isHeard) => {
    expect(open(settings).joiners.mayVote(4n)).toBe(isHeard);
  });

  test("is expected at its address for as long as the operator lists it", () => {
    const { joiners, view, admits, wait } = open();
    joiners.list([...configOf(1, 2, 3, 4).servers.values()]);
    wait(2 * PATIENCE_MS);
    expect([admits(4n), admits(5n)]).toEqual([true, false]);
    expect(view.lines.map(({ sid }) => sid)).toEqual([1n, 2n, 3n, 4n]);
    joiners.list([]);
    expect(admits(4n)).toBe(false);
  });

  test("may connect again only shortly after its removal", () => {
    const { view, admits, wait } = open();
    view.update(configOf(1, 2), undefined);
    wait(PATIENCE_MS);
    expect(admits(3n)).toBe(true);
    wait(200);
    expect(admits(3n)).toBe(false);
  });

  test("stays invited while it gets a snapshot", () => {
    const { joiners, learners, admits, wait } = open();
    joiners.invite(configOf(1, 2, 3, 4, 5));
    learners.add(learner({ sid: ~4n, stage: "syncing" }));
    wait(2 * PATIENCE_MS);
    expect([admits(4n), admits(5n)]).toEqual([true, false]);
  });

  test("counts as a former member for initLimit after its removal, and an added one never", () => {
    const { joiners, view, wait } = open();
    view.update(configOf(1, 2, 3, 4), undefined);
    expect(joiners.expectsFormerMember).toBe(false);
    view.update(configOf(1, 2, 4), undefined);
    wait(PATIENCE_MS - 100);
    expect(joiners.expectsFormerMember).toBe(true);
    wait(100);
    expect(joiners.expectsFormerMember).toBe(false);
  });

  test("loses its link when its id is given to another address", () => {
    const { joiners, view, learners } = open();
    const removed = learner({ sid: 3n, stage: "synced" });
    joiners.mayLearn(removed, 3n);
    learners.add(removed);
    view.update(configOf(1, 2), undefined);
    joiners.invite(configOf(1, 2, 3));
    expect(learners.size).toBe(1);
    joiners.invite(parseQuorumConfig(configText(5n, [1, 2, 3]).replace("zk3", "other")));
    expect(learners.size).toBe(0);
  });
});

describe("A reconfiguration that adds a voter", () => {
  function waiting() {
    const rig = open();
    rig.learners.add(learner({ waitsAs: 4n }));
    expect(rig.ask()).toBe(true);
    return rig;
  }

  test("does not wait for a server that does not run", () => {
    expect(open().ask()).toBe(false);
  });

  test("invites nobody without permission", () => {
    const { learners, ask, admits } = open();
    learners.add(learner({ waitsAs: 4n }));
    expect([ask([]), admits(4n)]).toEqual([false, false]);
  });

  test("waits until the server has the data and has joined under its own id", () => {
    const { learners, resumed, wait } = waiting();
    learners.clear();
    wait(1000);
    learners.add(learner({ sid: ~4n, stage: "synced" }));
    wait(5000);
    expect(resumed).toEqual([]);
    learners.add(learner({ sid: 4n, stage: "synced" }));
    wait(200);
    expect(resumed).toEqual([7]);
  });

  test("ends its wait when the server is gone, or after initLimit", () => {
    const [gone, slow] = [waiting(), waiting()];
    gone.learners.clear();
    for (const { wait } of [gone, slow]) wait(PATIENCE_MS / 2);
    expect([gone.resumed, slow.resumed]).toEqual([[7], []]);
    slow.wait(PATIENCE_MS / 2);
    expect(slow.resumed).toEqual([7]);
  });

  test("is not overtaken by its own session", () => {
    const { reconfig, resumed } = waiting();
    reconfig.endFor(8n, 4);
    expect(resumed).toEqual([]);
    reconfig.endFor(9n, 5);
    expect([resumed, reconfig.isOn]).toEqual([[7], false]);
  });

  test.each([
    ["a ZooKeeper server", false, {}, [7]],
    ["an observer master", true, { observerMasterPort: 2191 }, [7]],
    ["an Ensemble server", true, {}, []],
  ])("keeps the order of other sessions as %s needs it", (_, isEnsemble, settings, expected) => {
    const { learners, ask, reconfig, resumed } = open(settings);
    const supports = { isEnsemble } as Learner["supports"];
    learners.add(learner({ waitsAs: 4n }));
    for (const link of [4, 5]) learners.add(learner({ link, sid: BigInt(link - 2), supports }));
    expect(ask()).toBe(true);
    reconfig.endFor(8n, 5);
    expect(resumed).toEqual([]);
    reconfig.endFor(8n, 4);
    expect(resumed).toEqual(expected);
  });

  test("fails when its session moves, so that the move record follows no new leader", () => {
    const { joiners, learners } = open();
    learners.add(learner({ waitsAs: 4n }));
    const proposed: unknown[] = [];
    const peer = { newestZxid: 10n, features: {}, leader: { isBeingReplaced: false } };
    const replica = {
      ...{ joiners, peer, requestBytesMax: 1000 },
      authorisedConfig: () => ({ next: configOf(2, 3, 4), isInvitation: false }),
      propose: ({ type, zxid }: { type: number; zxid: bigint }, err: number) => {
        proposed.push([type, zxid, err]);
        peer.newestZxid = zxid;
      },
    };
    const sessions = { leading: {}, admit: () => 0, ephemeralProblem: () => 0 };
    const clock = { monotonicMs: () => 0, wallMs: () => 0 };
    const metrics = { prepareMs: { add() {} } };
    const options = { replica, sessions, clock, metrics, logger: nullLogger };
    const router = new RequestRouter(options as never);
    const type = OpCode.reconfig;
    router.route({ sessionId: 9n, cxid: 7, type, body: Buffer.of(), authInfo: [] });
    expect([router.logMove(8n), router.logMove(9n)]).toEqual([11n, 13n]);
    router.tick(2 * PATIENCE_MS);
    expect(proposed).toEqual([
      [OpCode.error, 11n, ErrorCode.sessionMoved],
      [type, 12n, ErrorCode.sessionMoved],
      [OpCode.error, 13n, ErrorCode.sessionMoved],
    ]);
  });

  test("is dropped with the link that has brought it", () => {
    const { reconfig, resumed, wait } = waiting();
    const lost = { kind: "learner-lost", sid: 2n, cause: undefined, wasSynced: true } as const;
    reconfig.event({ ...lost, link: 6 });
    expect(reconfig.isOn).toBe(true);
    reconfig.event({ ...lost, link: 4 });
    wait(2 * PATIENCE_MS);
    expect(resumed).toEqual([]);
  });
});
