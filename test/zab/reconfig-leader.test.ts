/**
 * Tests of reconfigurations at the leader (ZooKeeper 3.9 `Leader.propose`, `tryToCommit`,
 * `getDesignatedLeader`, `isQuorumSynced`). Server 3 leads throughout.
 */
import { describe, expect, test } from "vitest";
import { parseQuorumConfig } from "../../src/wire/index.ts";
import { lagBehind, membershipOf } from "../../src/zab/index.ts";
import {
  activeLeader,
  configText,
  designating,
  electedLeader,
  txnOf,
  int,
  join,
  learnerInfo,
  reconfigEntry,
  z,
  type ScriptedPeer,
} from "./scripted-peer.ts";

const first = configText(5n, [1, 2, 3]);

/**
 * Returns a leader in service with follower 1 on link 2, and the learners `sids` on links 4, 6, …
 */
function leaderWith(
  sids: readonly number[],
  observes: readonly number[] = [],
  config = first,
): ScriptedPeer {
  const peer = activeLeader({ config });
  sids.forEach((sid, index) => {
    const link = 4 + 2 * index;
    join(peer, link, sid, { zxid: 0n, observes: observes.includes(sid) });
    peer.receive(link, "ack", z(1, 0));
  });
  return peer;
}

function reconfigure(peer: ScriptedPeer, text: string): ScriptedPeer {
  return peer.step(({ leader }) => {
    leader?.propose((out) => out.writeRaw(reconfigEntry(leader.nextZxid, text).payload));
  });
}

function problem(peer: ScriptedPeer, text: string): string | undefined {
  return peer.peer.leader?.reconfigProblem(membershipOf(parseQuorumConfig(text)));
}

describe("Leader.reconfigProblem()", () => {
  test("requires that a quorum of the next voters is connected and synchronised", () => {
    const peer = leaderWith([4]);
    expect(problem(peer, configText(9n, [1, 3, 4]))).toBeUndefined();
    expect(problem(peer, configText(9n, [2, 3, 5]))).toBe("no-quorum");
    join(peer, 6, 5, { zxid: 0n });
    expect(problem(peer, configText(9n, [2, 3, 5]))).toBe("no-quorum");
    peer.receive(6, "ack", z(1, 0));
    expect(problem(peer, configText(9n, [2, 3, 5]))).toBeUndefined();
  });

  test("does not count connected observers, even if they are among the next voters", () => {
    const peer = leaderWith([4, 5], [4, 5]);
    expect(problem(peer, configText(9n, [3, 4, 5]))).toBe("no-quorum");
  });

  test("allows only one reconfiguration at a time", () => {
    const peer = reconfigure(leaderWith([4]), configText(z(1, 1), [1, 3, 4]));
    expect(problem(peer, configText(9n, [1, 2, 3]))).toBe("in-progress");
  });

  test("refuses too many voters", () => {
    const many = Array.from({ length: 29 }, (_, index) => index + 10);
    expect(problem(leaderWith([]), configText(9n, many))).toBe("bad-size");
  });

  test("reports that reconfigurations are disabled if the configuration is fixed", () => {
    const peer = activeLeader();
    expect(problem(peer, configText(9n, [1, 2, 3]))).toBe("disabled");
  });
});

describe("a reconfiguration", () => {
  test("needs a quorum of the old and of the new voters", () => {
    const peer = leaderWith([4, 5]);
    reconfigure(peer, configText(z(1, 1), [3, 4, 5]));
    expect(peer.sent).toEqual(["PROPOSAL 0x100000001 on 2 4 6"]);
    expect(peer.events).toEqual(["config 0x5, 0x100000001 proposed"]);
    peer.step(({ leader }) => leader?.propose(txnOf(z(1, 2)))).persist();
    peer.receive(4, "ack", z(1, 1));
    expect(peer.delivered).toEqual([]);
    peer.receive(2, "ack", z(1, 1));
    expect(peer.delivered).toEqual(["0x100000001"]);
  });

  test("lets the new voters alone commit later proposals once it is committed", () => {
    const peer = leaderWith([4, 5]);
    reconfigure(peer, configText(z(1, 1), [3, 4, 5]));
    peer.step(({ leader }) => leader?.propose(txnOf(z(1, 2)))).persist();
    peer.receive(4, "ack", z(1, 1)).receive(4, "ack", z(1, 2));
    expect(peer.delivered).toEqual([]);
    peer.receive(2, "ack", z(1, 1));
    expect(peer.delivered).toEqual(["0x100000001", "0x100000002"]);
  });

  test("lets the old voters alone commit earlier proposals", () => {
    const peer = leaderWith([4, 5]);
    peer.step(({ leader }) => leader?.propose(txnOf(z(1, 1))));
    reconfigure(peer, configText(z(1, 2), [3, 4, 5])).persist();
    peer.receive(4, "ack", z(1, 1));
    expect(peer.delivered).toEqual([]);
    peer.receive(2, "ack", z(1, 1));
    expect(peer.delivered).toEqual(["0x100000001"]);
  });
});

