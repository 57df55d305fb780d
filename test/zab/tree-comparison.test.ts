/** The packets that find the tree of a quorum, and what a server does that gives up its own. */
import { describe, expect, test } from "vitest";
import { ScriptedPeer, activeFollower, electedLeader, join, z } from "./scripted-peer.ts";

const AT = z(1, 2);
const options = { comparesTrees: true, currentEpoch: 1, log: [z(1, 1), AT] };
const digest = (value: number) => Buffer.from(value.toString(16).padStart(16, "0"), "hex");

/** Returns leader 3 with digest 7, which has asked its learners. Learner n is on link 2n. */
function comparing(learners: Record<number, object>, more = {}): ScriptedPeer {
  const peer = electedLeader({ ...options, ...more });
  for (const [sid, has] of Object.entries(learners)) {
    join(peer, 2 * +sid, +sid, { currentEpoch: 1, comparesTrees: true, ...has }).persist();
    peer.receive(2 * +sid, "ack", z(2, 0));
  }
  return peer.wait(10);
}

describe("A leader", () => {
  test("announces a digest when a quorum has it, and not before", () => {
    const peer = comparing({ 1: {}, 2: {} });
    expect(peer.sent).toEqual(["COMPARE 0x100000002 on 2 4"]);
    expect(peer.tellDigest(7n).sent).toEqual([]);
    expect(peer.receive(2, "digest", AT, digest(8)).sent).toEqual([]);
    expect(peer.receive(4, "digest", AT, digest(7)).sent).toEqual(["AGREED 0x100000002 on 2 4"]);
    expect(peer.sentData).toEqual([digest(7).toString("hex")]);
  });

  test("announces the digest of a quorum against its own", () => {
    const peer = comparing({ 1: {}, 2: {} }).tellDigest(7n);
    peer.receive(2, "digest", AT, digest(8)).receive(4, "digest", AT, digest(8));
    expect(peer.sentData).toEqual([digest(8).toString("hex")]);
    expect(peer.events).toEqual(["tree-agreed"]);
  });

  test("counts no follower that is gone", () => {
    const peer = comparing({ 1: {}, 2: {} }).tellDigest(7n);
    peer.receive(2, "digest", AT, digest(8)).closed(2);
    expect(peer.receive(4, "digest", AT, digest(8)).events).toEqual([]);
  });

  test("counts no observer", () => {
    const peer = comparing({ 1: {}, 4: { observes: true } }, { observers: [4] }).tellDigest(7n);
    expect(peer.receive(8, "digest", AT, digest(7)).events).toEqual([]);
  });

  test("compares nothing beside a ZooKeeper server, even while that one is away", () => {
    const peer = comparing({ 1: {}, 2: { comparesTrees: false } });
    expect(peer.sent).toEqual([]);
    expect(peer.closed(4).wait(300).sent.join()).not.toContain("COMPARE");
    join(peer, 6, 2, { currentEpoch: 2, comparesTrees: true }).receive(6, "ack", z(2, 0));
    expect(peer.wait(10).sent).toContain("COMPARE 0x100000002 on 2 6");
  });
});

describe("A follower", () => {
  test("answers with the digest at that transaction, and at no other", () => {
    const peer = activeFollower(2, options);
    expect(peer.receive(1, "compare", z(1, 1)).tellDigest(7n).sent).toEqual([]);
    expect(peer.receive(1, "compare", AT).tellDigest(7n).sent).toEqual(["DIGEST 0x100000002 on 1"]);
  });

  test("passes question and result on to its observers", () => {
    const peer = activeFollower(2, { ...options, hasMasters: true, observers: [9] });
    join(peer, 2, 9, { observes: true, currentEpoch: 1, comparesTrees: true });
    peer.receive(2, "ack", z(2, 0));
    expect(peer.receive(1, "compare", AT).sent).toEqual(["COMPARE 0x100000002 on 2"]);
    expect(peer.receive(2, "digest", AT, digest(7)).closes).toEqual([]);
    expect(peer.receive(1, "agreed", AT, digest(7)).sent).toEqual(["AGREED 0x100000002 on 2"]);
  });

  test("gives up its vote before its history, and keeps its promise", () => {
    const peer = activeFollower(2, options).step((core) => core.discardHistory());
    expect(peer.events).toEqual(["looking not serving"]);
    expect(peer.disk.join()).toMatch(/^volume incomplete, .*,discard \S+$/u);
    expect(peer.persist(1).wait(500).votes).toEqual([]);
    expect(peer.replaced(-1n).votes).not.toEqual([]);
    expect(peer.peer).toMatchObject({ volumeState: "discarded", lastZxid: -1n, acceptedEpoch: 2 });
  });
});
