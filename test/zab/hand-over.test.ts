/**
 * Tests of a leader's hand-over, packet by packet: which servers must hold requests, what the
 * leader waits for, what it sends, and how each server votes next.
 */
import { expect, test } from "vitest";
import { PacketType, PeerState, decodeHandOver, encodeHandOver } from "../../src/wire/index.ts";
import { encodeHoldAnswer } from "../../src/wire/index.ts";
import {
  activeFollower,
  electedLeader,
  txnOf,
  int,
  join,
  learnerInfo,
  z,
} from "./scripted-peer.ts";
import type { ScriptedOptions, ScriptedPeer } from "./scripted-peer.ts";

const ours = { knowsHandOver: true };

/**
 * Returns server 3, which leads in epoch 1. Followers 1 and 2, on links 2 and 4, support
 * hand-overs.
 */
function leaderOfThree(options: ScriptedOptions = {}): ScriptedPeer {
  const peer = electedLeader(options);
  for (const [link, sid] of [
    [2, 1],
    [4, 2],
  ] as const) {
    join(peer, link, sid, ours).persist();
    peer.receive(link, "ack", z(1, 0));
  }
  return peer;
}

function handOver(peer: ScriptedPeer, target?: number): string | undefined {
  let problem: string | undefined;
  peer.step(({ leader }) => {
    problem = leader?.handOver.begin(target === undefined ? undefined : BigInt(target));
  });
  return problem;
}

function propose(peer: ScriptedPeer): ScriptedPeer {
  return peer.step(({ leader }) => leader?.propose(txnOf(leader.nextZxid)));
}

test("handOver.begin() returns why a hand-over is impossible", () => {
  const alone = electedLeader({ observers: [9] });
  join(alone, 2, 1, ours).persist();
  alone.receive(2, "ack", z(1, 0));
  expect(handOver(alone, 3)).toBe("leads-already");
  expect(handOver(alone, 2)).toBe("not-in-sync");
  expect(handOver(alone, 7)).toBe("unknown-server");
  expect(handOver(alone, 9)).toBe("no-voter");
  expect(handOver(alone, 1)).toBeUndefined();
  expect(handOver(alone, 1)).toBe("under-way");
});

test("a leader can be spared only if the other voters in sync are a quorum", () => {
  const canBeSpared = (peer: ScriptedPeer): boolean | undefined => {
    let answer: boolean | undefined;
    peer.step(({ leader }) => (answer = leader?.handOver.canBeSpared));
    return answer;
  };
  const peer = leaderOfThree();
  expect(canBeSpared(peer)).toBe(true);
  peer.closed(4);
  expect(canBeSpared(peer)).toBe(false);
});

test("a hand-over waits until all learners hold and the target has every transaction", () => {
  const peer = propose(leaderOfThree());
  expect(handOver(peer, 1)).toBeUndefined();
  expect(peer.sent).toEqual(["HOLD 0x0 on 2 4"]);
  peer.persist().receive(4, "ack", z(1, 1)).wait(10);
  peer.receive(2, "hold", -1n).wait(10);
  peer.receive(4, "hold", -1n).wait(10);
  expect(peer.events).toEqual([]);
  peer.receive(2, "ack", z(1, 1)).wait(10);
  expect(peer.sent).toEqual(["HANDOVER 0x100000001 on 2 4"]);
  expect(peer.events).toEqual(["looking not serving after a hand-over"]);
  expect(peer.votes).toEqual([
    "to 1: 1 (1, 0x100000001) in round 2, LOOKING",
    "to 2: 1 (1, 0x100000001) in round 2, LOOKING",
  ]);
});

test("a leader reports a synced learner only if it can keep clients through a hand-over", () => {
  const peer = electedLeader();
  join(peer, 2, 1, { ...ours, history: { currentEpoch: 0, lastZxid: 0n } }).persist();
  peer.receive(2, "ack", z(1, 0));
  expect(peer.events).toEqual(["leading serving in 1", "client-holder-synced"]);
  join(peer, 4, 2, { history: { currentEpoch: 0, lastZxid: 0n } }).persist();
  expect(peer.receive(4, "ack", z(1, 0)).events).toEqual([]);
});