describe("a leader after a reconfiguration", () => {
  test("sends followers the leader's id, observers also the transaction, and continues to lead", () => {
    const peer = leaderWith([4], [4]);
    const text = configText(z(1, 1), [1, 2, 3], { observers: [4] });
    const { payload } = reconfigEntry(z(1, 1), text);
    reconfigure(peer, text).persist().receive(2, "ack", z(1, 1));
    expect(peer.sent).toEqual([
      "COMMITANDACTIVATE 0x100000001 on 2",
      "INFORMANDACTIVATE 0x100000001 on 4",
    ]);
    expect(peer.sentData).toEqual([
      designating(3).toString("hex"),
      designating(3, payload).toString("hex"),
    ]);
    expect(peer.events).toEqual(["config 0x100000001"]);
    expect(peer.disk).toEqual(["active-config 0x100000001"]);
    peer.step(({ leader }) => leader?.propose(txnOf(z(1, 2))));
    expect(peer.sent).toEqual(["PROPOSAL 0x100000002 on 2"]);
  });

  test("counts a new voter on its existing link", () => {
    const peer = leaderWith([2, 4]);
    const text = configText(z(1, 1), [1, 2, 3, 4]);
    reconfigure(peer, text).persist().receive(2, "ack", z(1, 1)).receive(6, "ack", z(1, 1));
    expect(peer.delivered).toEqual(["0x100000001"]);
    peer.step(({ leader }) => leader?.propose(txnOf(z(1, 2)))).persist();
    peer.receive(2, "ack", z(1, 2));
    expect(peer.delivered).toEqual([]);
    peer.receive(6, "ack", z(1, 2));
    expect(peer.delivered).toEqual(["0x100000002"]);
  });

  test("does not count a server that was removed", () => {
    const peer = leaderWith([2]);
    const text = configText(z(1, 1), [2, 3]);
    reconfigure(peer, text).persist().receive(4, "ack", z(1, 1));
    expect(peer.peer.membership.text).toBe(text);
    peer.step(({ leader }) => leader?.propose(txnOf(z(1, 2)))).persist();
    peer.receive(2, "ack", z(1, 2));
    expect(peer.delivered).toEqual([]);
    peer.receive(4, "ack", z(1, 2));
    expect(peer.delivered).toEqual(["0x100000002"]);
  });

  test("steps down when either configuration loses its quorum during a reconfiguration", () => {
    const peer = leaderWith([2, 4, 5]);
    reconfigure(peer, configText(z(1, 1), [3, 4, 5]));
    peer.closed(6).closed(8).wait(20).wait(200);
    expect(peer.events).toContain("looking not serving");
  });
});

