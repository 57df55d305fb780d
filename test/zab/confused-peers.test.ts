/**
 * No other server can make the core fail an assertion. The driver here keeps its contract, while
 * the others send the protocol's packets and votes with wrong values and in wrong orders.
 */
import { expect, test } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { PeerState, encodeHandOver, zxidEpoch } from "../../src/wire/index.ts";
import { scaled } from "../support/scale.ts";
import { ScriptedPeer, activeFollower, activeLeader, configText } from "./scripted-peer.ts";
import { designating, electedLeader, followerAt, int, learnerInfo } from "./scripted-peer.ts";
import { reconfigEntry, txnOf, z, type ScriptedOptions } from "./scripted-peer.ts";

const disk = { log: [z(1, 1), z(1, 2)], currentEpoch: 1 };
const threeVoters = configText(z(1, 0), [1, 2, 3]);
const sidsFrom = (first: number, count: number): number[] =>
  Array.from({ length: count }, (_, index) => first + index);

const DISKS: ScriptedOptions[] = [
  disk,
  { ...disk, config: threeVoters },
  { ...disk, volume: { committedZxid: z(1, 2) } },
  { ...disk, volume: { committedZxid: z(1, 2), givesWay: true } },
  { ...disk, volume: { isIncomplete: true, isShort: true, committedZxid: z(1, 5) } },
];

const STARTS = [
  (options: ScriptedOptions) => new ScriptedPeer(options),
  (options: ScriptedOptions) => followerAt(2, options),
  (options: ScriptedOptions) => activeFollower(2, options),
  electedLeader,
  activeLeader,
];

