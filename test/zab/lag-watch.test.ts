/** A learner is stale while it lacks a commit that is older than `syncLimit`, here 1 s. */
import { expect, test } from "vitest";
import { encodeLeaderInfo } from "../../src/wire/index.ts";
import { ScriptedPeer, activeFollower, z } from "./scripted-peer.ts";

/** Lets time pass with heartbeats that name the commit `counter`. Returns whether it is stale. */
function hear(peer: ScriptedPeer, counter: number | undefined, forMs: number): boolean {
  const body = encodeLeaderInfo({ committedZxid: counter && z(1, counter) } as never);
  for (let ms = 0; ms < forMs; ms += 100) peer.receive(1, "ping", 0n, body).wait(100);
  return peer.peer.contact.isStale;
}

function commit(peer: ScriptedPeer, counter: number): void {
  peer.propose(1, z(1, counter)).persist().receive(1, "commit", z(1, counter));
}

test("it is stale until the oldest commit arrives, and serves its quorum meanwhile", () => {
  const peer = activeFollower(1);
  expect([hear(peer, 1, 400), hear(peer, 2, 600), hear(peer, 3, 100)]).toEqual([
    false,
    false,
    true,
  ]);
  expect(peer.peer.isServing).toBe(true);
  commit(peer, 1);
  expect(hear(peer, 3, 100)).toBe(false);
});

test("a steady short lag, and a leader that names no commit, make nobody stale", () => {
  const peer = activeFollower(1);
  for (let counter = 1; counter < 9; counter++) {
    expect(hear(peer, counter, 800)).toBe(false);
    commit(peer, counter);
  }
  expect(hear(peer, undefined, 5000)).toBe(false);
});

test("the end of the role ends it, so that read-only mode can serve", () => {
  const peer = activeFollower(1);
  expect([hear(peer, 1, 1100), peer.closed(1).peer.contact.isStale]).toEqual([true, false]);
});

/** Returns a follower of a leader that confirms its answers, after a long election. */
function confirmedFollower(): ScriptedPeer {
  const peer = new ScriptedPeer({ timing: { electionTimeoutMs: 1000 } }).wait(5000);
  peer.vote(3, { leader: 3 }).vote(2, { leader: 3 }).opened(1);
  peer.receive(1, "leaderInfo", z(1, 0), encodeLeaderInfo({ unconfirmedPings: 0 })).persist();
  peer.receive(1, "diff", 0n).receive(1, "newLeader", z(1, 0)).persist();
  return peer.receive(1, "upToDate", -1n);
}

/** Lets time pass with heartbeats that are `delayMs` late. Returns whether it was ever stale. */
function hearLate(peer: ScriptedPeer, delayMs: number, forMs: number): boolean {
  const body = encodeLeaderInfo({ unconfirmedPings: delayMs / 100 });
  const beat = () => peer.receive(1, "ping", 0n, body).wait(100).peer.contact.isStale;
  return Array.from({ length: forMs / 100 }, beat).includes(true);
}

test("a delay that keeps heartbeats and commits in order is lag too", () => {
  const peer = confirmedFollower();
  expect([hearLate(peer, 800, 5000), hearLate(peer, 1500, 1400)]).toEqual([false, true]);
  expect(hearLate(peer, 100, 100)).toBe(false);
});

test("a confirmation that is old only because of a pause makes nobody stale", () => {
  const peer = confirmedFollower();
  hearLate(peer, 500, 1000);
  peer.wait(800);
  expect([hearLate(peer, 500, 3000), peer.peer.isServing]).toEqual([false, true]);
});