test("a leader accepts a learner's requests until the learner answers HOLD, then parks them", () => {
  const peer = leaderOfThree();
  handOver(peer, 1);
  peer.receive(2, "request", -1n);
  expect(peer.events).toEqual(["packet"]);
  peer.receive(2, "hold", -1n).receive(2, "request", -1n);
  expect(peer.events).toEqual([]);
});

test("a request that arrives together with the last HOLD can still be proposed", () => {
  const peer = leaderOfThree();
  handOver(peer, 1);
  peer.receive(2, "hold", -1n).step((core) => {
    const packet = { zxid: -1n, data: null, authInfo: null };
    core.receivePacket(4, { ...packet, type: PacketType.request });
    core.receivePacket(4, { ...packet, type: PacketType.hold });
    core.tick(peer.nowMs);
  });
  expect(peer.events).toEqual(["packet"]);
  propose(peer);
  expect(peer.sent).toEqual(["PROPOSAL 0x100000001 on 2 4"]);
  peer.persist().receive(2, "ack", z(1, 1)).wait(10);
  expect(peer.sent).toContain("HANDOVER 0x100000001 on 2 4");
});

test("a leader gives up a hand-over that takes too long, and then processes parked requests", () => {
  const peer = propose(leaderOfThree());
  handOver(peer, 1);
  peer.receive(2, "hold", -1n).receive(4, "hold", -1n);
  peer.receive(2, "request", -1n).receive(4, "revalidate", -1n);
  peer.receive(4, "ack", z(1, 1)).persist().wait(600);
  peer.receive(2, "ping", 0n).receive(4, "ping", 0n).wait(410);
  expect(peer.sent).toContain("RELEASE 0x100000001 on 2 4");
  expect(peer.events).toEqual(["release", "packet", "packet"]);
  expect(peer.peer.leader).toBeDefined();
  expect(handOver(peer, 2)).toBeUndefined();
});

test("a leader can hand over to a target that joined after the last transaction", () => {
  const peer = leaderOfThree();
  propose(peer).persist().receive(4, "ack", z(1, 1)).receive(2, "ack", z(1, 1));
  peer.closed(2);
  join(peer, 6, 1, { ...ours, acceptedEpoch: 1, currentEpoch: 1 });
  peer.receive(6, "ack", z(1, 0));
  expect(handOver(peer, 1)).toBeUndefined();
  peer.receive(6, "hold", -1n).receive(4, "hold", -1n).wait(10);
  expect(peer.sent).toContain("HANDOVER 0x100000001 on 4 6");
});

test("a leader does not hand over to a learner that reports itself unreachable", () => {
  const outOfReach = Buffer.from([1]);
  const peer = leaderOfThree();
  handOver(peer, 2);
  peer.receive(2, "hold", -1n).receive(4, "hold", -1n, outOfReach).wait(10);
  expect(peer.events).toContain("release");
  expect(handOver(peer)).toBeUndefined();
  peer.receive(4, "hold", -1n, outOfReach).receive(2, "hold", -1n).wait(10);
  expect(peer.votes[0]).toBe("to 1: 1 (1, 0x0) in round 2, LOOKING");
});

test("a leader does not hand over to a learner that has not answered HOLD", () => {
  const peer = leaderOfThree();
  handOver(peer, 2);
  peer.receive(2, "hold", -1n).wait(600);
  expect(peer.events).toEqual([]);
  peer.receive(2, "ping", 0n).receive(4, "ping", 0n).wait(410);
  expect(peer.events).toEqual(["release"]);
  expect(peer.peer.leader?.handOver.failure).toBe("not-ready");
  handOver(peer);
  peer.receive(2, "hold", -1n).wait(510);
  expect(peer.votes[0]).toBe("to 1: 1 (1, 0x0) in round 2, LOOKING");
});