class Walk {
  readonly #peer: ScriptedPeer;
  readonly #pick: <T>(choices: readonly T[]) => T;
  readonly #config: string | undefined;
  readonly #sid: number;

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.#pick = (choices) => choices[randomInt(random, 0, choices.length)]!;
    const options = this.#pick(DISKS);
    this.#config = options.config;
    const start = this.#pick(STARTS);
    this.#peer = start(options);
    this.#sid = start === electedLeader || start === activeLeader ? 3 : 1;
  }

  /** Returns the role after one more input. */
  step(): string {
    const { role } = this.#peer.peer;
    const vote = () => this.#vote();
    const drive = () => this.#drive();
    const fromOthers = () => (role === "leading" ? this.#fromLearner() : this.#fromLeader());
    const input = role === "looking" ? vote : fromOthers;
    this.#pick([input, input, input, input, vote, drive, drive])();
    return this.#peer.peer.isServing ? `${role} in service` : role;
  }

  #drive(): void {
    const peer = this.#peer;
    const [op] = peer.diskOps;
    if (op === undefined) peer.wait(this.#pick([10, 210]));
    else if (!("zxid" in op)) peer.persist(1);
    else {
      // A transfer may break off, and a truncation finds no zxid beyond the log's end.
      const { lastZxid } = peer.peer;
      const isBeyond = op.kind === "truncate" && op.zxid > lastZxid;
      const isDone = op.kind === "discard" || (!isBeyond && this.#pick([true, true, false]));
      peer.replaced(isDone ? op.zxid : lastZxid, this.#config);
    }
  }

  #zxid(): bigint {
    const { lastZxid, newestZxid, acceptedEpoch: epoch } = this.#peer.peer;
    const next = zxidEpoch(newestZxid) === epoch ? newestZxid + 1n : z(epoch, 1);
    const odd = [-1n, 0n, z(1, 1), z(epoch, 0), z(epoch + 1, 0), z(epoch + 1, 1)];
    return this.#pick([lastZxid, lastZxid + 1n, newestZxid, next, next, this.#pick(odd)]);
  }

  #members(version: bigint): string {
    const voters = this.#pick([[1, 2, 3], [1, 2], [2, 3, 4], sidsFrom(1, 20), sidsFrom(20, 20)]);
    return configText(version < 0n ? 0n : version, voters);
  }

  #vote(): void {
    const pick = this.#pick;
    const vote = {
      leader: pick([1, 2, 3, 3]),
      zxid: this.#zxid(),
      epoch: pick([1, this.#peer.peer.acceptedEpoch, 9]),
      round: pick([1, 2, 3, 50]),
      state: pick([PeerState.looking, PeerState.following, PeerState.leading]),
      config: pick([undefined, undefined, undefined, this.#members(this.#zxid())]),
    };
    for (const from of pick([[1], [2], [3], [1, 2, 3]]))
      if (from !== this.#sid) this.#peer.vote(from, vote);
  }

  #fromLeader(): void {
    const [peer, pick, zxid] = [this.#peer, this.#pick, this.#zxid()];
    const { leaderLink: link, acceptedEpoch: epoch, lastZxid } = peer.peer;
    if (link === undefined) return;
    const handOver = encodeHandOver({ target: pick([1n, 2n]), voters: [1n, 2n, 3n] });
    pick([
      () => peer.opened(link).receive(link, "leaderInfo", z(epoch + pick([0, 1]), 0), int(0x10000)),
      () => peer.receive(link, pick(["diff", "trunc", "snap"]), zxid),
      () => peer.propose(link, zxid, pick(["proposal", "inform"])),
      () => peer.receive(link, "proposal", zxid, reconfigEntry(zxid, this.#members(zxid)).payload),
      () => peer.receive(link, "commit", zxid),
      () => peer.receive(link, "commitAndActivate", zxid, designating(pick([1, 3]))),
      () => peer.receive(link, "newLeader", z(epoch, 0), Buffer.from(this.#members(zxid))),
      () => peer.receive(link, "upToDate", -1n),
      () => peer.receive(link, "handOver", lastZxid, handOver),
    ])();
  }

  #fromLearner(): void {
    const [peer, pick, zxid] = [this.#peer, this.#pick, this.#zxid()];
    const [link, epoch] = [pick([2, 4, 6]), peer.peer.acceptedEpoch];
    const info = learnerInfo(pick([1, 2, 3, ~1]));
    const isOpen = [...peer.peer.learners()].some((learner) => learner.link === link);
    if (!isOpen) peer.accepted(link);
    pick([
      () => peer.receive(link, pick(["followerInfo", "observerInfo"]), z(pick([0, 1]), 0), info),
      () => peer.receive(link, "ackEpoch", zxid, int(pick([-1, 0, 1, 9]))),
      () => peer.receive(link, "ack", pick([zxid, z(epoch, 0)])),
      () => peer.receive(link, "ping", zxid),
      () => peer.step(({ leader }) => leader?.propose(txnOf(leader.nextZxid))),
      () => peer.step(({ leader }) => leader?.sync("token")),
    ])();
  }
}

test("random packets and votes fail no assertion, in any role", () => {
  const roles = new Set<string>();
  for (let seed = 1; seed <= scaled(1000); seed++) {
    const walk = new Walk(seed);
    expect(() => {
      for (let step = 0; step < 100; step++) roles.add(walk.step());
    }, `seed ${seed}`).not.toThrow();
  }
  const expected = ["looking", "observing", "following in service", "leading in service"];
  expect([...roles]).toEqual(expect.arrayContaining(expected));
});

test("a learner logs no transaction of a later epoch than its leader's", () => {
  const peer = activeFollower(2, disk).propose(1, z(3, 1));
  expect([peer.disk, peer.peer.role]).toEqual([[], "looking"]);
  expect(activeFollower(2, disk).propose(1, z(2, 1)).disk).toEqual(["append 0x200000001"]);
});

test("a learner installs no snapshot of a later epoch than its leader's", () => {
  const snap = (zxid: bigint) => followerAt(2, disk).persist().receive(1, "snap", zxid);
  expect([snap(z(3, 0)).disk, snap(z(3, 0)).peer.role]).toEqual([[], "looking"]);
  expect(snap(z(2, 7)).disk).toEqual(["install-snapshot 0x200000007"]);
});

test("a learner that gives way to its leader ends its role without a history", () => {
  const volume = { committedZxid: z(1, 2), givesWay: true };
  const peer = followerAt(2, { ...disk, volume }).persist();
  peer.receive(1, "trunc", z(1, 1));
  expect([peer.peer.role, peer.peer.lastZxid]).toEqual(["looking", -1n]);
});

test("the target of a leadership transfer cannot name another leader by itself", () => {
  const notice = encodeHandOver({ target: 2n, voters: [1n, 2n, 3n] });
  const peer = activeFollower(2, disk).receive(1, "handOver", z(1, 2), notice);
  const vote = { zxid: z(1, 2), epoch: 2, round: 2, state: PeerState.leading };
  expect(peer.vote(2, { ...vote, leader: 1 }).peer.role).toBe("looking");
  expect(peer.vote(2, { ...vote, leader: 2 }).peer.leaderSid).toBe(2n);
});

test("a learner refuses a proposal that has too many voters with the pending one", () => {
  const peer = activeFollower(2, { ...disk, config: threeVoters });
  for (const zxid of [z(2, 1), z(2, 2)]) {
    const voters = zxid === z(2, 1) ? sidsFrom(1, 20) : sidsFrom(21, 20);
    peer.receive(1, "proposal", zxid, reconfigEntry(zxid, configText(zxid, voters)).payload);
  }
  expect([peer.peer.role, peer.peer.lastSeen?.version]).toEqual(["looking", z(2, 1)]);
});

test("a vote's configuration is ignored if it has too many voters with the proposed one", () => {
  const lastSeen = configText(z(1, 2), sidsFrom(1, 20));
  const peer = new ScriptedPeer({ ...disk, config: threeVoters, lastSeen });
  peer.vote(2, { leader: 2, config: configText(z(1, 1), sidsFrom(21, 20)) });
  expect(peer.peer.membership.version).toBe(z(1, 0));
  peer.vote(2, { leader: 2, config: configText(z(1, 1), sidsFrom(1, 31)) });
  expect(peer.peer.membership.version).toBe(z(1, 1));
});