describe("a leader that a reconfiguration deposes", () => {
  test("designates the most advanced of the next voters, commits nothing more, and waits", () => {
    const peer = leaderWith([2]);
    reconfigure(peer, configText(z(1, 1), [1, 2]));
    peer.step(({ leader }) => leader?.propose(txnOf(z(1, 2)))).persist();
    peer.receive(4, "ack", z(1, 1)).receive(4, "ack", z(1, 2)).receive(2, "ack", z(1, 1));
    expect(peer.sent).toEqual(["COMMITANDACTIVATE 0x100000001 on 2 4"]);
    expect(peer.sentData).toEqual([designating(2).toString("hex")]);
    expect(peer.delivered).toEqual(["0x100000001"]);
    expect(peer.peer.isServing).toBe(true);
    expect(peer.peer.leader).toBeUndefined();
    peer.receive(2, "ack", z(1, 2));
    expect(peer.delivered).toEqual([]);
  });

  test("follows the designated leader without an election once its learners have left", () => {
    const peer = leaderWith([2]);
    reconfigure(peer, configText(z(1, 1), [1, 2])).persist();
    peer.receive(4, "ack", z(1, 1)).receive(2, "ack", z(1, 1)).persist();
    peer.closed(2);
    expect(peer.peer.role).toBe("leading");
    peer.closed(4);
    expect(peer.peer.role).toBe("following");
    expect(peer.dials).toEqual(["1 as 1"]);
  });

  test("waits only for a limited time for its learners to leave", () => {
    const peer = leaderWith([2]);
    reconfigure(peer, configText(z(1, 1), [1, 2])).persist();
    peer.receive(4, "ack", z(1, 1)).receive(2, "ack", z(1, 1)).persist();
    peer.wait(1200);
    expect(peer.peer.role).toBe("following");
  });

  test("designates another leader even if only its own quorum address changes", () => {
    const peer = leaderWith([2]);
    const moved = configText(z(1, 1), [1, 2, 3]).replace("zk3:2888", "zk3:2889");
    reconfigure(peer, moved).persist().receive(4, "ack", z(1, 1));
    expect(peer.sentData).toEqual([designating(2).toString("hex")]);
  });
});

describe("a leader with a possibly uncommitted reconfiguration in its log", () => {
  const lastSeen = configText(z(1, 2), [3, 4, 5]);
  const options = { config: first, lastSeen, log: [z(1, 1), z(1, 2)], currentEpoch: 1 };

  test("needs a quorum of both configurations for its epoch and its history", () => {
    const peer = electedLeader(options);
    peer.wait(300);
    expect(peer.peer.role).toBe("leading");
    peer.accepted(2).receive(2, "followerInfo", z(1, 0), learnerInfo(1));
    expect(peer.disk).toEqual([]);
    peer.accepted(4).receive(4, "followerInfo", z(1, 0), learnerInfo(4));
    expect(peer.disk).toEqual(["accepted-epoch 2"]);
    peer.persist().receive(2, "ackEpoch", z(1, 1), int(1));
    expect(peer.disk).toEqual([]);
    peer.receive(4, "ackEpoch", z(1, 1), int(1));
    expect(peer.disk).toEqual(["current-epoch 2"]);
    peer.persist().receive(2, "ack", z(2, 0));
    expect(peer.peer.isServing).toBe(false);
    peer.receive(4, "ack", z(2, 0));
    expect(peer.peer.isServing).toBe(true);
    expect(peer.peer.membership.text).toBe(lastSeen);
  });

  test("counts voters of the proposed configuration that join as observers", () => {
    const peer = electedLeader(options).wait(300);
    peer.accepted(2).receive(2, "followerInfo", z(1, 0), learnerInfo(1));
    peer.accepted(4).receive(4, "observerInfo", z(1, 0), learnerInfo(4));
    peer.persist().receive(2, "ackEpoch", z(1, 1), int(1));
    peer.receive(4, "ackEpoch", z(1, 1), int(1)).persist();
    peer.receive(2, "ack", z(2, 0)).receive(4, "ack", z(2, 0));
    expect(peer.peer.isServing).toBe(true);
  });

  test("puts it in force and steps down if it is not among the new voters", () => {
    const others = configText(z(1, 2), [1, 4, 5]);
    const peer = electedLeader({ ...options, lastSeen: others });
    peer.wait(300);
    expect(peer.peer.role).toBe("leading");
    for (const [link, sid] of [
      [2, 1],
      [4, 4],
    ] as const) {
      peer.accepted(link).receive(link, "followerInfo", z(1, 0), learnerInfo(sid));
    }
    peer.persist();
    peer.receive(2, "ackEpoch", z(1, 2), int(1)).receive(4, "ackEpoch", z(1, 2), int(1));
    peer.persist().receive(2, "ack", z(2, 0)).receive(4, "ack", z(2, 0));
    expect(peer.sent).toEqual([
      "UPTODATE 0xffffffffffffffff on 2",
      "UPTODATE 0xffffffffffffffff on 4",
    ]);
    expect(peer.events).toEqual(["config 0x100000002"]);
    peer.persist().closed(2).closed(4);
    expect(peer.events).toContain("looking not serving");
    expect(peer.dials).toEqual([]);
  });
});

