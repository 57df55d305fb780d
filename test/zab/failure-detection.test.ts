/** Failure detection between an election and the first heartbeats. */
import { expect, test } from "vitest";
import { PeerState } from "../../src/wire/index.ts";
import { ElectionTimeout } from "../../src/zab/election/election-timeout.ts";
import { ScriptedPeer, activeLeader, electedLeader, learnerInfo, z } from "./scripted-peer.ts";

const options = { timing: { tickMs: 2000, electionTimeoutMs: 1000 } };
const winner = { leader: 3, round: 2 };
const deserter = { leader: 2, round: 3 };

function dialing(): ScriptedPeer {
  return new ScriptedPeer(options).vote(3, winner).vote(2, winner);
}

function inDiscovery(): ScriptedPeer {
  const leader = electedLeader(options).accepted(2);
  const [info] = leader.receive(2, "followerInfo", 0n, learnerInfo(1)).persist().sends;
  return dialing().opened(1).receive(1, "leaderInfo", z(1, 0), info?.packet.data).persist();
}

const phases = Object.entries({ dialing, inDiscovery });

test.each(phases)("%s: a quorum leaves a silent winner", (_, start) => {
  const { events } = start().wait(1100).vote(2, deserter).wait(10);
  expect(events).toContain("looking not serving");
});

test.each(phases)("%s: a slow winner stays while it answers", (_, start) => {
  const learner = start();
  for (let step = 0; step < 25; step++) {
    const isAsking = learner.wait(100).votes.some((vote) => vote.startsWith("to 3"));
    expect(learner.peer.leaderSid).toBe(3n);
    if (isAsking) learner.vote(3, { ...winner, state: PeerState.leading });
    learner.vote(2, deserter);
  }
});

test("the winner of an earlier round does not help to depose its successor", () => {
  const stale = { leader: 2, round: 1, state: PeerState.leading };
  expect(dialing().wait(1100).vote(2, stale).wait(10).peer.leaderSid).toBe(3n);
});

test("a winner steps down when its quorum has begun a later round", () => {
  const leader = electedLeader(options);
  expect(leader.vote(1, { leader: 3 }).vote(2, deserter).peer.role).toBe("leading");
  expect(leader.vote(1, deserter).events).toContain("looking not serving");
  expect(leader.peer.leaderSid).toBe(2n);
});

test("a winner by stale votes steps down when its quorum has another leader", () => {
  const leader = electedLeader(options).vote(2, { ...deserter, state: PeerState.leading });
  expect(leader.peer.role).toBe("leading");
  expect(leader.vote(1, { ...deserter, state: PeerState.following }).peer.role).toBe("looking");
});

test("a winner waits for a silent voter only while the other one does too", () => {
  expect(electedLeader(options).wait(5000).peer.role).toBe("leading");
  const leader = electedLeader(options).vote(2, deserter).wait(1900);
  expect(leader.peer.role).toBe("leading");
  expect(leader.wait(200).peer.role).toBe("looking");
});

test("a new leader sends its first heartbeat at once", () => {
  expect(activeLeader(options).wait(10).sent).toEqual(["PING 0x100000000 on 2"]);
});

test("a dead winner extends only the timeout for joining", () => {
  const timeout = new ElectionTimeout(1000);
  timeout.depose(3n, 0, false);
  expect([timeout.at(1, false), timeout.at(1, true)]).toEqual([2000, 1000]);
});
