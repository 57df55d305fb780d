/**
 * Tests of elections while configurations change (ZooKeeper 3.9 `FastLeaderElection`:
 * `getVoteTracker`, `validVoter`, and the handling of configurations in notifications). Server 1 is
 * looking.
 */
import { describe, expect, test } from "vitest";
import { PeerState } from "../../src/wire/index.ts";
import { ScriptedPeer, configText, join, z } from "./scripted-peer.ts";

const first = configText(5n, [1, 2, 3]);

describe("an election with a proposed configuration", () => {
  const lastSeen = configText(z(1, 2), [1, 4, 5]);
  const options = { config: first, lastSeen, log: [z(1, 1), z(1, 2)], currentEpoch: 1 };
  const own = { leader: 1, zxid: z(1, 2), epoch: 1 };

  test("asks the voters of both configurations", () => {
    const peer = new ScriptedPeer(options);
    expect(peer.votes.map((vote) => vote.slice(0, 5))).toEqual([
      "to 2:",
      "to 3:",
      "to 4:",
      "to 5:",
    ]);
  });

  test("needs a quorum of the configuration in force, not of the proposed one", () => {
    const peer = new ScriptedPeer(options).vote(4, own).vote(5, own).wait(1000);
    expect(peer.peer.role).toBe("looking");
    peer.vote(3, own).wait(300);
    expect(peer.peer.role).toBe("leading");
  });

  test("waits for voters of the proposed configuration, who may know that it is in force", () => {
    const next = configText(z(1, 2), [4]);
    const peer = new ScriptedPeer({ ...options, config: configText(5n, [1]), lastSeen: next });
    expect(peer.peer.role).toBe("looking");
    peer.wait(50).vote(4, { leader: 4, zxid: z(1, 2), epoch: 2, config: next });
    expect(peer.peer.membership.text).toBe(next);
    const unanswered = new ScriptedPeer({
      ...options,
      config: configText(5n, [1]),
      lastSeen: next,
    });
    expect(unanswered.wait(300).peer.role).toBe("leading");
  });

  test("can elect a voter of the proposed configuration", () => {
    const better = { leader: 5, zxid: z(1, 3), epoch: 1 };
    const peer = new ScriptedPeer(options).vote(5, better).vote(2, better).wait(300);
    expect(peer.peer.role).toBe("following");
  });

  test("tries only candidates of the configuration in force after 2 s without a decision", () => {
    const peer = new ScriptedPeer(options);
    const another = { leader: 5, zxid: z(1, 2), epoch: 1 };
    // Histories are equal, and server 5 has the highest id. But servers 2 and 3 do not know it.
    peer.vote(5, another).wait(1900);
    expect(peer.votes.at(-1)).toContain("5 (1, 0x100000002)");
    peer.wait(200);
    expect(peer.votes.at(-1)).toContain("1 (1, 0x100000002) in round 2");
    peer.vote(5, { ...another, round: 2 });
    peer.vote(2, { ...own, round: 2 }).wait(300);
    expect(peer.peer.role).toBe("leading");
  });

  test("tries all candidates again after 2 more seconds without a decision", () => {
    const better = { leader: 5, zxid: z(1, 3), epoch: 1 };
    const peer = new ScriptedPeer(options).vote(5, better).wait(4100);
    peer
      .vote(5, { ...better, round: 3 })
      .vote(2, { ...better, round: 3 })
      .wait(300);
    expect(peer.peer.role).toBe("following");
  });

  test("begins with candidates of the configuration in force after a new voter failed to lead", () => {
    const another = { leader: 5, zxid: z(1, 2), epoch: 1 };
    const peer = new ScriptedPeer(options).vote(5, another).vote(2, another).wait(300);
    expect(peer.peer.role).toBe("following");
    // Server 5 lacks server 4, which does not know it and would follow an old voter.
    peer.opened(1).closed(1).wait(1000);
    peer.vote(5, { ...another, round: 2 }).vote(2, { ...own, round: 2 });
    expect(peer.wait(300).peer.role).toBe("leading");

    // If the old voter fails too, the new ones have their turn again.
    while (peer.peer.role === "leading" && peer.nowMs < 60_000) peer.wait(100);
    // Server 5 has given way for 1.3 of its 2 s.
    peer.wait(800);
    peer.vote(5, { ...another, round: 9 }).vote(2, { ...another, round: 9 });
    expect(peer.wait(300).peer.role).toBe("following");
  });

  test("ignores the proposed configuration if it is not newer than the one in force", () => {
    const peer = new ScriptedPeer({ ...options, config: configText(z(1, 2), [1, 2]) });
    expect(peer.votes.map((vote) => vote.slice(0, 5))).toEqual(["to 2:"]);
  });
});