describe("a leader that a learner joins", () => {
  test("gives a hand-written configuration its epoch as version, and sends it with NEWLEADER", () => {
    const config = configText(0n, [1, 2, 3]);
    const peer = electedLeader({ config });
    join(peer, 2, 1, { zxid: 0n });
    expect(peer.sent).toEqual(["DIFF 0x0 on 2", "NEWLEADER 0x100000000 on 2"]);
    const named = configText(z(1, 0), [1, 2, 3]);
    expect(peer.sentData[1]).toBe(Buffer.from(named).toString("hex"));
    peer.persist().receive(2, "ack", z(1, 0));
    expect(peer.events).toEqual(["config 0x100000000", "leading serving in 1"]);
    expect(peer.disk).toEqual(["active-config 0x100000000"]);
  });

  test("sends the configuration in force with NEWLEADER, even during a reconfiguration", () => {
    const peer = leaderWith([4]);
    reconfigure(peer, configText(z(1, 1), [1, 3, 4]));
    join(peer, 6, 2, { zxid: 0n });
    expect(peer.sent).toEqual([
      "DIFF 0x0 on 6",
      "PROPOSAL 0x100000001 on 6",
      "NEWLEADER 0x100000000 on 6",
    ]);
    expect(peer.sentData[2]).toBe(Buffer.from(first).toString("hex"));
  });

  test("refuses a learner whose configuration is newer than its own", () => {
    const peer = leaderWith([]);
    peer.accepted(8).receive(8, "followerInfo", 0n, learnerInfo(2, 6n));
    expect(peer.closes).toEqual([8]);
  });
});

describe("lagBehind()", () => {
  test("says how many transactions a follower has not acknowledged", () => {
    const peer = leaderWith([2]);
    for (const counter of [1, 2, 3]) {
      peer.step(({ leader }) => leader?.propose(txnOf(z(1, counter))));
    }
    peer.receive(4, "ack", z(1, 2));
    const { leader } = peer.peer;
    const lags = [...(leader?.learners() ?? [])].map((learner) =>
      lagBehind(peer.peer.newestZxid, learner),
    );
    expect(lags).toEqual([3, 1]);
  });

  test("measures an observer's lag by the PINGs that it has answered", () => {
    const peer = leaderWith([4], [4]);
    peer.step(({ leader }) => leader?.propose(txnOf(z(1, 1)))).persist();
    peer.receive(2, "ack", z(1, 1)).wait(100);
    expect(peer.sent).toContain("PING 0x100000001 on 4");
    const observer = [...(peer.peer.leader?.learners() ?? [])].find(({ sid }) => sid === 4n);
    if (observer === undefined) throw new Error("the observer is gone");
    expect(lagBehind(peer.peer.newestZxid, observer)).toBe(1);
    peer.receive(4, "ping", z(1, 1), Buffer.alloc(0));
    expect(lagBehind(peer.peer.newestZxid, observer)).toBe(0);
  });
});

describe("A server that the driver does not expect", () => {
  function waiting(): ScriptedPeer {
    const peer = activeLeader({ config: first, takesJoiners: false }).accepted(4);
    return peer.receive(4, "followerInfo", 0n, learnerInfo(7));
  }

  test("keeps its link, gets nothing, and must connect again once it is named", () => {
    const peer = waiting();
    expect([peer.events, peer.sent, peer.closes]).toEqual([["odd-learner: waiting 7"], [], []]);
    expect(peer.wait(20).closes).toEqual([]);
    reconfigure(peer, configText(z(1, 1), [1, 2, 3], { observers: [7] }));
    expect(peer.wait(20).closes).toEqual([4]);
  });

  test.each(["request", "revalidate", "ping", "ackEpoch", "followerInfo"] as const)(
    "is dropped for a packet of type %s",
    (type) => {
      const peer = waiting().receive(4, type, 0n, learnerInfo(2));
      expect([peer.events, peer.sent, peer.closes]).toEqual([[], [], [4]]);
    },
  );

  test("is refused at once if it is an archiver", () => {
    const peer = activeLeader({ config: first, takesJoiners: false }).accepted(4);
    peer.receive(4, "observerInfo", 0n, learnerInfo(7, 0n, { wantsLog: true }));
    expect([peer.events, peer.closes]).toEqual([["odd-learner: stranger 7"], [4]]);
  });
});