test.each(["other-data", "disk-full"] as const)("a target with %s is named", (ineligibility) => {
  const peer = leaderOfThree();
  handOver(peer, 2);
  peer.receive(4, "hold", -1n, encodeHoldAnswer(ineligibility)).wait(10);
  expect(peer.events).toEqual(["release"]);
  expect(peer.peer.leader?.handOver.failure).toBe(ineligibility);
});

test("a leader stays if too few disks could record the next epoch", () => {
  const peer = leaderOfThree().step((core) => (core.findIneligibility = () => "disk-full"));
  handOver(peer, 1);
  peer.receive(2, "hold", -1n).receive(4, "hold", -1n, encodeHoldAnswer("disk-full")).wait(600);
  peer.receive(2, "ping", 0n).receive(4, "ping", 0n).wait(410);
  expect(peer.events).toEqual(["release"]);
  expect(peer.peer.leader?.handOver.failure).toBe("no-quorum");
});

test("an unreachable learner reports that in its answer to HOLD", () => {
  const peer = activeFollower(1).step((core) => (core.isReachable = false));
  expect(peer.receive(1, "hold", z(1, 0)).events).toEqual(["hold, out of reach"]);
});

test("a learner's answer to HOLD has its driver's ineligibility", () => {
  const peer = activeFollower(1).step((core) => (core.findIneligibility = () => "other-data"));
  peer.peer.receivePacket(1, { type: PacketType.hold, zxid: 0n, data: null, authInfo: null });
  const answer = encodeHoldAnswer("other-data");
  expect(peer.peer.ready().events).toEqual([{ kind: "hold", answer }]);
});

test("a leader gives up a hand-over when the target disconnects", () => {
  const peer = leaderOfThree();
  handOver(peer, 1);
  peer.closed(2).wait(10);
  expect(peer.events).toContain("release");
});

test("a hand-over stops waiting for a learner that does not answer HOLD in time", () => {
  const peer = leaderOfThree();
  handOver(peer, 1);
  peer.receive(2, "hold", -1n).wait(500);
  expect(peer.events).toEqual([]);
  peer.wait(10);
  expect(peer.events).toEqual(["looking not serving after a hand-over"]);
});

test("a leader sends no hand-over packets to learners that do not support them", () => {
  const peer = electedLeader();
  join(peer, 2, 1).persist();
  peer.receive(2, "ack", z(1, 0));
  expect(handOver(peer)).toBeUndefined();
  expect(peer.sent).toEqual([]);
  peer.receive(2, "request", -1n);
  expect(peer.events).toEqual([]);
  peer.wait(10);
  expect(peer.sent).toEqual([]);
  expect(peer.closes).toEqual([2]);
  expect(peer.votes[0]).toMatch(/: 1 \(1, 0x0\)/u);
});

const notice = encodeHandOver({ target: 1n, voters: [1n, 2n, 3n] });
const noticeFor2 = encodeHandOver({ target: 2n, voters: [1n, 2n, 3n] });

test("a follower delivers commits that arrive with HANDOVER before its role ends", () => {
  const peer = activeFollower(1).propose(1, z(1, 1)).persist();
  peer.step((core) => {
    const packet = { zxid: z(1, 1), authInfo: null };
    core.receivePacket(1, { ...packet, type: PacketType.commit, data: null });
    core.receivePacket(1, { ...packet, type: PacketType.handOver, data: noticeFor2 });
  });
  expect(peer.delivered).toEqual(["0x100000001"]);
  expect(peer.peer.isServing).toBe(true);
  peer.step(() => undefined);
  expect(peer.events).toEqual(["looking not serving after a hand-over"]);
  expect(peer.votes[0]).toBe("to 2: 2 (1, 0x100000001) in round 2, LOOKING");
});

