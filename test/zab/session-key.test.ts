/** How the core makes, stores and passes on the generated session key. */
import { describe, expect, test } from "vitest";
import { PacketType, PeerState, decodeKeySupport, decodeSessionKey } from "../../src/wire/index.ts";
import { encodeKeySupport, encodeLeaderInfo, encodeSessionKey } from "../../src/wire/index.ts";
import type { ServerExtensions, SessionKeyState } from "../../src/wire/index.ts";
import { ScriptedPeer, int, learnerInfo, z, type ScriptedOptions } from "./scripted-peer.ts";

const [NEW, STORED, OTHER] = [1, 2, 3].map((byte) => Buffer.alloc(32, byte)) as [
  Buffer,
  Buffer,
  Buffer,
];
const SHARES = { hasSessionKeys: true };
const DOWNGRADE = encodeKeySupport({ able: [], needsZooKeeper: true });
const USED = { log: [z(1, 1)], currentEpoch: 1 };

function stateOf(changes: Partial<SessionKeyState> = {}): SessionKeyState {
  const order = { epoch: 1, generation: 5, round: 5, isReturning: false };
  return { secret: STORED, ...order, phase: "keyed", exempt: new Set(), ...changes };
}

interface Joiner {
  readonly says?: ServerExtensions;
  readonly stored?: SessionKeyState;
  readonly needsZooKeeper?: boolean;
  readonly lastZxid?: bigint;
}

/** Takes a server through discovery. Its link is twice its id. */
function introduce(host: ScriptedPeer, sid: number, joiner: Joiner = {}): ScriptedPeer {
  const { says = SHARES, stored, needsZooKeeper = false } = joiner;
  const link = 2 * sid;
  const type = sid > 3 ? "observerInfo" : "followerInfo";
  host.accepted(link).receive(link, type, 0n, learnerInfo(sid, 0n, says));
  host.persist();
  if (stored) host.receive(link, "sessionKey", -1n, encodeSessionKey(stored));
  const support = encodeKeySupport({ able: [BigInt(sid)], needsZooKeeper });
  if (says.hasSessionKeys === true) host.receive(link, "keySupport", -1n, support);
  return host.receive(link, "ackEpoch", joiner.lastZxid ?? host.peer.lastZxid, int(0));
}

function join(host: ScriptedPeer, sid: number, joiner?: Joiner): ScriptedPeer {
  introduce(host, sid, joiner).persist();
  return host.receive(2 * sid, "ack", z(host.peer.currentEpoch, 0));
}

function elected(options: ScriptedOptions = {}, hasSessionKeys = true): ScriptedPeer {
  const peer = new ScriptedPeer({ sid: 3, newSessionSecret: NEW, ...options });
  const vote = { leader: 3, zxid: peer.peer.lastZxid, epoch: peer.peer.currentEpoch };
  peer.vote(1, { ...vote, ...SHARES }).vote(2, { ...vote, hasSessionKeys });
  return peer.wait(210);
}

const serving = (options: ScriptedOptions = {}, first?: Joiner) => join(elected(options), 1, first);
const phaseOf = ({ peer }: ScriptedPeer) => peer.sessionKey?.phase;
const settle = (leader: ScriptedPeer, ...ids: bigint[]) =>
  leader.step((peer) => peer.leader!.keyRollout.noteUnsettled(new Set(ids)));

