/** When an empty disk may vote without a leader's data: only with all voters, in a new ensemble. */
import { expect, test } from "vitest";
import { PeerState, type Standing } from "../../src/wire/index.ts";
import { ScriptedPeer, configText, z, type ScriptedOptions } from "./scripted-peer.ts";

const BLANK: Standing = { lastZxid: 0n, currentEpoch: 0 };
const SERVED: Standing = {
  lastZxid: z(1, 5),
  currentEpoch: 1,
  historyId: "h",
  branch: { isSettled: true },
};
const ALONE: Standing = { ...SERVED, branch: { isSettled: true, isAlone: true } };
const RESTORE = {
  cause: "restore",
  history: null,
  zxid: 5n,
  epoch: 9,
  key: "k",
  replaces: [],
} as const;

const empty = (leader: number, standing = BLANK) => ({ leader, zxid: -1n, standing });
const whole = (leader: number, standing: Standing) => ({
  leader,
  zxid: standing.lastZxid,
  epoch: standing.currentEpoch,
  standing,
});

function emptyPeer(options: ScriptedOptions = {}): ScriptedPeer {
  const volume = { isIncomplete: true, cause: "empty" } as const;
  return new ScriptedPeer({
    sid: 1,
    beginsByItself: true,
    newHistoryId: "n",
    volume,
    ...options,
  }).wait(1);
}

const stateOf = (peer: ScriptedPeer) => peer.wait(1000).persist().wait(10).peer.volumeState;

test.for([
  ["an empty server", empty(3)],
  ["an empty ZooKeeper server", { leader: 3 }],
  ["a server that has run alone", whole(3, ALONE)],
  ["a standalone ZooKeeper server", { leader: 3, zxid: 5n }],
  [
    "that server's data after a growth that was interrupted",
    whole(3, { lastZxid: 5n, currentEpoch: 1, historyId: "h", branch: { isSettled: false } }),
  ],
  [
    "a restored server",
    whole(3, { lastZxid: z(9, 0), currentEpoch: 9, branch: { isSettled: false, origin: RESTORE } }),
  ],
  [
    "a first leader that found no quorum",
    whole(3, { ...BLANK, currentEpoch: 1, historyId: "h", branch: { isSettled: false } }),
  ],
] as const)("it votes once the last voter is %s", ([, vote]) => {
  const peer = emptyPeer().vote(2, empty(2));
  expect(stateOf(peer)).toBe("empty");
  expect(peer.peer.restraint?.reason).toMatch(/waits for server 3\. .* 'initialize'/u);
  expect(peer.peer.votersMissed).toEqual([]);
  expect(stateOf(peer.vote(3, vote))).toBe("complete");
});

test.for([
  ["has served in a quorum", whole(3, SERVED)],
  ["has served in a quorum, but got no transaction", whole(3, { ...SERVED, lastZxid: 0n })],
  ["is a ZooKeeper server with data", { leader: 3, zxid: z(1, 5), epoch: 1 }],
  ["has lost a part of its data", empty(3, ALONE)],
  ["has set its data aside", empty(3, { ...BLANK, lastZxid: -1n })],
  ["follows a leader", { leader: 2, state: PeerState.following }],
] as const)("it does not vote if the last voter %s", ([, vote]) => {
  expect(stateOf(emptyPeer().vote(2, empty(2)).vote(3, vote))).toBe("empty");
});

test("it does not vote if an observer has data", () => {
  const peer = emptyPeer({ observers: [4] }).vote(4, { ...whole(4, SERVED) });
  expect(stateOf(peer.vote(2, empty(2)).vote(3, empty(3)))).toBe("empty");
});

test.for([
  ["ZooKeeper's, which tells nothing", { leader: 4, zxid: -(2n ** 63n) }, empty(3)],
  ["empty, with explicit bootstrap", empty(4, { ...BLANK, lastZxid: -1n }), empty(3)],
  ["in sync with the server that has run alone", whole(4, SERVED), whole(3, ALONE)],
] as const)("it votes beside an observer that is %s", ([, observer, third]) => {
  const peer = emptyPeer({ observers: [4] }).vote(4, observer);
  expect(stateOf(peer.vote(2, empty(2)).vote(3, third))).toBe("complete");
});

test("it does not advise 'initialize' before it has heard another voter", () => {
  const { restraint } = emptyPeer().wait(1000).peer;
  expect(restraint?.reason).toMatch(/waits for servers 2, 3\. If no quorum forms/u);
});

test("it does not choose between two servers that have each run alone", () => {
  const peer = emptyPeer().vote(2, whole(2, { ...ALONE, historyId: "other" }));
  expect(stateOf(peer.vote(3, whole(3, ALONE)))).toBe("empty");
});

test.for<[string, ScriptedOptions]>([
  ["with explicit bootstrap", { beginsByItself: false }],
  ["with a disk that is known to have had data", { volume: { isIncomplete: true, cause: "lost" } }],
  ["with a part of a leader's data", { log: [z(1, 1)], currentEpoch: 1 }],
])("it does not vote %s", ([, options]) => {
  expect(stateOf(emptyPeer(options).vote(2, empty(2)).vote(3, empty(3)))).not.toBe("complete");
});

test("the repeated votes of a first election do not count, because the answers follow", () => {
  const peer = emptyPeer().vote(2, { leader: 3 }).vote(3, { leader: 3 }).wait(50);
  expect(stateOf(peer.vote(2, { leader: 2, zxid: z(1, 5), epoch: 1, round: 2 }))).toBe("empty");
});

test("it names the voter that a lagging server has to wait for", () => {
  const { restraint } = emptyPeer().vote(2, whole(2, SERVED)).wait(1000).peer;
  expect(restraint?.reason).toMatch(/waits for server 3\. .*'ensemble status'/u);
  expect(restraint?.reason).not.toContain("initialize");
});

test("in a growth, empty disks elect none of them if the server with the data fails", () => {
  const peer = emptyPeer().vote(2, empty(2)).vote(3, whole(3, ALONE));
  expect(stateOf(peer)).toBe("complete");
  peer.vote(2, { ...whole(2, BLANK), round: 9 }).wait(1000);
  expect([peer.peer.role, peer.peer.restraint?.rule]).toEqual(["looking", "lacks-data"]);
});

const PAIR = { voters: [1, 2] };
const OF_PAIR = { config: configText(0n, [1, 2]) };
const PARTNER = { ...whole(2, SERVED), ...OF_PAIR };

test.for([
  ["has served with it", PARTNER],
  ["is a ZooKeeper server with data", { leader: 2, zxid: z(1, 5), epoch: 1, ...OF_PAIR }],
] as const)("of two voters, it votes if the other %s", ([, vote]) => {
  expect(stateOf(emptyPeer(PAIR).vote(2, vote))).toBe("complete");
});

test.for([
  ["has lost a part of its data", { ...PARTNER, zxid: -1n }],
  ["knows a third voter", { ...PARTNER, config: configText(0n, [1, 2, 3]) }],
  ["has logged a third voter", { ...PARTNER, proposedConfig: configText(z(1, 5), [1, 2, 3]) }],
  ["states no voters", whole(2, SERVED)],
] as const)("of two voters, it does not vote if the other %s", ([, vote]) => {
  expect(stateOf(emptyPeer(PAIR).vote(2, vote))).toBe("empty");
});

test("of two voters, it does not vote if an observer has more than the other", () => {
  const ahead = whole(3, { ...SERVED, lastZxid: z(1, 6) });
  const peer = emptyPeer({ ...PAIR, observers: [3] }).vote(3, ahead);
  expect(stateOf(peer.vote(2, PARTNER))).toBe("empty");
});