test("after HANDOVER, the target leads as soon as all expected voters have voted for it", () => {
  const peer = activeFollower(1, { sid: 1 }).receive(1, "handOver", 0n, notice);
  const vote = { leader: 1, epoch: 1, round: 2 };
  peer.vote(2, vote).vote(3, vote);
  expect(peer.events).toEqual(["leading not serving"]);
});

test("a vote that arrives before HANDOVER counts", () => {
  const peer = activeFollower(1, { sid: 1 });
  const vote = { leader: 1, epoch: 1, round: 2 };
  peer.vote(2, vote).vote(3, vote).receive(1, "handOver", 0n, notice);
  expect(peer.peer.role).toBe("leading");
});

test("late answers from the last election do not lead back to the former leader", () => {
  const peer = activeFollower(1);
  peer.vote(3, { leader: 3, epoch: 1, state: PeerState.leading });
  peer.vote(2, { leader: 3, epoch: 1, state: PeerState.following });
  peer.receive(1, "handOver", 0n, noticeFor2);
  expect(peer.dials).toEqual([]);
  const vote = { leader: 2, epoch: 1, round: 2 };
  expect(peer.vote(2, vote).vote(3, vote).dials).toEqual(["2 as 3"]);
});

test("a voter that is late follows the target although the former leader has stopped", () => {
  const peer = activeFollower(1).propose(1, z(1, 1)).receive(1, "commit", z(1, 1));
  peer.step((core) => {
    const packet = { type: PacketType.handOver, zxid: z(1, 1), authInfo: null };
    core.receivePacket(1, { ...packet, data: noticeFor2 });
  });
  const vote = { leader: 2, zxid: z(1, 1), epoch: 1, round: 2 };
  // The votes are outdated before the disk is done.
  peer.vote(2, vote).vote(3, vote).wait(300).persist();
  expect(peer.peer.role).toBe("looking");
  peer.vote(2, { ...vote, epoch: 2, state: PeerState.leading });
  expect(peer.dials).toEqual(["2 as 3"]);
});

test("after HANDOVER, any other server that claims to lead needs a quorum", () => {
  const peer = activeFollower(1).receive(1, "handOver", 0n, noticeFor2);
  peer.vote(3, { leader: 3, epoch: 2, round: 2, state: PeerState.leading });
  peer.vote(2, { leader: 2, epoch: 1, round: 1, state: PeerState.leading });
  expect(peer.peer.role).toBe("looking");
});

test("after HANDOVER, an observer follows the target at once", () => {
  const peer = activeFollower(1, { sid: 9, observers: [9] });
  if (peer.peer.role === "looking") {
    const settled = { leader: 3, epoch: 1, round: 1 };
    peer.vote(3, { ...settled, state: PeerState.leading });
    peer.vote(2, { ...settled, state: PeerState.following });
    peer.opened(1).receive(1, "leaderInfo", z(1, 0), int(0x10000)).persist();
    peer.receive(1, "diff", 0n).receive(1, "newLeader", z(1, 0)).persist();
    peer.receive(1, "upToDate", -1n);
  }
  peer.receive(1, "handOver", 0n, notice);
  expect(peer.dials).toEqual(["1 as 3"]);
});

test("a server whose history differs from HANDOVER's votes for itself, not for the target", () => {
  const peer = activeFollower(1).receive(1, "handOver", z(1, 5), noticeFor2);
  expect(peer.events).toEqual(["looking not serving"]);
  expect(peer.votes[0]).toMatch(/: 1 \(1, 0x0\)/u);
});

test("the body of HANDOVER can be decoded, and an incomplete or missing one is refused", () => {
  expect(learnerInfo(1).length).toBe(20);
  expect(decodeHandOver(notice)).toEqual({ target: 1n, voters: [1n, 2n, 3n] });
  expect(() => decodeHandOver(notice.subarray(0, 20))).toThrow(/vector/u);
  expect(() => decodeHandOver(null)).toThrow(/no body/u);
});