describe("A new leader", () => {
  test("of a new ensemble refuses ZooKeeper's passwords from the start", () => {
    expect(serving().peer.sessionKey).toMatchObject({ secret: NEW, phase: "keyed", epoch: 1 });
  });

  test("does so too with restored data, which has no sessions", () => {
    expect(phaseOf(serving({ ...USED, hasSessions: false }))).toBe("keyed");
  });

  test("of a new ensemble issues them if an older server has voted", () => {
    expect(phaseOf(join(elected({}, false), 1))).toBe("zookeeper");
  });

  test("stores and sends the key before the epoch and the history", () => {
    const leader = introduce(elected(USED), 1);
    expect(leader.disk).toEqual(["session-key 2", "current-epoch 2"]);
    expect(leader.sent.map((line) => line.split(" ")[0])).toEqual([
      "SESSIONKEY",
      "DIFF",
      "NEWLEADER",
    ]);
  });

  test("keeps the stored key, its phase and the exempt sessions", () => {
    const sessionKey = stateOf({ exempt: new Set([7n]) });
    expect(serving({ ...USED, sessionKey }).peer.sessionKey).toEqual({
      ...sessionKey,
      ...{ epoch: 2, generation: 6, round: 6 },
    });
  });

  test.each([
    ["a lost key", undefined, stateOf(), "keyed"],
    ["a later state", stateOf(), stateOf({ generation: 6, phase: "renewing" }), "renewing"],
    ["no earlier state", stateOf(), stateOf({ generation: 4, phase: "renewing" }), "keyed"],
    ["no foreign key", stateOf(), stateOf({ epoch: 9, secret: OTHER }), "keyed"],
  ])("takes %s from its quorum", (_, sessionKey, stored, phase) => {
    const { peer } = serving({ ...USED, sessionKey }, { stored });
    expect(peer.sessionKey).toMatchObject({ secret: STORED, phase });
  });

  test.each([
    ["lost", undefined, "renewing"],
    ["outdated", stateOf({ epoch: -1 }), "renewing"],
    ["current", stateOf({ generation: 4 }), "keyed"],
  ])("with a %s state, and one from a shorter log", (_, sessionKey, phase) => {
    const options = { log: [z(1, 1), z(1, 2)], currentEpoch: 1, sessionKey };
    expect(phaseOf(serving(options, { stored: stateOf(), lastZxid: z(1, 1) }))).toBe(phase);
  });

  test.each([
    [true, []],
    [false, ["NEWLEADER 0x200000000 on 4"]],
  ])("continues the hold of its predecessor: %s", (isReturning, sent) => {
    const leader = serving({ ...USED, sessionKey: stateOf({ phase: "zookeeper", isReturning }) });
    const newLeaders = () => leader.sent.filter((line) => line.startsWith("NEWLEADER"));
    introduce(leader, 2, { says: {} });
    expect(newLeaders()).toEqual(sent);
    settle(leader).wait(10);
    expect(newLeaders()).toHaveLength(1 - sent.length);
  });

  test("holds an older server back before its service, while the others are a quorum", () => {
    const leader = introduce(elected({ ...USED, sessionKey: stateOf() }), 1);
    expect(introduce(leader, 2, { says: {} }).sent.join()).not.toContain("NEWLEADER");
    expect(leader.closed(2).wait(10).sent).toContain("NEWLEADER 0x200000000 on 4");
  });

  test("holds nobody back in an ensemble that has never used the key", () => {
    expect(introduce(serving(USED), 2, { says: {} }).sent.join()).toContain("NEWLEADER");
  });

  test("accepts ZooKeeper's passwords if a leader without the key came between", () => {
    const options = { log: [z(2, 1)], currentEpoch: 2, sessionKey: stateOf() };
    expect(serving(options).peer.sessionKey).toMatchObject({ secret: STORED, phase: "zookeeper" });
  });
});

describe("A leader in service", () => {
  test("introduces the key once all members have it, observers included", () => {
    const leader = serving({ ...USED, observers: [4] });
    expect(phaseOf(join(leader, 2).wait(300))).toBe("zookeeper");
    expect(phaseOf(introduce(leader, 4).wait(300))).toBe("zookeeper");
    expect(phaseOf(leader.receive(8, "ack", z(2, 0)).wait(300))).toBe("renewing");
  });

  test("does not introduce the key while a removed server may come back", () => {
    const leader = serving(USED);
    let isExpected = true;
    leader.peer.expectsFormerMember = () => isExpected;
    expect(phaseOf(join(leader, 2).wait(300))).toBe("zookeeper");
    isExpected = false;
    expect(phaseOf(leader.wait(300))).toBe("renewing");
  });

  test("exempts the unsettled sessions, unless they are too many", () => {
    const leader = serving({ ...USED, sessionKey: stateOf({ phase: "renewing" }) });
    const many = Array.from({ length: 5000 }, (_, at) => BigInt(at));
    expect(phaseOf(settle(leader, ...many))).toBe("renewing");
    const sent = decodeSessionKey(settle(leader, 7n).sends[0]!.packet.data);
    expect(sent).toMatchObject({ phase: "keyed", exempt: new Set([7n]), round: 6 });
    expect(settle(leader, 7n).sent).toEqual([]);
    expect(settle(leader).peer.sessionKey?.exempt).toEqual(new Set());
    expect(phaseOf(settle(leader, ...many))).toBe("renewing");
  });

  test("holds an older server back until no session has a keyed password", () => {
    const leader = introduce(serving(), 2, { says: {} });
    expect(phaseOf(leader)).toBe("zookeeper");
    expect(leader.sends.map(({ links }) => links)).toEqual([[2]]);
    expect(settle(leader, 7n).wait(50).sent).toEqual([]);
    expect(settle(leader).wait(10).sent).toContain("NEWLEADER 0x100000000 on 4");
  });

  test("holds it back for half of initLimit at most", () => {
    const leader = introduce(serving({ timing: { syncLimitTicks: 50 } }), 2, { says: {} });
    expect(leader.wait(990).sent.join()).not.toContain("NEWLEADER");
    expect(leader.wait(20).sent).toContain("NEWLEADER 0x100000000 on 4");
  });

  test("does not hold back a server that its quorum needs", () => {
    const leader = serving({ ...USED, sessionKey: stateOf() }, { says: {} });
    expect([leader.peer.isServing, phaseOf(leader)]).toEqual([true, "zookeeper"]);
  });

  test("follows the setting of any one member", () => {
    expect(phaseOf(join(serving(), 2, { needsZooKeeper: true }))).toBe("zookeeper");
  });

  test("ignores the wish of a server that it has not admitted", () => {
    const leader = serving().accepted(20).receive(20, "keySupport", -1n, DOWNGRADE);
    expect(phaseOf(leader.wait(300))).toBe("keyed");
  });

  test.each([
    ["gives an archiver no key", { ...SHARES, wantsLog: true }],
    ["keeps the key for an older archiver", { wantsLog: true }],
  ])("%s", (_, says) => {
    const leader = introduce(serving({ observers: [9] }), 9, { says });
    expect(leader.sent.join()).toMatch(/^DIFF.*NEWLEADER/u);
    expect(phaseOf(leader.wait(300))).toBe("keyed");
  });
});