describe("a vote that tells of a proposed configuration", () => {
  const proposedConfig = configText(z(1, 2), [1, 2, 3, 4]);
  const options = { config: first, log: [z(1, 1)], currentEpoch: 1 };
  const newVoter = { leader: 4, zxid: z(1, 3), epoch: 1 };

  test("lets a server that lacks it follow a new voter", () => {
    const peer = new ScriptedPeer(options).vote(2, { ...newVoter, proposedConfig });
    expect(peer.events).toEqual(["config 0x100000002 heard of"]);
    expect(peer.votes.at(-1)).toBe("to 4: 4 (1, 0x100000003) in round 1, LOOKING");
    expect(peer.wait(300).dials).toEqual(["4 as 1"]);
    expect(peer.peer.lastSeen).toBeUndefined();
  });

  test("makes the old voters wait for the new ones", () => {
    const old = { leader: 2, zxid: z(1, 2), epoch: 1 };
    const peer = new ScriptedPeer(options).vote(2, { ...old, proposedConfig }).vote(3, old);
    expect(peer.peer.role).toBe("looking");
    expect(peer.vote(4, newVoter).vote(2, newVoter).wait(300).dials).toEqual(["4 as 1"]);
  });

  test("is ignored if it comes from no voter, is outdated, or cannot be read", () => {
    for (const [from, text] of [
      [4, proposedConfig],
      [2, configText(4n, [1, 2, 3, 4])],
      [2, "server.4=?"],
    ] as const) {
      const peer = new ScriptedPeer(options).vote(from, { ...newVoter, proposedConfig: text });
      expect(peer.events).toEqual([]);
      expect(peer.vote(3, newVoter).wait(300).peer.role).toBe("looking");
    }
  });

  test("ends the vote for a candidate that a later proposal does not have", () => {
    const later = configText(z(2, 1), [1, 2, 3, 5]);
    const peer = new ScriptedPeer(options).vote(2, { ...newVoter, proposedConfig });
    peer.vote(3, { leader: 3, proposedConfig: later });
    expect(peer.wait(300).peer.role).toBe("looking");
  });

  test("counts for no quorum, and is forgotten in service", () => {
    const own = { leader: 1, zxid: z(1, 1), epoch: 1 };
    const others = configText(z(1, 2), [4, 5]);
    const peer = new ScriptedPeer(options).vote(2, { ...own, proposedConfig: others });
    expect(peer.vote(3, own).wait(300).peer.role).toBe("leading");
    join(peer, 2, 3, { zxid: z(1, 1), currentEpoch: 1 }).persist();
    expect(peer.receive(2, "ack", z(2, 0)).events).toEqual(["config 0x5", "leading serving in 2"]);
  });
});

describe("a vote with a newer configuration", () => {
  const newer = configText(7n, [2, 3, 4]);

  test("puts that configuration in force and restarts the election", () => {
    const peer = new ScriptedPeer({ config: configText(5n, [1, 2]) });
    peer.vote(2, { leader: 2, config: newer });
    expect(peer.events).toEqual(["config 0x7"]);
    expect(peer.disk).toEqual(["active-config 0x7"]);
    peer.persist();
    // This server has lost its vote, so it names no candidate.
    expect(peer.votes.map((vote) => vote.slice(0, 5))).toEqual(["to 2:", "to 3:", "to 4:"]);
    const settled = { leader: 4, epoch: 1, config: newer };
    peer.vote(3, { ...settled, state: PeerState.following });
    peer.vote(4, { ...settled, state: PeerState.leading });
    expect(peer.dials).toEqual(["4 as 1"]);
  });

  test("replaces an older proposed configuration", () => {
    const lastSeen = configText(6n, [1, 9]);
    const peer = new ScriptedPeer({ config: first, lastSeen }).vote(2, {
      leader: 2,
      config: newer,
    });
    expect(peer.peer.lastSeen).toBeUndefined();
  });

  test("changes only the configuration's version when the members are the same", () => {
    const config = configText(0n, [1, 2, 3]);
    const own = { leader: 1, config: configText(z(4, 0), [1, 2, 3]) };
    const peer = new ScriptedPeer({ config }).vote(2, own);
    expect(peer.peer.membership.version).toBe(z(4, 0));
    expect(peer.vote(3, own).peer.role).toBe("leading");
  });

  test("changes no configuration on a server that has a role or a fixed configuration (ZOOKEEPER-3829)", () => {
    const own = { leader: 1 };
    const peer = new ScriptedPeer({ config: first }).vote(2, own).vote(3, own);
    peer.vote(4, { leader: 4, config: newer });
    expect(peer.peer.membership.text).toBe(first);
    const fixed = new ScriptedPeer().vote(2, { leader: 1, config: newer });
    expect(fixed.peer.membership.text).toBe("version=0");
  });

  test.each(["nonsense", "version=9", "server.1=a:1:2\nversion=zz"])(
    "counts, but its invalid configuration %j is ignored",
    (config) => {
      const peer = new ScriptedPeer({ config: first }).vote(2, { leader: 1, config });
      expect(peer.peer.membership.text).toBe(first);
      expect(peer.vote(3, { leader: 1 }).peer.role).toBe("leading");
    },
  );
});

describe("an election among groups", () => {
  const lines = ["group.1=1:2:3", "group.2=4:5:6", "weight.6=0"];
  const config = configText(5n, [1, 2, 3, 4, 5, 6], { lines });

  test("requires most of the weight in most of the groups", () => {
    const own = { leader: 5, zxid: z(1, 1), epoch: 1 };
    const peer = new ScriptedPeer({ config });
    peer.vote(2, own).vote(3, own).vote(4, own).wait(1000);
    expect(peer.peer.role).toBe("looking");
    peer.vote(5, own).wait(300);
    expect(peer.peer.role).toBe("following");
  });

  test("never elects a server without weight", () => {
    const peer = new ScriptedPeer({ config }).vote(6, { leader: 6, zxid: z(1, 1), epoch: 1 });
    expect(peer.votes).toEqual([]);
    const lightest = new ScriptedPeer({ config, sid: 6 }).vote(1, { leader: 1 });
    expect(lightest.votes[0]).toBe("to 1: 1 (0, 0x0) in round 1, LOOKING");
  });
});