describe("A follower", () => {
  function following(leaderSays: ServerExtensions, options: ScriptedOptions = {}): ScriptedPeer {
    const own = { ...USED, newSessionSecret: NEW, sessionKey: stateOf(), ...options };
    const vote = { leader: 3, zxid: z(1, 1), epoch: 1 };
    const peer = new ScriptedPeer(own).vote(3, vote).vote(2, vote).wait(210);
    return peer.opened(1).receive(1, "leaderInfo", z(2, 0), encodeLeaderInfo(leaderSays));
  }

  function master(): ScriptedPeer {
    const peer = following(SHARES, { hasMasters: true, observers: [4] }).persist();
    peer.receive(1, "sessionKey", -1n, encodeSessionKey(stateOf({ epoch: 2 })));
    peer.receive(1, "diff", z(1, 1)).receive(1, "newLeader", z(2, 0)).persist();
    return peer.receive(1, "upToDate", -1n);
  }

  const reported = ({ sends }: ScriptedPeer) =>
    decodeKeySupport(
      sends.find(({ packet }) => packet.type === PacketType.keySupport)!.packet.data,
    );

  test("offers its key to a leader that shares one", () => {
    const peer = following(SHARES);
    expect(decodeSessionKey(peer.sends[0]!.packet.data)).toEqual(stateOf());
    expect(reported(peer)).toEqual({ able: [1n], needsZooKeeper: false });
  });

  test.each([
    ["a newer", SHARES, [-1]],
    ["an older", {}, []],
  ])("outdates the state of a history that it has given up, under %s leader", (_, says, epochs) => {
    const own = { newSessionSecret: NEW, sessionKey: stateOf({ epoch: 9 }) };
    const peer = new ScriptedPeer({ ...own, volume: { isIncomplete: true } });
    const vote = { leader: 3, zxid: z(1, 1), epoch: 1 };
    peer
      .vote(3, { ...vote, state: PeerState.leading })
      .vote(2, { ...vote, state: PeerState.following });
    peer.wait(210).opened(1).receive(1, "leaderInfo", z(2, 0), encodeLeaderInfo(says));
    expect(peer.disk).toContain("session-key -1");
    const offers = peer.sends.filter(({ packet }) => packet.type === PacketType.sessionKey);
    expect(offers.map(({ packet }) => decodeSessionKey(packet.data).epoch)).toEqual(epochs);
  });

  test("holds an older observer back until the leader ends the return", () => {
    const peer = introduce(master(), 4, { says: {} });
    const sentAfter = (isReturning: boolean): string => {
      const state = stateOf({ epoch: 2, phase: "zookeeper", isReturning });
      return peer.receive(1, "sessionKey", -1n, encodeSessionKey(state)).wait(10).sent.join();
    };
    expect(peer.sent.join()).not.toContain("NEWLEADER");
    expect(sentAfter(true)).not.toContain("NEWLEADER");
    expect(sentAfter(false)).toContain("NEWLEADER");
  });

  test("tells an older leader nothing, and returns to ZooKeeper's passwords", () => {
    const peer = following({});
    expect(peer.sent).toEqual([]);
    expect(peer.peer.sessionKey).toMatchObject({ secret: STORED, phase: "zookeeper" });
  });

  test("passes the key on to its observers, and reports them", () => {
    const peer = introduce(master(), 4);
    expect(decodeSessionKey(peer.sends[0]!.packet.data)).toEqual(stateOf({ epoch: 2 }));
    expect(reported(peer.receive(8, "ack", z(2, 0)).wait(300)).able).toEqual([1n, 4n]);
    const next = encodeSessionKey(stateOf({ epoch: 2, phase: "zookeeper" }));
    expect(peer.receive(1, "sessionKey", -1n, next).sentData).toEqual([next.toString("hex")]);
  });

  test("does not pass on the wish of a server that it has not admitted", () => {
    expect(master().accepted(20).receive(20, "keySupport", -1n, DOWNGRADE).sent).toEqual([]);
  });

  test("reports an older observer before that gets any history", () => {
    const peer = introduce(master(), 4, { says: {} });
    expect(peer.sends[0]!.packet.type).toBe(PacketType.keySupport);
    expect(reported(peer).needsZooKeeper).toBe(true);
  });
});
